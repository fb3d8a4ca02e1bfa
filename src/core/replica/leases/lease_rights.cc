#include "core/replica/leases/lease_rights.h"

#include <algorithm>
#include <variant>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/common/check.h"

namespace cairn::replica {

LeaseRights::LeaseRights(const paxos::Log& log, const kv::StateMachine& machine)
    : machine_(machine) {
  for (Slot slot = machine.applied() + 1; slot <= log.tip(); ++slot) {
    const BlockPtr block = log.At(slot);
    CAIRN_CHECK(block != nullptr, "a block is in memory until it is applied");
    for (const Request& request : block->requests) {
      RecordAttachments(request);
    }
  }
}

void LeaseRights::RecordAttachments(const Request& request) {
  if (!api::IsTransaction(request.op)) {
    return;
  }
  const auto transaction = api::DecodeTransaction(request.value, api::OmitValue);
  const auto record = [&](const api::TxnOperation& operation) {
    if (const auto* put = std::get_if<api::TxnPut>(&operation); put != nullptr && put->lease != 0) {
      pending_[{put->lease, request.own_leases ? request.author : Author{}}].push_back(put->key);
    }
    return false;
  };
  if (transaction.ok()) {
    (void)api::AnyOperation(transaction.value(), record);
  }
}

Status LeaseRights::Admit(const Request& request, const api::Rights* rights) {
  if (!IsRestrictedRevoke(request)) {
    RecordAttachments(request);
    return Status::Ok();
  }
  const api::LeaseId id = api::DecodeRevoke(request.value).value().id;
  const api::KeyRanges none;
  const api::KeyRanges& writable = rights == nullptr ? none : rights->writable;
  bool is_allowed = !machine_.leases().IsUsableBy(request, id) ||
                    !machine_.leases().FindKeyOutside(id, writable, machine_.store());
  // Other restricted clients can't attach keys to this author's lease.
  for (const Author& author : {Author{}, request.author}) {
    const auto found = pending_.find({id, author});
    is_allowed = is_allowed && (found == pending_.end() ||
                                std::ranges::all_of(found->second, [&](const std::string& key) {
                                  return writable.Find(key) != nullptr;
                                }));
  }
  // The errors name no key, because the caller may not see it.
  return is_allowed ? Status::Ok()
         : rights == nullptr
             ? Status::Denied(
                   "the leader does not know this client's key, so it can't tell whether it may "
                   "delete the keys of the lease: give all nodes the same cluster file, and run "
                   "`cairn keys reload`")
             : Status::Denied(
                   "ending this lease is not allowed: it would delete a key that this client may "
                   "not write; nothing was applied; ask an admin to end it, or to put that key "
                   "without the lease");
}

}  // namespace cairn::replica

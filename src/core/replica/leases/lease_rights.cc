#include "core/replica/leases/lease_rights.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/common/check.h"

namespace cairn::replica {
namespace {

bool IsRestrictedRevoke(const Request& request) {
  return request.op == Op::kRevoke && request.own_leases;
}

/// The keys that requests may attach to leases when they are applied.
class PendingAttachments {
 public:
  void Add(const Request& request) {
    if (!api::IsTransaction(request.op)) {
      return;
    }
    const auto transaction = api::DecodeTransaction(request.value, api::OmitValue);
    const auto record = [&](const api::TxnOperation& operation) {
      if (const auto* put = std::get_if<api::TxnPut>(&operation);
          put != nullptr && put->lease != 0) {
        keys_[{put->lease, request.own_leases ? request.author : Author{}}].push_back(put->key);
      }
      return false;
    };
    if (transaction.ok()) {
      (void)api::AnyOperation(transaction.value(), record);
    }
  }

  /// Appends the keys that may be attached to `owner`'s lease. Other restricted clients can't
  /// attach any.
  void AppendTo(std::vector<std::string>* keys, api::LeaseId id, const Author& owner) const {
    for (const Author& author : {Author{}, owner}) {
      if (const auto found = keys_.find({id, author}); found != keys_.end()) {
        keys->insert(keys->end(), found->second.begin(), found->second.end());
      }
    }
  }

 private:
  // By lease id and by the owner that the put requires; no author means any owner.
  std::map<std::pair<api::LeaseId, Author>, std::vector<std::string>> keys_;
};

/// `caller` is null for an unknown client. The error names no key, which the caller may not see.
Status CheckMayDelete(const api::Caller* caller, const std::vector<std::string>& keys) {
  if (caller == nullptr) {
    return keys.empty()
               ? Status::Ok()
               : Status::Denied(
                     "the leader does not know this client's key, so it can't tell "
                     "whether it may delete the keys of the lease: give all nodes the same "
                     "cluster file, and run `cairn keys reload`");
  }
  const auto covered = [caller](const std::string& key) {
    return api::MayChange(*caller, key, api::KeyAfter(key));
  };
  return std::ranges::all_of(keys, covered)
             ? Status::Ok()
             : Status::Denied(
                   "ending this lease is not allowed: it would delete a key outside the "
                   "prefixes of \"" +
                   caller->name +
                   "\"; nothing was applied; ask an admin to end it, or to put that key "
                   "without the lease");
}

}  // namespace

void LeaseRights::SetCallers(const std::vector<api::Caller>& callers) {
  callers_.clear();
  for (const api::Caller& caller : callers) {
    callers_.emplace(caller.author, caller);
  }
}

std::vector<LeaseRights::Denial> LeaseRights::RemoveDenied(std::vector<Request>* batch,
                                                           const paxos::Log& log,
                                                           const kv::StateMachine& machine) const {
  std::vector<Denial> denials;
  if (callers_.empty() || std::ranges::none_of(*batch, IsRestrictedRevoke)) {
    return denials;
  }
  PendingAttachments pending;
  for (Slot slot = machine.applied() + 1; slot <= log.tip(); ++slot) {
    const BlockPtr block = log.At(slot);
    CAIRN_CHECK(block != nullptr, "a block is in memory until it is applied");
    for (const Request& request : block->requests) {
      pending.Add(request);
    }
  }
  const auto check = [&](const Request& revoke) {
    const api::LeaseId id = api::DecodeRevoke(revoke.value).value().id;
    const auto known = callers_.find(revoke.author);
    const api::Caller* const caller = known == callers_.end() ? nullptr : &known->second;
    std::vector<std::string> keys;
    if (machine.leases().IsUsableBy(revoke, id) && (caller == nullptr || caller->is_limited())) {
      if (auto key = machine.leases().FindKeyOutside(
              id, caller == nullptr ? std::vector<std::string>() : caller->prefixes,
              machine.store())) {
        keys.push_back(*std::move(key));
      }
    }
    pending.AppendTo(&keys, id, revoke.author);
    return CheckMayDelete(caller, keys);
  };
  for (Request& request : std::exchange(*batch, {})) {
    if (Status allowed = IsRestrictedRevoke(request) ? check(request) : Status::Ok();
        allowed.ok()) {
      pending.Add(request);
      batch->push_back(std::move(request));
    } else {
      denials.push_back({std::move(request), std::move(allowed)});
    }
  }
  return denials;
}

}  // namespace cairn::replica

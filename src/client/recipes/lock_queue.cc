#include "client/recipes/lock_queue.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

#include "api/ops/wait_in_queue.h"
#include "base/common/return_if_error.h"

namespace cairn::client {
namespace {

/// Returns true if `digits` is the lease id, read as a signed or an unsigned number.
bool MatchesLeaseId(std::string_view digits, int base, api::LeaseId id) {
  const bool negative = digits.starts_with('-');
  const char* const end = digits.data() + digits.size();
  api::LeaseId number = 0;
  const auto [at, error] = std::from_chars(digits.data() + (negative ? 1 : 0), end, number, base);
  return error == std::errc() && at == end && (negative ? 0 - number : number) == id;
}

/// Unrelated keys may share a queue's prefix. An entry's key ends in its lease id, which etcd's
/// clients may write without leading zeros, with a sign, or in decimal.
bool IsQueueEntry(const api::Entry& entry, const std::string& prefix) {
  if (entry.lease == 0 || !entry.key.starts_with(prefix)) {
    return false;
  }
  const std::string_view name = std::string_view(entry.key).substr(prefix.size());
  return MatchesLeaseId(name, 16, entry.lease) || MatchesLeaseId(name, 10, entry.lease);
}

}  // namespace

Result<Revision> AwaitLock(const std::string& queue, const std::string& value, LeaseKeeper* lease,
                           Client* client, const std::function<bool()>& should_continue) {
  CAIRN_RETURN_IF_ERROR(lease->Grant());
  // A watch must return within the client's timeout, which the lease lowers to its grace period.
  ops::WatchQuery watch = client->WatchOf({});
  watch.wait_ms =
      static_cast<std::uint32_t>(std::min<Micros>(watch.wait_ms, lease->GracePeriod() / 2000));
  ops::WaitInQueue op(client->FreshSession(),
                      {.name = queue,
                       .value = value,
                       .lease = lease->id(),
                       .is_candidate = IsQueueEntry,
                       .watch = watch},
                      Client::kTerms);
  bool has_lease = true;
  const auto keep_waiting = [&] { return (has_lease = lease->RenewIfDue()) && should_continue(); };
  (void)client->Drive(op, keep_waiting);
  if (op.ended() && !op.status().ok()) {
    const Code code = op.status().code();
    return Status(code == Code::kNotFound ? Code::kNoLease : code, op.status().message());
  }
  lease->RequireKey(op.key());
  for (bool is_first = op.ended(); is_first; is_first = should_continue()) {
    has_lease = lease->RenewIfDue();
    if (!has_lease) {
      break;
    }
    if (lease->HasTimeToRenew()) {
      return op.created();
    }
  }
  return has_lease ? Result<Revision>(Revision{0})
                   : Status(Code::kNoLease, "its lease ended while it waited in the queue");
}

Status ObserveHolder(const std::string& queue, Client* client,
                     const std::function<bool()>& should_continue,
                     const std::function<void(const api::Entry*)>& on_change) {
  const std::string prefix = queue + "/";
  std::optional<Revision> last;
  while (should_continue()) {
    api::RangeCall range{.from = prefix, .to = api::EndOfPrefix(prefix)};
    std::optional<api::Entry> first;
    RangeRead read;
    Status status = client->Range(
        range, 0,
        [&](const api::Entry& entry) {
          if (IsQueueEntry(entry, prefix) && (!first || entry.created < first->created)) {
            first = entry;
          }
        },
        &read);
    if (status.code() == Code::kUnavailable) {
      continue;
    }
    CAIRN_RETURN_IF_ERROR(status);
    if (const Revision created = first ? first->created : 0; last != created) {
      last = created;
      on_change(first ? &*first : nullptr);
    }
    range.keys_only = true;
    range.revision = read.revision;
    (void)client->NextChanges(&range);
  }
  return Status::Ok();
}

}  // namespace cairn::client

#include "client/recipes/place.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

#include "api/ops/queue.h"
#include "base/common/return_if_error.h"

namespace cairn::client {
namespace {

/// Returns true if `digits` is the lease id, read as a signed or an unsigned number.
bool Spells(std::string_view digits, int base, api::LeaseId id) {
  const bool negative = digits.starts_with('-');
  const char* const end = digits.data() + digits.size();
  api::LeaseId number = 0;
  const auto [at, error] = std::from_chars(digits.data() + (negative ? 1 : 0), end, number, base);
  return error == std::errc() && at == end && (negative ? 0 - number : number) == id;
}

/// Unrelated keys may share a queue's prefix. An entry's key ends in its lease id, which etcd's
/// clients may write without leading zeros, with a sign, or in decimal.
bool IsPlace(const api::Entry& entry, const std::string& prefix) {
  if (entry.lease == 0 || !entry.key.starts_with(prefix)) {
    return false;
  }
  const std::string_view name = std::string_view(entry.key).substr(prefix.size());
  return Spells(name, 16, entry.lease) || Spells(name, 10, entry.lease);
}

}  // namespace

Result<Revision> AwaitTurn(const std::string& queue, const std::string& value, KeptLease* lease,
                           Client* client, const std::function<bool()>& goes_on) {
  CAIRN_RETURN_IF_ERROR(lease->Grant());
  // A watch must return within the client's timeout, which the lease lowers to its grace period.
  ops::WatchQuery watch = client->WatchOf({});
  watch.wait_ms =
      static_cast<std::uint32_t>(std::min<Micros>(watch.wait_ms, lease->Grace() / 2000));
  ops::Queue op(client->FreshSession(),
                {.name = queue,
                 .value = value,
                 .lease = lease->id(),
                 .is_candidate = IsPlace,
                 .watch = watch},
                Client::kTerms);
  bool has_lease = true;
  const auto waits = [&] { return (has_lease = lease->Renew()) && goes_on(); };
  (void)client->Drive(op, waits);
  if (op.ended() && !op.status().ok()) {
    const Code code = op.status().code();
    return Status(code == Code::kNotFound ? Code::kNoLease : code, op.status().message());
  }
  lease->Require(op.key());
  for (bool is_first = op.ended(); is_first; is_first = goes_on()) {
    has_lease = lease->Renew();
    if (!has_lease) {
      break;
    }
    if (lease->IsFresh()) {
      return op.created();
    }
  }
  return has_lease ? Result<Revision>(Revision{0})
                   : Status(Code::kNoLease, "its lease ended while it waited in the queue");
}

Status Observe(const std::string& queue, Client* client, const std::function<bool()>& goes_on,
               const std::function<void(const api::Entry*)>& see) {
  const std::string prefix = queue + "/";
  std::optional<Revision> last;
  while (goes_on()) {
    api::RangeCall range{.from = prefix, .to = api::EndOfPrefix(prefix)};
    std::optional<api::Entry> first;
    RangeRead read;
    Status status = client->Range(
        range, 0,
        [&](const api::Entry& entry) {
          if (IsPlace(entry, prefix) && (!first || entry.created < first->created)) {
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
      see(first ? &*first : nullptr);
    }
    range.keys_only = true;
    range.revision = read.revision;
    (void)client->NextChanges(&range);
  }
  return Status::Ok();
}

}  // namespace cairn::client

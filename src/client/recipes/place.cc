#include "client/recipes/place.h"

#include <charconv>
#include <optional>
#include <string_view>
#include <utility>

#include "api/transaction_format.h"
#include "base/text/text.h"

namespace cairn::client {
namespace {

/// Whether the digits are the id, read as a signed or as an unsigned number.
bool Spells(std::string_view digits, int base, api::LeaseId id) {
  const bool negative = digits.starts_with('-');
  const char* const end = digits.data() + digits.size();
  api::LeaseId number = 0;
  const auto [at, error] = std::from_chars(digits.data() + (negative ? 1 : 0), end, number, base);
  return error == std::errc() && at == end && (negative ? 0 - number : number) == id;
}

/// Other keys may lie below the name of a queue. A place is named after its lease, but clients of etcd
/// write that number without leading zeros, with a sign, or in decimal.
bool IsPlace(const api::Entry& entry, const std::string& prefix) {
  if (entry.lease == 0 || !entry.key.starts_with(prefix)) {
    return false;
  }
  const std::string_view name = std::string_view(entry.key).substr(prefix.size());
  return Spells(name, 16, entry.lease) || Spells(name, 10, entry.lease);
}

}  // namespace

Place::Place(const std::string& queue, std::string value, KeptLease* lease, Client* client)
    : client_(client),
      lease_(lease),
      value_(std::move(value)),
      prefix_(queue + "/"),
      key_(prefix_ + text::ClientText(lease->id())) {}

Result<bool> Place::Enter(const std::function<bool()>& goes_on) {
  if (Status granted = lease_->Grant(); !granted.ok()) {
    return granted;
  }
  const OperationResult put = client_->Do(
      {Op::kTxn,
       {},
       api::EncodeTransaction(
           {.then = {api::TxnPut{.key = key_, .value = value_, .lease = lease_->id()}}})});
  if (!put.ok()) {
    return Status(put.code, put.message);
  }
  revision_ = put.revision;
  lease_->Require(key_);
  do {
    if (!lease_->Renew()) {
      return Status(Code::kNoLease, "its lease ended while it waited in the queue");
    }
    Result<bool> first = IsFirst();
    if (first.ok() ? first.value() && lease_->IsFresh()
                   : first.status().code() != Code::kUnavailable) {
      return first;
    }
  } while (goes_on());
  return false;
}

Result<bool> Place::IsFirst() {
  std::string before;
  Revision newest = 0;
  RangeRead read;
  bool here = false;
  const Status status = client_->Range(
      {.from = prefix_, .to = api::EndOfPrefix(prefix_), .keys_only = true}, 0,
      [&](const api::Entry& entry) {
        here = here || entry.key == key_;
        if (IsPlace(entry, prefix_) && entry.created < revision_ && entry.created > newest) {
          newest = entry.created;
          before = entry.key;
        }
      },
      &read);
  if (!status.ok()) {
    return status;
  }
  if (!here) {
    return Status(Code::kNoLease, "its lease ended while it waited in the queue");
  }
  if (newest == 0) {
    return true;
  }
  api::RangeCall next{.from = before,
                      .to = api::KeyAfter(before),
                      .keys_only = true,
                      .revision = read.revision,
                      .goes_on = true};  // Else a compaction meanwhile would end each wait at once.
  (void)client_->NextChanges(&next);
  return false;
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
    if (!status.ok()) {
      return status;
    }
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

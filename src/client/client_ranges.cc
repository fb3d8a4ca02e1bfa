// Ranges of keys, which are read in parts, and their changes.

#include <algorithm>
#include <utility>

#include "client/client.h"
#include "common/limits.h"
#include "text/text.h"

namespace cairn::client {
namespace {

/// Each takes as long as an operation may take.
constexpr int kTriesForThePast = 12;
/// How long a node may wait for changes. A client asks another node when one says nothing for about a
/// second.
constexpr Micros kWaitForChanges = 600'000;

}  // namespace

OperationResult Client::ReadNext(api::RangeCall* range, NodeId node) {
  OperationResult result = ReadPart(*range, node);
  // A node may have to make its index of versions first.
  for (int tries = 0; range->view == api::View::kAt && result.code == Code::kUnavailable &&
                      tries < kTriesForThePast;
       ++tries) {
    result = ReadPart(*range, node);
  }
  // All parts show the store as it was at the first one.
  if (result.ok() && range->view == api::View::kPresent) {
    range->view = api::View::kAt;
    range->revision = result.range.revision;
  }
  if (result.ok()) {
    range->from = result.range.next;
    range->goes_on = true;
  }
  return result;
}

Status Client::Range(api::RangeCall range, NodeId node,
                     const std::function<void(const api::Entry&)>& visit, RangeRead* read) {
  if (range.from.size() > kMaxKeyBytes || range.to.size() > kMaxKeyBytes + 1) {
    return Status::Usage("a range begins and ends with keys, and a key has at most " +
                         std::to_string(kMaxKeyBytes) + " bytes");
  }
  range.stale = node != 0;
  const std::uint64_t most = range.limit;
  // One key more tells whether there are more.
  const bool looks_on = read != nullptr && most != 0 && !range.count_only;
  const std::uint64_t limit = most + (looks_on ? 1 : 0);
  range.limit = limit;
  RangeRead whole;
  do {
    const bool is_present = range.view == api::View::kPresent;
    const OperationResult result = ReadNext(&range, node);
    if (!result.ok()) {
      return {result.code, result.message};
    }
    if (whole.slot == 0) {
      whole.slot = result.range.slot;
      whole.revision = result.range.revision;
    }
    for (const api::Entry& entry : result.range.entries) {
      if (looks_on && whole.count == most) {
        whole.next = entry.key;
      } else {
        visit(entry);
        ++whole.count;
      }
    }
    whole.count += range.count_only ? result.range.count : 0;
    // Only there the rest begins with a key that exists.
    if (looks_on && is_present && whole.count == most && !range.from.empty()) {
      whole.next = range.from;
    }
    range.limit = limit - std::min(limit, whole.count);
  } while (!range.from.empty() && !whole.next && (limit == 0 || range.limit != 0));
  if (read != nullptr) {
    *read = whole;
  }
  return Status::Ok();
}

OperationResult Client::History(const std::string& key, std::uint64_t limit,
                                const std::function<void(const api::Entry&)>& visit) {
  api::RangeCall call{.from = key, .to = api::KeyAfter(key), .view = api::View::kVersions};
  OperationResult result;
  std::uint64_t seen = 0;
  do {
    call.limit = limit == 0 ? 0 : limit - seen;
    result = ReadPart(call, 0);
    if (!result.ok()) {
      return result;
    }
    std::ranges::for_each(result.range.entries, visit);
    seen += result.range.count;
    call.revision = result.range.revision;
  } while (call.revision != 0 && (limit == 0 || seen < limit));
  result.revision = 0;  // the store's is not known
  if (seen == 0) {
    const Revision first = result.range.compacted;
    result.code = Code::kNotFound;
    result.message = "there are no versions of a key " + text::Quote(key) +
                     (first > 1 ? " from revision " + std::to_string(first) +
                                      " on; those before it are compacted"
                                : "");
  }
  return result;
}

Status Client::RangeDescending(const api::RangeCall& range, NodeId node,
                               const std::function<void(const api::Entry&)>& visit,
                               RangeRead* read) {
  // Counting the keys tells where the parts of the range begin.
  std::vector<std::string> starts;
  api::RangeCall count = range;
  count.limit = 0;
  count.count_only = true;
  count.stale = node != 0;
  // The node keeps this state for the second pass, which would otherwise need the index of versions.
  count.goes_on = range.goes_on || range.view == api::View::kPresent;
  RangeRead whole;
  do {
    starts.push_back(count.from);
    const OperationResult result = ReadNext(&count, node);
    if (!result.ok()) {
      return {result.code, result.message};
    }
    if (whole.slot == 0) {
      whole.slot = result.range.slot;
      whole.revision = result.range.revision;
    }
  } while (!count.from.empty());
  api::RangeCall part = range;
  part.view = count.view;
  part.revision = count.revision;
  part.goes_on = true;
  part.limit = 0;
  std::uint64_t left = range.limit == 0 ? ~std::uint64_t{0} : range.limit;
  for (; !starts.empty() && !whole.next; starts.pop_back()) {
    part.from = starts.back();
    std::vector<api::Entry> entries;
    Status status =
        Range(part, node, [&entries](const api::Entry& entry) { entries.push_back(entry); });
    if (!status.ok()) {
      return status;
    }
    for (auto entry = entries.rbegin(); entry != entries.rend() && !whole.next; ++entry) {
      if (left == 0) {
        whole.next = entry->key;
      } else {
        visit(*entry);
        ++whole.count;
        --left;
      }
    }
    part.to = part.from;
  }
  if (read != nullptr) {
    *read = whole;
  }
  return Status::Ok();
}

OperationResult Client::NextChanges(api::RangeCall* range) {
  range->view = api::View::kChanges;
  range->wait_ms =
      static_cast<std::uint32_t>(std::min(kWaitForChanges, options_.timeout / 2) / 1000);
  OperationResult result = ReadPart(*range, 0);
  if (result.ok()) {
    range->revision = result.range.revision;
    range->place = result.range.place;
    range->goes_on = true;
  }
  return result;
}

OperationResult Client::ReadBefore(const api::Entry& change) {
  if (change.version == 1) {
    return ResultOf(Status::Ok());
  }
  return ReadPart({.from = change.key,
                   .to = api::KeyAfter(change.key),
                   .view = api::View::kAt,
                   .revision = change.revision - 1,
                   .goes_on = true},
                  0);
}

OperationResult Client::ReadRevision(const std::string& key) {
  return ReadPart({.from = key, .to = api::KeyAfter(key), .count_only = true}, 0);
}

}  // namespace cairn::client

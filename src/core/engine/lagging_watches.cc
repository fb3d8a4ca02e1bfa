#include "core/engine/lagging_watches.h"

#include <algorithm>
#include <numeric>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/kv/readable.h"

namespace cairn::engine {
namespace {

constexpr Micros kSharedScanTimeout = kSecond / 4;
/// While all collected changes take this much memory, watches read alone.
constexpr std::size_t kMaxCollectedBytes = std::size_t{32} << 20;
/// A step that has copied this much leaves the remaining watches to a later step.
constexpr std::size_t kMaxCopiedBytesPerStep = std::size_t{2} << 20;

/// A union of ranges, which must be added in the order of their first keys. Holds views of keys.
class RangeUnion {
 public:
  using Range = std::pair<std::string_view, std::string_view>;  ///< An empty end means unbounded.

  void Add(std::string_view from, std::string_view to) {
    if (ranges_.empty() || !(ranges_.back().second.empty() || from <= ranges_.back().second)) {
      ranges_.emplace_back(from, to);
    } else if (std::string_view& end = ranges_.back().second; !end.empty()) {
      end = to.empty() ? to : std::max(end, to);
    }
  }
  [[nodiscard]] bool Contains(std::string_view key) const {
    const auto after = std::ranges::upper_bound(ranges_, key, {}, &Range::first);
    return after != ranges_.begin() && (after[-1].second.empty() || key < after[-1].second);
  }
  /// Requires: a range was added.
  [[nodiscard]] Range Bounds() const { return {ranges_.front().first, ranges_.back().second}; }

 private:
  std::vector<Range> ranges_;
};

/// The changes that one step has read, searchable by key.
class SharedChanges {
 public:
  explicit SharedChanges(api::RangePart part)
      : part_(std::move(part)), by_key_(part_.entries.size()) {
    std::iota(by_key_.begin(), by_key_.end(), 0);
    std::ranges::sort(by_key_, {}, [this](std::size_t i) { return KeyAt(i); });
  }

  /// Appends the range's changes after the revision of `to`, and returns their size in memory.
  std::size_t CopyTo(const api::RangeCall& range, api::RangePart* to) const {
    const auto key_at = [this](std::size_t i) { return KeyAt(i); };
    std::vector<std::size_t> found;
    for (auto i = std::ranges::lower_bound(by_key_, range.from, {}, key_at);
         i != by_key_.end() && kv::IsInRange(range, KeyAt(*i)); ++i) {
      if (part_.entries[*i].revision > to->revision) {
        found.push_back(*i);
      }
    }
    std::ranges::sort(found);
    std::size_t bytes = 0;
    const auto copy = [&](const api::Entry& entry, std::vector<api::Entry>* entries) {
      api::Entry& added = entries->emplace_back(entry);
      if (range.keys_only) {
        std::string().swap(added.value);
      }
      bytes += sizeof entry + entry.key.size() + entry.value.size();
    };
    for (const std::size_t i : found) {
      copy(part_.entries[i], &to->entries);
      if (range.with_previous) {
        copy(part_.previous[i], &to->previous);
      }
    }
    to->slot = part_.slot;
    to->revision = part_.revision;
    to->change_offset = part_.change_offset;
    return bytes;
  }

 private:
  [[nodiscard]] std::string_view KeyAt(std::size_t i) const { return part_.entries[i].key; }

  api::RangePart part_;
  std::vector<std::size_t> by_key_;
};

/// Ends the part at the last whole revision within the limits. Ending inside a revision would
/// signal that the revision is too large for one reply, although it may be outside the range.
void TruncateChanges(const kv::PartLimits& limits, api::RangePart* part) {
  std::vector<api::Entry>& entries = part->entries;
  std::size_t fitting = 0;
  for (std::size_t bytes = 0; fitting < std::min(entries.size(), limits.entries); ++fitting) {
    bytes += entries[fitting].key.size() + entries[fitting].value.size();
    if (!part->previous.empty()) {
      bytes += part->previous[fitting].key.size() + part->previous[fitting].value.size();
    }
    if (fitting > 0 && bytes >= limits.bytes) {
      break;
    }
  }
  if (fitting < entries.size()) {
    part->revision = entries[fitting].revision - 1;
  }
  part->change_offset = 0;
  entries.erase(std::ranges::upper_bound(entries, part->revision, {}, &api::Entry::revision),
                entries.end());
  part->previous.resize(std::min(part->previous.size(), entries.size()));
  part->count = entries.size();
}

}  // namespace

bool LaggingWatches::TryAdd(InboundCall& call) {
  const api::RangeCall& range = RangeOf(call);
  const Revision current = env_->machine->revision();
  if (call.collected != nullptr ||
      current - std::min(current, range.revision) <= env_->sizes.watch_lag_threshold ||
      *collected_bytes_ >= kMaxCollectedBytes || !replies_->CanWait(call) ||
      !kv::CheckReadable(*env_->machine, env_->storage->Base(), range).ok()) {
    return false;
  }
  if (replies_->BeginWait(call)) {
    const Position start(range.revision, range.change_offset);
    call.collected = std::make_shared<CollectedChanges>(collected_bytes_);
    std::tie(call.collected->part.revision, call.collected->part.change_offset) = start;
    std::string from = range.from;
    watches_.emplace(std::move(from),
                     LaggingWatch{std::move(call), start, env_->clock->Now() + kSharedScanTimeout});
  }
  return true;
}

std::optional<api::RangePart> LaggingWatches::TakeReply(InboundCall& call) const {
  const std::shared_ptr<CollectedChanges> collected = std::move(call.collected);
  const api::RangeCall& range = RangeOf(call);
  // The shared reads have not checked whether a compaction or a restore has ended this watch.
  if (collected == nullptr ||
      !kv::CheckReadable(*env_->machine, env_->storage->Base(), range).ok()) {
    return std::nullopt;
  }
  api::RangePart& part = collected->part;
  TruncateChanges(replies_->LimitsFor(call), &part);
  part.compacted = std::max(env_->machine->compacted(), env_->storage->Base().revision);
  return part.revision > range.revision ? std::optional(std::move(part)) : std::nullopt;
}

void LaggingWatches::CatchUp(Micros now, const TimeIsUp& time_is_up) {
  for (bool more = HasWork(); more; more = HasWork() && !time_is_up()) {
    Step(time_is_up);
    const bool is_full = *collected_bytes_ >= kMaxCollectedBytes;
    for (auto next = watches_.begin(); next != watches_.end();) {
      if (is_full || next->second.deadline <= now) {
        replies_->EndWait(std::move(next->second.call));
        next = watches_.erase(next);
      } else {
        ++next;
      }
    }
  }
}

LaggingWatches::LaggingWatch& LaggingWatches::PickNextWatch() {
  serves_rearmost_ = !serves_rearmost_;
  const auto order = [this](const auto& watch) {
    return std::pair(!serves_rearmost_ && watch.second.position <= round_robin_position_,
                     watch.second.position);
  };
  return std::ranges::min_element(watches_, {}, order)->second;
}

void LaggingWatches::Step(const TimeIsUp& time_is_up) {
  LaggingWatch& first = PickNextWatch();
  const Position start = first.position;
  api::RangeCall shared{.view = api::View::kChanges,
                        .revision = start.first,
                        .change_offset = start.second,
                        .is_continuation = true,
                        .with_previous = RangeOf(first.call).with_previous};
  // Entries carry no offset, so a watch can join only at the start of the step or of a revision.
  const auto may_join = [&](LaggingWatch& watch) {
    return RangeOf(watch.call).with_previous == shared.with_previous &&
           (watch.position == start || (watch.position > start && watch.position.second == 0));
  };
  RangeUnion watched;
  for (auto& [from, watch] : watches_) {
    if (may_join(watch)) {
      watched.Add(from, RangeOf(watch.call).to);
    }
  }
  std::tie(shared.from, shared.to) = watched.Bounds();  // Long deletes of other keys are not read.
  Result<api::RangePart> read =
      index_->Read(shared, replies_->LimitsFor(first.call), time_is_up,
                   [&watched](std::string_view key) { return watched.Contains(key); });
  const Position end = read.ok() ? Position(read->revision, read->change_offset) : start;
  round_robin_position_ = serves_rearmost_ ? round_robin_position_ : end;
  if (end <= start) {
    first.deadline = 0;
    return;
  }
  const SharedChanges changes(std::move(read).value());
  const std::size_t byte_limit = *collected_bytes_ + kMaxCopiedBytesPerStep;
  for (auto& [from, watch] : watches_) {
    if (!may_join(watch) || watch.position >= end || *collected_bytes_ >= byte_limit) {
      continue;
    }
    CollectedChanges& collected = *watch.call.collected;
    const std::size_t bytes = changes.CopyTo(RangeOf(watch.call), &collected.part);
    collected.bytes += bytes;
    *collected_bytes_ += bytes;
    watch.position = end;
    if (end.first >= env_->machine->revision() ||
        (bytes > 0 && collected.bytes >= replies_->LimitsFor(watch.call).bytes)) {
      watch.deadline = 0;
    }
  }
}

}  // namespace cairn::engine

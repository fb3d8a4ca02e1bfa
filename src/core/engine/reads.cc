#include "core/engine/reads.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/common/check.h"
#include "core/kv/range.h"
#include "core/kv/readable.h"

namespace cairn::engine {
namespace {

/// If the node has not applied a read point after this time, the client asks another node.
constexpr Micros kReadPointTimeout = 2 * kSecond;
/// How soon a client is expected to retry a declined proof, and to fetch the next part of a proof.
constexpr Micros kProofRetryTime = 5 * kSecond;
constexpr Micros kProofPartTime = 60 * kSecond;
constexpr std::size_t kMaxDeclined = 64;

bool IsSingleKey(const api::RangeCall& range) { return range.to == api::KeyAfter(range.from); }

bool IsPage(const api::RangeCall& range) { return range.is_continuation || range.counts_rest; }

/// The first subrange that the caller may read. Only the range of a lease may reach beyond the
/// caller's rights.
class VisibleRange {
 public:
  /// Requires: the call is a RangeCall, and outlives this object.
  explicit VisibleRange(const InboundCall& call);

  [[nodiscard]] const api::RangeCall& range() const { return subrange_ ? *subrange_ : full_range_; }
  /// If the part ends this subrange, makes it point to the next subrange.
  [[nodiscard]] api::RangePart WithContinuation(api::RangePart part) const;

 private:
  const api::RangeCall& full_range_;
  std::optional<api::RangeCall> subrange_;
  std::string next_start_;  // The start of the next subrange, or empty if there is none.
};

VisibleRange::VisibleRange(const InboundCall& call)
    : full_range_(std::get<api::RangeCall>(call.body)) {
  if (full_range_.lease == 0 || call.caller == nullptr || full_range_.view > api::View::kAt ||
      api::MayRead(*call.caller, full_range_.from, full_range_.to)) {
    return;
  }
  subrange_ = full_range_;
  subrange_->from = subrange_->to =
      "-";  // An empty range, unless a readable range overlaps the full range.
  std::string from = full_range_.from;
  bool found = false;
  for (const api::KeyRange& readable : call.caller->rights->readable.ranges()) {
    std::string begin = std::max(from, readable.from);
    if ((!readable.to.empty() && begin >= readable.to) ||
        (!full_range_.to.empty() && begin >= full_range_.to)) {
      continue;
    }
    if (found) {
      next_start_ = std::move(begin);
      subrange_->is_continuation =
          full_range_.is_continuation || full_range_.view == api::View::kPresent;
      return;
    }
    found = true;
    from = readable.to;
    const bool is_last = from.empty() || (!full_range_.to.empty() && full_range_.to <= from);
    subrange_->from = std::move(begin);
    subrange_->to = is_last ? full_range_.to : from;
    if (is_last) {
      return;
    }
  }
}

api::RangePart VisibleRange::WithContinuation(api::RangePart part) const {
  const std::uint64_t matched = full_range_.count_only ? part.count : part.entries.size();
  if (part.next.empty() &&
      (full_range_.limit == 0 || matched < full_range_.limit || full_range_.counts_rest)) {
    part.next = next_start_;
  }
  return part;
}

}  // namespace

std::size_t Reads::AwaitReadPoint(InboundCall& call) {
  if (const std::optional<Slot> slot = std::exchange(call.read_point, std::nullopt)) {
    waiting_reads_.push_back({std::move(call), *slot, env_->clock->Now() + kReadPointTimeout});
  } else {
    new_reads_[call.author()].push_back(std::move(call));
  }
  return kSmallReplyBytes;
}

std::size_t Reads::Serve(InboundCall& call, NodeId leader, const TimeIsUp& time_is_up) {
  RangeOf(call).stale |= call.has_read_point;  // The local state is new enough.
  if (call.read_point || api::NeedsReadPoint(RangeOf(call), env_->machine->revision())) {
    return AwaitReadPoint(call);
  }
  if (!RangeOf(call).transaction.empty()) {
    return ServeTransaction(call, leader);
  }
  if (!kv::PrepareRange(*env_->machine, RangeOf(call))) {
    env_->clients->Defer(std::move(call));
    return kMaxRangeBytes;
  }
  const VisibleRange visible(call);
  const api::RangeCall& range = visible.range();
  // Only the index has the times and authors of replaced values. A list that did not begin in this
  // node's index can continue without them.
  const bool needs_index =
      call.needs_authors && (!range.is_continuation || index_->HasReached(range.revision));
  const kv::PartLimits limits = replies_->LimitsFor(call);
  const auto read = [&](const api::RangeCall& subrange) -> Result<api::RangePart> {
    auto part =
        needs_index ? ReadPresentOrSnapshot(subrange, limits) : ReadRecent(subrange, limits);
    if (part) {
      return *std::move(part);
    }
    return ReadIndex(subrange, time_is_up);
  };
  Result<api::RangePart> part =
      range.keys.empty() ? read(range) : kv::ReadKeys(range, limits, read, time_is_up);
  return part.ok() ? replies_->Send(call, visible.WithContinuation(std::move(part).value()))
                   : index_->WaitOrRefuse(call, part.status());
}

std::size_t Reads::ServeTransaction(InboundCall& call, NodeId leader) {
  bool is_truncated = false;
  api::Answer answer = kv::ReadTransaction(
      env_->machine, RangeOf(call).transaction, &is_truncated,
      RangeOf(call).allows_large_result ? api::kLargeTxnResultBytes : kMaxTxnResultBytes);
  const std::size_t bytes = std::max(answer.value.size(), kMaxTxnResultBytes);
  answer.leader = leader;
  env_->clients->Reply(call.address, std::move(answer));
  if (RangeOf(call).is_continuation && is_truncated) {
    PinPresent(/*is_evictable=*/true);  // The caller reads the missing entries from this state.
  }
  return bytes;
}

std::optional<api::RangePart> Reads::ReadRecent(const api::RangeCall& range,
                                                const kv::PartLimits& limits) {
  auto part = ReadPresentOrSnapshot(range, limits);
  return part ? std::move(part) : ReadUndoLog(range, limits);
}

std::optional<api::RangePart> Reads::ReadPresentOrSnapshot(const api::RangeCall& range,
                                                           const kv::PartLimits& limits) {
  CAIRN_CHECK(!env_->machine->paused(), "no read sees a half-applied block");
  if (range.view == api::View::kPresent ||
      (range.view == api::View::kAt && range.revision == env_->machine->revision())) {
    return ReadPresent(range, limits);
  }
  return IsPage(range) && IsReadablePast(range)
             ? ReadSnapshot(snapshots_.Find(range.revision), range, limits)
             : std::nullopt;
}

bool Reads::IsReadablePast(const api::RangeCall& range) const {
  return range.view == api::View::kAt && range.revision < env_->machine->revision() &&
         kv::CheckReadable(*env_->machine, env_->storage->Base(), range).ok();
}

api::RangePart Reads::ReadPresent(const api::RangeCall& range, const kv::PartLimits& limits) {
  const kv::StateMachine& machine = *env_->machine;
  const auto read = [&](const api::RangeCall& subrange) {
    return kv::ReadRange(machine, subrange, limits);
  };
  api::RangePart part = counts_.Read(range, machine.revision(), read).value();
  if (!part.next.empty() || range.is_continuation ||
      snapshots_.Find(machine.revision()) != nullptr) {
    PinPresent(/*is_evictable=*/part.next.empty());
  }
  return part;
}

void Reads::PinPresent(bool is_evictable) {
  const Revision revision = env_->machine->revision();
  SnapshotCache::Snapshot* snapshot = snapshots_.Find(revision);
  snapshot = snapshot != nullptr ? snapshot : snapshots_.Create(revision);
  if (snapshot != nullptr) {
    snapshot->last_read = env_->clock->Now();
    snapshot->is_evictable = is_evictable;
  }
}

std::optional<api::RangePart> Reads::ReadSnapshot(SnapshotCache::Snapshot* snapshot,
                                                  const api::RangeCall& range,
                                                  const kv::PartLimits& limits) {
  if (snapshot == nullptr || (snapshot->rewound != nullptr && range.lease != 0)) {
    return std::nullopt;
  }
  api::RangePart part = ReadTable(
      snapshot->rewound != nullptr ? *snapshot->rewound : *snapshot->state, range, limits);
  snapshot->last_read = env_->clock->Now();
  snapshot->is_evictable = part.next.empty();
  return part;
}

std::optional<api::RangePart> Reads::ReadUndoLog(const api::RangeCall& range,
                                                 const kv::PartLimits& limits) {
  if (range.lease != 0 || !IsReadablePast(range)) {
    return std::nullopt;
  }
  if (IsSingleKey(range)) {
    return RewindKey(range, limits);
  }
  return IsPage(range) ? ReadSnapshot(snapshots_.Create(range.revision), range, limits)
                       : std::nullopt;
}

Result<api::RangePart> Reads::ReadIndex(const api::RangeCall& range, const TimeIsUp& time_is_up) {
  return counts_.Read(range, range.revision, [&](const api::RangeCall& subrange) {
    return index_->Read(subrange, env_->sizes.part_limits, time_is_up);
  });
}

api::RangePart Reads::ReadTable(const kv::TableView& table, const api::RangeCall& range,
                                const kv::PartLimits& limits) {
  const kv::ViewPosition position{env_->machine->applied(), range.revision,
                                  env_->machine->compacted()};
  const auto read = [&](const api::RangeCall& subrange) {
    return kv::ReadRange(table, position, subrange, limits);
  };
  return counts_.Read(range, range.revision, read).value();
}

std::optional<api::RangePart> Reads::RewindKey(const api::RangeCall& range,
                                               const kv::PartLimits& limits) {
  const kv::Store& store = env_->machine->store();
  // A key that has not been written since the revision needs no undo log.
  const std::optional<kv::RecordHead> head = store.GetHead(range.from);
  auto changed = head && head->revision <= range.revision
                     ? kv::UndoLog::UndoMap()
                     : store.undo_log().ChangedSince(range.revision, kv::kEntryPrefix + range.from);
  if (!changed) {
    return std::nullopt;
  }
  return ReadTable(kv::RewoundTable(&store.table(), *std::move(changed)), range, limits);
}

replica::StatementSources Reads::MakeStatementSources(const TimeIsUp& time_is_up) {
  replica::StatementSources sources;
  sources.base = env_->storage->Base();
  sources.read_block = std::bind_front(&Storage::ReadBlock, env_->storage);
  sources.read_recent = [this](api::RangeCall range) {
    // The next statement may continue a range. The caller has checked for compactions.
    range.is_continuation = !IsSingleKey(range) || range.revision < env_->machine->revision();
    auto part = ReadRecent(range, env_->sizes.part_limits);
    if (auto* const snapshot = snapshots_.Find(range.revision);
        snapshot != nullptr && !snapshot->is_evictable) {
      snapshot->timeout = kProofPartTime;
    }
    return part;
  };
  sources.prefers_newer_head = std::bind_front(&Reads::PrefersNewerHead, this);
  sources.read_past = [this, &time_is_up](const api::RangeCall& range) {
    index_->KeepCurrent();
    return index_->Read(range, env_->sizes.part_limits, time_is_up);
  };
  return sources;
}

bool Reads::PrefersNewerHead(const api::RangeCall& range, bool is_at_head) {
  const Micros now = env_->clock->Now();
  std::erase_if(declined_,
                [now](const DeclinedStatement& declined) { return now >= declined.expires_at; });
  if (!is_at_head) {
    // The other nodes have signed the first part of this range, so they also sign its later parts.
    return !index_->HasReached(range.revision) &&
           std::ranges::any_of(declined_, [&](const DeclinedStatement& first) {
             return first.range.revision == range.revision && first.range.to == range.to &&
                    first.range.from < range.from;
           });
  }
  ExpectRecentReads(kProofRetryTime);
  if (range.revision < undo_since_ && declined_.size() < kMaxDeclined) {
    declined_.push_back({range, now + kProofPartTime});
  }
  return range.revision < undo_since_;
}

void Reads::ExpectRecentReads(Micros duration) {
  if (std::exchange(undo_until_, std::max(undo_until_, env_->clock->Now() + duration)) == 0) {
    undo_since_ = env_->machine->revision();
    env_->machine->SetUndoLimit(env_->sizes.undo_bytes);
  }
}

void Reads::RequestReadPoints(const std::function<replica::Token(const Author&)>& request) {
  for (auto& [author, calls] : new_reads_) {
    requested_reads_.emplace(request(author), std::move(calls));
  }
  new_reads_.clear();
}

bool Reads::OnReadPoint(const replica::LocalAnswer& answer) {
  auto requested = requested_reads_.extract(answer.token);
  if (requested.empty()) {
    return false;
  }
  const Micros deadline = env_->clock->Now() + kReadPointTimeout;
  for (InboundCall& call : requested.mapped()) {
    if (answer.answer.code == Code::kOk) {
      waiting_reads_.push_back({std::move(call), answer.answer.slot, deadline});
    } else {
      env_->clients->Reply(call.address, answer.answer);
    }
  }
  return true;
}

void Reads::Poll(Micros now, Slot readable) {
  snapshots_.Expire(now);
  if (now >= undo_until_) {
    undo_until_ = 0;
    env_->machine->SetUndoLimit(0);
  }
  const Slot applied = env_->machine->applied();
  std::erase_if(waiting_reads_, [&](WaitingRead& waiting) {
    if (readable >= waiting.read_point) {
      waiting.call.has_read_point = true;
      env_->clients->Defer(std::move(waiting.call));
      return true;
    }
    if (now >= waiting.deadline && waiting.call.awaits_catch_up) {
      // The port drops the call if its client has gone. Keep the read point: a new one is no lower.
      waiting.call.read_point = waiting.read_point;
      env_->clients->Defer(std::move(waiting.call));
    } else if (now >= waiting.deadline) {
      const char* const message =
          "this node has not yet caught up with the others: ask another one, or try again in a "
          "moment";
      env_->clients->Reply(waiting.call.address,
                           api::Answer{Code::kUnavailable, message, applied, {}});
    }
    return now >= waiting.deadline;
  });
}

}  // namespace cairn::engine

#include "node/service/past.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/fatal.h"
#include "common/limits.h"
#include "node/service/access.h"
#include "node/service/ranges.h"
#include "storage/directory/base.h"
#include "storage/directory/damage.h"
#include "storage/files/files.h"
#include "system/clock.h"
#include "text/text.h"

namespace cairn::node {
namespace {

constexpr char kName[] = "versions";
/// A call waits this long for the index; then its client is told how far it is.
constexpr Micros kIndexPatience = 2 * kSecond;
/// The base waits for the index for this long after a call has needed the index.
constexpr Micros kIndexNeededFor = 600 * kSecond;
/// Time between two looks for watches whose time is over.
constexpr Micros kLookEvery = kSecond / 20;
/// A node follows the changes for so long after a call for them, because its client will ask again.
constexpr Micros kFollowFor = 5 * kSecond;
/// Calls that wait here at once, at most: each may hold two keys.
constexpr std::size_t kMostWaiting = 20'000;
/// 4 MiB. With ten million keys the filter still spares four of five searches.
constexpr std::size_t kFilterBits = std::size_t{1} << 25;
/// An index that lags by so many revisions defers the merges of its files until it has caught up: each file
/// spans all keys, so each merge rewrites the whole index.
constexpr Revision kManyRevisions = 25'000;
/// While it sweeps, the index takes one step for so many revisions that it adds, or its garbage could grow
/// faster than the sweep goes.
constexpr Revision kRevisionsAStep = kv::kSweptRows / 4;

/// Bytes of blocks that a node reads and verifies in a microsecond, rounded down.
constexpr std::size_t kVerifiedBytesAMicro = 128;

/// The index is derived, and need not survive damage.
storage::State::Options TableOptions(const DurableState* durable) {
  return {// What is read is written again at once, and then found in the overlay.
          .read_bytes = std::size_t{256} << 10,
          .is_scanned = true,
          .name = kName,
          .on_damage = [durable](const Status& damage) {
            const std::string why =
                storage::HandleDamage(durable->directory.path(), storage::DamagedPart::kVersions,
                                      damage.message())
                    .message;
            if (durable->restart) {
              durable->restart(why);
            }
            StopNow(Status::Integrity(why));
          }};
}

}  // namespace

Past::Past(door::Door* door, const DurableState* durable, std::function<BlockPtr(Slot)> recent,
           std::function<bool()> learns)
    : door_(door),
      durable_(durable),
      recent_(std::move(recent)),
      learns_(std::move(learns)),
      shrunk_(durable->base->slot()),
      open_calls_(kMostWaiting) {}

Past::~Past() = default;

api::RangeCall& Past::RangeOf(door::InboundCall& call) const {
  return std::get<api::RangeCall>(call.body);
}

Result<BlockPtr> Past::Read(Slot slot) const {
  const BlockPtr recent = recent_(slot);
  return recent != nullptr ? Result<BlockPtr>(recent) : durable_->ledger->Read(slot);
}

// The cost depends on the size of the block and on whether it is cached, so it is measured. If the read fails, the history
// finds a wrong checksum and reads the whole block, which names the damage.
std::size_t Past::ReadBytes(Slot slot, std::size_t offset, std::span<char> bytes) const {
  const Micros began = system::MonotonicNow();
  if (const BlockPtr recent = recent_(slot); recent == nullptr) {
    (void)durable_->ledger->ReadPart(slot, offset, bytes);
  } else if (offset < recent->encoded.size()) {
    recent->encoded.copy(bytes.data(), bytes.size(), offset);
  }
  return (1 + system::MonotonicNow() - began) * kVerifiedBytesAMicro;
}

Status Past::Open() {
  if (deleter_.IsBusy()) {
    return Status::Unavailable(
        "this node is deleting its old index of versions: ask again in a moment");
  }
  const std::string& directory = durable_->directory.path();
  for (bool again = false;; again = true) {
    auto table = storage::State::Open(directory, TableOptions(durable_));
    const bool damaged = table.status().code() == Code::kIntegrity;
    if (!table.ok() && (!damaged || again)) {
      return table.status();
    }
    if (!damaged && kv::VersionIndex::IsKnown(*table.value())) {
      auto index = std::make_unique<kv::VersionIndex>(table.value().get(), kFilterBits);
      const Slot slot = index->slot();
      const Slot base = durable_->base->slot();
      const bool needs_no_block = slot == 0 || slot < base;  // What it has is not used.
      const auto block = !needs_no_block && slot <= durable_->machine->applied()
                             ? Read(slot)
                             : Result<BlockPtr>(Status::NotFound("there is none"));
      if (block.status().code() == Code::kOther) {
        return block.status();  // That says nothing about the index.
      }
      if (index->floor() <= base &&
          (needs_no_block || (block.ok() && block.value()->hash == index->hash()))) {
        shrunk_ = 0;  // The last life may have ended before the files had shrunk.
        table_ = std::move(table).value();
        index_ = std::move(index);
        history_ = std::make_unique<kv::History>(durable_->machine.get(), index_.get(),
                                                 std::bind_front(&Past::Read, this),
                                                 std::bind_front(&Past::ReadBytes, this));
        return Status::Ok();
      }
    }
    // Damaged, of another format, of another chain or of a higher base: it is made anew.
    const bool is_closed = damaged || storage::State::Close(std::move(table).value());
    if (const auto moved = storage::HandleDamage(directory, storage::DamagedPart::kVersions, {});
        !moved.status.ok()) {
      return moved.status;
    }
    if (!is_closed && durable_->restart) {
      durable_->restart("the old index of versions has failed, and is rebuilt");
    }
  }
}

void Past::FollowBase() {
  if (history_ == nullptr || history_->base().slot == durable_->base->slot()) {
    return;
  }
  history_->SetBase(durable_->base->past());
  if (followed_ < history_->base().slot) {
    Wake(watches_.TakeAll(), followed_revision_);
    followed_ = history_->base().slot;
    followed_revision_ = history_->base().revision;
  }
}

bool Past::sweeps() const {
  return index_ != nullptr && !index_->IsSwept(history_->base().slot) && blocked_by_.ok();
}

bool Past::seeds() const { return sweeps() && index_->slot() < history_->base().slot; }

bool Past::shrinks() const {
  return shrunk_ != durable_->base->slot() || (shrinker_ != nullptr && !shrinker_->is_deferred()) ||
         deleter_.IsBusy();
}

Slot Past::HighestBase() const {
  // An index that can't read its base must not delay the next base, which may repair it.
  return needed_until_ != 0 && blocked_by_.ok() ? index_->slot() : ~Slot{0};
}

bool Past::DelaysBase() const { return HighestBase() < durable_->machine->retention().agreed.slot; }

bool Past::ShrinkerIsDue() const {
  return (shrinker_ == nullptr || shrinker_->is_deferred()) && index_->floor() > shrunk_ &&
         index_->IsSwept(index_->floor());
}

bool Past::SweepIndex() {
  // If the base moves during each pass, the next pass would always begin before the shrinker.
  if (!sweeps() || seeds() || ShrinkerIsDue() || table_->MayWait()) {
    return false;
  }
  index_->Sweep(history_->base().slot);
  return true;
}

void Past::PruneIndex(const TimeIsUp& time_is_up) {
  while (SweepIndex() && (swept_up_to_ += kRevisionsAStep) < index_->revision() && !time_is_up()) {
  }
  swept_up_to_ = sweeps() ? std::min(swept_up_to_, index_->revision()) : index_->revision();
  if (shrinker_ != nullptr && shrinker_->Poll()) {
    shrinker_.reset();
  }
  if (ShrinkerIsDue()) {
    shrunk_ = index_->floor();
    shrinker_ = std::make_unique<storage::StateEraser>(
        table_.get(), storage::StateEraser::Shrink{durable_->base->get()->index()->file_bytes()});
  }
}

void Past::DeleteUnusedIndex() {
  if (shrunk_ == durable_->base->slot() || deleter_.IsBusy()) {
    return;
  }
  shrunk_ = durable_->base->slot();
  if (const Result<bool> exists = storage::Exists(durable_->directory.Sub(kName));
      exists.ok() && exists.value()) {
    deleter_.Post([directory = durable_->directory.path()] {
      if (const Status deleted = storage::DeleteDerived(directory, kName); !deleted.ok()) {
        spdlog::warn("the old index of versions stays: {}", deleted.message());
      }
    });
  }
}

Status Past::AddToIndex() {
  const kv::Base& base = history_->base();
  const Result<BlockPtr> block =
      index_->slot() < base.slot ? durable_->base->Read(base.slot) : Read(index_->slot() + 1);
  if (!block.ok()) {
    return block.status();
  }
  if (index_->slot() < base.slot) {
    return index_->Seed(base, block.value()->hash);
  }
  index_->AddSome(*block.value(), *durable_->machine);
  return Status::Ok();
}

bool Past::CatchUp(const TimeIsUp& time_is_up) {
  const kv::StateMachine& machine = *durable_->machine;
  if (!defers_merges_ && index_->revision() + kManyRevisions < machine.revision()) {
    table_->DeferMerges(true);
    defers_merges_ = true;
  }
  while (index_->slot() < machine.applied() && !table_->MayWait()) {
    if (Status added = AddToIndex(); !added.ok()) {
      blocked_by_ = std::move(added);
      return false;
    }
    if (time_is_up()) {
      break;
    }
  }
  const bool has_caught_up = index_->slot() == machine.applied();
  if (has_caught_up && std::exchange(defers_merges_, false)) {
    table_->DeferMerges(false);
  }
  return has_caught_up;
}

void Past::Follow(const TimeIsUp& time_is_up) {
  while (followed_ < durable_->machine->applied()) {
    const Result<const kv::Changes*> changes = history_->ChangesIn(followed_ + 1);
    if (!changes.ok()) {
      blocked_by_ = changes.status();
      return;
    }
    // A node that catches up may hold watches whose revisions turn out to be skipped: all ask again.
    if (changes.value()->before() != followed_revision_) {
      Wake(watches_.TakeAll(), followed_revision_);
    }
    WakeWatchersOf(*changes.value());
    ++followed_;
    followed_revision_ = changes.value()->revision();
    if (time_is_up()) {
      return;
    }
  }
}

bool Past::Lags(const Status& read) const {
  return read.code() == Code::kUnavailable && index_->slot() < durable_->machine->applied();
}

void Past::Refuse(const door::ReturnAddress& to, const Status& why, Revision first) {
  // What this node's disk does not give, another node has, and this one after its repair.
  const bool is_of_the_disk = why.code() == Code::kIntegrity || why.code() == Code::kOther;
  const bool has_peers = durable_->machine->incarnations().size() > 1;
  const Code code = is_of_the_disk && has_peers ? Code::kUnavailable : why.code();
  door_->Reply(to, api::Answer{code, why.message(), 0, {}, 0, first});
}

std::size_t Past::Serve(door::InboundCall& call, Micros now, const TimeIsUp& time_is_up) {
  if (index_ == nullptr) {
    if (const Status opened = Open(); !opened.ok()) {
      Refuse(call.address, opened);
      return kSmallReply;
    }
  }
  FollowBase();
  api::RangeCall& range = RangeOf(call);
  const bool is_watch = range.view == api::View::kChanges;
  follows_until_ = is_watch ? now + kFollowFor : follows_until_;
  const VisibleRange visible(call);
  const auto read = [this, limits = is_watch ? LimitsFor(call) : kv::PartLimits()](
                        const api::RangeCall& one) { return history_->Read(one, limits); };
  Result<api::RangePart> part = counts_.Read(visible.range(), range.revision, read);
  // Previous values that have needed the index once will probably need it again.
  if (range.with_previous && (Lags(part.status()) || now < indexes_until_)) {
    indexes_until_ = now + kFollowFor;
  }
  if (Lags(part.status())) {
    needed_until_ = now + kIndexNeededFor;
  }
  // While others wait, the index grows once a turn (Work), however many calls there are.
  if (Lags(part.status()) && waiting_.empty() && CatchUp(time_is_up)) {
    part = counts_.Read(visible.range(), range.revision, read);
  }
  const bool is_up_to_date = is_watch && part.ok() && part->entries.empty() &&
                             part->revision >= durable_->machine->revision();
  const bool waits = Lags(part.status()) || (is_up_to_date && range.wait_ms > 0);
  if (waits && !open_calls_.Allows(call.caller.get())) {
    Refuse(call.address, Status::Unavailable("too many clients wait at this node for changes: ask "
                                             "another one, or again in a moment"));
  } else if (waits && !part.ok()) {
    open_calls_.Take(call.caller.get());
    waiting_.push_back({std::move(call), now + kIndexPatience});
  } else if (waits) {
    range.revision = std::max(range.revision, part->revision);
    const Micros until = now + Micros{range.wait_ms} * 1000;
    open_calls_.Take(call.caller.get());
    watches_.Add(std::move(call), until);
  } else if (!part.ok()) {
    const bool is_gone = part.status().code() == Code::kCompacted;
    Refuse(call.address, part.status(), is_gone ? history_->FirstAfter(range) : 0);
  } else if (is_up_to_date && !range.stale && !learns_()) {
    Refuse(call.address,
           Status::Unavailable("this node hears of no leader, or its disk is full, so it may not "
                               "learn what changes: ask another one"));
  } else {
    const std::size_t bytes = BytesOf(part.value());
    door_->HandOver(call.address, visible.Continued(std::move(part).value()));
    return bytes;
  }
  return kSmallReply;
}

Result<api::RangePart> Past::ReadAt(const api::RangeCall& range, Micros now,
                                    const TimeIsUp& time_is_up) {
  if (const Status opened = index_ == nullptr ? Open() : Status::Ok(); !opened.ok()) {
    return opened;
  }
  FollowBase();
  if (index_->slot() < durable_->machine->applied()) {
    needed_until_ = now + kIndexNeededFor;
    indexes_until_ = now + kFollowFor;
    if (!CatchUp(time_is_up)) {
      return blocked_by_.ok() ? NotIndexedYet() : blocked_by_;
    }
  }
  return history_->Read(range);
}

Slot Past::behind() const {
  return watches_.empty() ? 0 : durable_->machine->applied() - followed_;
}

void Past::Work(Micros now, const TimeIsUp& time_is_up) {
  blocked_by_ = Status::Ok();
  needed_until_ = now < needed_until_ ? needed_until_ : 0;
  FollowBase();
  if (Follows(now)) {
    Follow(time_is_up);
  } else {
    followed_ = durable_->machine->applied();
    followed_revision_ = durable_->machine->revision();
  }
  index_ == nullptr ? DeleteUnusedIndex() : PruneIndex(time_is_up);
  if ((!waiting_.empty() || now < indexes_until_ || DelaysBase()) && CatchUp(time_is_up)) {
    ServeWaiting(/*watches_only=*/false);
  }
  if (now >= next_look_) {
    next_look_ = now + kLookEvery;
    if (CanSpareIndex()) {
      ServeWaiting(/*watches_only=*/true);
    }
    EndOverdue(now);
  }
}

void Past::ServeWaiting(bool watches_only) {
  for (Watch& one : std::exchange(waiting_, {})) {
    if (watches_only && RangeOf(one.call).view != api::View::kChanges) {
      waiting_.push_back(std::move(one));
    } else {
      open_calls_.Release(one.call.caller.get());
      door_->Owe(std::move(one.call));
    }
  }
}

bool Past::CanSpareIndex() {
  const api::RangeCall* newest = nullptr;
  for (Watch& one : waiting_) {
    const api::RangeCall& range = RangeOf(one.call);
    if (range.view == api::View::kChanges &&
        (newest == nullptr || range.revision > newest->revision)) {
      newest = &range;
    }
  }
  return newest != nullptr && !durable_->machine->paused() && history_->Read(*newest).ok();
}

void Past::WorkAhead(const TimeIsUp& time_is_up) {
  FollowBase();
  for (bool more = index_ != nullptr && CatchUp(time_is_up); more;) {
    more = SweepIndex() && !time_is_up();
  }
}

Status Past::NotIndexedYet() const {
  const Slot base = history_->base().slot;
  const std::string progress = index_->slot() < base
                                   ? "it is reading the checkpoint of slot " + text::CountText(base)
                                   : text::CountText(index_->slot()) + " of " +
                                         text::CountText(durable_->machine->applied()) + " blocks";
  return Status::Unavailable(
      "node " + std::to_string(durable_->directory.identity().node) +
      " is building its index of versions: " + progress +
      "; on a large store that takes minutes, so retry with a longer timeout");
}

void Past::EndOverdue(Micros now) {
  std::erase_if(waiting_, [&](const Watch& one) {
    // A watch may come to do without the index.
    const bool is_watch = std::get<api::RangeCall>(one.call.body).view == api::View::kChanges;
    if (now < one.until && (blocked_by_.ok() || is_watch)) {
      return false;
    }
    open_calls_.Release(one.call.caller.get());
    Refuse(one.call.address, blocked_by_.ok() ? NotIndexedYet() : blocked_by_);
    return true;
  });
  EndWait(watches_.TakeDue(now));
}

void Past::Hurry(const door::ReturnAddress& call) { EndWait(watches_.TakeCall(call)); }

void Past::EndWait(WaitingWatches::Calls calls) {
  for (door::InboundCall& call : calls) {
    RangeOf(call).wait_ms = 0;
  }
  Wake(std::move(calls), followed_revision_);
}

void Past::Wake(WaitingWatches::Calls calls, Revision from) {
  for (door::InboundCall& call : calls) {
    open_calls_.Release(call.caller.get());
    api::RangeCall& range = RangeOf(call);
    if (range.revision < from) {
      range.revision = from;
      range.place = 0;
    }
    door_->Owe(std::move(call));
  }
}

void Past::WakeWatchersOf(const kv::Changes& changes) {
  const Revision from = changes.before();
  for (const kv::Change& change : changes.all()) {
    Wake(watches_.TakeOverlapping(change.key, change.key), from);
  }
  // Only the first and last key of each chunk of a long delete are known here. A watch that lies between
  // them is woken, and waits again if none of its keys was deleted.
  for (const kv::PieceSpan& span : changes.pieces()) {
    Wake(watches_.TakeOverlapping(span.first, span.last), from);
  }
}

}  // namespace cairn::node

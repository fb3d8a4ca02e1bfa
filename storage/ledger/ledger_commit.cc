#include <algorithm>
#include <utility>

#include "base/common/fatal.h"
#include "storage/files/background_work.h"
#include "storage/files/left_open.h"
#include "storage/files/lost_files.h"
#include "storage/files/rocks.h"
#include "storage/ledger/ledger_impl.h"
#include "storage/ledger/salvage_mark.h"

namespace cairn::storage {
namespace {

constexpr const char* kCommitStopNotice =
    "What was being committed may or may not be on the disk, so this process stops before it "
    "answers anybody (the other nodes continue). ";
constexpr const char* kCheckDiskAdvice =
    "Check the disk (space, permissions, errors in the kernel log) and start the node again.";
constexpr const char* kSalvageAdvice =
    "The ledger is damaged: start the node again, and it salvages what can be read.";

void CheckBatch(const rocksdb::Status& status) {
  CAIRN_CHECK(status.ok(), "a batch in memory takes whatever is put into it");
}

void CheckWrite(const HeadRecord& record, const replica::LedgerWrite& write) {
  const replica::LedgerHead& before = record.head;
  const replica::LedgerHead& after = write.head;
  CAIRN_CHECK(after.promised >= before.promised, "R1: a promise never goes down");
  CAIRN_CHECK(after.accepted >= before.accepted, "R1: the accepted ballot never goes down");
  CAIRN_CHECK(after.accepted <= after.promised, "R1: nothing is accepted above the promise");
  CAIRN_CHECK(after.decided >= before.decided, "R5: a decided block stays decided");
  std::vector<Slot> slots;
  slots.reserve(write.blocks.size());
  for (const BlockPtr& block : write.blocks) {
    slots.push_back(block->slot());
  }
  std::sort(slots.begin(), slots.end());
  CAIRN_CHECK(after.tip >= record.lifecycle.base, "the tip is not cut below the base");
  Slot covered = write.base ? std::max(before.tip, write.base->block->slot()) : before.tip;
  for (const Slot slot : slots) {
    CAIRN_CHECK(slot > 0 && slot <= after.tip, "a block is written between genesis and tip");
    covered = slot == covered + 1 ? slot : covered;
  }
  CAIRN_CHECK(covered >= after.tip, "the chain has no gap below its tip");
  if (!slots.empty() && slots.front() == before.tip + 1) {
    const auto lowest = std::ranges::find(write.blocks, slots.front(), &Block::slot);
    CAIRN_CHECK((*lowest)->header.parent == record.tip_hash, "a new block stands on the tip");
  }
}

/// Updates the hole at `index` after `block`, its highest missing block, has been written.
void ShrinkHole(std::vector<replica::Hole>* holes, std::size_t index, const Block& block) {
  replica::Hole& hole = (*holes)[index];
  hole.last = block.slot() - 1;
  hole.hash = block.header.parent;
  if (hole.last < hole.first) {
    holes->erase(holes->begin() + static_cast<std::ptrdiff_t>(index));
  }
}

/// Marks the slot below `block` as missing, because its stored block is not the parent of `block`.
void AddHoleBelow(std::vector<replica::Hole>* holes, const Block& block) {
  const replica::Hole added = {block.slot() - 1, block.slot() - 1, block.header.parent};
  const auto after = std::ranges::upper_bound(*holes, added.first, {}, &replica::Hole::first);
  if (after != holes->begin() && std::prev(after)->last + 1 == added.first) {
    std::prev(after)->last = added.last;
    std::prev(after)->hash = added.hash;
  } else {
    holes->insert(after, added);
  }
}

/// Keeps only the parts of the holes that lie above a new base.
void TrimHolesToBase(std::vector<replica::Hole>* holes, Slot base, Slot tip) {
  std::erase_if(
      *holes, [base, tip](const replica::Hole& hole) { return hole.last <= base || tip == base; });
  if (!holes->empty()) {
    holes->front().first = std::max(holes->front().first, base + 1);
    CAIRN_CHECK(holes->back().last <= tip, "the tip is not cut into a hole");
  }
}

}  // namespace

void Ledger::Impl::PutBlock(rocksdb::WriteBatch* batch, const Block& block) {
  const std::string key = BlockKey(block.slot());
  // The payload is copied only once, into the batch's buffer.
  const char version = static_cast<char>(kBlockRecordVersion);
  const rocksdb::Slice key_part(key);
  const rocksdb::Slice value_parts[] = {rocksdb::Slice(&version, 1), ToSlice(block.encoded)};
  CheckBatch(batch->Put(rocksdb::SliceParts(&key_part, 1), rocksdb::SliceParts(value_parts, 2)));
}

Ledger::Impl::~Impl() {
  committer.WaitIdle();
  reclaimer.reset();
  // RocksDB aborts when a database is closed after an I/O error. All commits are durable already.
  if (db != nullptr && (refusals->any() || HasBackgroundError(db->GetDBOptions()))) {
    LeaveOpen(std::move(db), std::move(env));
  }
  refusals->ExitOnWriteError("could not close " + path + ": ");
}

void Ledger::Impl::Stop(const std::string& what, bool damage) const {
  (void)RestoreLostFiles();  // A lost folder may be the cause, and the exit would free its files.
  std::string text = what + " " + kCommitStopNotice;
  if (damage) {
    const Status marked = MarkForSalvage(directory, what);
    if (marked.ok() && on_damage) {
      on_damage(Status::Integrity(what));
    }
    text += marked.ok() ? kSalvageAdvice : marked.message();
  } else {
    text += kCheckDiskAdvice;
  }
  StopNow(Status::Other(std::move(text)));
}

void Ledger::Impl::StopCommit(const rocksdb::Status& status) const {
  Stop("could not commit to the ledger " + path + ": RocksDB says \"" + status.ToString() + "\".",
       status.IsCorruption() && IsDamage(status, *refusals));
}

void Ledger::Impl::CommitOrStop(rocksdb::WriteBatch* batch, const HeadRecord& next,
                                bool sync_guard) {
  SyncOrStop(batch, next, sync_guard);
  record = next;
}

void Ledger::Impl::SyncOrStop(rocksdb::WriteBatch* batch, const HeadRecord& next, bool sync_guard) {
  CheckBatch(batch->Put(head_family(), ToSlice(HeadKey()), EncodeHead(next)));
  rocksdb::WriteOptions synced;
  synced.sync = is_logging;
  synced.disableWAL = !is_logging;
  if (const rocksdb::Status written = db->Write(synced, batch); !written.ok()) {
    StopCommit(written);
  }
  const bool new_lifecycle = next.lifecycle != record.lifecycle;
  if (next.commits == record.commits && !new_lifecycle) {
    return;  // The guard already has this head.
  }
  // A new lifecycle is written to both records of the guard, so that neither lets an older release
  // start. One write is enough if only an existing base has advanced.
  Lifecycle with_new_base = record.lifecycle;
  if (with_new_base.base > 0) {
    with_new_base.base = next.lifecycle.base;
    with_new_base.digest = next.lifecycle.digest;
  }
  for (int writes_left = next.lifecycle != with_new_base ? 2 : 1; writes_left > 0; --writes_left) {
    const Status status =
        guard->Write({next.commits, next.head, next}, sync_guard || new_lifecycle);
    if (!status.ok()) {
      Stop(status.message(), false);
    }
  }
}

Hash Ledger::Impl::TipHashAfter(const replica::LedgerWrite& write) const {
  const Slot tip = write.head.tip;
  if (write.base && write.base->block->slot() == tip) {
    return write.base->block->hash;
  }
  const auto written = std::ranges::find(write.blocks, tip, &Block::slot);
  if (written != write.blocks.end()) {
    return (*written)->hash;
  }
  if (tip == record.head.tip) {
    return record.tip_hash;
  }
  if (const replica::Hole* hole = HoleAt(holes, tip)) {
    CAIRN_CHECK(hole->last == tip, "nothing decided is cut off");
    return hole->hash;
  }
  const auto block = ReadBlock(tip);
  if (!block.ok()) {
    Stop(block.status().message(), block.status().code() == Code::kIntegrity);
  }
  return block.value()->hash;
}

BlockPtr Ledger::Impl::PutRepaired(rocksdb::WriteBatch* batch, const replica::LedgerWrite& write,
                                   std::vector<replica::Hole>* left) {
  const Slot lowest = write.base ? write.base->block->slot() : record.lifecycle.base;
  std::vector<BlockPtr> repaired = write.repaired;
  std::ranges::sort(repaired, std::ranges::greater(), &Block::slot);
  for (const BlockPtr& fetched : repaired) {
    BlockPtr block = fetched;
    while (const replica::Hole* hole = HoleAt(*left, block->slot())) {
      CAIRN_CHECK(hole->last == block->slot() && hole->hash == block->hash,
                  "a repaired block is the one that its hole names");
      if (block == fetched) {
        PutBlock(batch, *block);
      }
      const bool closed = hole->first == hole->last;
      ShrinkHole(left, static_cast<std::size_t>(hole - left->data()), *block);
      if (block->slot() == lowest) {
        break;
      }
      // The block below may be missing, suspect or valid. Its hash decides.
      const bool parent_is_base = lowest > 0 && block->slot() == lowest + 1;
      const Result<BlockPtr> below =
          parent_is_base && write.base ? write.base->block : ReadBlock(block->slot() - 1);
      const bool parent_matches = below.ok() && below.value()->hash == block->header.parent;
      if (closed && !parent_matches) {
        if (parent_is_base && below.ok() && write.head.decided == lowest) {
          return below.value();
        }
        CAIRN_CHECK(block->slot() > 1, "block 1 stands on the genesis block");
        AddHoleBelow(left, *block);
      }
      if (closed || !parent_matches) {
        break;
      }
      block = below.value();
    }
  }
  return nullptr;
}

Ledger::Impl::Staged Ledger::Impl::Stage(const replica::LedgerWrite& write) {
  CAIRN_CHECK(guard.has_value(), "a ledger that was opened read-only is not written");
  CheckWrite(record, write);
  SeparateOldRepairs(write);
  HeadRecord next = record;
  rocksdb::WriteBatch& batch = kept_batch;
  batch.Clear();
  std::vector<replica::Hole> remaining_holes = holes;
  if (write.base) {
    // A second copy would make the next table span all kept blocks, forcing a rewrite of them.
    if (const bool is_stored = CheckNewBase(write, *write.base->block); !is_stored) {
      PutBlock(&batch, *write.base->block);
    }
    next.lifecycle.base = write.base->block->slot();
    next.lifecycle.digest = write.base->digest;
    TrimHolesToBase(&remaining_holes, next.lifecycle.base, write.head.tip);
  }
  next.head = write.head;
  next.tip_hash = TipHashAfter(write);
  next.lifecycle.version = replica::HeadVersionAfter(write, next.lifecycle.version);
  for (const BlockPtr& block : write.blocks) {
    if (block->slot() > next.lifecycle.base) {
      PutBlock(&batch, *block);
    }
  }
  if (const BlockPtr base_block = PutRepaired(&batch, write, &remaining_holes)) {
    next.head.tip = base_block->slot();
    next.tip_hash = base_block->hash;
    remaining_holes.clear();
  }
  next.commits += replica::CountsAsCommit(write, record.head) || next.head != record.head ? 1 : 0;
  for (Slot slot = next.head.tip + 1; slot <= std::max(record.head.tip, write.head.tip); ++slot) {
    CheckBatch(batch.Delete(BlockKey(slot)));
  }
  // The holes are written with every head, so that losing an older table does not hide them.
  if (!remaining_holes.empty() || !holes.empty()) {
    CheckBatch(remaining_holes.empty()
                   ? batch.Delete(head_family(), ToSlice(HolesKey()))
                   : batch.Put(head_family(), ToSlice(HolesKey()), EncodeHoles(remaining_holes)));
  }
  return {next, std::move(remaining_holes)};
}

void Ledger::Impl::Publish(Staged staged) {
  record = staged.record;
  // Publish the base first: a reader that no longer sees a hole must see that its slots are pruned.
  *base = record.lifecycle.base;
  const std::lock_guard<std::mutex> lock(holes_mutex);
  holes = std::move(staged.holes);
}

void Ledger::Commit(const replica::LedgerWrite& write) {
  if (!write.needed) {
    return;
  }
  FinishCommit();
  const auto commit = [this](const replica::LedgerWrite& part) {
    Impl::Staged staged = impl_->Stage(part);
    impl_->SyncOrStop(&impl_->kept_batch, staged.record, part.promise);
    impl_->Publish(std::move(staged));
  };
  if (!write.blocks.empty() && impl_->RepairsFarFrom(write, head().tip)) {
    // One batch would put distant slots into one table. No vote depends on the repair, so it
    // gets a separate commit.
    replica::LedgerWrite vote = write;
    vote.repaired.clear();
    commit(vote);
    commit({.needed = true, .head = write.head, .blocks = {}, .repaired = write.repaired});
  } else {
    commit(write);
  }
  if (write.base) {
    impl_->Reclaim();
  }
}

void Ledger::BeginCommit(const replica::LedgerWrite& write, std::function<void()> on_synced) {
  CAIRN_CHECK(write.only_appends, "readers of the old head must not see an old block change");
  FinishCommit();
  const HeadRecord& next = impl_->begun.emplace(impl_->Stage(write)).record;
  const auto sync = [impl = impl_.get(), &next, on_synced = std::move(on_synced)] {
    impl->SyncOrStop(&impl->kept_batch, next, false);
    on_synced();
  };
  if (impl_->committer.Start()) {
    impl_->committer.Post(sync);
  } else {
    sync();
  }
}

void Ledger::FinishCommit() {
  if (std::optional<Impl::Staged>& begun = impl_->begun) {
    impl_->committer.WaitIdle();
    impl_->Publish(std::move(*begun));
    begun.reset();
  }
}

void Ledger::SetLogging(bool is_logging) {
  FinishCommit();
  if (const bool was_logging = std::exchange(impl_->is_logging, is_logging); !was_logging) {
    impl_->FlushOrStop({});
  }
}

void Ledger::SetEra(const Hash& era) {
  FinishCommit();
  HeadRecord next = impl_->record;
  next.lifecycle.era = era;
  rocksdb::WriteBatch batch;
  impl_->CommitOrStop(&batch, next, true);
}

void Ledger::BeginAnew(Incarnation incarnation) {
  FinishCommit();
  HeadRecord next = impl_->record;
  next.incarnation = incarnation;
  next.head.promised = next.head.accepted = {};
  ++next.commits;
  rocksdb::WriteBatch batch;
  impl_->CommitOrStop(&batch, next, true);
}

}  // namespace cairn::storage

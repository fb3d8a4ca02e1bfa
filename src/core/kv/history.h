#pragma once
// Historical reads: the store at a past revision, the versions of a key, and the changes since a
// revision. History combines the state, which has the newest values, with the version index and the
// blocks, which have all older values.
//
// Recent changes need no index, so a watch adds almost no cost to puts of other keys. A block has
// everything about a change except the key's age (record.h). The age is "counted back": take the
// key's current age, or its age at its next deletion, and subtract the puts in between. The
// previous value of a key needs no index either if a recent block wrote it, or if that put created
// the key. The undo log (undo_log.h), if enabled, avoids both the counting and the search.
//
// An older value is read directly if the index has its location; otherwise its whole block is read.
//
// A base (base.h) replaces the blocks up to its slot. The store can be read from the base's
// revision on, and changes after that revision. A version from the base has no time and no author.

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

#include "api/range.h"
#include "base/common/status.h"
#include "core/kv/base.h"
#include "core/kv/base_reader.h"
#include "core/kv/change_finder.h"
#include "core/kv/range.h"
#include "core/kv/readable.h"
#include "core/kv/state_machine.h"
#include "core/kv/version_index.h"

namespace cairn::kv {

class History {
 public:
  using ReadBlock = std::function<Result<BlockPtr>(Slot slot)>;
  /// Fills as much of `bytes` as possible from `offset` of an encoded, decided block, and need not
  /// verify them. Returns the cost to charge against PartLimits::block_bytes.
  using ReadPartial =
      std::function<std::size_t(Slot slot, std::size_t offset, std::span<char> bytes)>;
  /// The pointers are not owned. `read_block` returns decided blocks. If `read_partial` is null,
  /// only whole blocks are read.
  History(const StateMachine* machine, const VersionIndex* index, ReadBlock read_block,
          ReadPartial read_partial = nullptr)
      : machine_(machine),
        index_(index),
        read_block_(std::move(read_block)),
        read_partial_(std::move(read_partial)) {}

  /// Stops reading blocks up to the base, which must be applied and must never move back.
  void SetBase(Base base);
  [[nodiscard]] const Base& base() const { return base_reader_.base(); }

  /// Returns the changes of an applied block, valid until the next call on this object. The newest
  /// blocks are cached, so their changes need no ledger read. Returns kCompacted for a slot up to
  /// the base, or the error of `read_block`.
  [[nodiscard]] Result<const Changes*> ChangesIn(Slot slot);
  /// Returns the first part of what `call` asks for, within the limits. `filter` narrows the range
  /// of a kChanges call. The list of a key's versions ends with the one that it had at the
  /// compacted revision. Requires: the view is not kPresent. Errors:
  ///  - kFutureRevision: the store has not reached the revision of a kAt call.
  ///  - kCompacted: the call begins at a skipped revision, below the base, or (unless it continues
  ///    an earlier call) below the compacted revision.
  ///  - kUnavailable: the index must first reach the applied slot. A call for recent changes may
  ///    also succeed on a plain retry.
  ///  - Any error of `read_block` or of the base.
  [[nodiscard]] Result<api::RangePart> Read(const api::RangeCall& call,
                                            const PartLimits& limits = {},
                                            const KeyFilter& filter = nullptr);

 private:
  struct CachedBlock {
    BlockPtr block;
    Changes changes;
    std::vector<KeyAge> ages;  // after each inline change; created == 0 means unknown
    std::size_t bytes = 0;     // charged to the cache
  };
  /// The slot of a change, and its index in Changes::inline_changes().
  using ChangePosition = std::pair<Slot, std::size_t>;
  /// What is known about the version that a change replaced.
  struct ReplacedVersion {
    bool exists = true;
    KeyAge age = {};  // created == 0 means unknown
    std::optional<ChangePosition> position = {};
  };

  [[nodiscard]] Result<api::RangePart> ReadAt(const api::RangeCall& call);
  [[nodiscard]] Result<api::RangePart> ReadVersions(const api::RangeCall& call);
  [[nodiscard]] Result<api::RangePart> ReadChanges(const api::RangeCall& call,
                                                   const KeyFilter& filter);
  /// Finds the changes of the first part, and stores its end position in `part`.
  [[nodiscard]] Result<std::vector<FoundChange>> FindChanges(const api::RangeCall& call,
                                                             const KeyFilter& filter,
                                                             api::RangePart* part);
  /// Fills in `part->previous`, and shortens the part if the previous entries exceed the limits.
  [[nodiscard]] Status AddPrevious(const api::RangeCall& call,
                                   const std::vector<FoundChange>& found, api::RangePart* part);
  /// Returns null if the undo log lacks the change.
  [[nodiscard]] const UndoLog::Undo* FindUndo(const Change& change) const;
  /// Searches for the versions that the changes replaced, first in their own blocks and then
  /// backwards to the last indexed block. Returns the earliest slot that it searched.
  [[nodiscard]] Result<Slot> SearchReplaced(const std::vector<FoundChange>& found,
                                            std::vector<ReplacedVersion>* replaced);
  /// Returns kUnavailable if the answer needs the index, and the index ends before `searched`.
  [[nodiscard]] Result<Entry> ReadPrevious(const FoundChange& change, ReplacedVersion replaced,
                                           Slot searched);
  /// Fills in CachedBlock::ages for these changes, from the undo log, the index or the state.
  [[nodiscard]] Status ResolveAges(const std::vector<ChangePosition>& positions);
  /// Counts the ages of `keys` back from the state, down to the block at `first`.
  [[nodiscard]] Status CountBack(std::unordered_map<std::string_view, KeyAge> keys, Slot first);
  /// Counts back over the chunks below `*number` that precede the inline change `index`, and lowers
  /// `*number`. A key that these chunks deleted gets the age that it had then. `sorted` lists
  /// `keys` in order. Returns false if the part's read limit is reached.
  [[nodiscard]] bool CountBackOverChunks(Slot slot, std::size_t index, std::size_t* number,
                                         const std::vector<std::string_view>& sorted,
                                         std::unordered_map<std::string_view, KeyAge>* keys);
  /// Reads a chunk, unless the current call has already read it.
  [[nodiscard]] const EffectsChunk& LoadChunk(Slot slot, std::size_t number);
  /// Reads a block, unless it is cached.
  [[nodiscard]] Result<CachedBlock*> LoadBlock(Slot slot);
  /// Drops all chunks, and evicts the oldest blocks beyond the cache limit, except `resume_slot_`.
  void TrimCache();
  [[nodiscard]] bool IsReadLimitReached() const;
  /// Returns the entry of a version, with the value from its block or from the base.
  [[nodiscard]] Result<Entry> ReadEntry(std::string_view key, const Version& version);
  /// Returns the first revision at which the store can be read.
  [[nodiscard]] Revision CompactedRevision() const {
    return std::max(machine_->compacted(), base().revision);
  }
  /// Returns the first slot whose block ends beyond `revision`, which must not be below the base.
  [[nodiscard]] Slot SlotAfter(Revision revision) const;

  const StateMachine* machine_;
  const VersionIndex* index_;
  ReadBlock read_block_;
  ReadPartial read_partial_;
  BaseReader base_reader_;
  std::map<Slot, CachedBlock> cache_;
  std::size_t cache_bytes_ = 0;
  // The last part of changes ended within this block, so the next part needs it again.
  Slot resume_slot_ = 0;
  // These four belong to the part that is being read.
  std::map<ChangePosition, std::unique_ptr<const EffectsChunk>> chunks_;  // by slot and number
  PartLimits limits_;
  std::size_t blocks_read_ = 0;
  std::size_t bytes_read_ = 0;
};

}  // namespace cairn::kv

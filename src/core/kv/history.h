#pragma once
// Reads of the past: the store at a revision, the versions of a key, the changes since a revision. It
// joins the state, which has the newest values, with the index of versions and the blocks, which have
// all others.
//
// Recent changes need no index, so that a watch costs the puts of other keys almost nothing. A block has
// all of a change but the age of its key (record.h). That is counted back from the state: from what the
// key has now, or had when it was next deleted, less the puts since. What a change has
// replaced needs no index either if a recent block has put it, or if that put created the key. The undo log
// (undo_log.h), if it is on, spares both the counting and the search.
//
// An older value is read alone if the index has its place, and else with its whole block.
//
// A base (base.h) stands for the blocks up to its slot. The store can be read as it was at the base's
// revision and later, and changes can be read after that revision. A version that the base has comes
// without time and author.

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
#include "core/kv/base_entries.h"
#include "core/kv/change_finder.h"
#include "core/kv/part_limits.h"
#include "core/kv/readable.h"
#include "core/kv/state_machine.h"
#include "core/kv/version_index.h"

namespace cairn::kv {

class History {
 public:
  using ReadBlock = std::function<Result<BlockPtr>(Slot slot)>;
  /// Fills `bytes` from that offset of a decided, encoded block, as far as it can; it need not verify them.
  /// Returns what the read counts for in PartLimits::block_bytes.
  using ReadBytes =
      std::function<std::size_t(Slot slot, std::size_t offset, std::span<char> bytes)>;
  /// Owns none of them. `read` returns decided blocks. Without `read_bytes` it reads whole blocks only.
  History(const StateMachine* machine, const VersionIndex* index, ReadBlock read,
          ReadBytes read_bytes = nullptr)
      : machine_(machine),
        index_(index),
        read_(std::move(read)),
        read_some_(std::move(read_bytes)) {}

  /// From now on no block up to the base is read. Requires: the machine has applied it; it does not fall.
  void SetBase(Base base);
  [[nodiscard]] const Base& base() const { return base_.base(); }

  /// What an applied block changed; valid until the next call of this object. The newest blocks stay in
  /// memory, so that reads of their changes need no ledger. An error of `read` is passed on. Compacted
  /// up to the base.
  [[nodiscard]] Result<const Changes*> ChangesIn(Slot slot);
  /// The first part of what the call asks for, within the limits.
  /// FutureRevision if the store has not reached the revision of a kAt, and Compacted if the call begins
  /// below the revision that was compacted, or at one that was skipped. Versions end with the one that the key had there. An error of
  /// `read` is passed on. Unavailable if the index must first reach the slot that the state has applied;
  /// a call for recent changes may also succeed when it is repeated.
  /// Compacted below the base, even if the call goes on. Errors of the base are passed on, too.
  /// `filter` narrows the range of a kChanges. Requires: the view is not kPresent.
  [[nodiscard]] Result<api::RangePart> Read(const api::RangeCall& call,
                                            const PartLimits& limits = {},
                                            const KeyFilter& filter = nullptr);

 private:
  /// A block that was read, and what it changed.
  struct Told {
    BlockPtr block;
    Changes changes;
    std::vector<Age> ages;  // of the keys after each change; created at 0: not known yet
    std::size_t bytes = 0;  // that it counts for
  };
  /// Of a change: its slot, and its place in that block.
  using Place = std::pair<Slot, std::size_t>;
  using Found = FoundChange;
  /// What is known of the version that a change has replaced.
  struct Replaced {
    bool exists = true;
    Age age = {};  // created at 0: not known
    std::optional<Place> place = {};
  };

  [[nodiscard]] Result<api::RangePart> ReadAt(const api::RangeCall& call);
  [[nodiscard]] Result<api::RangePart> ReadVersions(const api::RangeCall& call);
  [[nodiscard]] Result<api::RangePart> ReadChanges(const api::RangeCall& call,
                                                   const KeyFilter& filter);
  /// Finds the changes of the first part, and sets where the part ends.
  [[nodiscard]] Result<std::vector<Found>> FindChanges(const api::RangeCall& call,
                                                       const KeyFilter& filter,
                                                       api::RangePart* part);
  /// Gives the entries of these changes their previous ones, and ends the part where that is too much.
  [[nodiscard]] Status AddPrevious(const api::RangeCall& call, const std::vector<Found>& found,
                                   api::RangePart* part);
  /// Null if the undo log lacks the change.
  [[nodiscard]] const UndoLog::Undo* UndoOf(const Change& change) const;
  /// Looks for what the changes have replaced, in their blocks and then back towards the end of the
  /// index. Returns the earliest block that it has searched.
  [[nodiscard]] Result<Slot> SearchReplaced(const std::vector<Found>& found,
                                            std::vector<Replaced>* replaced);
  /// Unavailable if only the index can tell, and it ends before `searched`.
  [[nodiscard]] Result<Entry> PreviousOf(const Found& change, Replaced replaced, Slot searched);
  /// Makes the ages of these changes known, by the index or by the state.
  [[nodiscard]] Status FindAges(const std::vector<Place>& places);
  /// Counts the ages of these keys back from the state, as far as the block at `first`.
  [[nodiscard]] Status CountBack(std::unordered_map<std::string_view, Age> keys, Slot first);
  /// Passes those of the first `number` pieces that stand at `at`. Keys that they have deleted get the ages
  /// that they had then. `sorted`: the same keys. False if the part has read enough.
  [[nodiscard]] bool CountBackOver(Slot slot, std::size_t at, std::size_t* number,
                                   const std::vector<std::string_view>& sorted,
                                   std::unordered_map<std::string_view, Age>* keys);
  /// Reads the piece, unless this call has done so.
  [[nodiscard]] const Piece& PieceOf(Slot slot, std::size_t number);
  /// Reads the block, unless this object still has it.
  [[nodiscard]] Result<Told*> Tell(Slot slot);
  /// Forgets the oldest blocks that are more than what is kept between calls, except `unfinished_`.
  void Forget();
  [[nodiscard]] bool HasToldEnough() const;
  /// The entry of a version, with its value from its block.
  [[nodiscard]] Result<Entry> EntryOf(std::string_view key, const Version& version);
  /// The first revision at which the store can be read.
  [[nodiscard]] Revision Compacted() const {
    return std::max(machine_->compacted(), base().revision);
  }
  /// The first block that ends beyond this revision. Requires: that is not below the base's.
  [[nodiscard]] Slot SlotAfter(Revision revision) const;

  const StateMachine* machine_;
  const VersionIndex* index_;
  ReadBlock read_;
  ReadBytes read_some_;
  BaseEntries base_;
  std::map<Slot, Told> told_;
  std::size_t told_bytes_ = 0;
  Slot unfinished_ =
      0;  // The last part of changes has ended in this block, so the next one needs it.
  std::map<Place, std::unique_ptr<const Piece>> pieces_;  // of this part, by slot and number
  PartLimits limits_;                                     // of this part
  std::size_t read_blocks_ = 0;
  std::size_t read_bytes_ = 0;
};

}  // namespace cairn::kv

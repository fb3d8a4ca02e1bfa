#pragma once
// Gives `cairn recover` read-only access to the chain that is left in a ledger's files, whether
// they are intact, damaged, quarantined, or copied from a running node.
//
// A node must be sure that it has lost nothing (salvage.h), but an operator who recovers a cluster
// accepts a loss and wants every valid block. So this chain ends at the highest readable block,
// whatever tip the head or a guard records.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {

class LedgerFragments;

class ReadableChain {
 public:
  struct Options {
    Hash genesis;  ///< Heads and blocks of other clusters are ignored.
    /// Also includes blocks that extend the head's tip, in case the newest head is lost.
    bool scan_past_head = false;
    Slot up_to = ~Slot{0};  ///< Blocks above this slot are ignored.
  };
  /// Reads and verifies all blocks in `ledger_dir`. Returns kNotFound if there is neither a head
  /// nor a block, kUsage if a head has an unsupported version, and kOther after an I/O error.
  static Result<std::unique_ptr<ReadableChain>> Open(const std::string& ledger_dir,
                                                     const Options& options);
  ~ReadableChain();
  ReadableChain(const ReadableChain&) = delete;
  ReadableChain& operator=(const ReadableChain&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  /// Returns the newest readable head, with its tip set to this chain's tip and `decided` capped at
  /// that tip. Its `node` is 0 if no head is readable.
  [[nodiscard]] const HeadRecord& record() const { return record_; }
  /// Returns the tip as the newest readable head recorded it.
  [[nodiscard]] Slot recorded_tip() const { return recorded_tip_; }

  struct Gap {
    Slot first = 0;
    Slot last = 0;
  };
  /// Returns the unreadable slots between the base and the tip, in ascending order.
  [[nodiscard]] const std::vector<Gap>& gaps() const { return gaps_; }
  /// Returns true if the slot is missing, or so close below a gap that its block may be stale.
  [[nodiscard]] bool IsSuspect(Slot slot) const;
  /// Returns the verified block, or null if the slot is pruned, in a gap or above the tip. Returns
  /// kOther after an I/O error.
  [[nodiscard]] Result<BlockPtr> Read(Slot slot) const;

 private:
  ReadableChain(std::string path, std::unique_ptr<LedgerFragments> fragments);
  void ScanPastHead();
  void Walk(Slot up_to);

  std::string path_;
  std::unique_ptr<LedgerFragments> fragments_;
  HeadRecord record_;
  Slot recorded_tip_ = 0;
  std::vector<Gap> gaps_;
  std::vector<replica::Hole> suspect_ranges_;
  // The right hash for each slot at which a lookup without a hash finds another block first.
  std::map<Slot, Hash> shadowed_hashes_;
};

}  // namespace cairn::storage

#pragma once
// The chain that is left in the files of a ledger, whatever state they are in: sound, damaged, in
// quarantine/, or copied from a running node. For `cairn recover`; it changes nothing.
//
// A node must know that it has lost nothing (salvage.h). An operator who recovers a cluster accepts a
// loss, and wants every block that verifies. So this chain ends with the highest block that can be
// read, whatever the head or a guard remembers.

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
    Hash genesis;  ///< Heads and blocks of other clusters are left out.
    /// The ledger may have lost its newest head, so blocks that continue its tip are taken, too.
    bool beyond_the_head = false;
    Slot up_to = ~Slot{0};  ///< Blocks above it are left out.
  };
  /// Reads and verifies all blocks in the database directory. NotFound if there is neither a head
  /// nor a block; Other if something can't be read for a reason other than damage.
  static Result<std::unique_ptr<ReadableChain>> Open(const std::string& ledger,
                                                     const Options& options);
  ~ReadableChain();
  ReadableChain(const ReadableChain&) = delete;
  ReadableChain& operator=(const ReadableChain&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  /// The newest readable head, with the tip of this chain, and no more decided than that. Node 0 if
  /// no head can be read.
  [[nodiscard]] const HeadRecord& record() const { return record_; }
  /// The tip as that head named it.
  [[nodiscard]] Slot named_tip() const { return named_tip_; }

  struct Gap {
    Slot first = 0;
    Slot last = 0;
  };
  /// The blocks from the base to the tip that can't be read, ascending.
  [[nodiscard]] const std::vector<Gap>& gaps() const { return gaps_; }
  /// The slot is lost, or lies so close below a lost one that its block may be one that was replaced.
  [[nodiscard]] bool InDoubt(Slot slot) const;
  /// The verified block; null if it is pruned, in a gap or above the tip. Other if the disk can't be read.
  [[nodiscard]] Result<BlockPtr> Read(Slot slot) const;

 private:
  ReadableChain(std::string path, std::unique_ptr<LedgerFragments> fragments);
  void GoBeyondTheHead();
  void Walk(Slot up_to);

  std::string path_;
  std::unique_ptr<LedgerFragments> fragments_;
  HeadRecord record_;
  Slot named_tip_ = 0;
  std::vector<Gap> gaps_;
  std::vector<replica::Hole> doubts_;
  std::map<Slot, Hash>
      hidden_;  // The right blocks of the slots at which another one is found first.
};

}  // namespace cairn::storage

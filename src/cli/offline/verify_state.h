#pragma once
// Checks whether a state is the replay of its chain: replays the chain into another table up to the
// slot that the state has applied, and compares every entry of the two.

#include <cstdint>
#include <optional>
#include <string>

#include "base/common/block.h"
#include "base/common/status.h"
#include "core/kv/state_machine.h"
#include "core/kv/table.h"

namespace cairn::offline {

/// Whether an older program wrote the state, in a format that a node does not read but rebuilds.
[[nodiscard]] bool IsOfOlderFormat(const kv::Table& stored);

class StateReplay {
 public:
  /// Owns neither table. Requires: kv::CheckFormat(*stored) is ok; `table` is empty, or has the state of the
  /// base, which is not above the stored one.
  StateReplay(const kv::Table* stored, kv::Table* table, std::uint64_t max_sessions);

  /// The position of the stored state in the chain.
  [[nodiscard]] const kv::Position& stands() const { return stands_; }
  /// Must be called with every block after the base, in order. Other blocks, and those above the stored
  /// state's position, are ignored.
  void Apply(const Block& block);

  struct Difference {
    std::optional<Slot> slot;  ///< The lowest at which a different entry was written.
    Status problem;            ///< Integrity, naming `path`.
  };
  /// Nothing if the two are equal, entry by entry. The effects of blocks up to the base do not count.
  [[nodiscard]] std::optional<Difference> Compare(const std::string& path) const;

 private:
  struct Entry {
    std::string what;
    std::optional<Slot> slot;
  };
  [[nodiscard]] Entry Describe(const std::string& key) const;

  const kv::Table* stored_;
  kv::Position stands_;
  kv::Table* table_;
  kv::StateMachine replayed_;
  Slot base_;
  Slot roster_slot_ = 0;  // slot of the last block that named the nodes' incarnations
};

}  // namespace cairn::offline

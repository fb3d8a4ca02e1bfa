#pragma once
// Checks a stored state against its chain: replays the chain into a second table up to the state's
// applied slot, and compares all entries.

#include <cstdint>
#include <optional>
#include <string>

#include "base/common/block.h"
#include "base/common/status.h"
#include "core/kv/state_machine.h"
#include "core/kv/table.h"

namespace cairn::offline {

/// Returns true if the state has an old release's format, which a node rebuilds instead of reading.
[[nodiscard]] bool HasObsoleteFormat(const kv::Table& stored);

class StateReplay {
 public:
  /// Owns neither table. Requires: kv::CheckFormat(*stored) is OK, and `table` is empty or holds
  /// the state at the base, which is not ahead of `stored`.
  StateReplay(const kv::Table* stored, kv::Table* table, std::uint64_t max_sessions);

  /// Returns the position of the stored state in the chain.
  [[nodiscard]] const kv::Position& position() const { return position_; }
  /// Replays a block; call it for every block after the base, in order. Ignores blocks up to the
  /// base and blocks after position().
  void Apply(const Block& block);

  struct Difference {
    std::optional<Slot> slot;  ///< The lowest slot that wrote a differing entry.
    Status problem;            ///< kIntegrity; the message names `path`.
  };
  /// Returns nullopt if the tables are equal. Ignores the effects of blocks up to the base.
  [[nodiscard]] std::optional<Difference> Compare(const std::string& path) const;

 private:
  struct Entry {
    std::string description;
    std::optional<Slot> slot;
  };
  [[nodiscard]] Entry Describe(const std::string& key) const;

  const kv::Table* stored_;
  kv::Position position_;
  kv::Table* table_;
  kv::StateMachine replayed_;
  Slot base_;
  Slot members_slot_ = 0;  // The last block that named the nodes' incarnations.
};

}  // namespace cairn::offline

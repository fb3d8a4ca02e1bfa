#pragma once
// Counts the live data of a running state: the bytes that its rows would take in a checkpoint. A put never
// reads the row that it replaces, so no running sum exists.
//
//   1 in the loop, a shard at a time: note the hash and the size of each key in the overlays
//   2 on another thread: read the database, and leave out the keys that were noted
//
// It takes no snapshot and sorts no overlay. The result is exact if the state does not change meanwhile.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "storage/state/state.h"

namespace cairn::storage {

class StateWeight {
 public:
  /// The state must outlive this object.
  explicit StateWeight(const State* state) : state_(state) {}

  /// One short step, on the thread that uses the state. True after the last one.
  [[nodiscard]] bool NoteSome();
  /// Takes long, and may run on any thread. Returns nothing if it was stopped or a read failed; the scrub
  /// reports damage. Requires: NoteSome has returned true.
  [[nodiscard]] std::optional<std::uint64_t> Finish(const std::atomic<bool>& stop);

 private:
  const State* state_;
  std::size_t shard_ = 0;
  std::vector<std::size_t> noted_;  // hashes of keys
  std::uint64_t bytes_ = 0;
};

}  // namespace cairn::storage

#pragma once
// Measures the live data of a running state: its keys, and the bytes that its rows would take in a
// checkpoint. A put never reads the row that it replaces, so the state has no running total.
//
//   1 on the event loop, shard by shard: count the overlays' entries, and record their keys' hashes
//   2 on another thread: scan the database, and skip the recorded keys
//
// It takes no snapshot and sorts no overlay. The result is exact if the state does not change.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/state/state.h"

namespace cairn::storage {

class StateWeight {
 public:
  /// The state must outlive this object.
  explicit StateWeight(const State* state) : state_(state) {}

  /// Runs a short part of step 1, on the thread that uses the state. Returns true when done.
  [[nodiscard]] bool ScanOverlays();
  /// Runs a few megabytes of step 2, on any thread. Returns true when done. Requires: step 1 ended.
  [[nodiscard]] bool ScanDatabase();
  /// Returns the size after step 2, or nothing if a read failed. The scrub reports any damage.
  [[nodiscard]] std::optional<std::uint64_t> bytes() const {
    return has_failed_ ? std::nullopt : std::optional(bytes_);
  }
  /// Returns the number of keys in the store. Requires: bytes() has a value.
  [[nodiscard]] std::uint64_t keys() const { return keys_; }

 private:
  void Add(std::string_view key, std::optional<std::string_view> row);

  const State* state_;
  std::size_t shard_ = 0;
  std::vector<std::size_t> overlay_key_hashes_;
  std::string next_key_;  // Where ScanDatabase continues.
  std::uint64_t bytes_ = 0;
  std::uint64_t keys_ = 0;
  bool has_failed_ = false;
};

}  // namespace cairn::storage

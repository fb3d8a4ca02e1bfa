#pragma once
// Counts the live data of a running state: its keys, and the bytes that its rows would take in a checkpoint.
// A put never reads the row that it replaces, so no running sum exists.
//
//   1 in the loop, a shard at a time: note the hash and the size of each key in the overlays
//   2 on another thread: read the database, and leave out the keys that were noted
//
// It takes no snapshot and sorts no overlay. The result is exact if the state does not change meanwhile.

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

  /// One short step, on the thread that uses the state. True after the last one.
  [[nodiscard]] bool NoteSome();
  /// Reads some megabytes, on any thread. True after the last ones. Requires: NoteSome has returned true.
  [[nodiscard]] bool ReadSome();
  /// After that, the result. Nothing if a read has failed; the scrub reports damage.
  [[nodiscard]] std::optional<std::uint64_t> bytes() const {
    return has_failed_ ? std::nullopt : std::optional(bytes_);
  }
  /// The number of keys in the store. Requires: bytes() has a value.
  [[nodiscard]] std::uint64_t keys() const { return keys_; }

 private:
  void Add(std::string_view key, std::optional<std::string_view> row);

  const State* state_;
  std::size_t shard_ = 0;
  std::vector<std::size_t> noted_;  // hashes of keys
  std::string next_;                // the key at which ReadSome goes on
  std::uint64_t bytes_ = 0;
  std::uint64_t keys_ = 0;
  bool has_failed_ = false;
};

}  // namespace cairn::storage

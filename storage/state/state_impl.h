#pragma once
// The private implementation of State (state.h), shared by the sources in this folder.

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "rocksdb/env.h"
#include "storage/state/separate_values.h"
#include "storage/state/state.h"
#include "storage/state/state_files.h"
#include "storage/state/state_layers.h"
#include "storage/state/state_overlay.h"
#include "storage/state/state_writer.h"

namespace cairn::storage {

/// Counts the tombstones that made scans stop early, and bounds their keys (state_eraser.h).
struct SkippedTombstones {
  std::uint64_t count = 0;
  std::string from;
  std::string to;
};

struct State::Impl {
  std::string path;  // Absolute.
  Options options;
  std::shared_ptr<StateErrorListener> error_listener = std::make_shared<StateErrorListener>();
  std::shared_ptr<IoErrors> refusals = std::make_shared<IoErrors>();
  std::unique_ptr<rocksdb::Env> env;  // Declared before the database, which it must outlive.
  std::unique_ptr<rocksdb::DB> db;
  std::unique_ptr<StateWriter> writer;  // Null if read-only.
  std::shared_ptr<Overlay> active;
  std::shared_ptr<const Overlay> frozen;  // Null, or the overlay that the writer is writing.
  /// Caches reads from RocksDB, including absent keys. Cleared whenever an overlay is written.
  std::shared_ptr<Overlay> read_cache = std::make_shared<Overlay>();
  std::deque<std::shared_ptr<const Overlay>> written_overlays;  // A cache, newest first.
  const std::shared_ptr<const void> capture_token = std::make_shared<int>();  // See FrozenState.
  /// The key that Get read last, and the start of its value. A write to the key clears this field.
  std::string last_read_key;
  std::optional<std::string> last_read_head;
  std::string record_buffer;  // Reused by Merge to avoid allocations.
  mutable SkippedTombstones skipped_tombstones;
  std::uint64_t generation = 0;
  Micros filled_at = 0;  // Monotonic time at which an overlay was last full; 0 in a rebuild.
  bool rebuilding = false;
  bool is_backlogged = false;  // The active overlay filled before the frozen one was written.
  bool* left_open = nullptr;   // If not null, the destructor sets it if the database stays open.
  bool in_block = false;       // Between BeginBlock and EndBlock.
  std::uint64_t loaded_bytes = 0;

  ~Impl();
  rocksdb::Status OpenDatabase();
  [[noreturn]] void Fail(const char* what, const rocksdb::Status& status) const;
  [[nodiscard]] bool Full() const;  ///< Returns true if the active overlay is due to be frozen.
  void Freeze();
  /// Retires the frozen overlay once it is written. Returns an error if the write failed.
  [[nodiscard]] rocksdb::Status PickUp(bool wait);
  /// Like Find, but also sets `last_read_key` and `last_read_head`.
  [[nodiscard]] std::optional<std::string> Get(std::string_view key, bool with_value);
  [[nodiscard]] std::optional<std::string> Find(std::string_view key, bool with_value);
  /// Returns the key's entry in the newest written overlay that has one, or null.
  [[nodiscard]] const Overlay::Entry* InWritten(std::string_view key) const;
  const Overlay::Entry* InDatabase(std::string_view key, bool with_value);  ///< Uses the caches.
  /// Returns the newest record, unmerged. The view is valid until the next call.
  [[nodiscard]] std::optional<std::string_view> Latest(std::string_view key, bool with_value);
  [[nodiscard]] std::string LoadRecord(const rocksdb::Snapshot* snapshot, std::string_view key,
                                       std::string_view row) const;
  void Forget();  ///< Clears `read_cache`.
  /// Drops all but the newest `count` written overlays.
  void KeepWritten(std::size_t count);
  [[nodiscard]] bool IsWorthCaching(const Overlay& overlay) const;
  /// Returns true if `last_read_head` belongs to `key`. Call it before every write to the key.
  bool TakeLastRead(std::string_view key);
  [[nodiscard]] std::string Scan(const StateLayers& layers, std::string_view from,
                                 std::string_view to, const Visit& visit, const Some& how) const;
  [[nodiscard]] StateLayers CurrentLayers() const;
};

}  // namespace cairn::storage

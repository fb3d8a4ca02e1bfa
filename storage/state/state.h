#pragma once
// state/: the key-value state and the client sessions, in RocksDB without a write-ahead log. The
// state is derived: if it is deleted, the next start rebuilds it from the chain.
//
//   active overlay   changes of the current blocks                 memory, changes
//   frozen overlay   changes that the writer is writing, if any    memory, never changes
//   RocksDB          all older blocks                              table files only
//
// A merged record (core/kv/record.h) may continue one of the same key below it: RocksDB merges them when
// it reads or compacts, and this class does it for the overlays. Keys that begin with byte 0 or 1 are
// reserved for large values (separate_values.h).
//
// Reads search the three in this order. Results from RocksDB are cached until the next overlay has
// been written into it, because a search in its files takes twenty times as long. The last three
// written overlays also stay as a cache, if there is memory to spare. When the active
// overlay is full at the end of a block, it is frozen, and a thread writes it to one table file
// (state_writer.h). The file holds whole blocks and the applied slot; it is synced before it
// counts, and is taken in completely or not at all. So a crash or a power loss costs the replay of
// at most two overlays. While both overlays are full, a serving node applies no block (MayWait), and
// a replay waits in EndBlock.

#include <functional>
#include <memory>
#include <string>

#include "base/common/status.h"
#include "core/checkpoint/file_reader.h"
#include "core/kv/table.h"

namespace rocksdb {
class Env;
}

namespace cairn::storage {

class FrozenState;

class State final : public kv::Table {
 public:
  struct Options {
    /// An overlay is full at this many bytes of memory. Each directory adds up to a half of it, so
    /// that the nodes of a cluster do not write at the same block.
    std::size_t overlay_bytes = std::size_t{12} << 20;
    /// An overlay is also full at this many bytes of changes, counting repeated changes of one key.
    /// This bounds the replay after a crash (to about a tenth of a second).
    std::size_t replay_bytes = std::size_t{64} << 20;
    /// Bytes of memory for the cache of reads from RocksDB. A full one is emptied.
    std::size_t read_bytes = std::size_t{24} << 20;
    /// Most reads are scans: the overlays sort their entries as they come, and written ones are not kept.
    bool is_scanned = false;
    bool read_only = false;       ///< For verify: changes nothing.
    std::string name = "state";   ///< Of its folder in the data directory.
    rocksdb::Env* env = nullptr;  ///< Null: the real one. Tests pass one that loses data or fails.
    /// Called on the thread that uses the state when its files are damaged. Must not return: the
    /// process is stopped if it does. Null: StopNow.
    std::function<void(const Status&)> on_damage = {};
    /// New files get tallies (tallies.h). Requires: the table is that of a kv::StateMachine.
    bool writes_tallies = false;
  };
  /// Opens or creates its folder in `directory`. Integrity if it is damaged: the state is derived, so the
  /// caller may move it to quarantine (quarantine.h) and open again. Other if the disk is full or
  /// permission is missing. NotFound if read_only and there is none.
  static Result<std::unique_ptr<State>> Open(const std::string& directory, const Options& options);
  /// Waits for the writer. The active overlay is lost, as in a crash.
  ~State() override;
  /// Destroys the state, which may be null. Returns false if its database stays open after an error
  /// (files/left_open.h): this process can't open another one at that path then.
  [[nodiscard]] static bool Close(std::unique_ptr<State> state);

  // A failed read or write ends the process (on_damage, or StopNow), because a state in doubt must
  // not be served. Errors of the writer and of RocksDB's own threads are noticed at the end of the
  // next block.
  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  [[nodiscard]] std::optional<std::string> GetHead(std::string_view key) const override;
  [[nodiscard]] std::optional<std::string> GetLatest(std::string_view key) const override;
  [[nodiscard]] std::size_t SizeOf(std::string_view key) const override;
  void Merge(std::string_view key, const kv::RecordHead& head, std::string_view value) override;
  void Put(std::string_view key, std::string_view value) override;
  void Erase(std::string_view key) override;
  void Scan(std::string_view from, std::string_view to, const Visit& visit) const override;
  [[nodiscard]] std::string ScanSome(std::string_view from, std::string_view to, const Visit& visit,
                                     const Some& how) const override;
  [[nodiscard]] std::string LoadRecord(std::string_view key,
                                       std::string_view record) const override;
  void BeginBlock() override;
  void EndBlock() override;
  [[nodiscard]] std::uint64_t loaded_bytes() const override;
  [[nodiscard]] int LevelZeroTables() const;

  /// The state as it is now, which can be read while blocks go on. It must be gone before this object
  /// is. It keeps both overlays in memory, and what RocksDB would otherwise delete on the disk.
  /// Requires: not read-only; no block is half applied.
  [[nodiscard]] std::unique_ptr<const kv::TableView> Snapshot();
  /// Counts the overlays that were frozen. Snapshots of one generation share their overlays.
  [[nodiscard]] std::uint64_t generation() const;

  /// The state as it is now, for another thread (frozen_state.h). It waits for nothing, and blocks may go
  /// on at once. It must be gone before this object is. Requires: as Snapshot.
  [[nodiscard]] std::unique_ptr<FrozenState> Capture();
  /// The generation that it has once all its present changes are frozen.
  [[nodiscard]] std::uint64_t GenerationOfPresent() const;
  /// Whether the overlays up to that generation are durable. If they are not, it starts to write them as
  /// soon as that needs no wait.
  [[nodiscard]] bool WriteUpTo(std::uint64_t generation);
  /// Puts all rows of the base's table into this state, which is empty, and flushes it. `progress` gets
  /// the bytes since its last call. After an error or a crash the state must be deleted.
  Status LoadBase(const checkpoint::FileReader& base,
                  const std::function<void(std::size_t bytes)>& progress);

  /// While the state is rebuilt and serves no reads, it uses larger overlays: fewer files, less
  /// merging. The end of the rebuild starts to write the active overlay. Requires: no block is half
  /// applied.
  void SetRebuilding(bool rebuilding);
  /// The part of a rebuild that suits a running node: files are merged less often.
  void DeferMerges(bool defer);
  [[nodiscard]] bool MayWait() const override;

  /// Writes the overlays durably, so that a start after a clean stop replays nothing. If a block is
  /// half applied, the active overlay is left out, and the next start replays its blocks.
  Status Flush();

  /// Returns the error with which a Get of this key would end the process, if any.
  [[nodiscard]] Status VerifyRow(std::string_view key) const;
  /// Reads every file and compares all checksums. May be called on any thread, concurrently with
  /// all other calls, as long as the state exists. Integrity if anything is damaged.
  /// `goes_on` is called now and then with the bytes that were read since the last call, and may wait;
  /// if it returns false, the rest is left out.
  [[nodiscard]] Status VerifyFiles(const std::function<bool(std::size_t bytes)>& goes_on =
                                       [](std::size_t) { return true; }) const;

 private:
  friend class StateEraser;
  friend class StateWeight;
  struct Impl;
  class Kept;
  explicit State(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn::storage

#pragma once
// Owns the checkpoint files above a node's base: the pending one, an agreed one that is not the base yet, and
// the one that peers are sending. It lists them at a start, stores fetched parts, repairs parts of the base's
// file, and deletes files. One thread makes all calls. Two workers do the slow work, and start on first use.
//
// A discarded file loses its name at once but is closed by a worker, because the last close of a large file
// frees its blocks, which takes long.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/system/worker.h"
#include "core/replica/effects.h"
#include "storage/checkpoints/base_file.h"
#include "storage/checkpoints/new_checkpoint.h"

namespace cairn::storage {

/// The answer to a peer. It has no bytes if `file` is null or another one, or if the part is damaged.
[[nodiscard]] replica::Part PartFor(const replica::FetchPart& ask, const CheckpointFile* file);

class CheckpointStore {
 public:
  using File = std::shared_ptr<CheckpointFile>;

  /// A fetched file is durable or has failed, or a part of the base's file was replaced or could not be.
  struct Outcome {
    bool is_repair = false;
    Slot slot = 0;
    Status status = {};
    BlockPtr block = nullptr;  ///< Of a durable file: the one at its slot.
    File file = nullptr;       ///< That file.
  };

  /// `directory` is the data directory. It does not touch the disk.
  explicit CheckpointStore(std::string directory,
                           std::shared_ptr<const BaseFile> base = std::make_shared<BaseFile>())
      : directory_(std::move(directory)), base_(std::move(base)) {}
  /// Drops the queued steps, and an unfinished file.
  ~CheckpointStore() { ++fetch_; }

  /// Opens the files above the base, and returns them and the base's file in ascending order. It deletes a
  /// damaged file and reports that to `warn`: the node fetches the file again if it needs it.
  Result<std::vector<replica::HeldFile>> Load(const std::function<void(const std::string&)>& warn);
  /// `taken_at`: the monotonic time at which this process wrote it from its own state; 0: it did not.
  void Add(File file, Micros taken_at = 0);
  /// The file of that slot, which may be the base's. Null if there is none.
  [[nodiscard]] File Find(Slot slot) const;
  /// Returns the time that was passed to Add, or 0 if there is no such file.
  [[nodiscard]] Micros TakenAt(Slot slot) const;
  /// Returns the total size of the files above the base.
  [[nodiscard]] std::uint64_t bytes() const;

  /// Carries out any step but kMend on the calling thread, which may take long. After kFinish it returns the
  /// block at the file's slot, otherwise null. An error drops the file, whose further steps then do nothing.
  /// Use either this call or Post on one store, not both.
  Result<BlockPtr> Store(const replica::FileStep& step, const CheckpointProgress& goes_on = {});
  /// Queues a step for a worker. A kBegin or kDrop cancels the previous file, which then has no outcome.
  void Post(replica::FileStep step);
  /// Returns the new outcomes of Post, and adds the finished files to the store.
  [[nodiscard]] std::vector<Outcome> TakeOutcomes();
  /// Bytes of the parts that are not stored yet.
  [[nodiscard]] std::size_t backlog() const { return backlog_; }
  [[nodiscard]] bool is_repairing() const { return repairs_ > 0; }

  /// Deletes the file of a slot above the base, if there is one. The store drops it even after an error.
  [[nodiscard]] Status Discard(Slot slot);
  /// Discards all files below the new base. `before` is the previous base's file, or null.
  void OnBaseMoved(File before);
  /// Has a worker close the discarded files and delete those below the ledger's base. Returns the error of
  /// an earlier deletion, once. Call it once a tick, while the caller holds no discarded file.
  [[nodiscard]] Status PollDeletion(Slot ledger_base);
  /// Whether the space of a discarded file is not free yet.
  [[nodiscard]] bool is_deleting() const { return !discarded_.empty() || is_closing_; }

 private:
  struct Held {
    File file = nullptr;
    Micros taken_at = 0;
  };
  void RunStep(const replica::FileStep& step, const File& base, std::uint64_t fetch);

  const std::string directory_;
  const std::shared_ptr<const BaseFile> base_;
  std::map<Slot, Held> files_;

  // Only the thread that calls Store uses these two.
  std::unique_ptr<NewCheckpoint> unfinished_;
  File finished_;
  std::mutex mutex_;                      // Guards outcomes_, and changes of the three counters.
  std::atomic<std::uint64_t> fetch_ = 0;  // Numbers the fetched files; older steps are skipped.
  std::atomic<std::size_t> backlog_ = 0;
  std::atomic<std::size_t> repairs_ = 0;
  std::vector<Outcome> outcomes_;

  std::vector<File> discarded_;
  bool is_closing_ = false;
  Status deleted_;  // Belongs to closer_ while that is busy.

  // Declared last: they use the other members.
  system::Worker closer_;
  system::Worker writer_;
};

}  // namespace cairn::storage

#pragma once
// Owns the checkpoint files above a node's base: the pending file, an agreed file that is not yet
// the base, and the file being fetched from peers. It also repairs parts of the base's file. One
// thread must make all calls. Two workers, which start on first use, do the slow work.
//
// A discarded file is unlinked at once but closed by a worker, because the last close of a large
// file frees its disk blocks, which is slow.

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
#include "storage/checkpoints/checkpoint_builder.h"

namespace cairn::storage {

/// Returns the reply to a peer's request for a part. The reply has no bytes if `file` is null or is
/// not the requested checkpoint, or if the part is damaged.
[[nodiscard]] replica::Part AnswerFetchPart(const replica::FetchPart& request,
                                            const CheckpointFile* file);

class CheckpointStore {
 public:
  using File = std::shared_ptr<CheckpointFile>;

  /// The result of fetching a file, or of repairing one part of the base's file.
  struct Outcome {
    bool is_repair = false;
    Slot slot = 0;
    Status status = {};
    BlockPtr block = nullptr;  ///< After a successful fetch: the block at the file's slot.
    File file = nullptr;       ///< After a successful fetch: the durable file.
  };

  /// `directory` is the data directory. The constructor does no I/O.
  explicit CheckpointStore(std::string directory,
                           std::shared_ptr<const BaseFile> base = std::make_shared<BaseFile>())
      : directory_(std::move(directory)), base_(std::move(base)) {}
  /// Cancels the queued steps and deletes an unfinished file.
  ~CheckpointStore() { ++current_fetch_; }

  /// Opens the files above the base, and returns them and the base's file in slot order. Deletes a
  /// damaged file and reports it to `warn`: the node fetches it again if it is needed.
  Result<std::vector<replica::HeldFile>> Load(const std::function<void(const std::string&)>& warn);
  /// `taken_at` is the monotonic time at which this process wrote the file from its state, or 0.
  void Add(File file, Micros taken_at = 0);
  /// Returns the file for the slot, which may be the base's, or null if there is none.
  [[nodiscard]] File Find(Slot slot) const;
  /// Returns the time that was passed to Add, or 0 if there is no such file.
  [[nodiscard]] Micros TakenAt(Slot slot) const;
  /// Returns the total size of the files above the base.
  [[nodiscard]] std::uint64_t bytes() const;

  /// Runs a step on the calling thread, and may block for long. A repair (kMend) requires Post.
  /// Returns the block at the file's slot after kFinish, otherwise null. An error drops the file,
  /// and its remaining steps do nothing. Don't use both Execute and Post on one store.
  Result<BlockPtr> Execute(const replica::FileStep& step,
                           const CheckpointProgress& on_progress = {});
  /// Queues a step for a worker. kBegin and kDrop cancel the previous fetch without an outcome.
  void Post(replica::FileStep step);
  /// Returns the new outcomes of Post, and adds the finished files to the store.
  [[nodiscard]] std::vector<Outcome> TakeOutcomes();
  /// Returns the bytes of the queued parts.
  [[nodiscard]] std::size_t backlog_bytes() const { return backlog_bytes_; }
  [[nodiscard]] bool is_repairing() const { return pending_repairs_ > 0; }

  /// Deletes a file above the base, if it exists. The store drops the file even after an error.
  [[nodiscard]] Status Discard(Slot slot);
  /// Releases the files up to the new base, and `previous`, the old base's file (may be null).
  void OnBaseMoved(File previous);
  /// Has a worker close the discarded files and delete the files below `ledger_base`. Returns the
  /// error of an earlier deletion, once. Call it every tick, while holding no discarded file.
  [[nodiscard]] Status PollDeletion(Slot ledger_base);
  /// Returns true while a discarded file still takes disk space.
  [[nodiscard]] bool is_deleting() const { return !discarded_files_.empty() || is_closing_; }

 private:
  struct Entry {
    File file = nullptr;
    Micros taken_at = 0;
  };
  void RunStep(const replica::FileStep& step, const File& base, std::uint64_t fetch);

  const std::string directory_;
  const std::shared_ptr<const BaseFile> base_;
  std::map<Slot, Entry> files_;

  // Only the thread that calls Execute uses these two files.
  std::unique_ptr<CheckpointBuilder> unfinished_file_;
  File finished_file_;
  std::mutex mutex_;  // Guards outcomes_, and writes to the three counters.
  std::atomic<std::uint64_t> current_fetch_ = 0;  // Steps of earlier fetches are skipped.
  std::atomic<std::size_t> backlog_bytes_ = 0;
  std::atomic<std::size_t> pending_repairs_ = 0;
  std::vector<Outcome> outcomes_;

  std::vector<File> discarded_files_;
  bool is_closing_ = false;
  Status delete_status_;  // Owned by closer_ while that is busy.

  // Declared last: they use the other members.
  system::Worker closer_;
  system::Worker writer_;
};

}  // namespace cairn::storage

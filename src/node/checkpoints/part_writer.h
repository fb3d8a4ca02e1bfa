#pragma once
// Stores the parts that peers send on a thread of its own, so that the node's loop never waits for a
// checkpoint file. The thread begins with the first step. All functions belong to one other thread.

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "node/checkpoints/part_store.h"

namespace cairn::node {

class PartWriter {
 public:
  /// A fetched file is durable or has failed, or a part of the base's file was replaced or could not be.
  struct Outcome {
    bool of_mend = false;
    Slot slot = 0;
    Status status = {};
    BlockPtr block = nullptr;  ///< Of a durable file: the one at its slot.
    std::shared_ptr<storage::CheckpointFile> file = nullptr;  ///< That file.
  };

  /// `directory` is the data directory.
  explicit PartWriter(std::string directory) : store_(std::move(directory)) {}
  /// Drops the steps that wait, and an unfinished file.
  ~PartWriter();
  PartWriter(const PartWriter&) = delete;
  PartWriter& operator=(const PartWriter&) = delete;

  /// Queues a step. `base` is the file that a kMend repairs. A kBegin or kDrop ends the work on the file
  /// before, which has no outcome from then on.
  void Add(replica::FileStep step, std::shared_ptr<storage::CheckpointFile> base = nullptr);
  [[nodiscard]] std::vector<Outcome> TakeOutcomes();
  /// Bytes of the parts that are not stored yet.
  [[nodiscard]] std::size_t backlog() const { return backlog_; }
  /// Whether a kMend is not done yet.
  [[nodiscard]] bool mends() const { return mends_ > 0; }

 private:
  struct Job {
    replica::FileStep step = {};
    std::shared_ptr<storage::CheckpointFile> base = nullptr;
    std::uint64_t file = 0;
  };
  void Run();
  [[nodiscard]] Outcome Do(const Job& job);

  PartStore store_;                      // only the thread uses it
  std::atomic<std::uint64_t> file_ = 0;  // counts the files that were ended
  std::atomic<std::size_t> backlog_ = 0;
  std::atomic<std::size_t> mends_ = 0;

  std::mutex mutex_;
  std::condition_variable changed_;
  bool leave_ = false;
  std::deque<Job> jobs_;
  std::vector<Outcome> outcomes_;
  std::thread thread_;
};

}  // namespace cairn::node

#pragma once
// Runs any number of puts, deletes, gets and transactions on a client's loop, in the order of their
// arrival. The number and the bytes of those in flight are bounded, so that a node's queue has
// capacity for other clients. All other calls of the client bypass this queue.

#include <functional>
#include <list>
#include <mutex>
#include <optional>

#include "api/ops/write.h"
#include "client/op_driver.h"

namespace cairn::client {

class OperationQueue {
 public:
  /// `loop` is not owned, and must not run after this object is destroyed.
  explicit OperationQueue(Loop* loop) : loop_(loop) {}

  /// Thread-safe. Calls `done` exactly once: on the loop, or at once if the operation is refused.
  /// With `is_bounded`, it refuses the operation if too many wait (base/common/limits.h).
  void Submit(Operation operation, const Options& options, bool is_bounded,
              Callback<OperationResult> done);
  /// Runs on the loop. Fails unsent operations, and calls `done` once all have ended, within 1 s.
  void Close(std::function<void()> done);

 private:
  struct Job {
    Operation operation;
    Options options;
    Callback<OperationResult> done;
    bool is_bounded = false;
    QueuePosition position = {};
    // A job in flight has a read, or else a write with its driver.
    api::CallBody read = {};
    std::optional<ops::Write> write = {};
    std::optional<OpDriver> driver = {};
  };
  using Jobs = std::list<Job>;

  void TakeArrivals();
  void StartJobs();
  void Start(Jobs::iterator job);
  void Finish(Jobs::iterator job, OperationResult result);

  Loop* const loop_;
  QueueProgress progress_;
  std::uint64_t last_number_ = 0;
  Jobs waiting_;
  Jobs in_flight_;
  const Job* fencing_ = nullptr;  // The write that fences an old session; later ones wait for it.
  bool is_starting_ = false;
  std::function<void()> on_closed_;

  std::mutex mutex_;  // Protects the remaining members.
  Jobs arrivals_;
  std::size_t queued_count_ = 0;  // Of the bounded jobs in arrivals_ and waiting_.
  std::size_t queued_bytes_ = 0;
  bool is_closed_ = false;
};

}  // namespace cairn::client

#pragma once
// A thread that serves sockets, timers and posted jobs, one at a time. Nothing on it may wait.

#include <functional>
#include <memory>

#include "base/common/types.h"

namespace cairn::net::http {

class Loop {
 public:
  using Job = std::function<void()>;

  /// Owns its job, and cancels it when it is destroyed or assigned to. It must not outlive the loop.
  class Timer {
   public:
    Timer() = default;
    Timer(Timer&&) noexcept = default;
    Timer& operator=(Timer&&) noexcept = default;
    void Cancel() { state_.reset(); }

   private:
    friend class Loop;
    struct State;
    std::shared_ptr<State> state_;  // The only owner, except while the job runs.
  };

  /// Starts the thread.
  Loop();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // For any thread.
  /// Runs the job on the loop's thread, in the order of posting.
  void Post(Job job);

  // For other threads than the loop's.
  /// Posts the job and waits until it has run. Requires: the loop has not stopped.
  void Call(const Job& job);
  /// Ends the thread, and drops the posted and deferred jobs. Stop the loop's servers first. Afterwards
  /// the caller may destroy what belonged to the thread, timers included.
  void Stop();

  // For the loop's thread.
  /// Runs the job after `delay`. The job may destroy its own timer.
  [[nodiscard]] Timer After(Micros delay, Job job);
  /// Runs the job at the end of this turn. Unlike Post, it takes no lock and no poll of the sockets.
  void Defer(Job job);
  /// The monotonic clock.
  [[nodiscard]] static Micros now();

 private:
  friend class Watcher;
  struct State;
  std::unique_ptr<State> state_;
};

/// Owns a non-blocking descriptor, and tells the loop's thread when it is ready.
class Watcher {
 public:
  enum class For { kRead, kWrite, kError };

  Watcher(Loop* loop, int fd);
  ~Watcher();
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;

  /// Runs the job once, unless this object is destroyed first. No effect if a job waits for the same.
  void Wait(For what, Loop::Job job);
  [[nodiscard]] int fd() const { return fd_; }

 private:
  struct State;
  const int fd_;
  std::shared_ptr<State> state_;
};

}  // namespace cairn::net::http

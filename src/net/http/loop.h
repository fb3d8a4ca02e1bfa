#pragma once
// An event loop with its own thread, which handles sockets, timers and posted jobs one at a time.
// Jobs must not block.

#include <functional>
#include <memory>

#include "base/common/types.h"

namespace cairn::net::http {

class Loop {
 public:
  using Job = std::function<void()>;

  /// Owns a scheduled job, and cancels it on destruction or assignment. Must not outlive the loop.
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

  /// Runs the job on the loop's thread, in posting order. Thread-safe.
  void Post(Job job);

  // These two must not be called on the loop's thread.
  /// Posts the job and waits until it has run. Requires: the loop has not stopped.
  void PostAndWait(const Job& job);
  /// Joins the thread and drops the posted and deferred jobs. Stop the loop's servers first.
  /// Afterwards the caller may destroy the objects that the thread used, including timers.
  void Stop();

  // These two must be called on the loop's thread.
  /// Runs the job after `delay`. The job may destroy its own timer.
  [[nodiscard]] Timer After(Micros delay, Job job);
  /// Runs the job at the end of this turn. Unlike Post, it needs no lock and no socket poll.
  void Defer(Job job);
  /// Returns the monotonic time. Thread-safe.
  [[nodiscard]] static Micros now();

 private:
  friend class FdMonitor;
  struct State;
  std::unique_ptr<State> state_;
};

/// Owns a non-blocking descriptor, and runs a job on the loop's thread when it becomes ready.
class FdMonitor {
 public:
  enum class Event { kRead, kWrite, kError };

  FdMonitor(Loop* loop, int fd);
  ~FdMonitor();
  FdMonitor(const FdMonitor&) = delete;
  FdMonitor& operator=(const FdMonitor&) = delete;

  /// Runs the job once on `event`, unless destroyed first. No effect if a job awaits that event.
  void Wait(Event event, Loop::Job job);
  [[nodiscard]] int fd() const { return fd_; }

 private:
  struct State;
  const int fd_;
  std::shared_ptr<State> state_;
};

}  // namespace cairn::net::http

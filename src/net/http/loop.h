#pragma once
// A thread that serves sockets, timers and posted jobs, one at a time. Nothing on it may wait.

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "base/common/types.h"

namespace cairn::net::http {

class Loop {
 public:
  using Job = std::function<void()>;

  /// Cancels its job when it is destroyed or assigned to. It must not outlive the loop.
  class Timer {
   public:
    Timer() = default;
    ~Timer() { Cancel(); }
    Timer(Timer&& other) noexcept
        : loop_(std::exchange(other.loop_, nullptr)), key_(std::move(other.key_)) {}
    Timer& operator=(Timer&& other) noexcept;
    void Cancel();

   private:
    friend class Loop;
    Loop* loop_ = nullptr;
    std::pair<Micros, std::uint64_t> key_;  // when it is due, and a serial number
  };

  /// Starts the thread.
  Loop();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // For any thread.
  /// Runs the job on the loop's thread, in the order of posting. Jobs that wait share one turn.
  void Post(Job job);

  // For other threads than the loop's.
  /// Posts the job and waits until it has run. Requires: the loop has not stopped.
  void Call(const Job& job);
  /// Ends the thread and drops all jobs. Stop the loop's servers first. Afterwards the caller may
  /// destroy what belonged to the thread, timers included.
  void Stop();

  // For the loop's thread.
  /// Runs the job after `delay`. The job may destroy its own timer. It costs one entry in a map.
  [[nodiscard]] Timer After(Micros delay, Job job);
  /// Runs the job at the end of this turn. It takes no lock and no system call.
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

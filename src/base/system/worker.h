#pragma once
// A background thread with a job queue, for work that must not block an event loop. Give each long
// job its own worker, and declare the worker after the members that its jobs use.

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace cairn::system {

class Worker {
 public:
  Worker() = default;
  /// Waits for the running job, and drops the jobs that have not begun.
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  /// Starts the thread if it is not running. Returns false if the thread can't be created.
  [[nodiscard]] bool Start();
  /// Runs and destroys the job on the thread, after all earlier jobs. Starts the thread if needed,
  /// and throws std::system_error if that fails.
  void Post(std::function<void()> job);
  /// Posts the job once no other job has run for `delay`. Replaces an earlier such job. Requires:
  /// the thread is started.
  void PostWhenIdle(std::chrono::milliseconds delay, std::function<void()> job);
  /// Waits until every job has finished.
  void WaitIdle();
  /// Returns true while a job is queued or running. After false, the jobs' writes are visible.
  [[nodiscard]] bool IsBusy() const;
  [[nodiscard]] bool started() const { return thread_.joinable(); }

 private:
  void Run();

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> jobs_;  // A running job leaves an empty entry at the front.
  std::function<void()> idle_job_;
  std::chrono::milliseconds idle_delay_{};
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace cairn::system

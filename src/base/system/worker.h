#pragma once
// One thread with a queue of jobs, for work that an event loop must not wait for. Give each long job a
// worker of its own, and declare the worker after the members that its jobs use.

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

  /// Starts the thread unless it runs. Returns false if the system refuses it.
  [[nodiscard]] bool Start();
  /// Runs and destroys the job on the thread, after all earlier jobs. Starts the thread if necessary, and
  /// throws std::system_error if the system refuses it.
  void Post(std::function<void()> job);
  /// Waits until every job has finished.
  void Await();
  /// After it has returned false, the caller may read what the jobs have written.
  [[nodiscard]] bool IsBusy() const;
  [[nodiscard]] bool started() const { return thread_.joinable(); }

 private:
  void Run();

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> jobs_;  // A running job leaves an empty entry at the front.
  bool stops_ = false;
  std::thread thread_;
};

}  // namespace cairn::system

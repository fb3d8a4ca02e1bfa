#pragma once
// A thread for the jobs of a port that wait for a disk, which the port's own thread must not.

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace cairn::door::etcd {

class DiskThread {
 public:
  DiskThread() = default;
  /// Waits for the job that runs, and drops the others.
  ~DiskThread();
  DiskThread(const DiskThread&) = delete;
  DiskThread& operator=(const DiskThread&) = delete;

  /// Starts the thread unless it runs. False if the system refuses it.
  [[nodiscard]] bool Start();
  /// Runs the job there, after those before it, and destroys it there. Requires: Start has succeeded.
  void Post(std::function<void()> job);

 private:
  /// Waits for one. Null: the thread is to end.
  std::function<void()> TakeJob();

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> jobs_;
  bool stops_ = false;
  std::thread thread_;
};

}  // namespace cairn::door::etcd

#pragma once
// The background thread of a cairn::Client. It owns the blocking client::Client and runs queued
// jobs on it, batching consecutive operations. All methods are thread-safe.

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

#include "client/cairn/client.h"
#include "client/client.h"

namespace cairn::client {

class Worker {
 public:
  Worker(config::Cluster cluster, Options options, Environment environment,
         bool spread_ranges = false);
  /// Waits for the running jobs, and cancels the queued jobs.
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  /// Queues the operation. Calls `done` exactly once, with kUnavailable if the queue is full.
  void Submit(Operation operation, std::function<void(cairn::Client::Reply)> done);
  /// Runs `task` on the worker's thread and waits for it. Returns false if the worker is closed.
  bool RunTask(const std::function<void(Client&)>& task);
  /// Like RunTask, but rotates the preferred node if `spread_ranges` is set.
  bool RunReadTask(const std::function<void(Client&)>& task);
  /// Returns a new client of the same cluster, with its own connections.
  [[nodiscard]] std::unique_ptr<Client> NewClient() const {
    return std::make_unique<Client>(client_.cluster(), options_, environment_);
  }

 private:
  struct Job {
    Operation operation;
    std::function<void(cairn::Client::Reply)> done;
    std::function<void()> task;    // If set, runs instead of `operation`.
    std::function<void()> cancel;  // Called if `task` will never run.
  };
  void Loop();
  /// Waits for the next jobs: one task, or several operations. Returns none after closing.
  std::deque<Job> TakeJobs();
  void RunBatch(std::deque<Job> jobs);

  const Options options_;
  const bool spread_ranges_;
  std::size_t read_count_ = 0;     // Used only on the worker's thread.
  const Environment environment_;  // A copy that client_ has not used.
  Client client_;
  std::mutex mutex_;
  std::condition_variable wakeup_;
  std::deque<Job> jobs_;
  std::size_t queued_bytes_ = 0;  // Total size of the operations in jobs_.
  bool closed_ = false;
  std::thread thread_;  // Must be last, because it uses the other members.
};

}  // namespace cairn::client

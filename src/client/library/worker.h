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
  void Add(Operation operation, std::function<void(cairn::Client::Reply)> done);
  /// Runs `task` on the worker's thread and waits for it. Returns false if the worker is closed.
  bool Do(const std::function<void(Client&)>& task);
  /// Like RunTask, but rotates the preferred node if `spread_ranges` is set.
  bool Read(const std::function<void(Client&)>& task);
  /// Returns a new client of the same cluster, with its own connections.
  [[nodiscard]] std::unique_ptr<Client> Another() const {
    return std::make_unique<Client>(client_.cluster(), options_, environment_);
  }

 private:
  struct Job {
    Operation operation;
    std::function<void(cairn::Client::Reply)> done;
    std::function<void()> task;  // If set, runs instead of `operation`.
    std::function<void()> skip;  // Called if `task` will never run.
  };
  void Work();
  /// Waits for the next jobs: one task, or several operations. Returns none after closing.
  std::deque<Job> Take();
  void RunAll(std::deque<Job> jobs);

  const Options options_;
  const bool spread_ranges_;
  std::size_t reads_ = 0;          // Used only on the worker's thread.
  const Environment environment_;  // A copy that client_ has not used.
  Client client_;
  std::mutex mutex_;
  std::condition_variable news_;
  std::deque<Job> jobs_;
  std::size_t bytes_ = 0;  // Total size of the operations in jobs_.
  bool closed_ = false;
  std::thread thread_;  // Must be last, because it uses the other members.
};

}  // namespace cairn::client

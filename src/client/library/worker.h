#pragma once
// The thread of a cairn::Client. It owns the client and executes the queued jobs, as
// many at once as fit into a batch.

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
  /// As ~cairn::Client.
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  /// `done` is called once.
  void Add(Operation operation, std::function<void(cairn::Client::Reply)> done);
  /// Runs the task on the client's thread and waits until it ends. False if the client is closed.
  bool Do(const std::function<void(Client&)>& task);
  /// The same for a range, which any node can serve.
  bool Read(const std::function<void(Client&)>& task);
  /// Another client of the same cluster, with connections of its own.
  [[nodiscard]] std::unique_ptr<Client> Another() const {
    return std::make_unique<Client>(client_.cluster(), options_, environment_);
  }

 private:
  struct Job {
    Operation operation;
    std::function<void(cairn::Client::Reply)> done;
    std::function<void()> task;  // instead of an operation
    std::function<void()> skip;  // called if the task is not run
  };
  void Work();
  /// The next jobs to run: one task, or several operations.
  std::deque<Job> Take();
  void RunAll(std::deque<Job> jobs);

  const Options options_;
  const bool spread_ranges_;
  std::size_t reads_ = 0;          // the thread's own
  const Environment environment_;  // as it was before the client used it
  Client client_;
  std::mutex mutex_;
  std::condition_variable news_;
  std::deque<Job> jobs_;
  std::size_t bytes_ = 0;  // of the operations in jobs_
  bool closed_ = false;
  std::thread thread_;  // Last: it uses the rest.
};

}  // namespace cairn::client

#include "client/library/worker.h"

#include <future>
#include <utility>

#include "base/common/limits.h"
#include "client/library/types.h"

namespace cairn::client {
namespace {

constexpr std::size_t kMaxJobsPerBatch = 4096;

}  // namespace

Worker::Worker(config::Cluster cluster, Options options, Environment environment,
               bool spread_ranges)
    : options_(options),
      spread_ranges_(spread_ranges),
      environment_(std::move(environment)),
      client_(std::move(cluster), options_, environment_),
      thread_([this] { Loop(); }) {}

Worker::~Worker() {
  std::deque<Job> cancelled;
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    cancelled = std::exchange(jobs_, {});
  }
  wakeup_.notify_all();
  thread_.join();
  for (Job& job : cancelled) {
    job.task ? job.cancel() : job.done(ClosedReply());
  }
}

void Worker::Submit(Operation operation, std::function<void(cairn::Client::Reply)> done) {
  const std::size_t bytes = operation.key.size() + operation.value.size();
  std::unique_lock lock(mutex_);
  if (closed_ || jobs_.size() >= kMaxQueuedRequests || queued_bytes_ + bytes > kMaxQueuedBytes) {
    const bool closed = closed_;
    lock.unlock();
    done(closed ? ClosedReply()
                : ToPublicReply(Status::Unavailable(
                      "too many operations of this client are queued; nothing was sent")));
    return;
  }
  queued_bytes_ += bytes;
  jobs_.push_back({std::move(operation), std::move(done), nullptr, nullptr});
  lock.unlock();
  wakeup_.notify_one();
}

bool Worker::RunTask(const std::function<void(Client&)>& task) {
  std::promise<bool> done;
  {
    const std::lock_guard lock(mutex_);
    if (closed_) {
      return false;
    }
    jobs_.push_back({{},
                     nullptr,
                     [&] {
                       task(client_);
                       done.set_value(true);
                     },
                     [&] { done.set_value(false); }});
  }
  wakeup_.notify_one();
  return done.get_future().get();
}

bool Worker::RunReadTask(const std::function<void(Client&)>& task) {
  return RunTask([&](Client& client) {
    if (!spread_ranges_) {
      return task(client);
    }
    const std::vector<config::NodeAddress> nodes = client.nodes();
    client.Prefer(nodes[read_count_++ % nodes.size()].id);
    task(client);
    client.Prefer(options_.preferred);
  });
}

void Worker::Loop() {
  for (;;) {
    std::deque<Job> jobs = TakeJobs();
    if (jobs.empty()) {
      return;
    }
    if (jobs.front().task) {
      jobs.front().task();
    } else {
      RunBatch(std::move(jobs));
    }
  }
}

std::deque<Worker::Job> Worker::TakeJobs() {
  std::unique_lock lock(mutex_);
  wakeup_.wait(lock, [this] { return closed_ || !jobs_.empty(); });
  std::deque<Job> taken;
  while (!jobs_.empty() && taken.size() < kMaxJobsPerBatch &&
         (taken.empty() || !taken.back().task) && (taken.empty() || !jobs_.front().task)) {
    const Operation& operation = jobs_.front().operation;
    queued_bytes_ -= operation.key.size() + operation.value.size();
    taken.push_back(std::move(jobs_.front()));
    jobs_.pop_front();
  }
  return taken;
}

void Worker::RunBatch(std::deque<Job> jobs) {
  std::vector<Operation> operations;
  operations.reserve(jobs.size());
  for (Job& job : jobs) {
    operations.push_back(std::move(job.operation));
  }
  std::vector<OperationResult> results = client_.Run(operations);
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    jobs[i].done(ToPublicReply(std::move(results[i])));
  }
}

}  // namespace cairn::client

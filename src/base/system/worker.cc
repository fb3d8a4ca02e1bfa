#include "base/system/worker.h"

#include <system_error>
#include <utility>

#include "base/common/check.h"

namespace cairn::system {

Worker::~Worker() {
  if (!started()) {
    return;
  }
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

bool Worker::Start() {
  try {
    Post([] {});
  } catch (const std::system_error&) {
    return false;
  }
  return true;
}

void Worker::Post(std::function<void()> job) {
  CAIRN_CHECK(job != nullptr, "a job is callable");
  const std::lock_guard lock(mutex_);
  if (!started()) {
    thread_ = std::thread([this] { Run(); });
  }
  jobs_.push_back(std::move(job));
  changed_.notify_all();
}

void Worker::PostWhenIdle(std::chrono::milliseconds delay, std::function<void()> job) {
  const std::lock_guard lock(mutex_);
  idle_job_ = std::move(job);
  idle_delay_ = delay;
  changed_.notify_all();
}

void Worker::WaitIdle() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return jobs_.empty(); });
}

bool Worker::IsBusy() const {
  const std::lock_guard lock(mutex_);
  return !jobs_.empty();
}

void Worker::Run() {
  std::unique_lock lock(mutex_);
  for (;;) {
    const auto has_work = [this] { return stopping_ || !jobs_.empty(); };
    changed_.wait(lock, [&] { return has_work() || idle_job_; });
    if (!changed_.wait_for(lock, idle_delay_, has_work)) {
      jobs_.push_back(std::exchange(idle_job_, nullptr));
    }
    if (stopping_) {
      return;
    }
    std::function<void()> job = std::exchange(jobs_.front(), nullptr);
    lock.unlock();
    job();
    job = nullptr;  // Destroying its captures may be slow, so the lock is not held.
    lock.lock();
    jobs_.pop_front();
    changed_.notify_all();
  }
}

}  // namespace cairn::system

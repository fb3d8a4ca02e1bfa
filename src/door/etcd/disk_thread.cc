#include "door/etcd/disk_thread.h"

#include <system_error>
#include <utility>

namespace cairn::door::etcd {

DiskThread::~DiskThread() {
  if (!thread_.joinable()) {
    return;
  }
  {
    const std::lock_guard lock(mutex_);
    stops_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

bool DiskThread::Start() {
  if (thread_.joinable()) {
    return true;
  }
  try {
    thread_ = std::thread([this] {
      while (const std::function<void()> job = TakeJob()) {
        job();
      }
    });
  } catch (const std::system_error&) {
    return false;
  }
  return true;
}

void DiskThread::Post(std::function<void()> job) {
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back(std::move(job));
  }
  changed_.notify_one();
}

std::function<void()> DiskThread::TakeJob() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return stops_ || !jobs_.empty(); });
  if (stops_) {
    return nullptr;
  }
  std::function<void()> job = std::move(jobs_.front());
  jobs_.pop_front();
  return job;
}

}  // namespace cairn::door::etcd

#include "cli/server/patient_writer.h"

#include <chrono>
#include <thread>
#include <utility>

namespace cairn::cli {
namespace {

constexpr std::chrono::milliseconds kMoment(100);
constexpr std::size_t kMostWaiting = 10'000;

}  // namespace

PatientWriter::PatientWriter() {
  std::thread([this] { Run(); }).detach();
}

void PatientWriter::Write(Call write, bool await) {
  std::unique_lock lock(mutex_);
  if (waiting_.size() >= kMostWaiting) {
    ++lost_;
    return;
  }
  waiting_.push_back({std::move(write), std::exchange(lost_, 0)});
  given_.notify_one();
  if (await && !stands_still_) {
    stands_still_ = !done_.wait_for(lock, kMoment, [this] { return waiting_.empty(); });
  }
}

void PatientWriter::Run() {
  std::unique_lock lock(mutex_);
  for (;;) {
    given_.wait(lock, [this] { return !waiting_.empty(); });
    const Waiting& next = waiting_.front();  // stays valid while others are added behind it
    lock.unlock();
    next.write(next.lost);
    lock.lock();
    waiting_.pop_front();
    if (waiting_.empty()) {
      stands_still_ = false;
      done_.notify_all();
    }
  }
}

}  // namespace cairn::cli

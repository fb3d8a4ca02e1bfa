#include "cli/server/patient_writer.h"

#include <chrono>
#include <utility>

namespace cairn::cli {
namespace {

constexpr std::chrono::milliseconds kMoment(100);
constexpr std::size_t kMostWaiting = 10'000;

}  // namespace

PatientWriter::PatientWriter() {
  worker_.Post([] {});
}

void PatientWriter::Write(Call write, bool await) {
  std::unique_lock lock(mutex_);
  if (waiting_ >= kMostWaiting) {
    ++lost_;
    return;
  }
  worker_.Post([this, call = std::move(write), lost = std::exchange(lost_, 0)] {
    call(lost);
    const std::lock_guard finished(mutex_);
    if (--waiting_ == 0) {
      stands_still_ = false;
      done_.notify_all();
    }
  });
  ++waiting_;
  if (await && !stands_still_) {
    stands_still_ = !done_.wait_for(lock, kMoment, [this] { return waiting_ == 0; });
  }
}

}  // namespace cairn::cli

#include "net/http/loop.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <csignal>
#include <exception>
#include <future>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "base/system/clock.h"

namespace cairn::net::http {
namespace {

namespace asio = boost::asio;

// If deferred jobs keep deferring others, these limits alternate them with I/O events.
constexpr int kDeferredRounds = 4;
constexpr int kEventsBetweenRounds = 64;

void RunJob(const Loop::Job& job) {
  try {
    job();
  } catch (const std::exception&) {  // There is no memory for this job; the others continue.
  }
}

/// Loop::now() as an Asio clock. Unlike steady_clock, it advances while the machine is suspended.
struct LoopClock {
  using duration = std::chrono::microseconds;
  using time_point = std::chrono::time_point<LoopClock, duration>;
  static time_point now() { return time_point(duration(Loop::now())); }
};

}  // namespace

struct Loop::Timer::State {
  explicit State(asio::io_context* context) : timer(*context) {}

  asio::basic_waitable_timer<LoopClock> timer;
  Job job;
};

struct Loop::State {
  void Run() {
    // OpenSSL writes to sockets without MSG_NOSIGNAL.
    sigset_t pipe;
    ::sigemptyset(&pipe);
    ::sigaddset(&pipe, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
    const auto work = asio::make_work_guard(context);
    while (!context.stopped()) {
      RunJob([this] { RunTurn(); });
    }
  }

  void RunTurn() {
    if (deferred.empty()) {
      context.run_one();
    } else {
      for (int i = 0; i < kEventsBetweenRounds && context.poll_one() > 0; ++i) {
      }
    }
    for (int round = 0; round < kDeferredRounds && !deferred.empty(); ++round) {
      running.swap(deferred);
      for (const Job& job : running) {
        RunJob(job);
      }
      running.clear();
    }
  }

  /// Every Asio handler runs its job through this function, so that Stop can empty Asio's queue.
  void RunUnlessStopped(const Job& job) const {
    if (!stopped) {
      RunJob(job);
    }
  }

  // With a concurrency hint of 1, other threads could overtake a job that this thread has posted.
  asio::io_context context;
  std::vector<Job> deferred;
  std::vector<Job> running;
  std::mutex mutex;      // Orders Post and Stop.
  bool stopped = false;  // Set after the thread has ended.
  std::thread thread;
};

Loop::Loop() : state_(std::make_unique<State>()) {
  state_->thread = std::thread([this] { state_->Run(); });
}

Loop::~Loop() { Stop(); }

void Loop::Post(Job job) {
  const std::lock_guard lock(state_->mutex);
  if (!state_->stopped) {
    asio::post(state_->context,
               [loop = state_.get(), posted = std::move(job)] { loop->RunUnlessStopped(posted); });
  }
}

void Loop::PostAndWait(const Job& job) {
  const auto task = std::make_shared<std::packaged_task<void()>>(job);
  std::future<void> done = task->get_future();
  Post([task] { (*task)(); });
  done.get();
}

void Loop::Stop() {
  if (!state_->thread.joinable()) {
    return;
  }
  state_->context.stop();
  state_->thread.join();
  {
    const std::lock_guard lock(state_->mutex);
    state_->stopped = true;
  }
  state_->context.restart();
  state_->context.poll();
  // Destroying a job may defer further jobs.
  while (!state_->deferred.empty()) {
    (void)std::exchange(state_->deferred, {});
  }
}

Loop::Timer Loop::After(Micros delay, Job job) {
  constexpr Micros kMaxTimerDelay = Micros{365} * 24 * 3600 * kSecond;
  Timer handle;
  handle.state_ = std::make_shared<Timer::State>(&state_->context);
  handle.state_->job = std::move(job);
  handle.state_->timer.expires_after(LoopClock::duration(std::min(delay, kMaxTimerDelay)));
  // Asio also calls a cancelled timer's handler, without an error if the timer had already expired.
  handle.state_->timer.async_wait(
      [loop = state_.get(), weak = std::weak_ptr(handle.state_)](const boost::system::error_code&) {
        if (const auto state = weak.lock()) {
          loop->RunUnlessStopped(std::exchange(state->job, nullptr));
        }
      });
  return handle;
}

void Loop::Defer(Job job) { state_->deferred.push_back(std::move(job)); }

Micros Loop::now() { return system::MonotonicNow(); }

struct FdMonitor::State {
  const Loop::State* loop;
  asio::posix::stream_descriptor descriptor;
  std::array<Loop::Job, 3> jobs = {};
};

FdMonitor::FdMonitor(Loop* loop, int fd) : fd_(fd) {
  try {
    state_ = std::make_shared<State>(
        State{loop->state_.get(), asio::posix::stream_descriptor(loop->state_->context)});
    state_->descriptor.assign(fd);
  } catch (const std::exception&) {
    ::close(fd);
    throw;
  }
}

FdMonitor::~FdMonitor() {
  boost::system::error_code ignored;
  (void)state_->descriptor.close(ignored);
  state_->jobs = {};
}

void FdMonitor::Wait(Event event, Loop::Job job) {
  using Base = asio::posix::descriptor_base;
  constexpr std::array kKinds = {Base::wait_read, Base::wait_write, Base::wait_error};
  const auto index = static_cast<std::size_t>(event);
  if (state_->jobs.at(index)) {
    return;
  }
  state_->descriptor.async_wait(
      kKinds.at(index), [weak = std::weak_ptr(state_), index](const boost::system::error_code&) {
        if (const auto state = weak.lock()) {
          state->loop->RunUnlessStopped(std::exchange(state->jobs.at(index), nullptr));
        }
      });
  state_->jobs.at(index) = std::move(job);
}

}  // namespace cairn::net::http

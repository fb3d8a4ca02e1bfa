#include "net/http/loop.h"

#include <unistd.h>

#include <array>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <csignal>
#include <exception>
#include <future>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

#include "base/system/clock.h"

namespace cairn::net::http {
namespace {

namespace asio = boost::asio;

// While deferred jobs keep deferring others, so many rounds of them alternate with so many events.
constexpr int kDeferredRounds = 4;
constexpr int kEventsBetweenRounds = 64;

void RunJob(const Loop::Job& job) {
  try {
    job();
  } catch (const std::exception&) {  // there is no memory for this job; the others go on
  }
}

}  // namespace

struct Loop::State {
  void Run() {
    // OpenSSL writes to sockets without MSG_NOSIGNAL.
    sigset_t pipe;
    ::sigemptyset(&pipe);
    ::sigaddset(&pipe, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
    const auto work = asio::make_work_guard(context);
    while (!context.stopped()) {
      RunJob([this] { Turn(); });
    }
  }

  void Turn() {
    if (deferred.empty()) {
      context.run_one();
    } else {
      for (int i = 0; i < kEventsBetweenRounds && context.poll_one() > 0; ++i) {
      }
    }
    for (int round = 0; round < kDeferredRounds && !deferred.empty(); ++round) {
      running.swap(deferred);
      RunAll();
    }
    SetAlarm();
  }

  void RunAll() {
    for (const Job& job : running) {
      RunJob(job);
    }
    running.clear();
  }

  void RunPosted() {
    {
      const std::lock_guard lock(mutex);
      running.swap(posted);
    }
    RunAll();
  }

  /// One system timer serves all timers. It is only ever moved forward, so most cost no system call.
  void SetAlarm() {
    if (timers.empty() || (alarm_at != 0 && alarm_at <= timers.begin()->first.first)) {
      return;
    }
    alarm_at = timers.begin()->first.first;
    alarm.expires_after(std::chrono::microseconds(alarm_at - std::min(alarm_at, now())));
    alarm.async_wait([this](const boost::system::error_code& error) {
      if (!error) {
        RunTimers();
      }
    });
  }

  void RunTimers() {
    alarm_at = 0;
    for (const Micros due = now(); !timers.empty() && timers.begin()->first.first < due;) {
      RunJob(timers.extract(timers.begin()).mapped());
    }
  }

  asio::io_context context{1};
  asio::steady_timer alarm{context};
  Micros alarm_at = 0;  // 0: it is not set
  std::map<std::pair<Micros, std::uint64_t>, Job> timers;
  std::uint64_t last_timer = 0;
  std::vector<Job> deferred;
  std::vector<Job> running;
  std::mutex mutex;  // for the next two
  std::vector<Job> posted;
  bool stopped = false;
  std::thread thread;
};

Loop::Loop() : state_(std::make_unique<State>()) {
  state_->thread = std::thread([this] { state_->Run(); });
}

Loop::~Loop() { Stop(); }

void Loop::Post(Job job) {
  {
    const std::lock_guard lock(state_->mutex);
    if (state_->stopped) {
      return;
    }
    state_->posted.push_back(std::move(job));
    if (state_->posted.size() > 1) {
      return;
    }
  }
  asio::post(state_->context, [state = state_.get()] { state->RunPosted(); });
}

void Loop::Call(const Job& job) {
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
  std::vector<Job> posted;
  {
    const std::lock_guard lock(state_->mutex);
    state_->stopped = true;
    posted.swap(state_->posted);
  }
  posted.clear();
  // What a job owns may cancel timers and defer jobs while it is destroyed.
  while (!state_->timers.empty() || !state_->deferred.empty()) {
    (void)std::exchange(state_->timers, {});
    (void)std::exchange(state_->deferred, {});
  }
}

Loop::Timer Loop::After(Micros delay, Job job) {
  constexpr Micros kLongest = Micros{365} * 24 * 3600 * kSecond;
  Timer timer;
  timer.loop_ = this;
  timer.key_ = {now() + std::min(delay, kLongest), ++state_->last_timer};
  state_->timers.emplace(timer.key_, std::move(job));
  return timer;
}

void Loop::Defer(Job job) { state_->deferred.push_back(std::move(job)); }

Micros Loop::now() { return system::MonotonicNow(); }

Loop::Timer& Loop::Timer::operator=(Timer&& other) noexcept {
  Cancel();
  loop_ = std::exchange(other.loop_, nullptr);
  key_ = other.key_;
  return *this;
}

void Loop::Timer::Cancel() {
  if (Loop* const loop = std::exchange(loop_, nullptr)) {
    (void)loop->state_->timers.extract(key_);  // the job is destroyed after it has left the map
  }
}

struct Watcher::State {
  asio::posix::stream_descriptor descriptor;
  std::array<Loop::Job, 3> jobs = {};
};

Watcher::Watcher(Loop* loop, int fd) : fd_(fd) {
  try {
    state_ = std::make_shared<State>(State{asio::posix::stream_descriptor(loop->state_->context)});
    state_->descriptor.assign(fd);
  } catch (const std::exception&) {
    ::close(fd);
    throw;
  }
}

Watcher::~Watcher() {
  boost::system::error_code ignored;
  (void)state_->descriptor.close(ignored);
  state_->jobs = {};
}

void Watcher::Wait(For what, Loop::Job job) {
  using Base = asio::posix::descriptor_base;
  constexpr std::array kKinds = {Base::wait_read, Base::wait_write, Base::wait_error};
  const auto index = static_cast<std::size_t>(what);
  if (state_->jobs.at(index)) {
    return;
  }
  state_->descriptor.async_wait(
      kKinds.at(index), [weak = std::weak_ptr(state_), index](const boost::system::error_code&) {
        if (const auto state = weak.lock()) {
          RunJob(std::exchange(state->jobs.at(index), nullptr));
        }
      });
  state_->jobs.at(index) = std::move(job);
}

}  // namespace cairn::net::http

#include "node/ports/task.h"

#include <algorithm>
#include <new>
#include <utility>

#include "api/readiness.h"
#include "base/system/clock.h"

namespace cairn::ports {
namespace {

using net::http::Loop;

// Tasks run for at most this long before the loop serves the sockets again.
constexpr Micros kTaskSlice = 5'000;
constexpr Micros kMinSweepInterval = 5'000;
// A call that has waited for capacity gets at least this long for its reply.
constexpr Micros kThrottleGracePeriod = kSecond;
constexpr Micros kRecheckInterval = 100'000;
// The client of a write must learn its outcome if at all possible.
constexpr Micros kWritePauseFactor = 6;
// Longer than a node takes to reject a call that it can't serve, and than a probe waits.
constexpr Micros kSlowCallThreshold = api::kLoopStallTimeout + kSecond / 2;
// The largest write, of 2 MiB, replicates in this time at 64 KiB a second.
constexpr Micros kMaxReplicationTime = 32 * kSecond;

}  // namespace

Task::Task(Runner* runner, CallerPtr caller, const void* connection, bool has_deadline)
    : runner_(runner),
      caller_(std::move(caller)),
      connection_(connection),
      has_deadline_(has_deadline),
      index_(runner->tasks_.size()) {
  runner_->tasks_.push_back({this});
}

Task::~Task() {
  Stop();
  std::vector<Runner::Entry>& tasks = runner_->tasks_;
  tasks[index_] = tasks.back();
  tasks[index_].task->index_ = index_;
  tasks.pop_back();
}

ops::Session* Task::session() const { return runner_->SessionFor(caller_); }

void Task::Run(ops::Op* op, Callback callback) {
  Stop();
  op_ = op;
  callback_ = std::move(callback);
  last_output_at_ = last_call_at_ = Loop::now();
  runner_->Schedule(this);
}

void Task::Resume() {
  if (op_ != nullptr && !(last_event_ == Event::kEnd && op_->ended())) {
    last_event_.reset();
    runner_->Schedule(this);
  }
}

void Task::Stop() {
  Withdraw();
  Release();
  runner_->WakeAt(this, ops::kNever);
  if (ready_index_ != kNotQueued) {
    runner_->ready_[std::exchange(ready_index_, kNotQueued)] = nullptr;
  }
  if (runner_->current_ == this) {
    runner_->current_ = nullptr;
  }
  op_ = nullptr;
  last_event_.reset();
  callback_ = nullptr;
}

void Task::Withdraw() {
  if (const auto ticket = std::exchange(ticket_, std::nullopt)) {
    runner_->bridge_->Withdraw(*ticket);
  }
}

void Task::Release() {
  if (held_bytes_ != 0) {
    runner_->bridge_->Release(std::exchange(held_bytes_, 0));
  }
}

void Task::Abort() {
  op_->Cancel();
  Release();
  Resume();
}

void Task::Receive(api::ReplyBody&& reply, std::size_t bytes) {
  ticket_.reset();
  held_bytes_ += bytes;
  op_->OnReply(std::move(reply));
  if (!last_event_) {
    runner_->Schedule(this);
  }
}

bool Task::IsSlowButAlive(Micros now) const {
  const Bridge& bridge = runner_->bridge();
  return now >= last_call_at_ + kSlowCallThreshold &&
         bridge.TimeSinceLastTurn() < api::kLoopStallTimeout && bridge.facts().stalled_since == 0 &&
         (has_deadline_ ||
          now < std::max(last_output_at_, bridge.revision_changed_at()) + kMaxReplicationTime);
}

std::optional<Task::Event> Task::Step(Micros now) {
  if (IsSlowButAlive(now)) {
    op_->ExtendTimeout(now);
  }
  const ops::Step step = op_->Next(now);
  if (step.kind == ops::Step::Kind::kOutput) {
    is_paced_ = true;
    last_output_at_ = paused_at_ = now;
    runner_->WakeAt(this, held_bytes_ == 0 ? ops::kNever : now + runner_->max_pause_);
    return last_event_ = Event::kOutput;
  }
  Release();
  if (step.kind != ops::Step::Kind::kWait) {
    Withdraw();
  }
  if (step.kind == ops::Step::Kind::kEnd) {
    runner_->WakeAt(this, ops::kNever);
    return last_event_ = Event::kEnd;
  }
  if (step.kind == ops::Step::Kind::kCall) {
    last_call_at_ = now;
    ticket_ = runner_->bridge_->Send(caller_, connection_, *step.call, is_paced_, this);
  }
  runner_->WakeAt(this, step.until);
  return std::nullopt;
}

void Task::OnTimer(Micros now, bool is_timeout_suspended) {
  if (last_event_) {
    const Micros max_pause = runner_->max_pause_ * (op_->applied() ? kWritePauseFactor : 1);
    if (runner_->bridge_->is_full() && now >= paused_at_ + max_pause) {
      Abort();
      return;
    }
  } else if (!is_timeout_suspended || !ticket_ || now >= op_->timeouts().deadline) {
    runner_->Schedule(this);
    return;
  }
  runner_->WakeAt(this, now + kRecheckInterval);
}

ops::Session* Runner::SessionFor(const CallerPtr& caller) {
  return &sessions_.try_emplace(caller == nullptr ? Author{} : caller->author, system::RandomBits)
              .first->second;
}

void Runner::Schedule(Task* task) {
  if (task->ready_index_ == Task::kNotQueued) {
    ready_.push_back(task);
    task->ready_index_ = ready_.size() - 1;
  }
  if (!std::exchange(is_run_scheduled_, true)) {
    bridge_->loop().Defer([this] { RunReadyTasks(); });
  }
}

void Runner::RunReadyTasks() {
  Micros now = Loop::now();
  std::size_t done = 0;
  for (const Micros until = now + kTaskSlice; done < ready_.size() && now < until; ++done) {
    Task* const task = ready_[done];
    if (task == nullptr) {
      continue;
    }
    task->ready_index_ = Task::kNotQueued;
    current_ = task;
    Task::Callback callback = std::move(task->callback_);  // The callback may destroy the task.
    try {
      if (const auto event = task->Step(now)) {
        callback(*event);
      }
    } catch (const std::bad_alloc&) {
      if (current_ != nullptr) {
        task->Abort();
      }
    }
    if (std::exchange(current_, nullptr) != nullptr) {
      task->callback_ = std::move(callback);
    }
    now = Loop::now();
  }
  ready_.erase(ready_.begin(), ready_.begin() + static_cast<std::ptrdiff_t>(done));
  std::erase(ready_, nullptr);
  if (!ready_.empty()) {
    // Small replies overtake a backlog of large ones, but never the oldest.
    std::stable_partition(ready_.begin() + 1, ready_.end(),
                          [](const Task* task) { return task->held_bytes_ == 0; });
  }
  for (std::size_t index = 0; index < ready_.size(); ++index) {
    ready_[index]->ready_index_ = index;
  }
  is_run_scheduled_ = !ready_.empty();
  if (is_run_scheduled_) {
    bridge_->loop().Post([this] { RunReadyTasks(); });
  }
}

void Runner::WakeAt(Task* task, Micros until) {
  tasks_[task->index_].until = until;
  ArmTimer(until);
}

void Runner::ArmTimer(Micros until) {
  if (sweep_at_ > kMinSweepInterval && until < sweep_at_ - kMinSweepInterval) {
    const Micros now = Loop::now();
    sweep_at_ = std::max(until, now + kMinSweepInterval);
    sweep_timer_ = bridge_->loop().After(sweep_at_ - now, [this] { Sweep(); });
  }
}

void Runner::Sweep() {
  const Micros now = Loop::now();
  if ((bridge_->is_throttling() || bridge_->facts().is_intercepted) &&
      bridge_->TimeSinceLastTurn() < api::kLoopStallTimeout) {
    timeouts_suspended_until_ = now + kThrottleGracePeriod;
  }
  sweep_at_ = 0;  // Keeps ArmTimer from setting the timer during the sweep.
  Micros next = ops::kNever;
  for (Entry& entry : tasks_) {
    if (entry.until <= now) {
      entry.until = ops::kNever;
      entry.task->OnTimer(now, now < timeouts_suspended_until_);
    }
    next = std::min(next, entry.until);
  }
  sweep_at_ = ops::kNever;
  ArmTimer(next);
}

}  // namespace cairn::ports

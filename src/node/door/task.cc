#include "node/door/task.h"

#include <algorithm>
#include <new>
#include <utility>

#include "api/readiness.h"
#include "base/system/clock.h"

namespace cairn::door {
namespace {

using net::http::Loop;

// Tasks run for at most this long before the loop serves the sockets again.
constexpr Micros kTaskSlice = 5'000;
constexpr Micros kSweepGap = 5'000;
// A call that has waited for capacity gets at least this long for its reply.
constexpr Micros kGraceAfterRoom = kSecond;
constexpr Micros kLookAgain = 100'000;
// The client of a write must learn its outcome if at all possible.
constexpr Micros kRestsOfAWrite = 6;
// Longer than a node takes to reject a call that it can't serve, and than a probe waits.
constexpr Micros kSlowCall = api::kLoopHangs + kSecond / 2;
// The largest write, of 2 MiB, replicates in this time at 64 KiB a second.
constexpr Micros kSlowestWrite = 32 * kSecond;

}  // namespace

Task::Task(Runner* runner, CallerPtr caller, const void* connection, bool has_deadline)
    : runner_(runner),
      caller_(std::move(caller)),
      connection_(connection),
      has_deadline_(has_deadline),
      place_(runner->tasks_.size()) {
  runner_->tasks_.push_back({this});
}

Task::~Task() {
  Stop();
  std::vector<Runner::Entry>& tasks = runner_->tasks_;
  tasks[place_] = tasks.back();
  tasks[place_].task->place_ = place_;
  tasks.pop_back();
}

ops::Session* Task::session() const { return runner_->SessionOf(caller_); }

void Task::Run(ops::Op* op, Then then) {
  Stop();
  op_ = op;
  then_ = std::move(then);
  progress_at_ = waits_since_ = Loop::now();
  runner_->Ready(this);
}

void Task::Resume() {
  if (op_ != nullptr && !(told_ == Event::kEnd && op_->ended())) {
    told_.reset();
    runner_->Ready(this);
  }
}

bool Task::Hurry(Revision revision) {
  if (ticket_) {
    runner_->bridge_->Hurry(*ticket_, revision);
  }
  return ticket_.has_value();
}

void Task::Stop() {
  Withdraw();
  Release();
  runner_->WakeAt(this, ops::kNever);
  if (ready_place_ != kNowhere) {
    runner_->ready_[std::exchange(ready_place_, kNowhere)] = nullptr;
  }
  if (runner_->current_ == this) {
    runner_->current_ = nullptr;
  }
  op_ = nullptr;
  told_.reset();
  then_ = nullptr;
}

void Task::Withdraw() {
  reports_progress_ = false;
  if (const auto ticket = std::exchange(ticket_, std::nullopt)) {
    runner_->bridge_->Withdraw(*ticket);
  }
}

void Task::Release() {
  if (held_ != 0) {
    runner_->bridge_->Release(std::exchange(held_, 0));
  }
}

void Task::Abort() {
  op_->Cancel();
  Release();
  Resume();
}

void Task::Receive(api::ReplyBody&& reply, std::size_t bytes) {
  ticket_.reset();
  reports_progress_ = false;
  held_ += bytes;
  op_->Take(std::move(reply));
  if (!told_) {
    runner_->Ready(this);
  }
}

void Task::ReceiveProgress(Revision revision) {
  progress_ = revision;
  reports_progress_ = true;
  runner_->Ready(this);
}

bool Task::IsSlowButAlive(Micros now) const {
  const Bridge& bridge = runner_->bridge();
  return now >= waits_since_ + kSlowCall && bridge.SinceLastTurn() < api::kLoopHangs &&
         bridge.facts().stalled_since == 0 &&
         (has_deadline_ || now < std::max(progress_at_, bridge.changed_at()) + kSlowestWrite);
}

std::optional<Task::Event> Task::Step(Micros now) {
  if (IsSlowButAlive(now)) {
    op_->ExtendTimeout(now);
  }
  const ops::Step step = op_->Next(now);
  if (step.kind == ops::Step::Kind::kOutput) {
    is_paced_ = true;
    progress_at_ = rests_since_ = now;
    runner_->WakeAt(this, held_ == 0 ? ops::kNever : now + runner_->rest_);
    return told_ = Event::kOutput;
  }
  Release();
  if (step.kind != ops::Step::Kind::kWait) {
    Withdraw();
  }
  if (step.kind == ops::Step::Kind::kEnd) {
    runner_->WakeAt(this, ops::kNever);
    return told_ = Event::kEnd;
  }
  if (step.kind == ops::Step::Kind::kCall) {
    waits_since_ = now;
    ticket_ = runner_->bridge_->Send(caller_, connection_, *step.call, is_paced_, this);
  }
  runner_->WakeAt(this, step.until);
  return std::exchange(reports_progress_, false) ? std::optional(Event::kProgress) : std::nullopt;
}

void Task::Wake(Micros now, bool excused) {
  if (told_) {
    const Micros rest = runner_->rest_ * (op_->applied() ? kRestsOfAWrite : 1);
    if (runner_->bridge_->crowded() && now >= rests_since_ + rest) {
      Abort();
      return;
    }
  } else if (!excused || !ticket_ || now >= op_->terms().deadline) {
    runner_->Ready(this);
    return;
  }
  runner_->WakeAt(this, now + kLookAgain);
}

ops::Session* Runner::SessionOf(const CallerPtr& caller) {
  return &sessions_.try_emplace(caller == nullptr ? Author{} : caller->author, system::RandomBits)
              .first->second;
}

void Runner::Ready(Task* task) {
  if (task->ready_place_ == Task::kNowhere) {
    ready_.push_back(task);
    task->ready_place_ = ready_.size() - 1;
  }
  if (!std::exchange(works_, true)) {
    bridge_->loop().Defer([this] { Work(); });
  }
}

void Runner::Work() {
  Micros now = Loop::now();
  std::size_t done = 0;
  for (const Micros until = now + kTaskSlice; done < ready_.size() && now < until; ++done) {
    Task* const task = ready_[done];
    if (task == nullptr) {
      continue;
    }
    task->ready_place_ = Task::kNowhere;
    current_ = task;
    Task::Then then = std::move(task->then_);  // The callback may destroy the task.
    try {
      if (const auto event = task->Step(now)) {
        then(*event);
      }
    } catch (const std::bad_alloc&) {
      if (current_ != nullptr) {
        task->Abort();
      }
    }
    if (std::exchange(current_, nullptr) != nullptr) {
      task->then_ = std::move(then);
    }
    now = Loop::now();
  }
  ready_.erase(ready_.begin(), ready_.begin() + static_cast<std::ptrdiff_t>(done));
  std::erase(ready_, nullptr);
  if (!ready_.empty()) {
    // Small replies overtake a backlog of large ones, but never the oldest.
    std::stable_partition(ready_.begin() + 1, ready_.end(),
                          [](const Task* task) { return task->held_ == 0; });
  }
  for (std::size_t place = 0; place < ready_.size(); ++place) {
    ready_[place]->ready_place_ = place;
  }
  works_ = !ready_.empty();
  if (works_) {
    bridge_->loop().Post([this] { Work(); });
  }
}

void Runner::WakeAt(Task* task, Micros until) {
  tasks_[task->place_].until = until;
  Arm(until);
}

void Runner::Arm(Micros until) {
  if (sweep_at_ > kSweepGap && until < sweep_at_ - kSweepGap) {
    const Micros now = Loop::now();
    sweep_at_ = std::max(until, now + kSweepGap);
    sweep_ = bridge_->loop().After(sweep_at_ - now, [this] { Sweep(); });
  }
}

void Runner::Sweep() {
  const Micros now = Loop::now();
  if ((bridge_->delays() || bridge_->facts().is_intercepted) &&
      bridge_->SinceLastTurn() < api::kLoopHangs) {
    excused_until_ = now + kGraceAfterRoom;
  }
  sweep_at_ = 0;  // Keeps ArmTimer from setting the timer during the sweep.
  Micros next = ops::kNever;
  for (Entry& entry : tasks_) {
    if (entry.until <= now) {
      entry.until = ops::kNever;
      entry.task->Wake(now, now < excused_until_);
    }
    next = std::min(next, entry.until);
  }
  sweep_at_ = ops::kNever;
  Arm(next);
}

}  // namespace cairn::door

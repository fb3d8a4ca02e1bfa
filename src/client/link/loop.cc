#include "client/link/loop.h"

#include <sys/eventfd.h>

#include <algorithm>

#include "base/common/check.h"

namespace cairn::client {
namespace {

/// Limits the replies that one turn takes from one node, so that the other nodes are heard too.
constexpr int kMaxRepliesPerTurn = 1024;

std::uint64_t MessageKey(const Link& link, std::uint64_t id) { return id << 8U | link.node(); }

class TimerTask final : public Task {
 public:
  TimerTask(Micros time, std::function<void()> job) : time_(time), job_(std::move(job)) {}

  std::optional<Micros> Advance(Micros now) override {
    if (now < time_) {
      return time_;
    }
    job_();
    return std::nullopt;
  }

 private:
  Micros time_;
  std::function<void()> job_;
};

}  // namespace

Loop::Loop(config::Cluster cluster, Environment environment)
    : cluster_(std::move(cluster)),
      environment_(std::move(environment)),
      session(environment_.random, ops::Session::BaseSource::kByDriver) {
  CAIRN_CHECK(!cluster_.nodes.empty(), "a cluster has nodes");
  for (const config::NodeAddress& node : cluster_.nodes) {
    links.emplace(node.id, Link(node, &environment_, &view));
  }
  view.formed = environment_.formed;
  view.pin_path = environment_.kept_at;
  view.earlier = environment_.earlier;
  view.cluster_file = &cluster_;
  if (environment_.recall_members) {
    view.members = environment_.recall_members();
    view.has_new_members = true;
    FollowMembers();
  }
  view.last_good_node = cluster_.nodes[environment_.random() % cluster_.nodes.size()].id;
}

void Loop::StopThread() {
  if (thread_.joinable()) {
    Post([this] { is_stopping_ = true; });
    thread_.join();
  }
}

Status Loop::StartThread() {
  wakeup_ = system::FileDescriptor(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!wakeup_.valid()) {
    return Status::Other("can't start the client: too many files are open");
  }
  thread_ = std::thread([this] { RunThread(); });
  return Status::Ok();
}

void Loop::Post(std::function<void()> job) {
  const std::lock_guard lock(mutex_);
  jobs_.push_back(std::move(job));
  if (std::exchange(is_polling_, false)) {
    (void)::eventfd_write(wakeup_.get(), 1);
  }
  has_jobs_.notify_one();
}

void Loop::At(Micros time, std::function<void()> job) {
  Start(std::make_unique<TimerTask>(time, std::move(job)));
}

Result<std::uint64_t> Loop::Send(Link& link, const api::CallBody& body, Task* task) {
  Result<std::uint64_t> id = link.Send(body);
  if (id.ok()) {
    task->messages_.push_back(MessageKey(link, id.value()));
    senders_[task->messages_.back()] = task;
  }
  return id;
}

ops::Session* Loop::FreshSession() {
  if (const Micros time = now(); session.RenewIfExpired(time) || session.NeedsFence(time)) {
    // A new session needs a new base: the known decided slot may be as old as the idle time.
    for (auto& [node, link] : links) {
      link.GreetAgain();
    }
  }
  return &session;
}

void Loop::RunUntil(const std::function<bool()>& is_done, Micros until) {
  for (;; ReceiveReplies()) {
    RunJobs();
    const Micros due = AdvanceTasks();
    if (is_done() || (until != kNoTime && now() >= until)) {
      return;
    }
    Wait(jobs_.empty() ? std::min(due, until) : 0);
  }
}

void Loop::RunThread() {
  for (Micros due = kNoTime; !is_stopping_; due = AdvanceTasks()) {
    std::unique_lock lock(mutex_);
    has_jobs_.wait(lock, [this] { return !tasks_.empty() || !jobs_.empty(); });
    const bool polls = is_polling_ = jobs_.empty();
    lock.unlock();
    if (polls) {
      Wait(due);
      lock.lock();
      if (eventfd_t count = 0; !std::exchange(is_polling_, false)) {
        (void)::eventfd_read(wakeup_.get(), &count);
      }
      lock.unlock();
    } else if (!tasks_.empty()) {
      Wait(0);
    }
    ReceiveReplies();
    (void)AdvanceTasks();  // The calls that its callbacks post leave in this turn too.
    RunJobs();
  }
}

void Loop::RunJobs() {
  std::unique_lock lock(mutex_);
  const std::vector<std::function<void()>> jobs = std::exchange(jobs_, {});
  lock.unlock();
  for (const std::function<void()>& job : jobs) {
    job();
  }
}

void Loop::ReceiveReplies() {
  for (auto& [node, link] : links) {
    for (int count = 0; count < kMaxRepliesPerTurn && link.transport() != nullptr; ++count) {
      std::optional<api::ClientReply> reply = link.Receive(0);
      if (!reply) {
        break;
      }
      Dispatch(link, *reply);
    }
  }
}

void Loop::Dispatch(Link& link, api::ClientReply& reply) {
  if (const auto sender = senders_.extract(MessageKey(link, reply.id))) {
    sender.mapped()->due_ = 0;
    sender.mapped()->OnReply(link, reply);
    return;
  }
  are_all_due_ = true;  // A Welcome or a table of members may be what several tasks await.
  for (std::size_t i = 0; reply.id == 0 && i < tasks_.size(); ++i) {
    tasks_[i]->OnReply(link, reply);
  }
  if (on_other_reply) {
    on_other_reply(link, reply);
  }
}

Micros Loop::AdvanceTasks() {
  for (auto& [node, link] : links) {
    link.BeginTurn();
  }
  const bool are_all_due = std::exchange(are_all_due_, false);
  const Micros time = now();
  Micros next = kNoTime;
  // Tasks may start others, which this turn advances too.
  for (std::size_t i = 0; i < tasks_.size(); ++i) {
    Task* const task = tasks_[i].get();
    const std::optional<Micros> due =
        are_all_due || task->due_ <= time ? task->Advance(now()) : task->due_;
    if (due) {
      next = std::min(next, task->due_ = *due);
      continue;
    }
    for (const std::uint64_t message : task->messages_) {
      senders_.erase(message);
    }
    tasks_[i].reset();
  }
  std::erase(tasks_, nullptr);
  for (auto& [node, link] : links) {
    link.EndTurn();
  }
  return next;
}

void Loop::Wait(Micros until) {
  transports_.clear();
  for (const auto& [node, link] : links) {
    if (link.transport() != nullptr) {
      transports_.push_back(link.transport());
    }
  }
  environment_.wait(transports_, until, wakeup_.get());
}

}  // namespace cairn::client

#pragma once
// The event loop of a client. It owns the connections, the session and all calls in flight, so no
// call waits for another. Each turn takes the replies that have come, advances the calls that are
// due, and sends all their messages together.
//
// A command runs the loop on the calling thread, for as long as it awaits a result. The library
// starts a thread for it. Then other threads reach it only through Post, Await and Invoke.

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "api/ops/session.h"
#include "base/system/file.h"
#include "client/link/route.h"

namespace cairn::client {

template <typename T>
using Callback = std::function<void(T result)>;

/// A call in flight, as a state machine that never blocks.
class Task {
 public:
  virtual ~Task() = default;

  /// Returns when to advance again, or nullopt once the task has ended. The loop also calls this
  /// after a reply to the task, and whenever the state of a link may have changed.
  virtual std::optional<Micros> Advance(Micros now) = 0;
  /// Gets the replies to the task's own messages, and those with id 0, whose call is not known.
  virtual void OnReply(Link& /*link*/, api::ClientReply& /*reply*/) {}

 private:
  friend class Loop;
  Micros due_ = 0;
  std::vector<std::uint64_t> messages_;  // Keys of Loop::senders_.
};

class Loop {
 public:
  /// Requires: the cluster has nodes.
  Loop(config::Cluster cluster, Environment environment);
  ~Loop() { StopThread(); }
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  /// Gives the loop its own thread. Fails if the process has no descriptor left.
  Status StartThread();
  /// The remaining tasks get no callback. Requires: no thread awaits a result.
  void StopThread();
  [[nodiscard]] const config::Cluster& cluster() const { return cluster_; }
  [[nodiscard]] const Environment& environment() const { return environment_; }

  /// Runs `job` on the loop, in its next turn.
  void Post(std::function<void()> job);
  /// Runs `start` on the loop, and blocks until that has called its argument, which is a
  /// Callback<T>. Requires: the caller is no task and no callback.
  template <typename T, typename Starter>
  T Await(const Starter& start) {
    if (!thread_.joinable()) {
      std::optional<T> result;
      start([&result](T value) { result.emplace(std::move(value)); });
      RunUntil([&result] { return result.has_value(); });
      return *std::move(result);
    }
    const auto result = std::make_shared<std::promise<T>>();
    std::future<T> future = result->get_future();
    Post([&start, result] { start([result](T value) { result->set_value(std::move(value)); }); });
    return future.get();
  }
  /// Runs `function` on the loop, and returns its result. Requires: the same as for Await.
  template <typename Function>
  auto Invoke(const Function& function) {
    using T = decltype(function());
    return !thread_.joinable()
               ? function()
               : Await<T>([&function](const Callback<T>& done) { done(function()); });
  }

  // The other members are for code that runs on the loop.

  /// Runs turns until `is_done`, or until the time `until`. Requires: the loop has no thread.
  void RunUntil(const std::function<bool()>& is_done, Micros until = kNoTime);
  void Start(std::unique_ptr<Task> task) { tasks_.push_back(std::move(task)); }
  void At(Micros time, std::function<void()> job);
  /// Like Link::Send. The task gets the reply.
  Result<std::uint64_t> Send(Link& link, const api::CallBody& body, Task* task);
  /// Renews the session if it is due. Call this right before an op that writes.
  ops::Session* FreshSession();
  /// Applies a new table of members to the links.
  void FollowMembers() { UpdateLinks(&environment_, &view, &links); }

  [[nodiscard]] Micros now() const { return environment_.now(); }

  static constexpr Micros kNoTime = ~Micros{0};

 private:
  const config::Cluster cluster_;
  Environment environment_;

 public:
  ClusterView view;
  Links links;
  ops::Session session;
  /// Gets the replies that no task awaits.
  std::function<void(Link& link, const api::ClientReply& reply)> on_other_reply;
  std::uint64_t retransmissions = 0;
  Micros closes_at = kNoTime;  ///< All exchanges give up at this time.

 private:
  void RunThread();
  void RunJobs();
  void ReceiveReplies();
  void Dispatch(Link& link, api::ClientReply& reply);
  /// Returns when the next task is due.
  Micros AdvanceTasks();
  void Wait(Micros until);

  std::vector<std::unique_ptr<Task>> tasks_;  // Oldest first.
  std::unordered_map<std::uint64_t, Task*> senders_;
  bool are_all_due_ = false;
  std::vector<Transport*> transports_;
  bool is_stopping_ = false;

  std::mutex mutex_;  // Protects the next two members.
  std::vector<std::function<void()>> jobs_;
  bool is_polling_ = false;
  std::condition_variable has_jobs_;  // Wakes a loop without tasks.
  system::FileDescriptor wakeup_;     // Wakes a loop that polls its connections.
  std::thread thread_;
};

}  // namespace cairn::client

#pragma once
// The asynchronous driver of ops (api/ops/op.h), for the doors on a bridge. A Task runs one op at a time for one
// caller; the Runner keeps the time for all tasks of a bridge. Everything here belongs to the thread of the
// bridge's loop. No function waits, and none runs a callback before it returns.
//
// A slow link between the nodes is no failure. While the node has a leader and is working on a call, the task
// extends the op's timeout: up to the client's deadline, or without one for as long as the store changes.
//
//   ops::Scan scan_{query};            // declare the op before its task
//   Task task_{runner, caller};
//   task_.Run(&scan_, [this](Task::Event event) {
//     if (event == Task::Event::kOutput) { Write(scan_.entries()); WhenRoom([this] { task_.Resume(); }); }
//     else { Finish(scan_.status()); }
//   });

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "api/ops/op.h"
#include "api/ops/session.h"
#include "net/http/loop.h"
#include "node/door/bridge.h"

namespace cairn::door {

class Runner;

class Task final : private Bridge::Receiver {
 public:
  enum class Event : std::uint8_t {
    kOutput,    ///< The op has output. It rests until Resume.
    kEnd,       ///< The op has ended; see its status.
    kProgress,  ///< See Hurry. The op goes on.
  };
  /// It may destroy the task and the op, or run another op.
  using Then = std::function<void(Event event)>;

  /// The runner must outlive the task. `has_deadline`: the owner ends the task at its client's deadline.
  /// Tasks with different values of `connection` take turns at the node.
  Task(Runner* runner, CallerPtr caller, const void* connection = nullptr,
       bool has_deadline = false);
  /// Withdraws the open call, so that the op sends nothing more. It does not touch the op.
  ~Task() override;
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;

  /// Runs the op, which is not owned, in place of an earlier one. The task keeps `then` until the next Run
  /// or Stop, so `then` must not own the task. Terms::deadline is on the clock of net::http::Loop::now.
  void Run(ops::Op* op, Then then);
  /// Goes on after an output, or after the op was restarted, hurried or cancelled. It may come at any time.
  ///
  /// The reply behind an output counts as memory of the bridge until Resume, Run or Stop. While other calls
  /// wait for that memory, an op that rests for seconds is cancelled, and ends. Only a task that has never
  /// had an output waits so; until then its consumer must not keep room that other consumers wait for.
  void Resume();
  /// The node answers the open call of a watch now, as if its time to wait were over. If the watch has no
  /// change up to `revision`, the event kProgress may follow instead. False: no call is open.
  bool Hurry(Revision revision);
  /// Withdraws the open call and forgets the op. No callback follows.
  void Stop();

  [[nodiscard]] const CallerPtr& caller() const { return caller_; }
  /// With kProgress: the watch has no change up to this revision.
  [[nodiscard]] Revision progress() const { return progress_; }
  /// The session for the writes of the caller.
  [[nodiscard]] ops::Session* session() const;

 private:
  friend class Runner;
  static constexpr std::size_t kNowhere = ~std::size_t{0};

  void Receive(api::ReplyBody&& reply, std::size_t bytes) override;
  void ReceiveProgress(Revision revision) override;
  [[nodiscard]] std::optional<Event> Step(Micros now);
  /// Whether the op has waited for long, and the node can still be expected to answer.
  [[nodiscard]] bool IsSlowButAlive(Micros now) const;
  /// The time that the task gave to the runner has come. `excused`: calls have waited for room.
  void Wake(Micros now, bool excused);
  void Abort();
  void Withdraw();
  void Release();

  Runner* const runner_;
  const CallerPtr caller_;
  const void* const connection_;
  const bool has_deadline_;
  ops::Op* op_ = nullptr;
  Then then_;
  std::optional<Bridge::Ticket> ticket_;
  std::size_t held_ = 0;       // bytes to release
  std::optional<Event> told_;  // and not yet resumed
  Revision progress_ = 0;
  bool reports_progress_ = false;  // kProgress is due for the open call.
  Micros rests_since_ = 0;
  Micros progress_at_ = 0;              // when the op began or last had output
  Micros waits_since_ = 0;              // when it began or last sent a call
  bool is_paced_ = false;               // it has had an output, so its consumer sets the pace
  std::size_t place_;                   // among the runner's tasks
  std::size_t ready_place_ = kNowhere;  // among those that are ready
};

class Runner {
 public:
  /// The bridge must outlive the runner. Stop its loop before the runner is destroyed. `rest`: how long an
  /// op may keep memory for which others wait (Task::Resume); six times as long if it has written.
  explicit Runner(Bridge* bridge, Micros rest = 5 * kSecond) : bridge_(bridge), rest_(rest) {}
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  [[nodiscard]] Bridge& bridge() const { return *bridge_; }
  /// The one session of the caller's author (R10). It lives as long as the runner.
  [[nodiscard]] ops::Session* SessionOf(const CallerPtr& caller);

 private:
  friend class Task;
  struct Entry {
    Task* task = nullptr;
    Micros until = ops::kNever;
  };

  void Ready(Task* task);
  void WakeAt(Task* task, Micros until);
  void Arm(Micros until);
  void Work();
  void Sweep();

  Bridge* const bridge_;
  const Micros rest_;
  std::map<Author, ops::Session> sessions_;
  std::vector<Entry> tasks_;
  std::vector<Task*> ready_;  // null: stopped meanwhile
  Task* current_ = nullptr;   // in its step; null once it is stopped
  bool works_ = false;        // Work is running or due
  Micros excused_until_ = 0;  // calls have waited for room, so their time does not run out
  Micros sweep_at_ = ops::kNever;
  net::http::Loop::Timer sweep_;
};

}  // namespace cairn::door

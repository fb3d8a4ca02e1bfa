#pragma once
// Runs ops (api/ops/op.h) asynchronously for the ports that use a Bridge. A Task runs one op at a
// time for one caller, and the Runner schedules all tasks of a bridge. Use both only on the thread
// of the bridge's loop. No function blocks, or runs a callback before it returns.
//
// A slow link between nodes is not a failure. While the node has a leader and works on a call, the
// task extends the op's timeout: up to the client's deadline if there is one, and otherwise for as
// long as the store keeps changing.
//
//   ops::Scan scan_{query};  // Declare the op before its task.
//   Task task_{runner, caller};
//   task_.Run(&scan_, [this](Task::Event event) {
//     if (event != Task::Event::kOutput) return Finish(scan_.status());
//     Write(scan_.entries());
//     WhenWritable([this] { task_.Resume(); });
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
#include "node/ports/bridge.h"

namespace cairn::ports {

class Runner;

class Task final : private Bridge::Receiver {
 public:
  enum class Event : std::uint8_t {
    kOutput,  ///< The op has output, and pauses until Resume.
    kEnd,     ///< The op has ended; see its status.
  };
  /// A callback may destroy the task and the op, or run another op.
  using Callback = std::function<void(Event event)>;

  /// `runner` must outlive the task. The node serves different values of `connection` round-robin.
  /// `has_deadline` means that the owner ends the task at its client's deadline.
  Task(Runner* runner, CallerPtr caller, const void* connection = nullptr,
       bool has_deadline = false);
  /// Withdraws the open call. Does not access the op.
  ~Task() override;
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;

  /// Runs `op`, which is not owned, in place of any earlier op. The task keeps `callback` until the
  /// next Run or Stop, so the callback must not own the task. ops::Timeouts::deadline is on the
  /// clock of net::http::Loop::now.
  void Run(ops::Op* op, Callback callback);
  /// Continues after an output, or after the op was restarted, cancelled or asked for progress.
  /// May be called at any time.
  ///
  /// The reply behind an output counts against the bridge's limit until Resume, Run or Stop. If
  /// other calls wait for that capacity, an op that stays paused for seconds is cancelled. Only a
  /// task that has never had output waits for it; until then, its consumer must not hold capacity
  /// that other consumers wait for.
  void Resume();
  /// Withdraws the open call and forgets the op. No callback follows.
  void Stop();

  [[nodiscard]] const CallerPtr& caller() const { return caller_; }
  void SetCaller(CallerPtr caller) { caller_ = std::move(caller); }
  /// Returns the session for the caller's writes.
  [[nodiscard]] ops::Session* session() const;

 private:
  friend class Runner;
  static constexpr std::size_t kNotQueued = ~std::size_t{0};

  void Receive(api::ReplyBody&& reply, std::size_t bytes) override;
  [[nodiscard]] std::optional<Event> Step(Micros now);
  /// Returns whether the op has waited long, but the node can still be expected to answer.
  [[nodiscard]] bool IsSlowButAlive(Micros now) const;
  /// Handles the time set by Runner::WakeAt. Timeouts are suspended while calls wait for capacity.
  void OnTimer(Micros now, bool is_timeout_suspended);
  void Abort();
  void Withdraw();
  void Release();

  Runner* const runner_;
  CallerPtr caller_;
  const void* const connection_;
  const bool has_deadline_;
  ops::Op* op_ = nullptr;
  Callback callback_;
  std::optional<Bridge::Ticket> ticket_;
  std::size_t held_bytes_ = 0;       // Not yet released to the bridge.
  std::optional<Event> last_event_;  // Empty after Resume.
  Micros paused_at_ = 0;
  Micros last_output_at_ = 0;             // When the op began or last had output.
  Micros last_call_at_ = 0;               // When the op began or last sent a call.
  bool is_paced_ = false;                 // The op has had output, so its consumer sets the pace.
  std::size_t index_;                     // In Runner::tasks_.
  std::size_t ready_index_ = kNotQueued;  // In Runner::ready_.
};

class Runner {
 public:
  /// `bridge` must outlive the runner; stop its loop before destroying the runner. `max_pause` is
  /// how long a paused op may hold capacity that others wait for (see Task::Resume). An op that has
  /// applied a write gets six times as long.
  explicit Runner(Bridge* bridge, Micros max_pause = 5 * kSecond)
      : bridge_(bridge), max_pause_(max_pause) {}
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  [[nodiscard]] Bridge& bridge() const { return *bridge_; }
  /// Returns the single session of the caller's author (R10), which lives as long as the runner.
  [[nodiscard]] ops::Session* SessionFor(const CallerPtr& caller);

 private:
  friend class Task;
  struct Entry {
    Task* task = nullptr;
    Micros until = ops::kNever;
  };

  void Schedule(Task* task);
  void WakeAt(Task* task, Micros until);
  void ArmTimer(Micros until);
  void RunReadyTasks();
  void Sweep();

  Bridge* const bridge_;
  const Micros max_pause_;
  std::map<Author, ops::Session> sessions_;
  std::vector<Entry> tasks_;
  std::vector<Task*> ready_;             // An entry is null if its task was stopped meanwhile.
  Task* current_ = nullptr;              // The task that is running; null once it is stopped.
  bool is_run_scheduled_ = false;        // RunReadyTasks is running or scheduled.
  Micros timeouts_suspended_until_ = 0;  // Set while calls wait for capacity.
  Micros sweep_at_ = ops::kNever;
  net::http::Loop::Timer sweep_timer_;
};

}  // namespace cairn::ports

#pragma once
// A Job executes one request. Each method has a non-blocking handler, Serve(job, request,
// response), which returns an error, fills the response, or starts an op with a callback that has
// the same three choices. The request is valid only during Serve. Destroying the job stops its op.
//
// A response of unbounded size is built with StreamResponse. A small one is buffered in a single
// pass of the op. A large one is measured in that pass, and sent under flow control in a second
// pass at the same revision. JSON needs no lengths, so there the second pass begins as soon as the
// response turns out to be large.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/ops/call.h"
#include "api/ops/op.h"
#include "node/door/etcd/channel.h"
#include "node/door/etcd/outline.h"
#include "node/door/etcd/port.h"
#include "node/door/etcd/refusal.h"
#include "node/door/task.h"

namespace cairn::door::etcd {

class Job {
 public:
  /// The stages of a pass: the revision is known, the op has an output, the op has succeeded.
  enum class Stage : std::uint8_t { kHead, kOutput, kTail };
  /// Adds one stage's content to the response. It must add the same content in both passes.
  using Translate = std::function<void(Stage stage, Outline* outline)>;

  /// `port` and `channel` must outlive the job.
  Job(Port* port, Channel* channel, std::unique_ptr<Message> response);
  ~Job();
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  /// Takes the result of Serve. Ends the call on an error, or responds if no work is pending.
  void Proceed(const Refusal& refusal);

  // For handlers. A handler that calls a function with an RpcStatus result must return that result.
  [[nodiscard]] Port& port() const { return *port_; }
  [[nodiscard]] ops::Session* session() const { return task_.session(); }
  [[nodiscard]] const CallerPtr& caller() const { return task_.caller(); }
  [[nodiscard]] const Channel::Context& context() const { return channel_->context(); }
  /// Like PortState::FillHeader, but reports the same term in both passes.
  void Head(Revision revision, etcdserverpb::ResponseHeader* header);
  /// Fills the header with the node's current revision, after a round trip to the node.
  Refusal HeadNow(etcdserverpb::ResponseHeader* header);

  /// Creates the job's op, and destroys the previous one.
  template <typename Kind, typename... Arguments>
  [[nodiscard]] Kind* Make(Arguments&&... arguments) {
    task_.Stop();
    op_ = std::make_unique<Kind>(std::forward<Arguments>(arguments)...);
    return static_cast<Kind*>(op_.get());
  }
  /// Runs the op. Calls `on_output` for each output, and `on_done` when it succeeds or fails.
  Refusal Run(std::function<void()> take, std::function<Refusal()> then);
  /// Sends one response of a server stream, ahead of Serve's `response`. Call it from `on_output`.
  /// The op resumes when the client has capacity for `next_bytes` more.
  void Send(const Message& message, std::size_t next_bytes);
  /// Use this instead of Send if `on_output` has put the output into Serve's `response`, whose size
  /// is now `bytes`. The op resumes when the client has capacity for that size.
  void Hold(std::size_t bytes);
  /// Runs the op and builds the response from its output, which invalidates Serve's `response`. The
  /// op first waits for a permit from `limiter`, unless that is null.
  template <typename Kind>
  Refusal Stream(Kind* op, Places* places, Translate translate) {
    restart_ = [op] { op->Restart(); };
    return BeginStream(op, places, std::move(translate));
  }

  /// Keeps the call open until Resolve, and owns `handle` until the job is destroyed. This is for
  /// work that must outlive the call, and therefore can't be the job's op.
  Refusal Await(std::shared_ptr<void> handle);
  /// Ends the call with the response, or with `status` if that is an error.
  void Resolve(const Refusal& refusal);

  /// Sends a read-only call to the node. Passes the reply to `on_reply`, or fails the request.
  template <typename Reply, typename Then>
  Refusal Ask(api::CallBody body, Then then) {
    auto* const call = Make<ops::Call>(std::move(body));
    return Run(nullptr, [call, then = std::move(then)] {
      return call->status().ok() ? then(std::get<Reply>(call->reply())) : RefusalOf(call->status());
    });
  }
  /// Performs one write, and fills the header with its revision.
  Refusal Write(Op op, std::string key, std::string value, etcdserverpb::ResponseHeader* header,
                Refusal (*refusal_of)(const Status&) = RefusalOf);

 private:
  enum class Mode : std::uint8_t { kKeeping, kMeasuring, kSending };

  void Drive();
  void DriveWithRoom();
  Refusal BeginStream(ops::Compound* op, Places* places, Translate translate);
  void Continue();
  void TakeOutput();
  void TakeEnd();
  /// Calls translate_, first for kBegin if this pass has not done so yet.
  void Add(Stage stage);
  void Rerun();
  void ContinueWithRoom();
  void Finish();
  void Leave();
  void Keep(std::size_t bytes);

  Port* const port_;
  Channel* const channel_;
  Outline outline_;
  std::uint64_t term_ = 0;
  std::unique_ptr<ops::Op> op_;
  Task task_;
  bool runs_ = false;
  // For RunOp.
  std::function<void()> take_;
  std::function<Refusal()> then_;
  // For Send.
  bool has_sent_ = false;
  std::vector<std::unique_ptr<Message>> unsent_;  // The first output; it waits for capacity.
  std::optional<std::size_t> next_bytes_;
  std::size_t held_ = 0;  // From ReserveForResponse; not reserved yet.
  // For Await.
  std::shared_ptr<void> handle_;
  // For StreamResponse.
  ops::Compound* source_ = nullptr;
  Translate translate_;
  std::function<void()> restart_;
  Mode mode_ = Mode::kKeeping;
  bool has_head_ = false;
  Places* places_ = nullptr;
  Places::Ticket place_;
  std::size_t kept_ = 0;
  std::size_t largest_ = 0;
};

}  // namespace cairn::door::etcd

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
#include "node/ports/etcd/channel.h"
#include "node/ports/etcd/port_state.h"
#include "node/ports/etcd/response_builder.h"
#include "node/ports/etcd/rpc_status.h"
#include "node/ports/task.h"

namespace cairn::ports::etcd {

class Job {
 public:
  /// The stages of a pass: the revision is known, the op has an output, the op has succeeded.
  enum class Stage : std::uint8_t { kBegin, kOutput, kEnd };
  /// Adds one stage's content to the response. It must add the same content in both passes.
  using Translator = std::function<void(Stage stage, ResponseBuilder* builder)>;

  /// `port` and `channel` must outlive the job.
  Job(PortState* port, Channel* channel, std::unique_ptr<Message> response);
  ~Job();
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  /// Takes the result of Serve. Ends the call on an error, or responds if no work is pending.
  void HandleResult(const RpcStatus& status);

  // For handlers. A handler that calls a function with an RpcStatus result must return that result.
  [[nodiscard]] PortState& port() const { return *port_; }
  [[nodiscard]] ops::Session* session() const { return task_.session(); }
  [[nodiscard]] const CallerPtr& caller() const { return task_.caller(); }
  [[nodiscard]] const Channel::Context& context() const { return channel_->context(); }
  /// Like PortState::FillHeader, but reports the same term in both passes.
  void FillHeader(Revision revision, etcdserverpb::ResponseHeader* header);
  /// Fills the header with the node's current revision, after a round trip to the node.
  RpcStatus FillCurrentHeader(etcdserverpb::ResponseHeader* header);

  /// Creates the job's op, and destroys the previous one.
  template <typename OpType, typename... Arguments>
  [[nodiscard]] OpType* MakeOp(Arguments&&... arguments) {
    task_.Stop();
    op_ = std::make_unique<OpType>(std::forward<Arguments>(arguments)...);
    return static_cast<OpType*>(op_.get());
  }
  /// Runs the op. Calls `on_output` for each output, and `on_done` when it succeeds or fails.
  RpcStatus RunOp(std::function<void()> on_output, std::function<RpcStatus()> on_done);
  /// Sends one response of a server stream, ahead of Serve's `response`. Call it from `on_output`.
  /// The op resumes when the client has capacity for `next_bytes` more.
  void Send(const Message& message, std::size_t next_bytes);
  /// Use this instead of Send if `on_output` has put the output into Serve's `response`, whose size
  /// is now `bytes`. The op resumes when the client has capacity for that size.
  void ReserveForResponse(std::size_t bytes);
  /// Runs the op and builds the response from its output, which invalidates Serve's `response`. The
  /// op first waits for a permit from `limiter`, unless that is null.
  template <typename OpType>
  RpcStatus StreamResponse(OpType* op, ConcurrencyLimiter* limiter, Translator translate) {
    restart_ = [op] { op->Restart(); };
    if constexpr (requires { op->AllowBlankValues(); }) {
      on_measuring_ = [op] { op->AllowBlankValues(); };
    }
    return BeginStream(op, limiter, std::move(translate));
  }

  /// Keeps the call open until Resolve, and owns `handle` until the job is destroyed. This is for
  /// work that must outlive the call, and therefore can't be the job's op.
  RpcStatus Await(std::shared_ptr<void> handle);
  /// Ends the call with the response, or with `status` if that is an error.
  void Resolve(const RpcStatus& status);
  /// Like Resolve, but `step` may also start an op, as Serve may.
  void Continue(const std::function<RpcStatus()>& step);
  /// Makes the job's further calls as another caller. Requires: no op is running.
  void ActAs(CallerPtr caller) { task_.SetCaller(std::move(caller)); }

  /// Sends a read-only call to the node. Passes the reply to `on_reply`, or fails the request.
  template <typename Reply, typename Callback>
  RpcStatus CallNode(api::CallBody body, Callback on_reply) {
    auto* const call = MakeOp<ops::Call>(std::move(body));
    return RunOp(nullptr, [call, on_done = std::move(on_reply)] {
      return call->status().ok() ? on_done(std::get<Reply>(call->reply()))
                                 : ToRpcStatus(call->status());
    });
  }
  /// Performs one write, and fills the header with its revision.
  RpcStatus Write(Op op, std::string key, std::string value, etcdserverpb::ResponseHeader* header,
                  RpcStatus (*to_rpc_status)(const Status&) = ToRpcStatus);

 private:
  enum class Mode : std::uint8_t { kBuffering, kMeasuring, kSending };

  void RunTask();
  void ResumeWithCapacity();
  RpcStatus BeginStream(ops::CompositeOp* op, ConcurrencyLimiter* limiter, Translator translate);
  void RunStream();
  void OnStreamOutput();
  void OnStreamEnd();
  /// Calls translate_, first for kBegin if this pass has not done so yet.
  void AddStage(Stage stage);
  void BeginSecondPass();
  void RunStreamWithCapacity();
  void Finish();
  void ReleasePermit();
  void SetBufferedBytes(std::size_t bytes);

  PortState* const port_;
  Channel* const channel_;
  ResponseBuilder builder_;
  std::uint64_t term_ = 0;
  std::unique_ptr<ops::Op> op_;
  Task task_;
  bool is_running_ = false;
  // For RunOp.
  std::function<void()> on_output_;
  std::function<RpcStatus()> on_done_;
  // For Send.
  bool has_sent_ = false;
  std::vector<std::unique_ptr<Message>> unsent_;  // The first output; it waits for capacity.
  std::optional<std::size_t> next_bytes_;
  std::size_t unreserved_bytes_ = 0;  // From ReserveForResponse; not reserved yet.
  // For Await.
  std::shared_ptr<void> handle_;
  // For StreamResponse.
  ops::CompositeOp* stream_op_ = nullptr;
  Translator translate_;
  std::function<void()> restart_;
  std::function<void()> on_measuring_ = [] {};
  Mode mode_ = Mode::kBuffering;
  bool has_begun_pass_ = false;
  ConcurrencyLimiter* limiter_ = nullptr;
  ConcurrencyLimiter::Ticket permit_;
  std::size_t buffered_bytes_ = 0;
  std::size_t max_output_bytes_ = 0;
};

}  // namespace cairn::ports::etcd

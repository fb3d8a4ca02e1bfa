#pragma once
// The work for one request. A procedure is a function `Serve(job, request, response)` that waits for nothing.
// It refuses, or fills the response, or gives the job an op and a function that follows it, which has the same
// three choices. The request lives only as long as Serve runs. Destroying the job ends its op.
//
// A response that can be of any size comes from Stream. If it is small, it is built in one run of the op. A
// large one is measured in that run, and then sent under flow control in a second run at the same revision.
// JSON states no lengths, so there the second run begins as soon as the response turns out to be large.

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
  /// In each run of a streamed op: once its revision is known, for each output, and after a good end.
  enum class Stage : std::uint8_t { kHead, kOutput, kTail };
  /// Adds to the response. It must add the same in each run.
  using Translate = std::function<void(Stage stage, Outline* outline)>;

  /// Port and channel must outlive the job. The response or a refusal ends the call.
  Job(Port* port, Channel* channel, std::unique_ptr<Message> response);
  ~Job();
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  /// Takes what Serve has returned.
  void Proceed(const Refusal& refusal);

  // For procedures. What returns a Refusal is their last statement.
  [[nodiscard]] Port& port() const { return *port_; }
  [[nodiscard]] ops::Session* session() const { return task_.session(); }
  [[nodiscard]] const CallerPtr& caller() const { return task_.caller(); }
  [[nodiscard]] const Channel::Context& context() const { return channel_->context(); }
  /// As Port::Head, with the same term in each run.
  void Head(Revision revision, etcdserverpb::ResponseHeader* header);
  /// Fills the header with the node's present revision.
  Refusal HeadNow(etcdserverpb::ResponseHeader* header);

  /// Creates the job's op, and destroys the one before.
  template <typename Kind, typename... Arguments>
  [[nodiscard]] Kind* Make(Arguments&&... arguments) {
    task_.Stop();
    op_ = std::make_unique<Kind>(std::forward<Arguments>(arguments)...);
    return static_cast<Kind*>(op_.get());
  }
  /// Runs the op. `take` consumes each output; `then` follows the end, whether or not the op has failed.
  Refusal Run(std::function<void()> take, std::function<Refusal()> then);
  /// For `take` in a call with many responses: sends one, ahead of the `response` of Serve. The op goes on
  /// when the client has room for `next_bytes` more.
  void Send(const Message& message, std::size_t next_bytes);
  /// For `take`, instead of Send: the `response` of Serve has taken the output, and has so many bytes now.
  /// The op goes on when the client has capacity for them.
  void Hold(std::size_t bytes);
  /// Runs the op, and makes the response of its output. The `response` of Serve is no longer valid.
  /// The op begins when it has one of the `places`; null: at once.
  template <typename Kind>
  Refusal Stream(Kind* op, Places* places, Translate translate) {
    restart_ = [op] { op->Restart(); };
    return BeginStream(op, places, std::move(translate));
  }

  /// For work that is no op of the job, because it must outlast the call. The job owns the handle, and
  /// waits for Resolve.
  Refusal Await(std::shared_ptr<void> handle);
  /// Sends the response, or the refusal.
  void Resolve(const Refusal& refusal);

  /// Makes one call that changes nothing. `then` takes its reply, unless it has failed.
  template <typename Reply, typename Then>
  Refusal Ask(api::CallBody body, Then then) {
    auto* const call = Make<ops::Call>(std::move(body));
    return Run(nullptr, [call, then = std::move(then)] {
      return call->status().ok() ? then(std::get<Reply>(call->reply())) : RefusalOf(call->status());
    });
  }
  /// Makes one write, and fills the header with its revision.
  Refusal Write(Op op, std::string key, std::string value, etcdserverpb::ResponseHeader* header,
                Refusal (*refusal_of)(const Status&) = RefusalOf);

 private:
  enum class Mode : std::uint8_t { kKeeping, kMeasuring, kSending };

  void Drive();
  /// Follows an output of Run.
  void DriveWithRoom();
  Refusal BeginStream(ops::Compound* op, Places* places, Translate translate);
  void Continue();
  void TakeOutput();
  void TakeEnd();
  /// Calls translate_, first for the head if this run has none yet.
  void Add(Stage stage);
  /// Begins the second run.
  void Rerun();
  /// Continues the op when the client has room for an output.
  void ContinueWithRoom();
  void Finish();
  /// Gives the place back.
  void Leave();
  /// Sets the bytes that the outline holds for a first run.
  void Keep(std::size_t bytes);

  Port* const port_;
  Channel* const channel_;
  Outline outline_;
  std::uint64_t term_ = 0;
  std::unique_ptr<ops::Op> op_;
  Task task_;
  bool runs_ = false;
  // For Run.
  std::function<void()> take_;
  std::function<Refusal()> then_;
  // For Send.
  bool has_sent_ = false;
  std::vector<std::unique_ptr<Message>> unsent_;  // of the first output, until there is room
  std::optional<std::size_t> next_bytes_;
  std::size_t held_ = 0;  // bytes that Hold has not reserved yet
  // For Await.
  std::shared_ptr<void> handle_;
  // For Stream.
  ops::Compound* source_ = nullptr;
  Translate translate_;
  std::function<void()> restart_;
  Mode mode_ = Mode::kKeeping;
  bool has_head_ = false;
  Places* places_ = nullptr;
  Places::Ticket place_;
  std::size_t kept_ = 0;
  std::size_t largest_ = 0;  // output, in bytes
};

}  // namespace cairn::door::etcd

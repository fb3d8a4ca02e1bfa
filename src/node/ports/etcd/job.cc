#include "node/ports/etcd/job.h"

#include <algorithm>

#include "api/ops/write.h"

namespace cairn::ports::etcd {
namespace {

// Buffered entries count with their size in memory (ops::EntryBytes). A response that grows beyond
// this limit takes two passes. A buffered response is encoded in one turn, and JSON is slow.
constexpr std::size_t kMaxBufferedBytes = std::size_t{4} << 20;
constexpr std::size_t kMaxBufferedJsonBytes = std::size_t{256} << 10;
// Once a port buffers this much, only responses that need no reservation are still buffered.
constexpr std::size_t kMaxBufferedBytesPerPort = std::size_t{32} << 20;
constexpr std::size_t kMaxUnreservedBytes = std::size_t{16} << 10;

}  // namespace

Job::Job(PortState* port, Channel* channel, std::unique_ptr<Message> response)
    : port_(port),
      channel_(channel),
      builder_(std::move(response)),
      task_(port->runner, channel->context().caller, channel->context().connection,
            channel->context().has_deadline) {}

Job::~Job() {
  SetBufferedBytes(0);
  ReleasePermit();
}

void Job::ReleasePermit() {
  if (limiter_ != nullptr) {
    std::exchange(limiter_, nullptr)->Release(permit_);
  }
}

void Job::HandleResult(const RpcStatus& status) {
  if (!status.ok()) {
    channel_->End(status);
  } else if (!is_running_) {
    Finish();
  }
}

void Job::FillHeader(Revision revision, etcdserverpb::ResponseHeader* header) {
  port_->FillHeader(revision, header);
  term_ = term_ == 0 ? header->raft_term() : term_;
  header->set_raft_term(term_);
}

RpcStatus Job::FillCurrentHeader(etcdserverpb::ResponseHeader* header) {
  // The node's facts are available only after the node has answered some call.
  return CallNode<api::Welcome>(api::Hello{}, [this, header](const api::Welcome& /*welcome*/) {
    FillHeader(port_->bridge().facts().revision, header);
    return RpcStatus();
  });
}

RpcStatus Job::RunOp(std::function<void()> on_output, std::function<RpcStatus()> on_done) {
  on_output_ = std::move(on_output);
  on_done_ = std::move(on_done);
  is_running_ = true;
  RunTask();
  return {};
}

void Job::RunTask() {
  task_.Run(op_.get(), [this](Task::Event event) {
    if (event == Task::Event::kOutput) {
      on_output_();
      return ResumeWithCapacity();
    }
    is_running_ = false;
    HandleResult(std::exchange(on_done_, nullptr)());
  });
}

void Job::ResumeWithCapacity() {
  if (!unsent_.empty()) {
    // While it waits, the output counts toward the bridge's memory limit.
    channel_->AwaitCapacity(unsent_.front()->ByteSizeLong(), [this] {
      for (const auto& message : std::exchange(unsent_, {})) {
        channel_->Send(*message);
      }
      has_sent_ = true;
      ResumeWithCapacity();
    });
  } else if (next_bytes_) {
    task_.Stop();
    channel_->AwaitCapacity(*std::exchange(next_bytes_, std::nullopt), [this] { RunTask(); });
  } else if (unreserved_bytes_ > kMaxUnreservedBytes) {
    channel_->AwaitCapacity(std::exchange(unreserved_bytes_, 0), [this] { task_.Resume(); });
  } else {
    task_.Resume();
  }
}

void Job::ReserveForResponse(std::size_t bytes) {
  unreserved_bytes_ = has_sent_ ? 0 : bytes;  // Send has already reserved capacity for this output.
}

void Job::Send(const Message& message, std::size_t next_bytes) {
  next_bytes_ = next_bytes;
  if (!unsent_.empty() || (!has_sent_ && message.ByteSizeLong() > kMaxUnreservedBytes)) {
    unsent_.emplace_back(message.New())->CopyFrom(message);
  } else {
    has_sent_ = true;
    channel_->Send(message);
  }
}

RpcStatus Job::Await(std::shared_ptr<void> handle) {
  handle_ = std::move(handle);
  is_running_ = true;
  return {};
}

void Job::Resolve(const RpcStatus& status) {
  is_running_ = false;
  HandleResult(status);
}

void Job::Continue(const std::function<RpcStatus()>& step) {
  is_running_ = false;
  HandleResult(step());
}

RpcStatus Job::Write(Op op, std::string key, std::string value,
                     etcdserverpb::ResponseHeader* header,
                     RpcStatus (*to_rpc_status)(const Status&)) {
  Request request;
  request.op = op;
  request.key = std::move(key);
  request.value = std::move(value);
  auto* const write = MakeOp<ops::Write>(session(), std::move(request));
  return RunOp(nullptr, [this, write, header, to_rpc_status] {
    FillHeader(write->answer().revision, header);
    return to_rpc_status(write->status());
  });
}

RpcStatus Job::BeginStream(ops::CompositeOp* op, ConcurrencyLimiter* limiter,
                           Translator translate) {
  stream_op_ = op;
  translate_ = std::move(translate);
  is_running_ = true;
  if (limiter == nullptr) {
    RunStream();
  } else {
    permit_ = limiter->Acquire(caller(), context().connection, [this] { RunStream(); });
    limiter_ = limiter;
  }
  return {};
}

void Job::RunStream() {
  task_.Run(stream_op_, [this](Task::Event event) {
    event == Task::Event::kOutput ? OnStreamOutput() : OnStreamEnd();
  });
}

void Job::AddStage(Stage stage) {
  if (!std::exchange(has_begun_pass_, true)) {
    translate_(Stage::kBegin, &builder_);
  }
  translate_(stage, &builder_);
}

void Job::OnStreamOutput() {
  std::size_t bytes = 0;
  for (const api::Entry& entry : stream_op_->entries()) {
    bytes += ops::EntryBytes(entry);
  }
  max_output_bytes_ = std::max(max_output_bytes_, bytes);
  AddStage(Stage::kOutput);
  if (mode_ == Mode::kSending) {
    builder_.Send(channel_, false);
    return RunStreamWithCapacity();
  }
  const bool is_json = channel_->context().is_gateway;
  const bool is_large =
      bytes > 0 && buffered_bytes_ >= (is_json ? kMaxBufferedJsonBytes : kMaxBufferedBytes);
  const bool is_port_full = buffered_bytes_ + bytes > kMaxUnreservedBytes &&
                            port_->buffered_bytes + bytes > kMaxBufferedBytesPerPort;
  if (mode_ == Mode::kBuffering && !is_large && !is_port_full) {
    SetBufferedBytes(buffered_bytes_ + bytes);
    return task_.Resume();
  }
  mode_ = Mode::kMeasuring;
  on_measuring_();
  builder_.DiscardChunks();
  SetBufferedBytes(0);
  is_json ? BeginSecondPass() : task_.Resume();
}

void Job::OnStreamEnd() {
  // The handlers have validated all else, so kUsage from an op means that the request is too large.
  // The exception is a cluster version that is too low: keep that message, which names the remedy.
  const Status& status = stream_op_->status();
  const bool is_too_large =
      status.code() == Code::kUsage && status.reason() != Reason::kNeedsVersion;
  if (RpcStatus error = is_too_large ? TooLargeError() : ToRpcStatus(status); !error.ok()) {
    return channel_->End(error);
  }
  AddStage(Stage::kEnd);
  while (builder_.depth() > 0) {
    builder_.EndMessage();
  }
  if (mode_ == Mode::kMeasuring) {
    BeginSecondPass();
  } else if (buffered_bytes_ > kMaxUnreservedBytes) {
    task_.Stop();
    op_.reset();
    ReleasePermit();  // The response is complete, and counts as buffered bytes.
    channel_->AwaitCapacity(buffered_bytes_, [this] { Finish(); });
  } else {
    Finish();
  }
}

void Job::BeginSecondPass() {
  mode_ = Mode::kSending;
  has_begun_pass_ = false;
  builder_.Rewind();
  restart_();
  RunStreamWithCapacity();
}

void Job::RunStreamWithCapacity() {
  task_.Stop();  // A client that does not read must not hold the bridge's memory.
  channel_->AwaitCapacity(max_output_bytes_, [this] { RunStream(); });
}

void Job::Finish() {
  builder_.Send(channel_, true);
  SetBufferedBytes(0);
  channel_->End({});
}

void Job::SetBufferedBytes(std::size_t bytes) {
  port_->buffered_bytes = port_->buffered_bytes - buffered_bytes_ + bytes;
  buffered_bytes_ = bytes;
}

}  // namespace cairn::ports::etcd

#include "node/ports/native/native_port.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "net/wire/local_user.h"
#include "net/wire/tcp.h"

namespace cairn::ports {
namespace {

// Limits the work of one call of Next, so that invalid messages can't starve the event loop.
constexpr int kMaxMessagesPerNext = 64;
// The memory limits for all connections together: for incoming data, and for queued replies.
constexpr std::size_t kMaxInputBytes = std::size_t{32} << 20;
constexpr std::size_t kMaxUnsentBytes = std::size_t{64} << 20;
// Limits the total size of unanswered calls. One connection may use a quarter of the remainder,
// which is much if there are few connections and little if there are many.
constexpr std::size_t kMaxOpenCallBytes = kMaxQueuedBytes / 4 * 3;
constexpr std::size_t kConnectionShareDivisor = 4;
// Limits per connection: twice the open requests of a session, and the bytes of unread replies.
constexpr std::size_t kMaxCallsPerConnection = 2 * kMaxOpenRequests;
constexpr std::size_t kMaxUnreadBytes = std::size_t{1} << 20;
// If a client leaves this many bytes unread, further replies to it are dropped.
constexpr std::size_t kReplyDropThreshold = std::size_t{16} << 20;
// Limits the bytes of replies that ServeDeferred creates in one turn. They are copied twice.
constexpr std::size_t kMaxReplyBytesPerTurn = std::size_t{4} << 20;
constexpr std::uint64_t kRejectionsPerFlush = 1024;

std::size_t EstimateCallBytes(const api::CallBody& body) {
  constexpr std::size_t kCallOverhead = 256;
  return kCallOverhead + std::visit(
                             [](const auto& call) -> std::size_t {
                               if constexpr (requires { call.request; }) {
                                 return call.request.key.size() + call.request.value.size();
                               } else if constexpr (requires { call.key; }) {
                                 return call.key.size();
                               } else if constexpr (requires { call.keys_only; }) {
                                 return call.from.size() + call.to.size() + call.transaction.size();
                               } else {
                                 return 0;
                               }
                             },
                             body);
}

}  // namespace

Result<std::unique_ptr<NativePort>> NativePort::Open(NativePortOptions options) {
  net::RaiseFileLimit();
  auto listener = net::Listener::Open({.max_frame_bytes = net::kMaxCallFrameBytes,
                                       .max_input_bytes = kMaxInputBytes,
                                       .max_unsent_bytes = kMaxUnsentBytes,
                                       .max_connections = options.max_connections},
                                      options.host, options.client_port, "client_port");
  CAIRN_RETURN_IF_ERROR(listener.status());
  return std::unique_ptr<NativePort>(
      new NativePort(std::move(listener).value(), std::move(options)));
}

NativePort::NativePort(std::unique_ptr<net::Listener> listener, NativePortOptions options)
    : listener_(std::move(listener)),
      key_(std::move(options.key)),
      membership_{.self = options.self,
                  .cluster = {.genesis = options.cluster, .name = options.cluster_name},
                  .peers = {}},
      warn_limiter_(std::move(options.warn)),
      replies_({.cluster = membership_.cluster, .node = membership_.self}, listener_.get(),
               &warn_limiter_) {
  if (options.checks_users) {
    listener_->CheckUsers();
  }
  if (key_) {
    // Nobody is admitted before SetCallers.
    listener_->SetAdmission(std::make_shared<const net::Admission>(
        net::Admission{.own = *key_, .known = {}, .plain = false, .sends_reason = false}));
  }
}

void NativePort::RecordDrop(const std::string& reason) {
  ++dropped_;
  warn_limiter_.Warn(reason);
}

void NativePort::SetCallers(const access::CallerTablePtr& callers) {
  if (!key_ || std::exchange(callers_, callers) == callers) {
    return;
  }
  // Without a reason, a refused client treats the node as unreachable, and tries another.
  net::Admission admission{.own = *key_,
                           .known = {},
                           .plain = callers->file().plain_links,
                           .sends_reason = callers->startup() != access::Startup::kWithUsers};
  for (const LinkKey& key : callers->keys()) {
    admission.known.insert(admission.known.end(), {key});
  }
  listener_->SetAdmission(std::make_shared<net::Admission>(std::move(admission)));
  HandleChangedConnections();
}

void NativePort::SetFormed(const Hash& block_1) {
  membership_.cluster.formed = block_1;
  replies_.SetFormed(block_1);
}

void NativePort::SetFacts(const NodeFacts& facts) {
  if (facts.members_at != facts_.members_at) {
    replies_.SetMembersAt(facts.members_at);
  }
  facts_ = facts;
}

void NativePort::Poll() {
  listener_->Poll();
  HandleChangedConnections();
}

void NativePort::HandleChangedConnections() {
  for (const std::uint64_t connection : listener_->TakeChangedConnections()) {
    if (!listener_->Has(connection)) {
      OnClosed(connection);
      continue;
    }
    UpdateFlowControl(connection);
  }
  if (!blocked_.empty() && UnreadBytes() < kMaxUnsentBytes) {
    for (const std::uint64_t connection : std::exchange(blocked_, {})) {
      if (const auto state = connections_.find(connection); state != connections_.end()) {
        ScheduleDeferred(connection, state->second);
      }
    }
  }
}

void NativePort::Tick() {
  listener_->Tick();
  HandleChangedConnections();
}

std::optional<InboundCall> NativePort::Next() {
  for (int attempts = 0; attempts < kMaxMessagesPerNext; ++attempts) {
    if (decoder_.left() > 0) {
      if (std::optional<InboundCall> call = DecodeCall()) {
        return call;
      }
      continue;
    }
    switch (listener_->Receive()) {
      case net::Listener::ReceiveResult::kNone:
        return std::nullopt;
      case net::Listener::ReceiveResult::kMalformed:
        RecordDrop("dropped a message to the client port: it has the wrong number of frames");
        break;
      case net::Listener::ReceiveResult::kDenied:
        RecordDrop(net::DescribeDenial(listener_->remote(), "client port", listener_->key()));
        break;
      case net::Listener::ReceiveResult::kMessage:
        OpenFrame();
        break;
    }
  }
  return std::nullopt;
}

void NativePort::OpenFrame() {
  remote_ =
      facts_.is_intercepted ? net::PeerSocketName(listener_->sender_fd()) : listener_->remote();
  frame_address_ = {.connection = listener_->from(), .delimited = listener_->delimited()};
  caller_ = nullptr;
  if (const auto& key = listener_->key()) {
    caller_ = callers_->ForKey(key->bytes);
    CAIRN_CHECK(caller_ != nullptr, "the port admits only callers");
  }
  const Result<net::ClientHeader> opened = decoder_.Open(listener_->body());
  if (!opened.ok()) {
    RecordDrop("dropped a message from " + remote_ +
               " to the client port: " + opened.status().message());
    return;
  }
  is_cluster_unconfirmed_ = opened->cluster.formed && !membership_.cluster.formed;
  Status allowed = listener_->access();
  if (allowed.ok()) {
    allowed = net::ClientAllowed(opened.value(), membership_);
  }
  if (allowed.ok() && decoder_.left() == 0) {
    allowed = Status::Usage("it holds no call");
  }
  if (!allowed.ok()) {
    RecordDrop("dropped a message of a client at " + remote_ + ": " + allowed.message());
    while (decoder_.left() > 0) {
      Reject(decoder_.Next().id, allowed);
    }
  }
}

std::optional<InboundCall> NativePort::DecodeCall() {
  net::ReceivedCall call = decoder_.Next();
  if (!call.body.ok()) {
    const Status error = Status::Usage("the call is refused: " + call.body.status().message());
    RecordDrop("dropped a call of a client at " + remote_ + ": " + error.message());
    Reject(call.id, error);
    return std::nullopt;
  }
  if (facts_.leaving && !std::holds_alternative<api::StatusCall>(call.body.value()) &&
      !std::holds_alternative<api::TraceCall>(call.body.value())) {
    Reject(call.id, Status::Unavailable("the node is stopping"), facts_.leader);
    return std::nullopt;
  }
  ReturnAddress address = AddressOf(call.id);
  address.call_bytes = EstimateCallBytes(call.body.value());
  ConnectionState& state = connections_[address.connection];
  ++state.calls;
  state.bytes += address.call_bytes;
  open_bytes_ += address.call_bytes;
  if (IsOverLimit(address.connection, state)) {
    listener_->Pause(address.connection, true);
  }
  std::optional<InboundCall> inbound(std::in_place);
  inbound->address = address;
  inbound->body = std::move(call.body).value();
  inbound->caller = caller_;
  inbound->cluster_unconfirmed = is_cluster_unconfirmed_;
  if (caller_ != nullptr || facts_.is_intercepted) {
    inbound->remote = remote_;
  }
  return inbound;
}

ReturnAddress NativePort::AddressOf(std::uint64_t call_id) const {
  ReturnAddress address = frame_address_;
  address.call_id = call_id;
  return address;
}

void NativePort::Reject(std::uint64_t call_id, const Status& error, NodeId leader) {
  api::Answer answer;
  answer.code = error.code();
  answer.message = error.message();
  answer.leader = leader;
  replies_.Add(AddressOf(call_id), answer);
  if (++rejected_ % kRejectionsPerFlush == 0) {
    Flush();
    UpdateFlowControl(frame_address_.connection);
  }
}

void NativePort::Reply(const ReturnAddress& to, const api::ReplyBody& body) {
  if (to.is_traced) {
    observer()(to, body, listener_->Has(to.connection));
  }
  if (listener_->unsent(to.connection) >= kReplyDropThreshold ||
      listener_->unsent() >= kMaxUnsentBytes + kReplyDropThreshold) {
    ++lost_;  // The client retries if it is still alive.
  } else {
    replies_.Add(to, body);
  }
  ReleaseCall(to);
}

void NativePort::ReleaseCall(const ReturnAddress& to) {
  const auto state = connections_.find(to.connection);
  if (state != connections_.end()) {
    state->second.bytes -= to.call_bytes;
    open_bytes_ -= to.call_bytes;
    state->second.reserved_bytes -= to.reserved_bytes;
    reserved_bytes_ -= to.reserved_bytes;
    if (--state->second.calls == 0) {
      connections_.erase(state);
    }
    UpdateFlowControl(to.connection);
  }
}

void NativePort::OnClosed(std::uint64_t connection) {
  if (const auto state = connections_.find(connection); state != connections_.end()) {
    for (const InboundCall& call : std::exchange(state->second.deferred, {})) {
      ReleaseCall(call.address);
    }
  }
}

void NativePort::Defer(InboundCall call) {
  const std::uint64_t connection = call.address.connection;
  const auto state = connections_.find(connection);
  if (state == connections_.end() || !listener_->Has(connection)) {
    ++lost_;
    ReleaseCall(call.address);
    return;
  }
  state->second.deferred.push_back(std::move(call));
  ScheduleDeferred(connection, state->second);
}

void NativePort::ScheduleDeferred(std::uint64_t connection, ConnectionState& state) {
  if (state.deferred.empty() || state.is_scheduled ||
      UnreadBytes(connection, state) >= kMaxUnreadBytes) {
    return;  // Resumes when the client has read some replies.
  }
  state.is_scheduled = true;
  ready_.push_back(connection);
}

std::size_t NativePort::UnreadBytes(std::uint64_t connection, const ConnectionState& state) const {
  return listener_->unsent(connection) + state.reserved_bytes;
}

bool NativePort::CanReply(const ReturnAddress& to) const {
  const auto state = connections_.find(to.connection);
  return state == connections_.end() ||
         (state->second.deferred.empty() && UnreadBytes() < kMaxUnsentBytes &&
          UnreadBytes(to.connection, state->second) < kMaxUnreadBytes);
}

void NativePort::ReserveReply(ReturnAddress* to, std::size_t bytes) {
  if (const auto state = connections_.find(to->connection); state != connections_.end()) {
    to->reserved_bytes = bytes;
    state->second.reserved_bytes += bytes;
    reserved_bytes_ += bytes;
  }
}

void NativePort::ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                               const std::function<bool()>& time_is_up) {
  std::size_t bytes = 0;
  while (!ready_.empty() && bytes < kMaxReplyBytesPerTurn && !time_is_up()) {
    const std::uint64_t connection = ready_.front();
    ready_.pop_front();
    const auto found = connections_.find(connection);
    if (found == connections_.end()) {
      continue;
    }
    ConnectionState& state = found->second;
    state.is_scheduled = false;
    if (state.deferred.empty() || UnreadBytes(connection, state) >= kMaxUnreadBytes) {
      continue;  // Resumes when the client has read some replies.
    }
    if (UnreadBytes() >= kMaxUnsentBytes) {
      blocked_.push_back(connection);
      continue;
    }
    InboundCall call = std::move(state.deferred.front());
    state.deferred.pop_front();
    ScheduleDeferred(connection, state);  // Goes to the back of the queue.
    bytes += serve(call);
  }
}

bool NativePort::IsOverLimit(std::uint64_t connection, const ConnectionState& state) const {
  const std::size_t unsent = listener_->unsent(connection);
  const std::size_t remaining = kMaxOpenCallBytes - std::min(open_bytes_, kMaxOpenCallBytes);
  return state.calls >= kMaxCallsPerConnection ||
         state.bytes > remaining / kConnectionShareDivisor || unsent >= kMaxUnreadBytes ||
         (unsent > 0 && listener_->unsent() >= kMaxUnsentBytes);
}

void NativePort::UpdateFlowControl(std::uint64_t connection) {
  static const ConnectionState kNone;
  const auto state = connections_.find(connection);
  listener_->Pause(connection,
                   IsOverLimit(connection, state == connections_.end() ? kNone : state->second));
  if (state != connections_.end()) {
    ScheduleDeferred(connection, state->second);
  }
}

}  // namespace cairn::ports

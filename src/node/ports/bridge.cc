#include "node/ports/bridge.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "api/ops/op.h"
#include "base/common/check.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "net/http/tls.h"

namespace cairn::ports {
namespace {

// Limits the bytes of replies that ServeDeferred creates in one turn.
constexpr std::size_t kMaxDeferredBytesPerTurn = std::size_t{4} << 20;
// Limits how far the node's replies may run ahead of the port's loop.
constexpr std::size_t kMaxUndeliveredBytes = std::size_t{16} << 20;
// Smaller replies are not counted, because the server limits their number.
constexpr std::size_t kMinCountedReplyBytes = 4096;
// With this many withdrawn calls still unanswered, new calls wait.
constexpr std::size_t kMaxWithdrawnCalls = std::size_t{16} << 10;

/// Stands for a client without credentials in a cluster with keys.
const CallerPtr& AnonymousCaller() {
  static const CallerPtr caller = std::make_shared<const api::Caller>(api::Caller{
      "nobody",
      std::make_shared<const api::Rights>(api::Rights{.description = "no credentials were sent"})});
  return caller;
}

std::size_t CountedReplyBytes(const api::ReplyBody& reply) {
  std::size_t bytes = 0;
  if (const auto* answer = std::get_if<api::Answer>(&reply)) {
    bytes = answer->value.size();
  } else if (const auto* part = std::get_if<api::RangePart>(&reply)) {
    for (const auto* entries : {&part->entries, &part->previous}) {
      for (const api::Entry& entry : *entries) {
        bytes += ops::EntryBytes(entry);
      }
    }
  } else if (const auto* blocks = std::get_if<api::ChainPart>(&reply)) {
    for (const BlockPtr& block : blocks->blocks) {
      bytes += block->encoded.size();
    }
  } else if (const auto* proof = std::get_if<api::ProofFile>(&reply)) {
    bytes = proof->text.size();
  }
  return bytes < kMinCountedReplyBytes ? 0 : bytes;
}

/// Returns whether the reply may be large and its receiver has no reservation for it.
bool NeedsReplyCapacity(const InboundCall& call) {
  if (call.address.reserved_bytes != 0) {
    return false;
  }
  if (const auto* write = std::get_if<api::Write>(&call.body)) {
    return write->request.op == Op::kTxn;
  }
  if (const auto* range = std::get_if<api::RangeCall>(&call.body)) {
    return !range->count_only;
  }
  return std::holds_alternative<api::Read>(call.body) ||
         std::holds_alternative<api::ChainCall>(call.body) ||
         std::holds_alternative<api::HeadCall>(call.body) ||
         std::holds_alternative<api::ReceiptCall>(call.body);
}

/// Appends `from` to `to` and leaves it empty. The allocated buffers are reused.
template <typename Item>
void MoveBatch(std::vector<Item>* from, std::vector<Item>* to) {
  if (to->empty()) {
    to->swap(*from);
  } else {
    std::ranges::move(*from, std::back_inserter(*to));
    from->clear();
  }
}

}  // namespace

Bridge::Bridge(const Options& options)
    : options_(options),
      event_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      last_turn_(system::MonotonicNow()),
      callers_(std::make_shared<const access::CallerTable>(access::FileAccess{}, api::Users{},
                                                           access::Startup::kDone, 0)) {
  CAIRN_CHECK(event_fd_ >= 0, "a start has descriptors to spare");
}

Bridge::~Bridge() {
  loop_.Stop();
  ::close(event_fd_);
}

access::CallerTablePtr Bridge::callers() const {
  const std::lock_guard lock(mutex_);
  return callers_;
}

bool Bridge::IsAllowed(const CallerPtr& caller, const api::CallBody& call) const {
  const CallerPtr current = caller == nullptr ? AnonymousCaller() : callers()->Current(caller);
  return !options_.has_keys || (current != nullptr && api::CheckPermission(*current, call).ok());
}

NodeFacts Bridge::facts() const {
  const std::lock_guard lock(mutex_);
  return facts_;
}

Micros Bridge::TimeSinceLastTurn() const {
  const Micros last = last_turn_;
  return std::max(system::MonotonicNow(), last) - last;
}

// The loop's thread.

Result<CallerPtr> Bridge::Authenticate(const net::http::Request& request,
                                       const std::string& token) const {
  const access::CallerTablePtr table = callers();
  if (!token.empty() || request.peer == nullptr) {
    CAIRN_RETURN_IF_ERROR(CheckHasCertificate(*table, request.peer != nullptr));
    return token.empty() ? Status::Denied(kNoCredentialsMessage) : CallerForToken(*table, token);
  }
  Result<CallerPtr> caller = CallerForCertificate(*table, request);
  if (caller.status().code() != Code::kDenied) {
    return caller;
  }
  const std::string line =
      net::http::DescribeRefusedCertificate(*request.peer, caller.status().message());
  denial_log_.Warn(line);
  return Status::Denied(line);
}

Bridge::Ticket Bridge::Send(const CallerPtr& caller, const void* connection,
                            const api::CallBody& call, bool has_reservation, Receiver* receiver) {
  LoopSide& side = loop_side_;
  InboundCall inbound{.address = {},
                      .body = call,
                      .caller = caller == nullptr && options_.has_keys ? AnonymousCaller() : caller,
                      .remote = DescribeRemote(connection),
                      .awaits_apply = options_.awaits_apply,
                      .needs_authors = options_.needs_authors,
                      .takes_large_parts = options_.takes_large_parts,
                      .awaits_catch_up = true,
                      .connection = connection};
  if (side.free_tickets.empty()) {
    side.open.emplace_back();
    side.free_tickets.push_back(side.open.size() - 1);
  }
  const Ticket ticket = side.free_tickets.back();
  const auto* write = std::get_if<api::Write>(&call);
  const ReturnAddress address{
      .connection = ticket,
      .call_id = ++side.next_id,
      .call_bytes = write == nullptr ? 0 : write->request.key.size() + write->request.value.size(),
      .reserved_bytes = has_reservation ? kMaxRangeBytes : 0};
  inbound.address = address;
  if (MustWait(inbound)) {
    side.throttled.emplace(address.call_id, std::move(inbound));
  } else {
    Enqueue(std::move(inbound));
  }
  side.free_tickets.pop_back();
  side.open[ticket] = {receiver, address};
  return ticket;
}

bool Bridge::MustWait(const InboundCall& call) const {
  // The node can't postpone a write, so a write waits here.
  return loop_side_.withdrawn >= kMaxWithdrawnCalls ||
         (std::holds_alternative<api::Write>(call.body) &&
          (loop_side_.write_bytes >= options_.max_write_bytes ||
           (NeedsReplyCapacity(call) && is_full())));
}

void Bridge::Enqueue(InboundCall&& call) {
  const std::size_t bytes = call.address.call_bytes;
  loop_side_.batch.calls.push_back(std::move(call));
  loop_side_.write_bytes += bytes;
  DispatchSoon();
}

void Bridge::Withdraw(Ticket ticket) {
  LoopSide& side = loop_side_;
  LoopSide::OpenCall& open = side.open[ticket];
  open.receiver = nullptr;
  if (side.throttled.erase(open.address.call_id) != 0) {
    side.free_tickets.push_back(ticket);
    return;
  }
  ++side.withdrawn;
  side.batch.interruptions.push_back({open.address, /*is_withdrawn=*/true});
  DispatchSoon();
}

void Bridge::Interrupt(Ticket ticket) {
  const ReturnAddress& address = loop_side_.open[ticket].address;
  if (const auto call = loop_side_.throttled.find(address.call_id);
      call == loop_side_.throttled.end()) {
    loop_side_.batch.interruptions.push_back({address});
    DispatchSoon();
  } else if (auto* range = std::get_if<api::RangeCall>(&call->second.body)) {
    range->wait_ms = 0;
  }
}

void Bridge::Release(std::size_t bytes) {
  const std::size_t before = reply_bytes_.fetch_sub(bytes);
  if (before >= options_.max_reply_bytes && before - bytes < options_.max_reply_bytes) {
    WakeNode();
    DispatchSoon();
  }
}

void Bridge::DispatchSoon() {
  if (!std::exchange(loop_side_.is_dispatch_scheduled, true)) {
    loop_.Defer([this] { Dispatch(); });
  }
}

void Bridge::Dispatch() {
  LoopSide& side = loop_side_;
  for (auto call = side.throttled.begin(); call != side.throttled.end();) {
    if (MustWait(call->second)) {
      ++call;
    } else {
      Enqueue(std::move(call->second));
      call = side.throttled.erase(call);
    }
  }
  side.is_dispatch_scheduled = false;
  if (side.batch.calls.empty() && side.batch.interruptions.empty()) {
    return;
  }
  std::unique_lock lock(mutex_);
  MoveBatch(&side.batch.calls, &inbox_.calls);
  MoveBatch(&side.batch.interruptions, &inbox_.interruptions);
  const bool is_notified = has_batch_.exchange(true);
  lock.unlock();
  if (!is_notified) {
    WakeNode();
  }
}

void Bridge::WakeNode() const { (void)::eventfd_write(event_fd_, 1); }

void Bridge::Deliver() {
  LoopSide& side = loop_side_;
  side.replies.clear();
  {
    const std::lock_guard lock(mutex_);
    side.replies.swap(replies_);
  }
  std::size_t delivered_bytes = 0;
  for (OutboundReply& outbound : side.replies) {
    const LoopSide::OpenCall open = std::exchange(side.open[outbound.ticket], {});
    side.free_tickets.push_back(outbound.ticket);
    side.write_bytes -= open.address.call_bytes;
    delivered_bytes += outbound.bytes;
    if (open.receiver != nullptr) {
      open.receiver->Receive(std::move(outbound.reply), outbound.bytes);
    } else {
      --side.withdrawn;
      ++unsent_;
      Release(outbound.bytes);
    }
  }
  side.replies.clear();
  if (undelivered_bytes_.fetch_sub(delivered_bytes) >= kMaxUndeliveredBytes) {
    WakeNode();
  }
  if (!side.throttled.empty()) {
    // The waiting calls go first, before new calls use up the freed capacity.
    Dispatch();
  }
}

// The node's thread.

void Bridge::SetCallers(const access::CallerTablePtr& callers) {
  const std::lock_guard lock(mutex_);
  callers_ = callers;
}

void Bridge::SetFacts(const NodeFacts& facts) {
  const std::lock_guard lock(mutex_);
  if (facts.revision != facts_.revision) {
    revision_changed_at_ = net::http::Loop::now();
  }
  facts_ = facts;
}

void Bridge::Poll() {
  eventfd_t count = 0;
  (void)::eventfd_read(event_fd_, &count);
}

void Bridge::Tick() { last_turn_ = system::MonotonicNow(); }

void Bridge::DrainInbox() {
  if (!has_batch_) {
    return;
  }
  {
    const std::lock_guard lock(mutex_);
    std::swap(node_side_.batch, inbox_);
    has_batch_ = false;
  }
  for (InboundCall& call : node_side_.batch.calls) {
    node_side_.open.resize(
        std::max<std::size_t>(node_side_.open.size(), call.address.connection + 1));
    node_side_.open[call.address.connection] = {.id = call.address.call_id};
    node_side_.calls.push_back(std::move(call));
  }
  for (const auto& [call, is_withdrawn] : node_side_.batch.interruptions) {
    if (NodeSide::OpenCall& open = node_side_.open[call.connection]; open.id == call.call_id) {
      open.withdrawn = open.withdrawn || is_withdrawn;
      if (!std::exchange(open.interrupted, true)) {
        node_side_.interrupted.push_back(call);
      }
    }
  }
  node_side_.batch.calls.clear();
  node_side_.batch.interruptions.clear();
}

bool Bridge::Admit(const InboundCall& call) {
  if (node_side_.open[call.address.connection].withdrawn) {
    QueueReply(call.address, api::Answer{});
    return false;
  }
  return true;
}

std::optional<InboundCall> Bridge::Next() {
  DrainInbox();
  while (!node_side_.calls.empty()) {
    std::optional<InboundCall> call(std::move(node_side_.calls.front()));
    node_side_.calls.pop_front();
    if (Admit(*call)) {
      if (call->remote.empty()) {
        call->remote = "an HTTP port";
      }
      return call;
    }
  }
  return std::nullopt;
}

void Bridge::ListInterrupted(std::vector<ReturnAddress>* calls) {
  std::erase_if(node_side_.interrupted, [this](const ReturnAddress& call) {
    return node_side_.open[call.connection].id != call.call_id;
  });
  calls->insert(calls->end(), node_side_.interrupted.begin(), node_side_.interrupted.end());
}

InboundCall Bridge::FairQueue::Pop() {
  auto next = calls_.upper_bound(last_connection_);
  next = next == calls_.end() ? calls_.begin() : next;
  last_connection_ = next->first;
  return std::move(calls_.extract(next).mapped());
}

bool Bridge::IsAheadOfLoop() const { return undelivered_bytes_ >= kMaxUndeliveredBytes; }

bool Bridge::CanReply(const ReturnAddress& /*to*/) const {
  return !IsAheadOfLoop() && !is_throttling();
}

bool Bridge::CanServeDeferred() const {
  return !IsAheadOfLoop() &&
         (!node_side_.deferred.empty() || (!node_side_.parked.empty() && !is_full()));
}

void Bridge::ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                           const std::function<bool()>& time_is_up) {
  for (std::size_t bytes = 0;
       CanServeDeferred() && bytes < kMaxDeferredBytesPerTurn && !time_is_up();) {
    node_side_.prefers_parked = !node_side_.prefers_parked;
    const bool has_waited = !node_side_.parked.empty() && !is_full() &&
                            (node_side_.prefers_parked || node_side_.deferred.empty());
    InboundCall call = (has_waited ? node_side_.parked : node_side_.deferred).Pop();
    if (!Admit(call)) {
      continue;
    }
    if (!has_waited && NeedsReplyCapacity(call) && (is_full() || !node_side_.parked.empty())) {
      node_side_.parked.Push(std::move(call));
    } else {
      bytes += serve(call);
    }
  }
  has_parked_calls_ = !node_side_.parked.empty();
}

void Bridge::Reply(const ReturnAddress& to, const api::ReplyBody& body) {
  if (to.is_traced) {
    observer()(to, body, !node_side_.open[to.connection].withdrawn);
  }
  QueueReply(to, api::ReplyBody(body));
}

void Bridge::ReplyWithRange(const ReturnAddress& to, api::RangePart&& part) {
  QueueReply(to, std::move(part));
}

void Bridge::QueueReply(const ReturnAddress& to, api::ReplyBody&& reply) {
  CAIRN_CHECK(node_side_.open[to.connection].id == to.call_id, "a call gets one reply");
  node_side_.open[to.connection] = {};
  const std::size_t bytes = CountedReplyBytes(reply);
  if (bytes != 0) {
    reply_bytes_ += bytes;
    undelivered_bytes_ += bytes;
  }
  node_side_.replies.push_back({to.connection, std::move(reply), bytes});
}

void Bridge::Flush() {
  if (node_side_.replies.empty()) {
    return;
  }
  std::unique_lock lock(mutex_);
  const bool is_notified = !replies_.empty();
  MoveBatch(&node_side_.replies, &replies_);
  lock.unlock();
  if (!is_notified) {
    loop_.Post([this] { Deliver(); });
  }
}

}  // namespace cairn::ports

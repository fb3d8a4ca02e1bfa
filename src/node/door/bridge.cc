#include "node/door/bridge.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "api/ops/op.h"
#include "base/common/check.h"
#include "base/common/limits.h"
#include "base/keys/login_token.h"
#include "base/keys/node_name.h"
#include "base/system/clock.h"
#include "core/chain/sha256.h"
#include "net/http/tls.h"
#include "node/door/certified_name.h"

namespace cairn::door {
namespace {

// Limits the bytes of replies that ServeDeferred creates in one turn.
constexpr std::size_t kPaidBytesATurn = std::size_t{4} << 20;
// Limits how far the node's replies may run ahead of the port's loop.
constexpr std::size_t kMostCrossingBytes = std::size_t{16} << 20;
// Smaller replies are not counted, because the server limits their number.
constexpr std::size_t kCountedReplyBytes = 4096;
// With this many withdrawn calls still unanswered, new calls wait.
constexpr std::size_t kMostWithdrawn = std::size_t{16} << 10;

/// Returns a caller whose only permitted prefix is longer than any key.
const CallerPtr& CallerWithoutRights() {
  static const auto nobody = std::make_shared<const api::Caller>(
      api::Caller{.name = "nobody", .prefixes = {std::string(kMaxKeyBytes + 1, '-')}});
  return nobody;
}

std::size_t CountedBytesOf(const api::ReplyBody& reply) {
  std::size_t bytes = 0;
  if (const auto* answer = std::get_if<api::Answer>(&reply)) {
    bytes = answer->value.size();
  } else if (const auto* part = std::get_if<api::RangePart>(&reply)) {
    for (const auto* entries : {&part->entries, &part->previous}) {
      for (const api::Entry& entry : *entries) {
        bytes += ops::BytesOf(entry);
      }
    }
  } else if (const auto* blocks = std::get_if<api::ChainPart>(&reply)) {
    for (const BlockPtr& block : blocks->blocks) {
      bytes += block->encoded.size();
    }
  } else if (const auto* proof = std::get_if<api::ProofFile>(&reply)) {
    bytes = proof->text.size();
  }
  return bytes < kCountedReplyBytes ? 0 : bytes;
}

/// Returns whether the reply may be large and its receiver has no reservation for it.
bool NeedsRoom(const InboundCall& call) {
  if (call.address.awaited != 0) {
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

const CallerPtr& ThisProgram() {
  static const auto program = std::make_shared<const api::Caller>(api::Caller{.name = "this node"});
  return program;
}

Bridge::Bridge(const Options& options)
    : options_(options),
      event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      last_turn_(system::MonotonicNow()) {
  CAIRN_CHECK(event_ >= 0, "a start has descriptors to spare");
}

Bridge::~Bridge() {
  loop_.Stop();
  ::close(event_);
}

CallerPtr Bridge::WhoHas(const std::string& token) const {
  const Hash hash = chain::Sha256(token);
  const std::lock_guard lock(mutex_);
  const auto found = callers_.find(hash);
  return found == callers_.end() ? nullptr : found->second;
}

CallerPtr Bridge::WhoHasLogin(const std::string& token) const {
  if (CallerPtr caller = WhoHas(token)) {
    return caller;
  }
  const auto password = keys::PasswordInLoginToken(token, [this](std::string_view name) {
    const std::lock_guard lock(mutex_);
    const auto found = token_hashes_.find(name);
    return found == token_hashes_.end() ? std::nullopt : std::optional(found->second);
  });
  return password ? WhoHas(*password) : nullptr;
}

bool Bridge::Allows(const CallerPtr& caller, const api::CallBody& call) const {
  const std::lock_guard lock(mutex_);
  return !options_.has_keys || api::CheckPermission(*PresentSelfOf(caller), call).ok();
}

NodeFacts Bridge::facts() const {
  const std::lock_guard lock(mutex_);
  return facts_;
}

Micros Bridge::SinceLastTurn() const {
  const Micros last = last_turn_;
  return std::max(system::MonotonicNow(), last) - last;
}

// The loop's thread.

Result<CallerPtr> Bridge::WhoShows(const net::http::Request& request) const {
  const Result<std::string> name = CertifiedName(request);
  if (name.ok()) {
    const std::lock_guard lock(mutex_);
    if (const auto found = certified_.find(name.value()); found != certified_.end()) {
      return found->second;
    }
  }
  const std::string line = net::http::RefusalLine(
      *request.peer, name.ok() ? "no [[client]] table of the node's cluster file has this name"
                               : name.status().message());
  refusals_.Warn(line);
  return Status::Denied(line);
}

Bridge::Ticket Bridge::Send(const CallerPtr& caller, const void* connection,
                            const api::CallBody& call, bool has_room, Receiver* receiver) {
  LoopSide& side = loop_side_;
  InboundCall inbound{.address = {},
                      .body = call,
                      .caller = caller,
                      .awaits_apply = options_.awaits_apply,
                      .needs_authors = options_.needs_authors,
                      .takes_large_parts = options_.takes_large_parts,
                      .awaits_catch_up = true,
                      .connection = connection};
  if (side.free.empty()) {
    side.open.emplace_back();
    side.free.push_back(side.open.size() - 1);
  }
  const Ticket ticket = side.free.back();
  const auto* write = std::get_if<api::Write>(&call);
  const ReturnAddress address{
      .connection = ticket,
      .call_id = ++side.next_id,
      .bytes = write == nullptr ? 0 : write->request.key.size() + write->request.value.size(),
      .awaited = has_room ? kMaxRangeBytes : 0};
  inbound.address = address;
  if (MustWait(inbound)) {
    side.waiting.emplace(address.call_id, std::move(inbound));
  } else {
    Pass(std::move(inbound));
  }
  side.free.pop_back();
  side.open[ticket] = {receiver, address};
  return ticket;
}

bool Bridge::MustWait(const InboundCall& call) const {
  // The node can't postpone a write, so a write waits here.
  return loop_side_.withdrawn >= kMostWithdrawn ||
         (std::holds_alternative<api::Write>(call.body) &&
          (loop_side_.write_bytes >= options_.most_write_bytes || (NeedsRoom(call) && crowded())));
}

void Bridge::Pass(InboundCall&& call) {
  const std::size_t bytes = call.address.bytes;
  loop_side_.mail.calls.push_back(std::move(call));
  loop_side_.write_bytes += bytes;
  DispatchSoon();
}

void Bridge::Withdraw(Ticket ticket) {
  LoopSide& side = loop_side_;
  LoopSide::Open& open = side.open[ticket];
  open.receiver = nullptr;
  if (side.waiting.erase(open.address.call_id) != 0) {
    side.free.push_back(ticket);
    return;
  }
  ++side.withdrawn;
  side.mail.notices.push_back({open.address, std::nullopt});
  DispatchSoon();
}

void Bridge::Hurry(Ticket ticket, Revision revision) {
  const ReturnAddress& address = loop_side_.open[ticket].address;
  if (const auto call = loop_side_.waiting.find(address.call_id);
      call == loop_side_.waiting.end()) {
    loop_side_.mail.notices.push_back({address, revision});
    DispatchSoon();
  } else if (auto* range = std::get_if<api::RangeCall>(&call->second.body)) {
    range->wait_ms = 0;
  }
}

void Bridge::Release(std::size_t bytes) {
  const std::size_t before = reply_bytes_.fetch_sub(bytes);
  if (before >= options_.most_reply_bytes && before - bytes < options_.most_reply_bytes) {
    WakeNode();
    DispatchSoon();
  }
}

void Bridge::DispatchSoon() {
  if (!std::exchange(loop_side_.dispatches, true)) {
    loop_.Defer([this] { Dispatch(); });
  }
}

void Bridge::Dispatch() {
  LoopSide& side = loop_side_;
  for (auto call = side.waiting.begin(); call != side.waiting.end();) {
    if (MustWait(call->second)) {
      ++call;
    } else {
      Pass(std::move(call->second));
      call = side.waiting.erase(call);
    }
  }
  side.dispatches = false;
  if (side.mail.calls.empty() && side.mail.notices.empty()) {
    return;
  }
  std::unique_lock lock(mutex_);
  MoveBatch(&side.mail.calls, &mail_.calls);
  MoveBatch(&side.mail.notices, &mail_.notices);
  const bool knows = has_mail_.exchange(true);
  lock.unlock();
  if (!knows) {
    WakeNode();
  }
}

void Bridge::WakeNode() const { (void)::eventfd_write(event_, 1); }

void Bridge::Deliver() {
  LoopSide& side = loop_side_;
  side.replies.clear();
  {
    const std::lock_guard lock(mutex_);
    side.replies.swap(replies_);
  }
  std::size_t crossed = 0;
  for (Returned& returned : side.replies) {
    if (returned.progress != 0) {
      if (Receiver* const receiver = side.open[returned.ticket].receiver) {
        receiver->ReceiveProgress(returned.progress);
      }
      continue;
    }
    const LoopSide::Open open = std::exchange(side.open[returned.ticket], {});
    side.free.push_back(returned.ticket);
    side.write_bytes -= open.address.bytes;
    crossed += returned.bytes;
    if (open.receiver != nullptr) {
      open.receiver->Receive(std::move(returned.reply), returned.bytes);
    } else {
      --side.withdrawn;
      ++unsent_;
      Release(returned.bytes);
    }
  }
  side.replies.clear();
  if (crossing_bytes_.fetch_sub(crossed) >= kMostCrossingBytes) {
    WakeNode();
  }
  if (!side.waiting.empty()) {
    // The waiting calls go first, before new calls use up the freed capacity.
    Dispatch();
  }
}

// The node's thread.

void Bridge::SetCallers(Callers callers, bool /*plain_links*/) {
  const std::lock_guard lock(mutex_);
  callers_.clear();
  certified_.clear();
  token_hashes_.clear();
  for (const auto& [key, caller] : callers) {
    if (!caller->token.IsZero()) {
      callers_.emplace(caller->token, caller);
      token_hashes_.emplace(caller->name, caller->token);
    }
    if (!keys::IsNameOfANode(caller->name)) {
      api::Caller by_certificate = *caller;
      by_certificate.token = {};
      certified_.emplace(caller->name,
                         std::make_shared<const api::Caller>(std::move(by_certificate)));
    }
  }
}

void Bridge::SetFacts(const NodeFacts& facts) {
  const std::lock_guard lock(mutex_);
  if (facts.revision != facts_.revision) {
    changed_at_ = net::http::Loop::now();
  }
  facts_ = facts;
}

void Bridge::Look() {
  eventfd_t count = 0;
  (void)::eventfd_read(event_, &count);
}

void Bridge::Tend() { last_turn_ = system::MonotonicNow(); }

void Bridge::Collect() {
  if (!has_mail_) {
    return;
  }
  {
    const std::lock_guard lock(mutex_);
    std::swap(node_.mail, mail_);
    has_mail_ = false;
  }
  for (InboundCall& call : node_.mail.calls) {
    node_.open.resize(std::max<std::size_t>(node_.open.size(), call.address.connection + 1));
    node_.open[call.address.connection] = {.id = call.address.call_id};
    node_.calls.push_back(std::move(call));
  }
  for (const auto& [call, hurries_to] : node_.mail.notices) {
    if (NodeSide::Open& open = node_.open[call.connection]; open.id == call.call_id) {
      open.withdrawn = open.withdrawn || !hurries_to;
      open.hurries_to = hurries_to.value_or(0);
      if (!std::exchange(open.hurried, true)) {
        node_.hurried.push_back(call);
      }
    }
  }
  node_.mail.calls.clear();
  node_.mail.notices.clear();
}

const CallerPtr& Bridge::PresentSelfOf(const CallerPtr& caller) const {
  const CallerPtr& nobody = CallerWithoutRights();
  if (caller == nullptr || caller == nobody) {
    return nobody;
  }
  if (caller->token.IsZero()) {
    const auto found = certified_.find(caller->name);
    return found == certified_.end() ? nobody : found->second;
  }
  const auto found = callers_.find(caller->token);
  return found == callers_.end() ? nobody : found->second;
}

bool Bridge::Admit(InboundCall* call) {
  if (node_.open[call->address.connection].withdrawn) {
    Return(call->address, api::Answer{});
    return false;
  }
  if (options_.has_keys && call->caller != ThisProgram()) {
    call->caller = PresentSelfOf(call->caller);
  }
  return true;
}

std::optional<InboundCall> Bridge::Next() {
  Collect();
  while (!node_.calls.empty()) {
    std::optional<InboundCall> call(std::move(node_.calls.front()));
    node_.calls.pop_front();
    if (Admit(&*call)) {
      call->remote = "an HTTP port";
      return call;
    }
  }
  return std::nullopt;
}

void Bridge::ListInterrupted(std::vector<ReturnAddress>* calls) {
  std::erase_if(node_.hurried, [this](const ReturnAddress& call) {
    return node_.open[call.connection].id != call.call_id;
  });
  calls->insert(calls->end(), node_.hurried.begin(), node_.hurried.end());
}

void Bridge::ReportIdleWatches(Revision revision,
                               const std::function<bool(const ReturnAddress&)>& is_waiting) {
  std::erase_if(node_.hurried, [&](const ReturnAddress& call) {
    NodeSide::Open& open = node_.open[call.connection];
    if (open.id != call.call_id || open.withdrawn || open.hurries_to > revision ||
        !is_waiting(call)) {
      return false;
    }
    open.hurried = false;
    node_.replies.push_back({.ticket = call.connection, .reply = {}, .progress = revision});
    return true;
  });
}

InboundCall Bridge::FairQueue::Pop() {
  auto next = calls_.upper_bound(last_);
  next = next == calls_.end() ? calls_.begin() : next;
  last_ = next->first;
  return std::move(calls_.extract(next).mapped());
}

bool Bridge::IsAhead() const { return crossing_bytes_ >= kMostCrossingBytes; }

bool Bridge::CanReply(const ReturnAddress& /*to*/) const { return !IsAhead() && !delays(); }

bool Bridge::CanServeDeferred() const {
  return !IsAhead() && (!node_.owed.empty() || (!node_.parked.empty() && !crowded()));
}

void Bridge::ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                           const std::function<bool()>& time_is_up) {
  for (std::size_t bytes = 0; CanServeDeferred() && bytes < kPaidBytesATurn && !time_is_up();) {
    node_.prefers_parked = !node_.prefers_parked;
    const bool has_waited =
        !node_.parked.empty() && !crowded() && (node_.prefers_parked || node_.owed.empty());
    InboundCall call = (has_waited ? node_.parked : node_.owed).Pop();
    const CallerPtr before = call.caller;
    if (!Admit(&call)) {
      continue;
    }
    // A watch may have waited for a minute since the node checked its permission.
    const Status allowed =
        call.caller == before ? Status::Ok() : api::CheckPermission(*call.caller, call.body);
    if (!allowed.ok()) {
      Return(call.address, api::AnswerOf(allowed));
    } else if (!has_waited && NeedsRoom(call) && (crowded() || !node_.parked.empty())) {
      node_.parked.Push(std::move(call));
    } else {
      bytes += serve(call);
    }
  }
  parks_ = !node_.parked.empty();
}

void Bridge::Reply(const ReturnAddress& to, const api::ReplyBody& body) {
  if (to.is_traced) {
    observer()(to, body, !node_.open[to.connection].withdrawn);
  }
  Return(to, api::ReplyBody(body));
}

void Bridge::ReplyWithRange(const ReturnAddress& to, api::RangePart&& part) {
  Return(to, std::move(part));
}

void Bridge::Return(const ReturnAddress& to, api::ReplyBody&& reply) {
  CAIRN_CHECK(node_.open[to.connection].id == to.call_id, "a call gets one reply");
  node_.open[to.connection] = {};
  const std::size_t bytes = CountedBytesOf(reply);
  if (bytes != 0) {
    reply_bytes_ += bytes;
    crossing_bytes_ += bytes;
  }
  node_.replies.push_back({to.connection, std::move(reply), bytes});
}

void Bridge::Flush() {
  if (node_.replies.empty()) {
    return;
  }
  std::unique_lock lock(mutex_);
  const bool knows = !replies_.empty();
  MoveBatch(&node_.replies, &replies_);
  lock.unlock();
  if (!knows) {
    loop_.Post([this] { Deliver(); });
  }
}

}  // namespace cairn::door

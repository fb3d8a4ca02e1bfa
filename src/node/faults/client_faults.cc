#include "node/faults/client_faults.h"

#include <algorithm>
#include <iterator>

#include "base/system/clock.h"
#include "node/faults/call_description.h"

namespace cairn::node {
namespace {

using Action = api::Interception::Action;
using api::CallKind;

constexpr std::size_t kNativePort = 0;
/// Next holds or refuses at most this many calls before the loop gets a turn.
constexpr std::size_t kCallsAtOnce = 512;
constexpr std::size_t kRecordsPerReply = 512;
/// Bounds each table of a crash test. Beyond it, the report loses calls.
constexpr std::size_t kMaxRecords = std::size_t{1} << 21;
constexpr Micros kWatchGap = 20'000;
/// Long enough to catch a watch that is between two calls.
constexpr Micros kBreakTime = kSecond / 2;

api::Answer InjectedRefusal() {
  return api::AnswerOf(
      {Code::kUnavailable, "an injected fault has refused the call", Reason::kInjectedFault});
}

/// Returns null unless the call asks for the events of a watch.
const api::RangeCall* WatchIn(const door::InboundCall& call) {
  const auto* range = std::get_if<api::RangeCall>(&call.body);
  return range != nullptr && range->view == api::View::kChanges ? range : nullptr;
}

/// Returns false for the calls by which a client finds, inspects and breaks the node.
bool UsesTheStore(const api::CallBody& call) {
  return std::holds_alternative<api::Write>(call) || std::holds_alternative<api::Read>(call) ||
         std::holds_alternative<api::StaleRead>(call) ||
         std::holds_alternative<api::RangeCall>(call) ||
         std::holds_alternative<api::LeaseCall>(call);
}

}  // namespace

ClientFaults::ClientFaults(std::vector<std::unique_ptr<Door>> doors,
                           const kv::StateMachine* machine, bool is_crash_test)
    : Doors(std::move(doors)), machine_(machine), is_crash_test_(is_crash_test) {}

ClientFaults::CallId ClientFaults::IdOf(const door::ReturnAddress& address) {
  return {address.port, address.connection, address.call_id};
}

void ClientFaults::CutClients(std::span<const std::uint64_t> spared) {
  std::vector all = {test_connection_, std::exchange(cutting_connection_, 0)};
  std::ranges::copy(spared, std::back_inserter(all));
  Doors::CutClients(all);
}

void ClientFaults::BreakWatches() { breaks_watches_until_ = system::MonotonicNow() + kBreakTime; }

bool ClientFaults::BreaksWatches() const {
  return plan_.breaks_watches || system::MonotonicNow() < breaks_watches_until_;
}

void ClientFaults::ListInterrupted(std::vector<door::ReturnAddress>* calls) {
  Doors::ListInterrupted(calls);
  if (BreaksWatches()) {  // The engine then defers these calls, and ServeDeferred refuses them.
    for (const auto& [id, address] : watches_) {
      calls->push_back(address);
    }
  }
}

void ClientFaults::Defer(door::InboundCall call) {
  watches_.erase(IdOf(call.address));
  Doors::Defer(std::move(call));
}

void ClientFaults::ServeDeferred(const std::function<std::size_t(door::InboundCall&)>& serve,
                                 const std::function<bool()>& time_is_up) {
  const auto serve_or_break = [&](door::InboundCall& call) -> std::size_t {
    if (WatchIn(call) != nullptr) {
      if (BreaksWatches()) {
        Reply(call.address, InjectedRefusal());
        return 0;
      }
      watches_[IdOf(call.address)] = call.address;
    }
    return serve(call);
  };
  Doors::ServeDeferred(serve_or_break, time_is_up);
}

void ClientFaults::SetFacts(const door::NodeFacts& facts) {
  door::NodeFacts all = facts;
  all.is_intercepted = is_crash_test_;
  Doors::SetFacts(all);
}

bool ClientFaults::HasWatch() const {
  return !watches_.empty() || system::MonotonicNow() < last_watch_activity_ + kWatchGap;
}

std::optional<door::InboundCall> ClientFaults::Next() {
  for (std::size_t left = kCallsAtOnce; left > 0; --left) {
    std::optional<door::InboundCall> call;
    if (released_.empty()) {
      call = Doors::Next();
      if (!call) {
        break;
      }
      if (!Admit(*call)) {
        continue;
      }
    } else {
      call = std::move(released_.front());
      released_.pop_front();
    }
    if (!is_crash_test_ || Route(&*call)) {
      return call;
    }
  }
  return std::nullopt;
}

bool ClientFaults::Admit(const door::InboundCall& call) {
  const bool is_native = call.address.port == kNativePort;
  if (const auto* fault = std::get_if<api::FaultCall>(&call.body); fault != nullptr && is_native) {
    if (fault->kind == api::FaultCall::Kind::kCutClients) {
      cutting_connection_ = call.address.connection;
    } else if (fault->kind == api::FaultCall::Kind::kIntercept && is_crash_test_ &&
               call.caller == nullptr) {
      Intercept(call.address, fault->interception);
      return false;
    }
  } else if (is_crash_test_ && !(is_native && call.address.connection == test_connection_)) {
    Record(call);
  }
  return true;
}

void ClientFaults::Intercept(const door::ReturnAddress& from, const std::string& encoded) {
  api::Interception plan;
  if (!api::DecodeFields(encoded, &plan)) {
    return Doors::Reply(from, api::AnswerOf(Status::Usage("the interception is malformed")));
  }
  test_connection_ = from.connection;
  if (plan.holds_keep_alives && !plan_.holds_keep_alives) {
    for (const auto& [id, lease] : machine_->leases().all()) {
      held_leases_.insert(id);
    }
  }
  plan_ = std::move(plan);
  std::ranges::move(std::exchange(held_, {}), std::back_inserter(released_));
  if (held_reply_ && plan_.action != Action::kHoldReply) {
    Doors::Reply(held_reply_->first, held_reply_->second);
    held_reply_.reset();
  }
  for (; confirmed_ < plan_.received && !unconfirmed_.empty(); ++confirmed_) {
    unconfirmed_.pop_front();
  }
  api::InterceptedCalls calls{.has_more = unconfirmed_.size() > kRecordsPerReply,
                              .has_watch = HasWatch()};
  std::copy_n(unconfirmed_.begin(), std::min(unconfirmed_.size(), kRecordsPerReply),
              std::back_inserter(calls.records));
  Doors::Reply(from, api::FaultDone{.words = {}, .calls = api::EncodeFields(calls)});
}

void ClientFaults::Record(const door::InboundCall& call) {
  RecordedCall recorded{DescribeCall(call.body, call.address.port == kNativePort, plan_.prefix)};
  api::CallRecord& record = recorded.record;
  if (record.name.empty() || std::max(recorded_.size(), requests_.size()) >= kMaxRecords) {
    return;
  }
  recorded.is_retransmission = record.request != 0 && !requests_.insert(record.request).second;
  if (record.kind != CallKind::kNote && !recorded.is_retransmission) {
    record.id = ++last_id_;
    record.is_native = call.address.port == kNativePort;
    record.revision = machine_->revision();
    record.may_be_stale =
        record.may_be_stale && record.revision > std::max<Revision>(machine_->compacted(), 1);
    record.has_watch = HasWatch();
    for (const auto& [id, lease] : machine_->leases().all()) {
      if (record.shortest_lease == 0 || lease.seconds < record.shortest_lease) {
        record.shortest_lease = lease.seconds;
      }
    }
    record.is_breakpoint =
        plan_.number != 0 && record.kind == plan_.kind &&
        (plan_.identity.empty() || plan_.identity == api::IdentityOf(record.name)) &&
        ++matches_ == plan_.number;
    breakpoint_request_ = record.is_breakpoint ? record.request : breakpoint_request_;
    Report(record);
  }
  recorded_[IdOf(call.address)] = std::move(recorded);
}

void ClientFaults::Report(api::CallRecord record) {
  if (unconfirmed_.size() < kMaxRecords) {
    unconfirmed_.push_back(std::move(record));
  }
}

bool ClientFaults::Route(door::InboundCall* call) {
  const door::ReturnAddress address = call->address;
  const bool is_native = address.port == kNativePort;
  if (!UsesTheStore(call->body) || (is_native && address.connection == test_connection_)) {
    return true;
  }
  const auto found = recorded_.find(IdOf(address));
  RecordedCall* const recorded = found == recorded_.end() ? nullptr : &found->second;
  if (MustHold(*call, recorded)) {
    held_.push_back(std::move(*call));
    return false;
  }
  if (plan_.refuses_calls) {
    Reply(address, InjectedRefusal());
    return false;
  }
  if (const api::RangeCall* const watch = WatchIn(*call)) {
    last_watch_activity_ = system::MonotonicNow();
    if (watch->count_only && !is_native) {  // The etcd port announces a watch.
      Reply(address, api::RangePart{.revision = machine_->revision()});
      return false;
    }
  }
  if (recorded != nullptr && recorded->record.is_breakpoint && recorded->record.may_be_stale &&
      plan_.action == Action::kServeStale) {
    return MakeStale(call, recorded);
  }
  return true;
}

bool ClientFaults::MustHold(const door::InboundCall& call, const RecordedCall* recorded) const {
  if (const auto* lease = std::get_if<api::LeaseCall>(&call.body)) {
    return plan_.holds_keep_alives && lease->renew && held_leases_.contains(lease->id);
  }
  if (recorded == nullptr) {
    return false;
  }
  const api::CallRecord& record = recorded->record;
  if (recorded->is_retransmission) {
    return record.request == breakpoint_request_ &&
           (plan_.action == Action::kHold || plan_.action == Action::kHoldReply);
  }
  return (record.is_breakpoint && plan_.action == Action::kHold) ||
         (record.kind == CallKind::kWatch && plan_.breaks_watches);
}

bool ClientFaults::MakeStale(door::InboundCall* call, RecordedCall* recorded) {
  if (const auto* read = std::get_if<api::StaleRead>(&call->body)) {
    recorded->needs_answer = true;
    call->body = api::RangeCall{.from = read->key, .to = api::KeyAfter(read->key), .stale = true};
  }
  auto& range = std::get<api::RangeCall>(call->body);
  range.revision = recorded->record.revision - 1;
  if (!range.transaction.empty()) {
    // If an answer has no results, the port reads the keys at the answer's revision (api/ops/transact.h).
    recorded->record.outcome =
        "the keys as they were at revision " + std::to_string(range.revision);
    Reply(call->address, api::Answer{.message = {}, .value = {}, .revision = range.revision});
    return false;
  }
  range.view = api::View::kAt;
  range.goes_on = true;  // A compaction since the call's arrival must not fail it.
  return true;
}

void ClientFaults::ReplyWithRange(const door::ReturnAddress& to, api::RangePart&& part) {
  if (is_crash_test_) {
    return Reply(to, std::move(part));
  }
  watches_.erase(IdOf(to));
  Doors::ReplyWithRange(to, std::move(part));
}

void ClientFaults::Reply(const door::ReturnAddress& to, const api::ReplyBody& body) {
  const CallId id = IdOf(to);
  const auto* const part = std::get_if<api::RangePart>(&body);
  if (watches_.erase(id) != 0 && part != nullptr && !part->entries.empty()) {
    last_watch_activity_ = system::MonotonicNow();
  }
  auto entry = recorded_.extract(id);
  if (entry.empty() || entry.mapped().is_retransmission) {
    return Doors::Reply(to, body);
  }
  api::CallRecord& record = entry.mapped().record;
  record.outcome = record.outcome.empty() ? DescribeReply(record.kind, body) : record.outcome;
  const auto* const answer = std::get_if<api::Answer>(&body);
  record.has_failed = answer != nullptr && answer->code != Code::kOk;
  if (record.is_breakpoint && plan_.action == Action::kHoldReply) {
    held_reply_.emplace(to, body);
  } else if (entry.mapped().needs_answer && part != nullptr) {
    const bool found = !part->entries.empty();
    Doors::Reply(to, api::Answer{.code = found ? Code::kOk : Code::kNotFound,
                                 .message = found ? "" : "there is no such key",
                                 .slot = part->slot,
                                 .value = found ? part->entries[0].value : "",
                                 .revision = part->revision});
  } else {
    Doors::Reply(to, body);
  }
  if (!record.outcome.empty()) {
    record.id = record.id == 0 ? ++last_id_ : record.id;
    Report(std::move(record));
  }
}

}  // namespace cairn::node

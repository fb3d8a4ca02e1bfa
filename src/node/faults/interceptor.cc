#include "node/faults/interceptor.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <utility>

#include "base/system/clock.h"
#include "node/faults/call_description.h"

namespace cairn::node {
namespace {

using Plan = crashtest::Interception;

/// Next holds or rejects at most this many calls before it returns to the event loop.
constexpr std::size_t kMaxCallsPerNext = 512;
/// A watch has no call in the engine for a moment after each event.
constexpr Micros kWatchGap = 20'000;
constexpr Micros kRequestTimeout = 5 * kSecond;

bool HasBit(std::uint32_t bits, std::size_t index) { return ((bits >> index) & 1U) != 0; }

/// Returns false for the calls that find or inspect the node, or inject faults.
bool AccessesStore(const api::CallBody& call) {
  return std::holds_alternative<api::Write>(call) || std::holds_alternative<api::Read>(call) ||
         std::holds_alternative<api::StaleRead>(call) ||
         std::holds_alternative<api::RangeCall>(call) ||
         std::holds_alternative<api::LeaseCall>(call);
}

/// Returns 0 if the text does not begin with a number.
pid_t LeadingPid(const char* text) { return static_cast<pid_t>(std::strtol(text, nullptr, 10)); }

/// Returns the process or its ancestor that is a child of the test, as the node is, or else 0.
pid_t FindSiblingAbove(pid_t process) {
  for (pid_t parent = 0; process > 0; process = parent) {
    std::string stat;
    std::getline(std::ifstream("/proc/" + std::to_string(process) + "/stat"), stat, '\0');
    const std::size_t name_end = stat.rfind(')');  // It is followed by " S PARENT".
    parent = name_end == std::string::npos ? 0 : LeadingPid(&stat[name_end + 3]);
    if (parent == ::getppid()) {
      return process;
    }
  }
  return 0;
}

/// Returns the test's child from which the holder of `socket` (net::PeerSocketName) descends. Returns
/// 0 if there is none, or if /proc hides the holder's descriptors from this user.
pid_t FindCallOrigin(const std::string& socket) {
  using Entries = std::filesystem::directory_iterator;
  std::error_code error;  // Any process may end during the search. An error ends an iteration.
  for (Entries process("/proc", error); process != Entries(); process.increment(error)) {
    const pid_t origin = FindSiblingAbove(LeadingPid(process->path().filename().c_str()));
    for (Entries file = origin == 0 ? Entries() : Entries(process->path() / "fd", error);
         file != Entries(); file.increment(error)) {
      if (std::filesystem::read_symlink(*file, error) == socket) {
        return origin;
      }
    }
  }
  return 0;
}

}  // namespace

Interceptor::Interceptor(std::vector<std::unique_ptr<ClientPort>> ports,
                         const kv::StateMachine* machine, kv::History::ReadBlock read_block)
    : ClientFaults(std::move(ports)),
      machine_(machine),
      recorder_(machine, std::move(read_block)) {}

bool Interceptor::IsBreakingWatches() const {
  return plan_.breaks_watches() || ClientFaults::IsBreakingWatches();
}

bool Interceptor::IsTestConnection(const ports::ReturnAddress& address) const {
  return address.port == crashtest::NATIVE_PORT && address.connection == test_connection_;
}

bool Interceptor::IsCutOff(const ports::ReturnAddress& address) const {
  return HasBit(plan_.cut_off_ports(), address.port) && !IsTestConnection(address);
}

bool Interceptor::HasTimedOut(const ports::ReturnAddress& address, Micros arrival_time) const {
  return interrupted_.contains(IdOf(address)) ||
         system::MonotonicNow() >= arrival_time + kRequestTimeout;
}

std::uint32_t Interceptor::WatchPortMask() const {
  std::uint32_t mask = 0;
  for (const auto& [port, time] : watch_activity_) {
    const auto first = watches().lower_bound({port, 0, 0});
    const bool is_waiting = first != watches().end() && first->second.port == port;
    mask |= is_waiting || system::MonotonicNow() < time + kWatchGap ? 1U << port : 0;
  }
  return mask;
}

void Interceptor::SetFacts(const ports::NodeFacts& facts) {
  facts_ = facts;
  for (std::size_t port = 0; port < ports().size(); ++port) {
    ports::NodeFacts reported = facts;
    reported.is_intercepted = true;
    reported.is_frozen = HasBit(plan_.frozen_ports(), port);
    reported.is_silenced = plan_.silences_connections() && port == crashtest::ETCD_PORT;
    if (HasBit(plan_.cut_off_ports(), port)) {
      reported.leader = 0;
      reported.revision = cut_off_revision_;
      reported.leaderless_since = reported.stalled_since = 1;  // Long ago.
    }
    ports()[port]->SetFacts(reported);
  }
}

std::optional<ports::InboundCall> Interceptor::Next() {
  for (std::size_t left = kMaxCallsPerNext; left > 0; --left) {
    if (released_.empty()) {
      std::optional<ports::InboundCall> call = ClientFaults::Next();
      if (!call) {
        break;
      }
      if (!Admit(*call)) {
        continue;
      }
      released_.push_back({std::move(*call), system::MonotonicNow()});
    }
    PendingCall pending = std::move(released_.front());
    released_.pop_front();
    const Decision decision = Decide(&pending);
    if (decision == Decision::kServe) {
      return std::move(pending.call);
    }
    if (decision == Decision::kHold) {
      held_.push_back(std::move(pending));
    }
  }
  return std::nullopt;
}

bool Interceptor::Admit(const ports::InboundCall& call) {
  const auto* const fault = std::get_if<api::FaultCall>(&call.body);
  if (fault == nullptr || fault->kind != api::FaultCall::Kind::kIntercept) {
    if (!IsTestConnection(call.address)) {
      Record(call);
    }
    return true;
  }
  if (call.address.port == crashtest::NATIVE_PORT) {
    HandleTestPoll(call.address, fault->interception);
    return false;
  }
  crashtest::CallRecord rejected;  // See Port::RejectWithoutLeader, in the etcd port.
  rejected.set_name(fault->interception);
  rejected.set_outcome("no leader, which it requires");
  rejected.set_has_failed(true);
  rejected.set_port(static_cast<std::uint32_t>(call.address.port));
  recorder_.Report(&rejected);
  ClientFaults::Reply(call.address, api::FaultDone{});
  return false;
}

void Interceptor::HandleTestPoll(const ports::ReturnAddress& from, const std::string& encoded) {
  Plan plan;
  if (!plan.ParseFromString(encoded)) {
    return ClientFaults::Reply(
        from, api::AnswerFromStatus(Status::Usage("the interception is malformed")));
  }
  test_connection_ = from.connection;
  cut_off_revision_ = plan_.cut_off_ports() == 0 ? machine_->revision() : cut_off_revision_;
  plan_ = std::move(plan);
  SetFacts(facts_);
  std::vector<ports::ReturnAddress> interrupted;
  ListInterrupted(&interrupted);
  interrupted_.clear();
  std::ranges::transform(interrupted, std::inserter(interrupted_, interrupted_.end()), IdOf);
  released_.swap(held_);  // `released_` is empty, or Next would not have taken this call.
  MaybeSendHeldReply();
  crashtest::InterceptedCalls calls = recorder_.RecordsAfter(plan_.received());
  calls.set_watch_ports(WatchPortMask());
  ClientFaults::Reply(from, api::FaultDone{.words = {}, .calls = calls.SerializeAsString()});
}

void Interceptor::MaybeSendHeldReply() {
  if (!held_reply_) {
    return;
  }
  auto& [to, body, record] = *held_reply_;
  if (plan_.action() == Plan::HOLD_REPLY) {
    if (!plan_.times_out() || !HasTimedOut(to, record.time())) {
      return;
    }
    // cairn's own client has its own timeout, and retries a write until then.
    body = to.port == crashtest::NATIVE_PORT ? body : InjectedError(Code::kUnknownOutcome);
    record.set_has_timed_out(true);
    record.set_took(system::MonotonicNow() - record.time());
    recorder_.Report(&record);
  }
  ClientFaults::Reply(to, body);
  held_reply_.reset();
}

void Interceptor::Record(const ports::InboundCall& call) {
  const bool is_native = call.address.port == crashtest::NATIVE_PORT;
  RecordedCall recorded{DescribeCall(call.body, is_native, plan_.prefix())};
  crashtest::CallRecord& record = recorded.record;
  if (record.name().empty() || std::max({recorded_.size(), requests_.size(), origins_.size()}) >=
                                   CallRecorder::kMaxRecords) {
    return;
  }
  record.set_port(static_cast<std::uint32_t>(call.address.port));
  if (plan_.finds_origins() && !call.remote.empty()) {
    // The search can't wait for the test's next poll, because the client may exit after the reply.
    const auto [origin, is_new] = origins_.try_emplace(call.remote);
    origin->second = is_new ? FindCallOrigin(call.remote) : origin->second;
    record.set_origin(origin->second);
  }
  if (const api::RangeCall* const watch = AsWatchCall(call)) {
    recorded.watch_revision = watch->revision;
    recorded.is_feed = watch->selector != nullptr;
  }
  recorded.is_retransmission = record.request() != 0 && !requests_.insert(record.request()).second;
  if (record.kind() != crashtest::NOTE && !recorded.is_retransmission) {
    record.set_has_watch(WatchPortMask() != 0);
    recorder_.ReportArrival(call.body, &record);
  }
  recorded_[IdOf(call.address)] = std::move(recorded);
}

Interceptor::Decision Interceptor::Decide(PendingCall* pending) {
  ports::InboundCall& call = pending->call;
  const ports::ReturnAddress address = call.address;
  if (!AccessesStore(call.body) || IsTestConnection(address)) {
    return Decision::kServe;
  }
  const auto found = recorded_.find(IdOf(address));
  RecordedCall* const recorded = found == recorded_.end() ? nullptr : &found->second;
  const bool is_target =
      recorded != nullptr && plan_.target() != 0 && recorded->record.id() == plan_.target();
  if (is_target) {
    target_request_ = recorded->record.request();
  }
  const auto* const write = std::get_if<api::Write>(&call.body);
  if (is_target && write != nullptr && plan_.action() == Plan::HOLD && plan_.times_out() &&
      HasTimedOut(address, pending->arrival_time)) {
    recorded->record.set_has_timed_out(true);
    recorded->record.set_outcome("not applied yet");
    crashtest::Write* const dropped = recorded->record.mutable_dropped();
    dropped->set_op(static_cast<std::uint32_t>(write->request.op));
    dropped->set_key(write->request.key);
    dropped->set_value(write->request.value);
    Reply(address, InjectedError(Code::kUnknownOutcome));
    return Decision::kAnswered;
  }
  if (recorded != nullptr && MustHold(*recorded)) {
    return Decision::kHold;
  }
  if (const api::RangeCall* const watch = AsWatchCall(call)) {
    watch_activity_[address.port] = system::MonotonicNow();
    if (watch->count_only && address.port != crashtest::NATIVE_PORT) {  // It announces a watch.
      Reply(address, api::RangePart{.revision = IsCutOff(address) ? cut_off_revision_
                                                                  : machine_->revision()});
      return Decision::kAnswered;
    }
  }
  if (IsCutOff(address)) {
    return DecideCutOff(pending, recorded);
  }
  return is_target && plan_.action() == Plan::SERVE_STALE && recorded->record.stale_revision() != 0
             ? ReadAtRevision(&call, recorded->record.stale_revision(), recorded)
             : Decision::kServe;
}

bool Interceptor::MustHold(const RecordedCall& recorded) const {
  const crashtest::CallRecord& record = recorded.record;
  const bool holds_target = plan_.target() != 0 && plan_.action() <= Plan::HOLD_REPLY;
  if (recorded.is_retransmission) {
    return holds_target && record.request() == target_request_;
  }
  return (holds_target && record.id() == plan_.target() && plan_.action() == Plan::HOLD) ||
         (HasBit(plan_.held_kinds(), static_cast<std::size_t>(record.kind())) &&
          record.id() > plan_.released() && !record.is_outside_prefix()) ||
         (record.kind() == crashtest::WATCH && plan_.breaks_watches()) ||
         (record.kind() == crashtest::KEEP_ALIVE &&
          std::ranges::count(plan_.held_leases(), record.lease()) > 0);
}

Interceptor::Decision Interceptor::DecideCutOff(PendingCall* pending, RecordedCall* recorded) {
  ports::InboundCall& call = pending->call;
  const bool is_native = call.address.port == crashtest::NATIVE_PORT;
  if (const api::RangeCall* const watch = AsWatchCall(call)) {
    if (watch->revision < cut_off_revision_) {
      return Decision::kServe;
    }
    if (system::MonotonicNow() < pending->arrival_time + Micros{watch->wait_ms} * 1000 &&
        !interrupted_.contains(IdOf(call.address))) {
      return Decision::kHold;
    }
    Reply(call.address,
          api::RangePart{.revision = watch->revision, .change_offset = watch->change_offset});
    return Decision::kAnswered;
  }
  const auto* const range = std::get_if<api::RangeCall>(&call.body);
  if (std::holds_alternative<api::StaleRead>(call.body) ||
      (range != nullptr && !api::NeedsReadPoint(*range, cut_off_revision_))) {
    return recorded != nullptr && machine_->revision() > cut_off_revision_ &&
                   !KeysOfSerializableRead(call.body, is_native).empty()
               ? ReadAtRevision(&call, cut_off_revision_, recorded)
               : Decision::kServe;
  }
  // cairn's own client waits by itself, and tries other nodes meanwhile.
  if (!is_native && !HasTimedOut(call.address, pending->arrival_time)) {
    return Decision::kHold;
  }
  Reply(call.address, InjectedError());
  return Decision::kAnswered;
}

Interceptor::Decision Interceptor::ReadAtRevision(ports::InboundCall* call, Revision revision,
                                                  RecordedCall* recorded) {
  if (const auto* read = std::get_if<api::StaleRead>(&call->body)) {
    recorded->needs_answer = true;
    call->body = api::RangeCall{.from = read->key, .to = api::KeyAfter(read->key), .stale = true};
  }
  auto& range = std::get<api::RangeCall>(call->body);
  range.revision = revision;
  if (!range.transaction.empty()) {
    // Given an answer without results, the port reads the keys at its revision
    // (api/ops/transact.h).
    recorded->record.set_outcome("the keys as they were at revision " + std::to_string(revision));
    Reply(call->address, api::Answer{.message = {}, .value = {}, .revision = revision});
    return Decision::kAnswered;
  }
  range.view = api::View::kAt;
  range.is_continuation = true;  // A compaction since the call's arrival must not fail it.
  return Decision::kServe;
}

api::ReplyBody Interceptor::CutOffReply(const ports::ReturnAddress& to, api::ReplyBody body) const {
  if (auto* const report = std::get_if<api::StatusReport>(&body)) {
    report->replica.role = api::NodeRole::kFollower;
    report->replica.leader = 0;
    report->replica.quorum = false;
    report->replica.words = "no majority: the crash test has cut this node off";
  }
  const auto found = recorded_.find(IdOf(to));
  auto* const part = std::get_if<api::RangePart>(&body);
  if (part != nullptr && found != recorded_.end() && found->second.watch_revision &&
      part->revision >= cut_off_revision_) {
    std::erase_if(part->entries,
                  [this](const api::Entry& event) { return event.revision > cut_off_revision_; });
    part->previous.resize(std::min(part->previous.size(), part->entries.size()));
    part->revision =
        std::max(cut_off_revision_, std::min(part->revision, *found->second.watch_revision));
    part->change_offset = 0;
  }
  return body;
}

void Interceptor::Reply(const ports::ReturnAddress& to, const api::ReplyBody& body) {
  IsCutOff(to) ? RecordAndReply(to, CutOffReply(to, body)) : RecordAndReply(to, body);
}

void Interceptor::RecordAndReply(const ports::ReturnAddress& to, const api::ReplyBody& body) {
  auto entry = recorded_.extract(IdOf(to));
  if (entry.empty() || entry.mapped().is_retransmission) {
    return ClientFaults::Reply(to, body);
  }
  crashtest::CallRecord& record = entry.mapped().record;
  const auto* const part = std::get_if<api::RangePart>(&body);
  if (entry.mapped().watch_revision && part != nullptr && !part->entries.empty()) {
    watch_activity_[to.port] = system::MonotonicNow();
  }
  DescribeReply(body, &record);
  record.set_took(record.id() == 0 ? 0 : system::MonotonicNow() - record.time());
  if (!record.outcome().empty() && !entry.mapped().is_feed) {
    recorder_.Report(&record);
  }
  if (plan_.action() == Plan::HOLD_REPLY && plan_.target() != 0 && record.id() == plan_.target()) {
    held_reply_ = HeldReply{to, body, record};
  } else if (entry.mapped().needs_answer && part != nullptr) {
    const bool found = !part->entries.empty();
    ClientFaults::Reply(to, api::Answer{.code = found ? Code::kOk : Code::kNotFound,
                                        .message = found ? "" : "there is no such key",
                                        .slot = part->slot,
                                        .value = found ? part->entries[0].value : "",
                                        .revision = part->revision});
  } else {
    ClientFaults::Reply(to, body);
  }
}

}  // namespace cairn::node

#include "node/observe/trace.h"

#include <algorithm>
#include <bit>
#include <type_traits>
#include <utility>
#include <variant>

#include "api/transmissions.h"
#include "base/system/clock.h"
#include "core/access/session_id.h"
#include "node/observe/trace_details.h"

namespace cairn::node {
namespace {

using api::TraceEvent;
using api::TraceEventType;

/// The limit for each kind of event, which is more than a person can read.
constexpr std::uint64_t kMaxEventsPerSecond = 1000;
/// Enough for two seconds of all kinds.
constexpr std::size_t kMaxBufferedEvents = 10 * kMaxEventsPerSecond;
constexpr Micros kTraceClientTimeout = 3 * kSecond;
/// State changes that no hook reports, such as a silent link, appear within this time.
constexpr Micros kStateInterval = 50'000;
constexpr std::uint64_t kFirstEventNumber = 2;

/// Returns the event type of the message with this index in replica::Message. In the enum, the
/// node's local events sit between the earlier and the later messages.
constexpr TraceEventType MessageEventType(std::size_t index) {
  // Released clients reject unknown types, so the messages for statements reuse those for heads.
  if (constexpr std::size_t kCount = std::variant_size_v<replica::Message>; index + 2 >= kCount) {
    return index + 2 == kCount ? TraceEventType::kAskHead : TraceEventType::kCosigned;
  }
  constexpr auto kFirstEvent = static_cast<std::size_t>(TraceEventType::kDecided);
  constexpr auto kEvents = static_cast<std::size_t>(TraceEventType::kTakeOver) - kFirstEvent;
  return static_cast<TraceEventType>(index < kFirstEvent ? index : index + kEvents);
}

template <TraceEventType type, typename Message, std::size_t index = 0>
constexpr bool HasEventType() {
  if constexpr (std::is_same_v<std::variant_alternative_t<index, replica::Message>, Message>) {
    return MessageEventType(index) == type;
  } else {
    return HasEventType<type, Message, index + 1>();
  }
}
static_assert(HasEventType<TraceEventType::kHeartbeat, paxos::Heartbeat>() &&
                  HasEventType<TraceEventType::kPromise, paxos::Promise>() &&
                  HasEventType<TraceEventType::kAccepted, paxos::Accepted>() &&
                  HasEventType<TraceEventType::kProbeAck, paxos::ProbeAck>() &&
                  HasEventType<TraceEventType::kKeptHead, replica::KeptHead>() &&
                  HasEventType<TraceEventType::kTakeOver, paxos::TakeOver>() &&
                  HasEventType<TraceEventType::kPart, replica::Part>() &&
                  HasEventType<TraceEventType::kAskHead, replica::AskStatement>() &&
                  HasEventType<TraceEventType::kCosigned, replica::StatementReply>(),
              "the messages of a trace are in the order of replica::Message");

template <typename Body>
void FillTraceEvent(const Body& body, TraceEvent* event) {
  if constexpr (requires { body.ballot; }) {
    event->ballot = body.ballot;
  } else if constexpr (requires { body.promised; }) {
    event->ballot = body.promised;
  }
  if constexpr (requires { body.accepted; }) {
    event->accepted = body.accepted;
  }
  if constexpr (requires { body.tip; }) {
    event->slot = body.tip;
  } else if constexpr (requires { body.matched; }) {
    event->slot = body.matched;
  } else if constexpr (requires { body.answer; }) {
    event->slot = body.answer.slot;
  } else if constexpr (requires { body.size; }) {
    event->slot = body.size;
  } else if constexpr (requires { body.slot; }) {
    event->slot = body.slot;
  }
  if constexpr (std::is_same_v<Body, replica::Part>) {
    event->count = body.bytes.size();
  }
  if constexpr (requires { body.blocks; }) {
    event->count = body.blocks.size();
  }
  if constexpr (std::is_same_v<Body, paxos::Accept>) {
    event->slot = body.block->slot();
    event->count = body.block->requests.size();
  }
  if constexpr (std::is_same_v<Body, paxos::Fetch>) {
    event->first = body.from;
    event->slot = body.last;
  }
  if constexpr (std::is_same_v<Body, paxos::Blocks>) {
    event->first = body.blocks.empty() ? 0 : body.blocks.front()->slot();
    event->slot = body.blocks.empty() ? 0 : body.blocks.back()->slot();
  }
}

TraceEvent MakeTraceEvent(const replica::Message& message) {
  TraceEvent event;
  event.type = MessageEventType(message.index());
  std::visit([&](const auto& type) { FillTraceEvent(type, &event); }, message);
  return event;
}

std::size_t TraceKindIndex(std::uint32_t kind) {
  return static_cast<std::size_t>(std::countr_zero(kind));
}

}  // namespace

Trace::Trace(const replica::Replica* replica, const DurableState* durable,
             std::function<bool(NodeId)> is_cut, std::function<api::StatusReport()> report,
             Micros now)
    : replica_(replica),
      durable_(durable),
      is_cut_(std::move(is_cut)),
      report_(std::move(report)),
      run_id_(system::RandomBits() | 1),
      now_(now),
      applied_(durable->machine->applied()) {
  Subscribe(api::kTraceAll | api::kTraceReplay, 0);
}

void Trace::RecordStart(Micros time, std::string facts) {
  start_time_ = time;
  start_facts_ = std::move(facts);
  RecordState(/*with_disk=*/true);
}

void Trace::Subscribe(std::uint32_t kinds, std::uint32_t console_kinds) {
  if (kinds != 0) {
    client_kinds_ = kinds;
    clients_until_ = now_ + kTraceClientTimeout;
  }
  console_kinds_ = console_kinds;
  if (kinds_ == 0) {
    decided_ = replica_->acceptor().log().decided();
    ++last_;  // Leaves a gap for the events that were not recorded.
  }
  UpdateKinds();
}

void Trace::UpdateKinds() {
  kinds_ = client_kinds_ | console_kinds_;
  if (kinds_ == 0) {
    events_ = {};
  }
}

void Trace::SetConsoleKinds(std::uint32_t kinds) {
  Subscribe(0, kinds);
  console_last_ = last_;
}

void Trace::RecordCall(engine::InboundCall* call) {
  const auto* const write = std::get_if<api::Write>(&call->body);
  if (write == nullptr || !Admit(TraceEventType::kRequest)) {
    return;
  }
  const Request& request = write->request;
  engine::ReturnAddress& from = call->address;
  from.is_traced = true;
  std::string& id = open_writes_[{from.port, from.connection, from.call_id}];
  id = RequestId(access::SessionOf(call->author(), request.client), request.sequence);
  Append({.type = TraceEventType::kRequest, .detail = RequestDetail(id, request)});
}

void Trace::OnReply(const engine::ReturnAddress& to, const api::ReplyBody& body, bool is_awaited) {
  RecordDecided(0);  // This node's own sync may have completed the majority.
  const auto id = open_writes_.extract({to.port, to.connection, to.call_id});
  const auto* const answer = std::get_if<api::Answer>(&body);
  if (!id.empty() && answer != nullptr && Admit(TraceEventType::kReply)) {
    // Port 0 is the native port. The other ports retry writes for their clients.
    const bool is_retried =
        to.port != 0 && !api::Transmissions(/*write=*/true).RecordAnswer(*answer);
    Append({.type = TraceEventType::kReply,
            .detail = ReplyDetail(id.mapped(), *answer, is_awaited, is_retried)});
  }
}

void Trace::RecordState(bool with_disk) {
  if (!IsRecordingReplay() || replica_->exit_reason() || !crash_.empty()) {
    return;
  }
  state_due_ = now_ + kStateInterval;
  text::Json state = StateDetail(report_());
  const std::string before = std::exchange(state_, text::Dump(state));
  if ((with_disk || state_ != before) && Admit(TraceEventType::kState)) {
    if (with_disk) {
      state.update(DiskDetail(durable_->ledger->head(), replica_->acceptor().log()));
    }
    Append({.type = TraceEventType::kState, .detail = text::Dump(state)});
  }
}

void Trace::RecordRole() {
  const std::tuple role(replica_->acceptor().promised(), replica_->leading(),
                        replica_->members().changed_slot);
  if (std::exchange(role_, role) != role) {
    RecordState(/*with_disk=*/false);
  }
}

void Trace::RecordApplied() {
  const kv::StateMachine& machine = *durable_->machine;
  if (machine.paused() || machine.applied() == applied_) {
    return;
  }
  const Slot first = std::exchange(applied_, machine.applied()) + 1;
  for (const BlockPtr& block : NewestBlocks(replica_->acceptor().log(), first, applied_)) {
    // Skip blocks with an unconditional put, which always changes its key, to save reads.
    if (std::ranges::count(block->requests, Op::kPut, &Request::op) == 0 &&
        ChangedNoKey(*block, machine) && Admit(TraceEventType::kUnchanged)) {
      Append({.type = TraceEventType::kUnchanged, .detail = BlocksDetail({&block, 1})});
    }
  }
}

void Trace::RecordReceived(const replica::Inbound& message, std::uint64_t id) {
  TraceEvent event = MakeTraceEvent(message.message);
  event.from = message.from;
  event.refusal = replica_->refusal();
  AppendMessage(event, id);
  // A vote reports no decision: its receiver counts it.
  const auto* const vote = std::get_if<paxos::Accepted>(&message.message);
  if (vote != nullptr && vote->ballot.node == message.from) {
    leaders_vote_ = *vote;
  }
  RecordDecided(vote != nullptr ? 0 : message.from);
  RecordRole();
}

void Trace::RecordSent(std::span<const replica::Outbound> messages, std::uint64_t first_id) {
  RecordDecided(0);
  std::uint64_t id = first_id;
  for (const replica::Outbound& message : messages) {
    TraceEvent event = MakeTraceEvent(message.message);
    event.to = message.to;
    event.link_cut = is_cut_(message.to);
    AppendMessage(event, id++);
  }
}

void Trace::RecordSync(const replica::LedgerWrite& write, Micros took) {
  TraceEvent event;
  event.type = TraceEventType::kSynced;
  event.ballot = write.head.promised;
  event.accepted = write.head.accepted;
  event.first = write.head.decided;
  event.slot = write.head.tip;
  event.count = took;
  RecordRole();
  if (Admit(event.type)) {
    event.detail = IsRecordingReplay() ? SyncDetail(write) : "";
    Append(std::move(event));
  }
}

void Trace::RecordDecided(NodeId from) {
  const Slot decided = replica_->acceptor().log().decided();
  if (decided <= decided_) {
    return;
  }
  TraceEvent event;
  event.type = TraceEventType::kDecided;
  event.ballot = replica_->acceptor().accepted();
  event.first = decided_ + 1;
  event.slot = decided;
  if (replica_->leading()) {
    event.accepted_by = replica_->AcceptedBy(decided);
  } else if (from == 0 && leaders_vote_.ballot == event.ballot && leaders_vote_.tip >= decided) {
    event.accepted_by = 1U << event.ballot.node | 1U << durable_->directory.identity().node;
  } else {
    event.from = from;
  }
  decided_ = decided;
  if (Admit(event.type)) {
    if (IsRecordingReplay()) {
      event.detail = BlocksDetail(NewestBlocks(replica_->acceptor().log(), event.first, decided));
    }
    Append(std::move(event));
  }
}

void Trace::ErasePrunedValues() {
  if (std::exchange(base_, replica_->base().slot) == replica_->base().slot) {
    return;
  }
  for (erased_ = std::max(erased_, first() - 1); erased_ < last_;) {
    if (TraceEvent& event = events_[++erased_ - first()]; event.type == TraceEventType::kRequest) {
      text::Json detail = text::Json::parse(event.detail);
      detail["request"].erase("value");
      event.detail = text::Dump(detail);
    }
  }
}

void Trace::PollChanges() {
  ErasePrunedValues();
  RecordDecided(0);
  if (IsRecordingReplay()) {
    RecordRole();
    RecordApplied();
  }
  if (now_ >= state_due_) {
    RecordState(/*with_disk=*/false);
  }
  if (now_ - counted_since_ >= kSecond) {
    ResetCounts();
  }
  if (client_kinds_ != 0 && now_ >= clients_until_) {
    client_kinds_ = 0;
    UpdateKinds();
  }
}

void Trace::ResetCounts() {
  constexpr std::array kDropEvents = {TraceEventType::kMorePeers, TraceEventType::kMoreBlocks,
                                      TraceEventType::kMoreDisk, TraceEventType::kMoreHeartbeats,
                                      TraceEventType::kGap};
  counted_since_ = now_;
  bool has_gap = false;
  for (std::size_t kind = 0; kind < counts_.size(); ++kind) {
    const Count before = std::exchange(counts_.at(kind), {});
    if (before.dropped > 0) {
      Append({.type = kDropEvents.at(kind), .count = before.dropped});
      has_gap = true;
    }
  }
  if (has_gap) {
    RecordState(/*with_disk=*/true);
  }
}

bool Trace::Admit(TraceEventType type) {
  const std::uint32_t kind = api::GetTraceTypeInfo(type).kind;
  if ((kind & kinds_) == 0) {
    return false;
  }
  Count& count = counts_.at(TraceKindIndex(kind));
  if (count.kept < kMaxEventsPerSecond) {
    ++count.kept;
    return true;
  }
  // The count is recorded at the end of the second, but a replay must know where the gap begins.
  if (++count.dropped == 1 && IsRecordingReplay()) {
    Append({.type = TraceEventType::kGap});
  }
  return false;
}

void Trace::AppendMessage(TraceEvent event, std::uint64_t id) {
  if (Admit(event.type)) {
    event.detail = IsRecordingReplay() && id != 0 ? text::Dump({{"message_id", id}}) : "";
    Append(std::move(event));
  }
}

void Trace::Append(TraceEvent event) {
  event.time = system::WallNow();
  if (!events_.empty()) {
    event.time = std::max(event.time, events_.back().time);
  }
  if (events_.size() == kMaxBufferedEvents) {
    events_.pop_front();
  }
  events_.push_back(std::move(event));
  ++last_;
}

std::vector<TraceEvent> Trace::TakeConsoleEvents() {
  std::vector<TraceEvent> taken;
  if (console_kinds_ == 0) {
    return taken;
  }
  for (std::uint64_t at = std::max(console_last_ + 1, first()); at <= last_; ++at) {
    const TraceEvent& event = events_[at - first()];
    if ((api::GetTraceTypeInfo(event.type).kind & console_kinds_) != 0) {
      taken.push_back(event);
    }
  }
  console_last_ = last_;
  return taken;
}

void Trace::Seek(const api::TraceCall& call, api::TracePart* part) const {
  if (call.life == run_id_) {
    part->gap = call.after + 1 < first();
    part->last = std::clamp(call.after, first() - 1, last_);
    return;
  }
  const Micros since = part->time - std::min(part->time, call.within);
  const auto begin = std::ranges::lower_bound(events_, since, {}, &TraceEvent::time);
  part->last = first() - 1 + static_cast<std::uint64_t>(begin - events_.begin());
  if ((call.kinds & api::kTraceReplay) != 0 && since <= start_time_) {
    part->start = start_facts_;
    part->gap = first() > kFirstEventNumber;
  }
}

api::TracePart Trace::ServePoll(const api::TraceCall& call, const engine::ReturnAddress& from) {
  const bool replays = (call.kinds & api::kTraceReplay) != 0;
  const bool resumes = replays && !IsRecordingReplay();
  Subscribe(call.kinds | (now_ < clients_until_ ? client_kinds_ : 0), console_kinds_);
  ErasePrunedValues();
  api::TracePart part{.life = run_id_, .time = system::WallNow()};
  Seek(call, &part);
  if (resumes) {
    Append({.type = TraceEventType::kGap});
  }
  if (resumes || (replays && (part.gap || call.life != run_id_ || call.wants_state))) {
    RecordState(/*with_disk=*/true);
  }
  part.last = std::max(part.last, first() - 1);
  while (part.last < last_ && part.events.size() < api::kMostTraceEvents) {
    const TraceEvent& event = events_[++part.last - first()];
    if ((api::GetTraceTypeInfo(event.type).kind & call.kinds) != 0) {
      part.events.push_back(event);
      part.events.back().detail.resize(replays ? event.detail.size() : 0);
    }
  }
  if (part.last == last_) {
    part.crash = crash_;
    part.crash_time = crash_time_;
  }
  // Port 0 is the native port. Any other port polls once for all its viewers.
  const std::uint64_t subscriber = from.port == 0 ? from.connection : ~std::uint64_t{from.port};
  polled_until_[subscriber] = part.crash.empty() ? now_ + kSecond : 0;
  std::erase_if(polled_until_, [this](const auto& each) { return each.second <= now_; });
  return part;
}

bool Trace::IsPolled() const {
  return std::ranges::any_of(polled_until_,
                             [this](const auto& each) { return now_ < each.second; });
}

void Trace::RecordCrash(std::string when) {
  crash_ = std::move(when);
  crash_time_ = system::WallNow();
}

}  // namespace cairn::node

#include "node/observe/trace.h"

#include <algorithm>
#include <bit>
#include <type_traits>
#include <utility>
#include <variant>

#include "api/transmissions.h"
#include "base/system/clock.h"
#include "node/observe/trace_details.h"
#include "node/service/access.h"

namespace cairn::node {
namespace {

using api::TraceEvent;
using api::TraceVerb;

/// The limit for each kind of event, which is more than a person can read.
constexpr std::uint64_t kKeptASecond = 1000;
/// Enough for two seconds of all kinds.
constexpr std::size_t kMostKept = 10 * kKeptASecond;
constexpr Micros kClientPatience = 3 * kSecond;
/// State changes that no hook reports, such as a silent link, appear within this time.
constexpr Micros kStateInterval = 50'000;
constexpr std::uint64_t kFirstEventNumber = 2;

/// Returns the event type of the message with this index in replica::Message. In the enum, the
/// node's local events sit between the earlier and the later messages.
constexpr TraceVerb VerbOfMessage(std::size_t place) {
  // Released clients reject unknown types, so the messages for statements reuse those for heads.
  if (constexpr std::size_t kCount = std::variant_size_v<replica::Message>; place + 2 >= kCount) {
    return place + 2 == kCount ? TraceVerb::kAskHead : TraceVerb::kCosigned;
  }
  constexpr auto kFirstEvent = static_cast<std::size_t>(TraceVerb::kDecided);
  constexpr auto kEvents = static_cast<std::size_t>(TraceVerb::kTakeOver) - kFirstEvent;
  return static_cast<TraceVerb>(place < kFirstEvent ? place : place + kEvents);
}

template <TraceVerb verb, typename Message, std::size_t place = 0>
constexpr bool Names() {
  if constexpr (std::is_same_v<std::variant_alternative_t<place, replica::Message>, Message>) {
    return VerbOfMessage(place) == verb;
  } else {
    return Names<verb, Message, place + 1>();
  }
}
static_assert(Names<TraceVerb::kHeartbeat, paxos::Heartbeat>() &&
                  Names<TraceVerb::kPromise, paxos::Promise>() &&
                  Names<TraceVerb::kAccepted, paxos::Accepted>() &&
                  Names<TraceVerb::kProbeAck, paxos::ProbeAck>() &&
                  Names<TraceVerb::kKeptHead, replica::KeptHead>() &&
                  Names<TraceVerb::kTakeOver, paxos::TakeOver>() &&
                  Names<TraceVerb::kPart, replica::Part>() &&
                  Names<TraceVerb::kAskHead, replica::AskStatement>() &&
                  Names<TraceVerb::kCosigned, replica::StatementReply>(),
              "the messages of a trace are in the order of replica::Message");

template <typename Verb>
void FillIn(const Verb& verb, TraceEvent* event) {
  if constexpr (requires { verb.ballot; }) {
    event->ballot = verb.ballot;
  } else if constexpr (requires { verb.promised; }) {
    event->ballot = verb.promised;
  }
  if constexpr (requires { verb.accepted; }) {
    event->accepted = verb.accepted;
  }
  if constexpr (requires { verb.tip; }) {
    event->slot = verb.tip;
  } else if constexpr (requires { verb.matched; }) {
    event->slot = verb.matched;
  } else if constexpr (requires { verb.answer; }) {
    event->slot = verb.answer.slot;
  } else if constexpr (requires { verb.size; }) {
    event->slot = verb.size;
  } else if constexpr (requires { verb.slot; }) {
    event->slot = verb.slot;
  }
  if constexpr (std::is_same_v<Verb, replica::Part>) {
    event->count = verb.bytes.size();
  }
  if constexpr (requires { verb.blocks; }) {
    event->count = verb.blocks.size();
  }
  if constexpr (std::is_same_v<Verb, paxos::Accept>) {
    event->slot = verb.block->slot();
    event->count = verb.block->requests.size();
  }
  if constexpr (std::is_same_v<Verb, paxos::Fetch>) {
    event->first = verb.from;
    event->slot = verb.last;
  }
  if constexpr (std::is_same_v<Verb, paxos::Blocks>) {
    event->first = verb.blocks.empty() ? 0 : verb.blocks.front()->slot();
    event->slot = verb.blocks.empty() ? 0 : verb.blocks.back()->slot();
  }
}

TraceEvent EventOf(const replica::Message& message) {
  TraceEvent event;
  event.verb = VerbOfMessage(message.index());
  std::visit([&](const auto& verb) { FillIn(verb, &event); }, message);
  return event;
}

std::size_t PlaceOf(std::uint32_t kind) { return static_cast<std::size_t>(std::countr_zero(kind)); }

}  // namespace

Trace::Trace(const replica::Replica* replica, const DurableState* durable,
             std::function<bool(NodeId)> is_cut, std::function<api::StatusReport()> report,
             Micros now)
    : replica_(replica),
      durable_(durable),
      is_cut_(std::move(is_cut)),
      report_(std::move(report)),
      life_(system::RandomBits() | 1),
      now_(now),
      applied_(durable->machine->applied()) {
  Watch(api::kTraceAll | api::kTraceReplay, 0);
}

void Trace::NoteStart(Micros time, std::string facts) {
  start_time_ = time;
  start_ = std::move(facts);
  NoteState(/*with_disk=*/true);
}

void Trace::Watch(std::uint32_t kinds, std::uint32_t console_kinds) {
  if (kinds != 0) {
    client_kinds_ = kinds;
    clients_until_ = now_ + kClientPatience;
  }
  console_kinds_ = console_kinds;
  if (kinds_ == 0) {
    decided_ = replica_->acceptor().log().decided();
    ++last_;  // Leaves a gap for the events that were not recorded.
  }
  SetKinds();
}

void Trace::SetKinds() {
  kinds_ = client_kinds_ | console_kinds_;
  if (kinds_ == 0) {
    events_ = {};
  }
}

void Trace::ShowAtConsole(std::uint32_t kinds) {
  Watch(0, kinds);
  console_last_ = last_;
}

void Trace::NoteCall(engine::InboundCall* call) {
  const auto* const write = std::get_if<api::Write>(&call->body);
  if (write == nullptr || !Admits(TraceVerb::kRequest)) {
    return;
  }
  const Request& request = write->request;
  engine::ReturnAddress& from = call->address;
  from.is_traced = true;
  std::string& id = open_[{from.port, from.connection, from.call_id}];
  id = RequestId(SessionOf(call->author(), request.client), request.sequence);
  Keep({.verb = TraceVerb::kRequest, .detail = RequestDetail(id, request)});
}

void Trace::NoteReply(const engine::ReturnAddress& to, const api::ReplyBody& body,
                      bool is_awaited) {
  const auto id = open_.extract({to.port, to.connection, to.call_id});
  const auto* const answer = std::get_if<api::Answer>(&body);
  if (!id.empty() && answer != nullptr && Admits(TraceVerb::kReply)) {
    // Port 0 is the native port. The other ports retry writes for their clients.
    const bool is_retried = to.port != 0 && !api::Transmissions(/*write=*/true).Settles(*answer);
    Keep({.verb = TraceVerb::kReply,
          .detail = ReplyDetail(id.mapped(), *answer, is_awaited, is_retried)});
  }
}

void Trace::NoteState(bool with_disk) {
  if (!IsReplayed() || replica_->exit_reason() || !crash_.empty()) {
    return;
  }
  state_due_ = now_ + kStateInterval;
  text::Json state = StateDetail(report_());
  const std::string before = std::exchange(state_, text::Dump(state));
  if ((with_disk || state_ != before) && Admits(TraceVerb::kState)) {
    if (with_disk) {
      state.update(DiskDetail(durable_->ledger->head(), replica_->acceptor().log()));
    }
    Keep({.verb = TraceVerb::kState, .detail = text::Dump(state)});
  }
}

void Trace::NoteRole() {
  const std::tuple role(replica_->acceptor().promised(), replica_->leading(),
                        replica_->members().changed);
  if (std::exchange(role_, role) != role) {
    NoteState(/*with_disk=*/false);
  }
}

void Trace::NoteApplied() {
  const kv::StateMachine& machine = *durable_->machine;
  if (machine.paused() || machine.applied() == applied_) {
    return;
  }
  const Slot first = std::exchange(applied_, machine.applied()) + 1;
  for (const BlockPtr& block : NewestBlocks(replica_->acceptor().log(), first, applied_)) {
    // Skip blocks with an unconditional put, which always changes its key, to save reads.
    if (std::ranges::count(block->requests, Op::kPut, &Request::op) == 0 &&
        ChangedNoKey(*block, machine) && Admits(TraceVerb::kUnchanged)) {
      Keep({.verb = TraceVerb::kUnchanged, .detail = BlocksDetail({&block, 1})});
    }
  }
}

void Trace::NoteTaken(const replica::Inbound& message) {
  TraceEvent event = EventOf(message.message);
  event.from = message.from;
  event.refusal = replica_->refusal();
  Add(event);
  NoteDecided(message.from);
  NoteRole();
}

void Trace::NoteSent(std::span<const replica::Outbound> messages) {
  NoteDecided(0);
  for (const replica::Outbound& message : messages) {
    TraceEvent event = EventOf(message.message);
    event.to = message.to;
    event.cut = is_cut_(message.to);
    Add(event);
  }
}

void Trace::NoteSynced(const replica::LedgerWrite& write, Micros took) {
  TraceEvent event;
  event.verb = TraceVerb::kSynced;
  event.ballot = write.head.promised;
  event.accepted = write.head.accepted;
  event.first = write.head.decided;
  event.slot = write.head.tip;
  event.count = took;
  NoteRole();
  if (Admits(event.verb)) {
    event.detail = IsReplayed() ? SyncDetail(write) : "";
    Keep(std::move(event));
  }
}

void Trace::NoteDecided(NodeId from) {
  const Slot decided = replica_->acceptor().log().decided();
  if (decided <= decided_) {
    return;
  }
  TraceEvent event;
  event.verb = TraceVerb::kDecided;
  event.ballot = replica_->acceptor().accepted();
  event.first = decided_ + 1;
  event.slot = decided;
  if (replica_->leading()) {
    event.by = replica_->AcceptedBy(decided);
  } else {
    event.from = from;
  }
  decided_ = decided;
  if (Admits(event.verb)) {
    if (IsReplayed()) {
      event.detail = BlocksDetail(NewestBlocks(replica_->acceptor().log(), event.first, decided));
    }
    Keep(std::move(event));
  }
}

void Trace::LookRound() {
  NoteDecided(0);
  if (IsReplayed()) {
    NoteRole();
    NoteApplied();
  }
  if (now_ >= state_due_) {
    NoteState(/*with_disk=*/false);
  }
  if (now_ - counted_since_ >= kSecond) {
    CountAnew();
  }
  if (client_kinds_ != 0 && now_ >= clients_until_) {
    client_kinds_ = 0;
    SetKinds();
  }
}

void Trace::CountAnew() {
  constexpr std::array kMore = {TraceVerb::kMorePeers, TraceVerb::kMoreBlocks, TraceVerb::kMoreDisk,
                                TraceVerb::kMoreHeartbeats, TraceVerb::kGap};
  counted_since_ = now_;
  bool has_gap = false;
  for (std::size_t kind = 0; kind < counts_.size(); ++kind) {
    const Count before = std::exchange(counts_.at(kind), {});
    if (before.more > 0) {
      Keep({.verb = kMore.at(kind), .count = before.more});
      has_gap = true;
    }
  }
  if (has_gap) {
    NoteState(/*with_disk=*/true);
  }
}

bool Trace::Admits(TraceVerb verb) {
  const std::uint32_t kind = api::RowOf(verb).kind;
  if ((kind & kinds_) == 0) {
    return false;
  }
  Count& count = counts_.at(PlaceOf(kind));
  if (count.kept < kKeptASecond) {
    ++count.kept;
    return true;
  }
  // The count is recorded at the end of the second, but a replay must know where the gap begins.
  if (++count.more == 1 && IsReplayed()) {
    Keep({.verb = TraceVerb::kGap});
  }
  return false;
}

void Trace::Add(TraceEvent event) {
  if (Admits(event.verb)) {
    Keep(std::move(event));
  }
}

void Trace::Keep(TraceEvent event) {
  event.time = system::WallNow();
  if (!events_.empty()) {
    event.time = std::max(event.time, events_.back().time);
  }
  if (events_.size() == kMostKept) {
    events_.pop_front();
  }
  events_.push_back(std::move(event));
  ++last_;
}

std::vector<TraceEvent> Trace::TakeForConsole() {
  std::vector<TraceEvent> taken;
  if (console_kinds_ == 0) {
    return taken;
  }
  for (std::uint64_t at = std::max(console_last_ + 1, first()); at <= last_; ++at) {
    const TraceEvent& event = events_[at - first()];
    if ((api::RowOf(event.verb).kind & console_kinds_) != 0) {
      taken.push_back(event);
    }
  }
  console_last_ = last_;
  return taken;
}

void Trace::Locate(const api::TraceCall& call, api::TracePart* part) const {
  if (call.life == life_) {
    part->gap = call.after + 1 < first();
    part->last = std::clamp(call.after, first() - 1, last_);
    return;
  }
  const Micros since = part->time - std::min(part->time, call.within);
  const auto begin = std::ranges::lower_bound(events_, since, {}, &TraceEvent::time);
  part->last = first() - 1 + static_cast<std::uint64_t>(begin - events_.begin());
  if ((call.kinds & api::kTraceReplay) != 0 && since <= start_time_) {
    part->start = start_;
    part->gap = first() > kFirstEventNumber;
  }
}

api::TracePart Trace::Tell(const api::TraceCall& call, const engine::ReturnAddress& from) {
  const bool replays = (call.kinds & api::kTraceReplay) != 0;
  const bool resumes = replays && !IsReplayed();
  Watch(call.kinds | (now_ < clients_until_ ? client_kinds_ : 0), console_kinds_);
  api::TracePart part{.life = life_, .time = system::WallNow()};
  Locate(call, &part);
  if (resumes) {
    Keep({.verb = TraceVerb::kGap});
  }
  if (resumes || (replays && (part.gap || call.life != life_ || call.wants_state))) {
    NoteState(/*with_disk=*/true);
  }
  part.last = std::max(part.last, first() - 1);
  while (part.last < last_ && part.events.size() < api::kMostTraceEvents) {
    const TraceEvent& event = events_[++part.last - first()];
    if ((api::RowOf(event.verb).kind & call.kinds) != 0) {
      part.events.push_back(event);
      part.events.back().detail.resize(replays ? event.detail.size() : 0);
    }
  }
  if (part.last == last_) {
    part.crash = crash_;
    part.crash_time = crash_time_;
  }
  // Port 0 is the native port. Any other port polls once for all its viewers.
  const std::uint64_t watcher = from.port == 0 ? from.connection : ~std::uint64_t{from.port};
  polled_until_[watcher] = part.crash.empty() ? now_ + kSecond : 0;
  std::erase_if(polled_until_, [this](const auto& each) { return each.second <= now_; });
  return part;
}

bool Trace::IsPolled() const {
  return std::ranges::any_of(polled_until_,
                             [this](const auto& each) { return now_ < each.second; });
}

void Trace::NoteCrash(std::string when) {
  crash_ = std::move(when);
  crash_time_ = system::WallNow();
}

}  // namespace cairn::node

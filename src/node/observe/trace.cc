#include "node/observe/trace.h"

#include <algorithm>
#include <bit>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/system/clock.h"

namespace cairn::node {
namespace {

using api::TraceEvent;
using api::TraceVerb;

/// Events of one kind that are kept per second: more than anybody reads.
constexpr std::uint64_t kKeptASecond = 1000;
/// Events that are kept in total: all kinds for two seconds.
constexpr std::size_t kMostKept = 8 * kKeptASecond;
/// A client that has not called for this long has gone.
constexpr Micros kClientPatience = 3 * kSecond;

/// The verb of a message, by its place in replica::Message. The events within a node stand between
/// the first messages and the later ones.
constexpr TraceVerb VerbOfMessage(std::size_t place) {
  // Released clients refuse new verbs, so the messages for statements appear as those for heads.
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
                  Names<TraceVerb::kLast, replica::Part>() &&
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

Trace::Trace(const replica::Replica* replica, std::function<bool(NodeId)> is_cut, Micros now)
    : replica_(replica), is_cut_(std::move(is_cut)), life_(system::RandomBits() | 1), now_(now) {
  Watch(api::kTraceAll, 0);
}

void Trace::Watch(std::uint32_t kinds, std::uint32_t console_kinds) {
  if (kinds != 0) {
    client_kinds_ = kinds;
    clients_until_ = now_ + kClientPatience;
  }
  console_kinds_ = console_kinds;
  if (kinds_ == 0) {
    decided_ = replica_->acceptor().log().decided();
    ++last_;  // stands for the unknown events from the time when nobody watched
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

void Trace::NoteTaken(const replica::Inbound& message) {
  TraceEvent event = EventOf(message.message);
  event.from = message.from;
  event.refusal = replica_->refusal();
  Add(event);
  NoteDecided(message.from);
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
  Add(event);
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
  Add(event);
}

void Trace::LookRound() {
  NoteDecided(0);
  if (now_ - counted_since_ >= kSecond) {
    CountAnew();
  }
  if (client_kinds_ != 0 && now_ >= clients_until_) {
    client_kinds_ = 0;
    SetKinds();
  }
}

void Trace::CountAnew() {
  counted_since_ = now_;
  for (std::size_t kind = 0; kind < counts_.size(); ++kind) {
    const Count before = std::exchange(counts_.at(kind), {});
    if (before.more > 0) {
      TraceEvent event;
      event.verb = static_cast<TraceVerb>(static_cast<std::size_t>(TraceVerb::kMorePeers) + kind);
      event.count = before.more;
      Keep(event);
    }
  }
}

void Trace::Add(TraceEvent event) {
  const std::uint32_t kind = api::RowOf(event.verb).kind;
  if ((kind & kinds_) == 0) {
    return;
  }
  Count& count = counts_.at(PlaceOf(kind));
  if (count.kept == kKeptASecond) {
    ++count.more;
    return;
  }
  ++count.kept;
  Keep(event);
}

void Trace::Keep(TraceEvent event) {
  event.time = system::WallNow();
  if (!events_.empty()) {
    event.time = std::max(event.time, events_.back().time);
  }
  if (events_.size() == kMostKept) {
    events_.pop_front();
  }
  events_.push_back(event);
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

api::TracePart Trace::Tell(const api::TraceCall& call) {
  Watch(call.kinds | (now_ < clients_until_ ? client_kinds_ : 0), console_kinds_);
  polled_until_ = now_ + kSecond;
  api::TracePart part;
  part.life = life_;
  part.time = system::WallNow();
  if (call.life == life_) {
    part.gap = call.after + 1 < first();
    part.last = std::clamp(call.after, first() - 1, last_);
  } else {
    const Micros since = part.time - std::min(part.time, call.within);
    const auto begin = std::ranges::lower_bound(events_, since, {}, &TraceEvent::time);
    part.last = first() - 1 + static_cast<std::uint64_t>(begin - events_.begin());
  }
  while (part.last < last_ && part.events.size() < api::kMostTraceEvents) {
    const TraceEvent& event = events_[++part.last - first()];
    if ((api::RowOf(event.verb).kind & call.kinds) != 0) {
      part.events.push_back(event);
    }
  }
  if (part.last == last_) {
    part.crash = crash_;
    part.crash_time = crash_time_;
  }
  return part;
}

void Trace::NoteCrash(std::string when) {
  crash_ = std::move(when);
  crash_time_ = system::WallNow();
}

}  // namespace cairn::node

#include "node/node.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <utility>

#include "chain/block_format.h"
#include "common/fatal.h"
#include "common/limits.h"
#include "node/http.h"
#include "node/service/shares.h"
#include "replica/lane.h"
#include "system/clock.h"
#include "text/text.h"

namespace cairn::node {
namespace {

constexpr Micros kTickEvery = 10'000;
constexpr int kWaitMs = 10;
constexpr int kShortWaitMs = 1;
// However long this process was held up (a slow sync, a busy machine, SIGSTOP), the replica's clock
// advances in a turn by no more than this and what the loop meant to wait: a node must not mistake its
// own pause for silence of the others. No safety rule depends on the clock.
constexpr Micros kLongestDelay = 50'000;
// A turn takes all waiting messages before one commit; this limits it under a flood.
constexpr int kMessagesATurn = 4096;
constexpr int kTurnsInARow = 16;

std::vector<NodeId> IdsOf(const config::Cluster& cluster) {
  std::vector<NodeId> ids;
  ids.reserve(cluster.nodes.size());
  for (const config::NodeAddress& node : cluster.nodes) {
    ids.push_back(node.id);
  }
  return ids;
}

replica::Options ReplicaOptions(const config::Cluster& cluster, const DurableState& memory) {
  const storage::Identity& identity = memory.directory.identity();
  replica::Options options = replica::DefaultOptions(identity.node, identity.incarnation,
                                                     IdsOf(cluster), system::RandomBits());
  options.was_member = identity.formed.has_value();
  options.key = chain::PublicHalf(memory.seed);
  return options;
}

}  // namespace

Result<std::unique_ptr<Node>> Node::Open(const config::Cluster& cluster, NodeId self,
                                         DurableState* memory, const Surroundings& surroundings) {
  auto peers = net::PeerNetwork::Open(PeerOptions(cluster, memory->directory.identity()));
  if (!peers.ok()) {
    return peers.status();
  }
  auto door = door::ClientDoor::Open(DoorOptions(cluster, memory->directory.identity()));
  if (!door.ok()) {
    return door.status();
  }
  if (const std::string words = WordsOfALostMember(*memory); !words.empty()) {
    spdlog::error(words);
  }
  const auto metrics = std::make_shared<Metrics>(memory->directory.path());
  std::unique_ptr<door::Door> all = AddHttpDoors(std::move(door).value(), cluster, self,
                                                 memory->directory, metrics, surroundings);
  return std::unique_ptr<Node>(new Node(cluster, self, memory, std::move(peers).value(),
                                        std::move(all), metrics, surroundings));
}

Node::Node(const config::Cluster& cluster, NodeId self, DurableState* memory,
           std::unique_ptr<net::PeerNetwork> peers, std::unique_ptr<door::Door> door,
           std::shared_ptr<Metrics> metrics, const Surroundings& surroundings)
    : cluster_(cluster),
      self_(self),
      memory_(memory),
      changed_(surroundings.changed),
      metrics_(std::move(metrics)),
      peers_(std::move(peers)),
      door_(std::move(door)),
      last_turn_(system::MonotonicNow()),
      replica_now_(last_turn_),
      replica_(ReplicaOptions(cluster, *memory), memory->recovered, memory->machine.get(),
               last_turn_),
      trace_(
          &replica_, [this](NodeId node) { return peers_->IsCut(node); }, last_turn_),
      news_([](const std::string& line) { spdlog::info(line); }),
      disk_(memory->directory.path()),
      scrub_(memory->ledger.get(), memory->state.get(), replica_.acceptor().log()),
      service_(door_.get(), &replica_, memory, cluster.name,
               {.report = [this] { return Report(); },
                .fault = [this](const api::FaultCall& call) { return DoFault(call); },
                .trace = [this](const api::TraceCall& call) { return trace_.Tell(call); },
                .reload = [this] { return Reload(); },
                .answered = [this](Asked what, Code code,
                                   Micros took) { metrics_->Answered(what, code, took); }}),
      driver_(
          &replica_, memory->ledger.get(), peers_.get(), door_.get(),
          {.on_answer =
               [this](replica::LocalAnswer&& answer) { service_.Answer(std::move(answer)); },
           .on_send = [this](const auto& messages) { trace_.Sends(messages); },
           .on_commit =
               [this](const replica::LedgerWrite& write, Micros took) {
                 disk_.Note(took);
                 trace_.Synced(write, took);
                 metrics_->Synced(took);
                 for (const BlockPtr& block : write.blocks) {
                   metrics_->Stored(block->requests.size(), block->encoded.size());
                 }
               },
           .on_history = [this](const replica::Effects& effects) { return WorkOnHistory(effects); },
           .on_damage = [this](const Status& problem) { OnBadRead(problem); }}) {
  AdmitCallers();
  memory->recovered.blocks.clear();
  LearnIdentity();
}

int Node::WaitMs() const {
  if (driver_.HasWork() || door_->OwesNow() || service_.HasWork()) {
    return 0;
  }
  if (replica_.IsBatching()) {
    return kShortWaitMs;
  }
  if (!replica_.IsIdle() || service_.IsProving() || driver_.stops().late()) {
    return kWaitMs;
  }
  const Micros due = replica_.NextHeartbeat();
  return due <= replica_now_ ? kShortWaitMs : static_cast<int>((due - replica_now_) / 1000) + 1;
}

bool Node::RunOnce(const std::vector<int>& fds) {
  if (driver_.stops().wipe()) {
    Wipe();
  }
  if (must_restart_) {
    return false;
  }
  if (driver_.stops().paused()) {
    return ListenOnly(fds);
  }
  const Micros began = system::ThreadTime();  // does not advance while the loop waits
  const std::array<net::Port*, 2> ports = {peers_.get(), door_.get()};
  const int wait = WaitMs();
  const bool called = net::WaitFor(ports, wait, fds);
  const Micros now = system::MonotonicNow();
  replica_now_ += std::min(now - last_turn_, Micros{1'000} * wait + kLongestDelay);
  last_turn_ = now;
  replica_.Advance(replica_now_, system::WallNow());
  TakeMessages(began);
  if (replica_now_ - last_tick_ >= kTickEvery) {
    last_tick_ = replica_now_;
    if (service_.watches() > 0) {
      replica_.NoteWatched();
    }
    replica_.Tick(replica_now_, system::WallNow());
    SayWhatChanged();
    SayWhoIsSilent();
    LearnIdentity();
    LookAfterMemory();
    if (must_restart_) {
      return called;  // the memory was given up: write and send nothing on its behalf
    }
  }
  // After a slow sync the next heartbeats come first, or the others would see no progress.
  int turns = 0;
  do {
    driver_.Turn();
    service_.AnswerQuestions();
  } while (driver_.HasWork() && ++turns < kTurnsInARow &&
           system::MonotonicNow() - now < kLongestDelay &&
           system::ThreadTime() - began < kTurnTime);
  if (replica_.IsIdle() || service_.watches() > 0) {  // A watch that falls behind needs the index.
    service_.WorkAhead();
  }
  trace_.Turned(now);
  const Micros took = system::ThreadTime() - began;
  longest_turn_ = std::max(longest_turn_, took);
  metrics_->Turned(took);
  return called;
}

bool Node::ListenOnly(const std::vector<int>& fds) {
  const std::array<net::Port*, 1> ports = {door_.get()};
  const bool called = net::WaitFor(ports, kWaitMs, fds);
  peers_->StayPaused();
  service_.TakeCallsWhilePaused(kMessagesATurn);
  service_.AnswerQuestions();
  return called;
}

void Node::TakeMessages(Micros began) {
  const Micros since = system::MonotonicNow();
  // A message may have several megabytes, so the time is checked after each. The monotonic clock
  // comes first, because reading it costs no system call.
  const auto time_is_up = [&](Micros share) {
    return system::MonotonicNow() - since > share && system::ThreadTime() - began > share;
  };
  std::size_t bytes = 0;  // may be blocks, which this turn must write and apply
  for (int i = 0; i < kMessagesATurn && bytes < kMaxBlockBytes && !time_is_up(kPeersTime); ++i) {
    const auto message = peers_->Next();
    if (!message) {
      break;
    }
    bytes += replica::SizeOf(message->message);
    replica_.Step(*message);
    trace_.Took(*message);
  }
  service_.TakeCalls(kMessagesATurn, [&] { return time_is_up(kPeersTime + kClientsTime); });
}

Result<std::string> Node::DoFault(const api::FaultCall& call) {
  using Kind = api::FaultCall::Kind;
  if (call.kind > Kind::kFailProcess) {
    return Stop(call);
  }
  if (call.kind != Kind::kFailProcess) {
    return ChangeLink(call.kind == Kind::kFailLink, call.a, call.b);
  }
  const Status failed = FailProcess();
  return failed.ok() ? Result<std::string>("") : failed;
}

api::StatusReport Node::Report() const {
  api::StatusReport report;
  report.replica = replica_.Report();
  report.incarnation = memory_->directory.identity().incarnation;
  report.formed = formed_;
  report.cluster_key = replica_.heads().origin();
  report.signers = machine().signers().signers;
  for (const config::NodeAddress& node : cluster_.nodes) {
    if (node.id != self_) {
      report.links.push_back({node.id, peers_->IsCut(node.id) ? "cut" : replica_.LinkTo(node.id)});
    }
  }
  report.dropped = peers_->dropped() + door_->dropped();
  report.verified = scrub_.verified();
  report.sessions = machine().session_count();
  report.longest_turn = longest_turn_;
  report.notes = Notes();
  if (driver_.stops().paused()) {
    // What the node knew when it was paused no longer describes the cluster.
    report.replica.role = "paused";
    report.replica.quorum = false;
    report.replica.leader = 0;
    report.replica.words = "node " + std::to_string(self_) + " is paused";
  }
  return report;
}

Status Node::FaultsAllowed() const {
  return cluster_.allow_faults
             ? Status::Ok()
             : Status::Denied(
                   "faults are not allowed in this cluster: set allow_faults = true in " +
                   cluster_.path + " and start the nodes again");
}

Result<std::string> Node::ChangeLink(bool cut, NodeId a, NodeId b) {
  if (Status allowed = FaultsAllowed(); !allowed.ok()) {
    return allowed;
  }
  const NodeId peer = a == self_ ? b : a;
  if ((a != self_ && b != self_) || a == b || cluster_.Find(peer) == nullptr) {
    return Status::Usage(
        "a link has two different nodes of the cluster for its ends and this is node " +
        std::to_string(self_) + ": say it at one of the ends, for example " +
        (cut ? "failLink(" : "fixLink(") + std::to_string(self_) + "," +
        std::to_string(self_ == 1 ? 2 : 1) + ")");
  }
  const std::string link =
      "the link between node " + std::to_string(self_) + " and node " + std::to_string(peer);
  if (cut) {
    peers_->FailLink(peer);
    spdlog::warn("{} is cut, in both directions", link);
    return link + " is cut, in both directions";
  }
  peers_->FixLink(peer);
  spdlog::warn("{} is mended", link);
  return link + " is mended";
}

Status Node::FailProcess() {
  if (Status allowed = FaultsAllowed(); !allowed.ok()) {
    return allowed;
  }
  ::kill(::getpid(), SIGKILL);
  return Status::Ok();
}

Result<std::string> Node::Stop(const api::FaultCall& call) {
  if (Status allowed = FaultsAllowed(); !allowed.ok()) {
    return allowed;
  }
  Result<std::string> done = driver_.stops().Do(call);
  if (!done.ok()) {
    return done;
  }
  std::string words = "node " + std::to_string(self_) + ": " + done.value();
  spdlog::warn("a stop: {}", done.value());
  return words;
}

std::string Node::Reconnect(const std::vector<NodeId>& leave_out) {
  peers_->Reconnect(leave_out);
  left_out_ = leave_out;
  std::vector<NodeId> reached;
  std::vector<NodeId> cut;
  for (const config::NodeAddress& node : cluster_.nodes) {
    if (node.id == self_ || std::ranges::find(leave_out, node.id) != leave_out.end()) {
      continue;
    }
    reached.push_back(node.id);
    if (peers_->IsCut(node.id)) {
      cut.push_back(node.id);
    }
  }
  std::string done = reached.empty() ? "all connections are closed"
                                     : "the connections to " + text::NodesText(reached) +
                                           " were closed and are being opened again";
  if (!leave_out.empty()) {
    done += "; " + text::NodesText(leave_out) + (leave_out.size() == 1 ? " is" : " are") +
            " left out: nothing is sent there and nothing is taken from there until the next "
            "reconnect";
  }
  if (!cut.empty()) {
    done += "; the " + std::string(cut.size() == 1 ? "link to " : "links to ") +
            text::NodesText(cut) + (cut.size() == 1 ? " stays" : " stay") +
            " cut until fixLink mends " + (cut.size() == 1 ? "it" : "them");
  }
  spdlog::info(done);
  return done;
}

void Node::SayWhoIsSilent() {
  for (const config::NodeAddress& node : cluster_.nodes) {
    const bool expected = node.id != self_ && formed_ && !peers_->IsCut(node.id) &&
                          std::ranges::find(left_out_, node.id) == left_out_.end();
    if (!expected) {
      watch_.Forget(node.id);
    } else if (const auto news = watch_.Look(node.id, replica_.Hears(node.id), replica_now_)) {
      spdlog::warn(*news);
    }
  }
}

void Node::SayWhatChanged() {
  if (peers_->TakeReplaced()) {
    replica_.NoteReplaced();
  }
  api::ReplicaStatus status = replica_.Report();
  changed_(status);
  if (status.words != last_words_) {
    spdlog::info(status.words);
    last_words_ = status.words;
  }
  news_.Look({.status = status,
              .leadership = replica_.leadership(),
              .fetched = replica_.fetched(),
              .who = machine().incarnations()},
             replica_now_);
  if (const auto complaint = clock_.Complaint(status.ahead, last_turn_)) {
    spdlog::warn(*complaint);
  }
  SayWhoIsTheCluster();
  Measure(status);
}

}  // namespace cairn::node

#include "node/node.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "base/common/fatal.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/log_context.h"
#include "base/text/text.h"
#include "core/chain/block_format.h"
#include "core/engine/shares.h"
#include "core/replica/lane.h"
#include "node/http.h"
#include "node/joined_key.h"
#include "node/observe/traffic_metrics.h"
#include "node/observe/unheeded.h"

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
constexpr Micros kLongTurn = 20'000;
/// Blocks that the history takes in a moment.
constexpr Slot kShortWork = 10'000;
/// Prometheus asks every few seconds at most.
constexpr Micros kMeasureEvery = kSecond;

}  // namespace

Result<std::unique_ptr<Node>> Node::Open(const config::Cluster& cluster, NodeId self,
                                         DurableState* memory, const Surroundings& surroundings) {
  CAIRN_RETURN_IF_ERROR(ConfirmJoinedKey(memory->directory, memory->recovered.heads.origin));
  auto peers = net::PeerNetwork::Open(PeerOptions(cluster, memory->directory.identity()));
  CAIRN_RETURN_IF_ERROR(peers.status());
  auto door = door::ClientDoor::Open(DoorOptions(cluster, memory->directory.identity()));
  CAIRN_RETURN_IF_ERROR(door.status());
  // A node that knows its block 1 takes blocks and calls of no other cluster, even while it has no blocks.
  if (const Hash known = memory->directory.identity().formed.value_or(Hash{}); !known.IsZero()) {
    peers.value()->SetFormed(known);
    door.value()->SetFormed(known);
  }
  const auto metrics = std::make_shared<Metrics>(memory->directory.path());
  const auto of_etcd = MakeEtcdMetrics(metrics, memory->directory.identity().cluster);
  const auto certificates = std::make_shared<CertificateWatch>(*cluster.Find(self));
  const door::StartFacts start = StartFactsOf(*memory);
  std::unique_ptr<door::Door> all =
      AddHttpDoors(std::move(door).value(), cluster, self, *memory, start, certificates, metrics,
                   of_etcd, surroundings);
  std::unique_ptr<Node> node(new Node(cluster, self, memory, std::move(peers).value(),
                                      std::move(all), metrics, of_etcd, certificates,
                                      surroundings));
  node->trace_.NoteStart(start.time, text::Dump(door::StartJson(start)));
  return node;
}

Node::Node(const config::Cluster& cluster, NodeId self, DurableState* memory,
           std::unique_ptr<net::PeerNetwork> peers, std::unique_ptr<door::Door> door,
           std::shared_ptr<Metrics> metrics, std::shared_ptr<EtcdMetrics> of_etcd,
           std::shared_ptr<CertificateWatch> certificates, const Surroundings& surroundings)
    : self_(self),
      memory_(memory),
      changed_(surroundings.changed),
      metrics_(std::move(metrics)),
      of_etcd_(std::move(of_etcd)),
      certificates_(std::move(certificates)),
      peers_(std::move(peers)),
      door_(std::move(door)),
      last_turn_(system::MonotonicNow()),
      replica_now_(last_turn_),
      replica_(ReplicaOptions(cluster, *memory, surroundings), memory->recovered,
               memory->machine.get(), last_turn_),
      trace_(
          &replica_, memory, [this](NodeId node) { return peers_->IsCut(node); },
          [this] { return Report(); }, last_turn_),
      news_([](const std::string& line) { spdlog::info(line); }),
      member_news_([](const std::string& line) { spdlog::info(line); }),
      settings_(cluster, memory, peers_.get(), door_.get(), &replica_, certificates_.get()),
      memory_watch_(&replica_, memory, /*keeps_reserve=*/!surroundings.crash_test_ports),
      signer_(&replica_, memory),
      checkpointer_(&replica_.transfer(), memory, metrics_.get(),
                    {surroundings.archive, [this](const auto& wait) { driver_.WhileBeating(wait); },
                     [this] { return replica_.Report().full; }}),
      service_(door_.get(), &replica_, memory, &trace_, cluster.name,
               {.report = [this] { return Report(); },
                .fault = [this](const api::FaultCall& call) { return DoFault(call); },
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
                 memory_watch_.NoteSync(took);
                 trace_.Synced(write, took);
                 metrics_->Synced(took);
                 for (const BlockPtr& block : write.blocks) {
                   memory_watch_.disk().NoteInflow(block->encoded.size());
                   metrics_->Stored(block->requests.size(), block->encoded.size());
                 }
               },
           .on_history = [this](const replica::Effects& effects) { return signer_.Work(effects); },
           .on_files =
               [this](auto* effects) {
                 if (effects->hash_state) {
                   memory_watch_.state().BeginHashing();
                 }
                 return checkpointer_.Work(effects);
               },
           .on_damage =
               [this](const Status& problem) { memory_watch_.OnBadRead(problem, last_turn_); },
           .on_apply = [this] { CheckClusterKey(); },
           .on_applied = [this](Micros took) { of_etcd_->Applied(took); }}) {
  if (cluster.allow_faults && cluster.Find(self)->http_port != 0) {
    trace_.RecordForPage();
  }
  driver_.stops().OnCrash([this](const char* when) { service_.DeliverLastTrace(when); });
  settings_.FollowMembers();
  key_checked_ = !memory->recovered.heads.origin.empty();  // by Open
  memory->recovered.blocks.clear();
  peers_->SetEra(replica_.fencing().era());
  LearnIdentity();
}

int Node::WaitMs() const {
  const engine::IndexKeeper& index = service_.calls().index();
  if (driver_.HasWork() || service_.calls().HasWork() || checkpointer_.HasWork()) {
    return 0;
  }
  if (replica_.IsBatching() || checkpointer_.sweeps() || index.IsSweeping() ||
      replica_.backpressure().IsActive() || index.AwaitsWriter()) {
    return kShortWaitMs;
  }
  if (!replica_.IsIdle() || replica_.leaving() || service_.AwaitsTicks() ||
      checkpointer_.AwaitsTicks() || memory_watch_.state().AwaitsTicks() ||
      driver_.stops().late()) {
    return kWaitMs;
  }
  const Micros due = replica_.NextHeartbeat();
  return due <= replica_now_ ? kShortWaitMs : static_cast<int>((due - replica_now_) / 1000) + 1;
}

bool Node::RunOnce(const std::vector<int>& fds) {
  if (driver_.stops().wipe()) {
    memory_watch_.Wipe();
  }
  if (must_restart()) {
    return false;
  }
  if (driver_.stops().paused()) {
    return ListenOnly(fds);
  }
  const Micros began = system::ThreadTime();  // does not advance while the loop waits
  const std::array<net::Port*, 3> ports = {peers_.get(), door_.get(), driver_.commit_port()};
  const int wait = WaitMs();
  const bool called = net::WaitFor(ports, wait, fds);
  const Micros now = system::MonotonicNow();
  replica_now_ += std::min(now - last_turn_, Micros{1'000} * wait + kLongestDelay);
  last_turn_ = now;
  replica_.Advance(replica_now_, system::WallNow());
  TakeMessages(began);
  // A tick hands waiting requests to a new leader.
  const NodeId leader = replica_.LeaderHint();
  if (std::exchange(ticked_leader_, leader) != leader || replica_now_ - last_tick_ >= kTickEvery) {
    last_tick_ = replica_now_;
    replica_.SetFlushBehind(ledger().IsFlushBehind());
    for (const auto& [peer, at] : peers_->SlowSenders(replica_now_)) {
      replica_.transfer().NoteArriving(peer, at);
    }
    replica_.Tick(replica_now_, system::WallNow());
    SayWhatChanged();
    SayWhoIsSilent();
    LearnIdentity();
    TellOfStrangers(&replica_, peers_.get());
    replica_.transfer().HoldBase(service_.backups().HoldsTheBase(last_turn_));
    const engine::IndexKeeper& index = service_.calls().index();
    checkpointer_.Poll(last_turn_, index.IsReclaiming(), index.HighestBase());
    memory_watch_.Look(last_turn_, driver_.stops().full_disk(), checkpointer_.RoomToKeep());
    if (must_restart()) {
      return called;  // the memory was given up: write and send nothing on its behalf
    }
  }
  // After a slow sync the next heartbeats come first, or the others would see no progress.
  int turns = 0;
  do {
    driver_.Turn();
    if (has_new_base()) {
      memory_watch_.OnNewBase();
      return called;  // The state may name blocks that are gone now, so nothing may read it.
    }
    if (const auto& reason = replica_.exit_reason();
        reason && reason->kind == replica::ExitReason::Kind::kWrongState) {
      memory_watch_.OnWrongState(reason->slot);
      return called;
    }
    settings_.FollowMembers();
    service_.AnswerQuestions();
  } while (driver_.HasWork() && ++turns < kTurnsInARow &&
           system::MonotonicNow() - now < kLongestDelay &&
           system::ThreadTime() - began < engine::kTurnTime);
  service_.calls().WorkAhead();
  departure_.Look(now);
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
  trace_.Turned(system::MonotonicNow());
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
  for (int i = 0; i < kMessagesATurn && bytes < kMaxBlockBytes && !time_is_up(engine::kPeersTime);
       ++i) {
    const auto message = peers_->Next();
    if (!message) {
      break;
    }
    bytes += replica::SizeOf(message->message);
    replica_.Step(*message);
    trace_.Took(*message);
    recovery_.NoteMessage(*message);
    if (const auto* const beat = std::get_if<paxos::Heartbeat>(&message->message)) {
      of_etcd_->Heard(message->from, *beat, began_, replica_now_);
    }
  }
  service_.TakeCalls(kMessagesATurn,
                     [&] { return time_is_up(engine::kPeersTime + engine::kClientsTime); });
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
  service_.backups().Describe(&report);
  report.incarnation = memory_->directory.identity().incarnation;
  report.formed = formed_;
  report.era = replica_.fencing().era();
  report.cluster_key = replica_.heads().origin();
  report.signers = machine().signers().signers;
  report.members = replica_.ReportMembers();
  // The members send their notice only once the change is done, and no longer the block that says so.
  if (dismissed_at_ != 0 && dismissed_at_ == report.replica.removed) {
    report.members.table.open = false;
    report.members.waits.clear();
  }
  settings_.Describe(&report);
  for (const Member& peer : replica_.contacts().peers) {
    // A node without a vote also dials nodes of its file that are no members.
    if (replica_.members().Find(peer.id) != nullptr || replica_.Hears(peer.id)) {
      report.links.push_back({peer.id, peers_->IsCut(peer.id)
                                           ? api::LinkState::kCut
                                           : replica_.fencing().LinkTo(peer.id)});
    }
  }
  report.dropped = peers_->dropped() + door_->dropped();
  report.verified = memory_watch_.scrub().verified();
  report.sessions = machine().session_count();
  report.longest_turn = longest_turn_;
  AddNotes(&report);
  checkpointer_.Describe(&report);
  memory_watch_.state().Describe(&report);
  if (driver_.stops().paused()) {
    // What the node knew when it was paused no longer describes the cluster.
    report.replica.role = api::NodeRole::kPaused;
    report.replica.quorum = false;
    report.replica.leader = 0;
    report.replica.words = "node " + std::to_string(self_) + " is paused";
  }
  return report;
}

Status Node::FaultsAllowed() const {
  return cluster().allow_faults
             ? Status::Ok()
             : Status::Denied(
                   "faults are not allowed in this cluster: set allow_faults = true in " +
                   cluster().path + " and start the nodes again");
}

bool Node::HasPeer(NodeId node) const { return std::ranges::count(peers_->peers(), node) > 0; }

Result<std::string> Node::ChangeLink(bool cut, NodeId a, NodeId b) {
  CAIRN_RETURN_IF_ERROR(FaultsAllowed());
  const NodeId peer = a == self_ ? b : a;
  if ((a != self_ && b != self_) || !HasPeer(peer)) {
    return Status::Usage("a link connects two different nodes of the cluster, and this is node " +
                         std::to_string(self_) +
                         ": give the command to one of the two, for example " +
                         (cut ? "failLink(" : "fixLink(") + std::to_string(self_) + "," +
                         std::to_string(self_ == 1 ? 2 : 1) + ")");
  }
  const std::string link =
      "the link between node " + std::to_string(self_) + " and node " + std::to_string(peer);
  const system::LogPeer about{peer};
  if (cut) {
    peers_->FailLink(peer);
    trace_.StateChanged();
    spdlog::warn("{} is cut, in both directions", link);
    return link + " is cut, in both directions";
  }
  peers_->FixLink(peer);
  trace_.StateChanged();
  spdlog::warn("{} is restored", link);
  return link + " is restored";
}

Status Node::FailProcess() {
  CAIRN_RETURN_IF_ERROR(FaultsAllowed());
  driver_.stops().Kill("failProcess");
  return Status::Ok();
}

Result<std::string> Node::Stop(const api::FaultCall& call) {
  CAIRN_RETURN_IF_ERROR(FaultsAllowed());
  Result<std::string> done = driver_.stops().Do(call);
  CAIRN_RETURN_IF_ERROR(done.status());
  trace_.StateChanged();
  std::string words = "node " + std::to_string(self_) + ": " + done.value();
  const system::LogPeer about{call.kind != api::FaultCall::Kind::kDelay ? 0
                              : call.b != 0                             ? call.b
                                            : OnlyNode(peers_->peers())};
  spdlog::warn("injected fault: {}", done.value());
  return words;
}

std::string Node::Reconnect(const std::vector<NodeId>& leave_out) {
  peers_->Reconnect(leave_out);
  left_out_ = leave_out;
  std::vector<NodeId> reached;
  std::vector<NodeId> cut;
  for (const NodeId node : peers_->peers()) {
    if (std::ranges::find(leave_out, node) != leave_out.end()) {
      continue;
    }
    reached.push_back(node);
    if (peers_->IsCut(node)) {
      cut.push_back(node);
    }
  }
  std::string done = reached.empty() ? "all connections are closed"
                                     : "the connections to " + text::NodesText(reached) +
                                           " were closed and are being opened again";
  if (!leave_out.empty()) {
    done += "; " + text::NodesText(leave_out) + (leave_out.size() == 1 ? " is" : " are") +
            " left out: no messages go there or come from there until the next reconnect";
  }
  if (!cut.empty()) {
    done += "; the " + std::string(cut.size() == 1 ? "link to " : "links to ") +
            text::NodesText(cut) + (cut.size() == 1 ? " stays" : " stay") +
            " cut until fixLink restores " + (cut.size() == 1 ? "it" : "them");
  }
  const system::LogPeer about{OnlyNode(reached), OnlyNode(leave_out), OnlyNode(cut)};
  spdlog::info(done);
  return done;
}

void Node::SayWhoIsSilent() {
  const Members& members = replica_.members();
  const bool is_member = replica_.removed() == 0 && members.Find(self_) != nullptr;
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    const bool expected = is_member && node != self_ && members.Find(node) != nullptr &&
                          !peers_->IsCut(node) && std::ranges::count(left_out_, node) == 0;
    const bool hears = expected && replica_.Hears(node);
    const system::LogPeer about{node};
    if (!expected || !formed_) {
      watch_.Forget(node);
    } else if (const auto news = watch_.Look(node, hears, replica_now_)) {
      spdlog::warn(*news);
    }
    // A node that is heard and not heeded has a line of its own.
    if (!expected || (!hears && replica_.fencing().LinkTo(node) != api::LinkState::kSilent)) {
      one_way_.Forget(node);
    } else if (one_way_.Look({node, hears, peers_->Reaches(node)}, replica_now_)) {
      spdlog::warn(WordsOfOneWay(node));
    }
  }
}

std::string Node::WordsOfOneWay(NodeId node) const {
  // An update needs a majority. The node that has moved can only tell whether it is recorded already.
  const bool update_helps =
      replica_.members().changed != 0 &&
      (replica_.Hears(node) ? replica_.Report().quorum : settings_.runs_elsewhere());
  return one_way_.Describe(node, peers_->AddressesOf(node), update_helps);
}

void Node::SayWhatChanged() {
  if (peers_->TakeReplaced()) {
    replica_.fencing().NoteReplaced();
  }
  if (const Slot removed = peers_->TakeRemoved(); removed != 0) {
    replica_.NoteRemoved(removed);
    dismissed_at_ = removed;
  }
  member_news_.Look(replica_.members());
  api::ReplicaStatus status = replica_.Report();
  changed_(status);
  if (status.applied > 0 && std::exchange(version_, status.version) < status.version) {
    spdlog::info("the cluster version is now {}", status.version);
  }
  const bool is_recovering = recovery_.is_running();
  recovery_.Poll(status, replica_now_);
  situation_news_.Log(status, is_recovering, replica_now_);
  news_.Look({.status = status,
              .leadership = replica_.leadership(),
              .fetched = replica_.transfer().learner().fetched(),
              .who = machine().incarnations(),
              .confirmed = replica_.ConfirmedVoters(),
              .is_recovering = is_recovering},
             replica_now_);
  if (const auto complaint = clock_.Complaint(status.ahead, status.skew, last_turn_)) {
    spdlog::warn(*complaint);
  }
  signer_.SayWhoIsTheCluster();
  Measure(status);
}

void Node::LearnIdentity() {
  if (formed_ || ledger().head().decided == 0) {
    return;
  }
  std::optional<Hash> block_1;
  if (const BlockPtr block = replica_.acceptor().log().At(1)) {
    block_1 = block->hash;
  } else if (const auto read = ledger().Read(1); read.ok()) {
    block_1 = read.value()->hash;
  }
  if (!block_1) {
    return;  // The block is lost; the other nodes will send it.
  }
  if (Status noted = memory_->directory.NoteFormed(*block_1); !noted.ok()) {
    StopNow(noted);
  }
  formed_ = block_1;
  peers_->SetFormed(*formed_);
  door_->SetFormed(*formed_);
  const system::LogEmphasis dim(system::Emphasis::kDim);
  spdlog::info("belongs to the cluster \"{}\" whose block 1 is {}", cluster().name, formed_->Hex());
}

void Node::CheckClusterKey() {
  const std::string& of_chain = replica_.heads().origin();
  if (key_checked_ || of_chain.empty()) {
    return;
  }
  if (Status same = ConfirmJoinedKey(memory_->directory, of_chain); !same.ok()) {
    StopNow(same);
  }
  key_checked_ = true;
}

void Node::AddNotes(api::StatusReport* report) const {
  driver_.stops().AddNotes(report);
  std::vector<std::string>& notes = report->notes;
  if (memory_watch_.scrub().passes() == 0) {
    notes.push_back(fmt::format("verifies the blocks from before its start: {} of {}",
                                memory_watch_.scrub().verified(), memory_watch_.scrub().all()));
  }
  if (const auto made = memory_->history->progress(); made.size + kShortWork < made.all) {
    notes.push_back(
        fmt::format("builds the history for proofs: {} of {} blocks", made.size, made.all));
  }
  signer_.ListNotes(report);
  for (const NodeId node : one_way_.nodes()) {
    notes.push_back(WordsOfOneWay(node));
  }
  if (std::string stuck = api::Describe(report->replica.stuck); !stuck.empty()) {
    notes.push_back(std::move(stuck));
  }
  door_->ListOutages(&notes);
  for (std::string& note : certificates_->Notes()) {
    notes.push_back(std::move(note));
  }
  if (memory_watch_.slow_disk()) {
    notes.push_back(*memory_watch_.slow_disk());
  }
  if (memory_watch_.unreadable()) {
    notes.push_back(*memory_watch_.unreadable());
  }
  if (clock_.words()) {
    notes.push_back(*clock_.words());
  }
  if (longest_turn_ > kLongTurn) {
    notes.push_back(fmt::format(
        "the longest turn of its loop took {} ms of processor time; the target is {} ms",
        (longest_turn_ + 999) / 1000, kLongTurn / 1000));
  }
}

void Node::Measure(const api::ReplicaStatus& status) {
  if (const Ballot& ballot = replica_.leadership().ballot; ballot != won_) {
    won_ = ballot;
    metrics_->Add(Figure::kElectionsWon);
  }
  if (status.leader != 0 && status.leader != last_leader_) {
    metrics_->Add(Figure::kLeaderChanges, last_leader_ == 0 ? 0 : 1);
    last_leader_ = status.leader;
  }
  if (last_turn_ - measured_at_ < kMeasureEvery) {
    return;
  }
  measured_at_ = last_turn_;
  certificates_->Poll(metrics_.get());
  const api::StatusReport report = Report();
  metrics_->Set(report);
  of_etcd_->Set(report, {.open_writes = service_.calls().CountOpenWrites(),
                         .free = memory_watch_.disk().free_bytes(),
                         .kept = checkpointer_.RoomToKeep(),
                         .revision = machine().revision(),
                         .compacted = machine().compacted(),
                         .pruned = machine().retention().agreed.revision,
                         .keys = checkpointer_.meter().keys()});
  of_etcd_->Set(machine());
  const auto set = [this](Figure figure, auto value) {
    metrics_->Set(figure, static_cast<double>(value));
  };
  set(Figure::kRestoredBlocks, replica_.transfer().learner().restored());
  set(Figure::kRevision, machine().revision());
  set(Figure::kOpenRequests, service_.calls().open_requests());
  set(Figure::kLeases, machine().leases().all().size());
  set(Figure::kWatches, service_.calls().watches().size());
  set(Figure::kWatchesBehind, service_.calls().watches().behind());
  SetTrafficMetrics(peers_->traffic(), door_->traffic(), metrics_.get());
  set(Figure::kDenied, service_.denied());
  set(Figure::kDroppedFromPeers, peers_->dropped());
  set(Figure::kDroppedFromClients, door_->dropped());
  set(Figure::kUnsentToPeers, peers_->unsent());
  set(Figure::kUnsentToClients, door_->unsent());
  set(Figure::kDiskFree, memory_watch_.disk().free_bytes());
  set(Figure::kLedgerLevelZero, memory_->ledger->LevelZeroTables());
  set(Figure::kStateLevelZero, memory_->state->LevelZeroTables());
  set(Figure::kVersionsLevelZero, service_.disk().IndexLevelZeroTables());
  set(Figure::kClockSkew, static_cast<double>(status.skew) / kSecond);
  set(Figure::kBackpressure, static_cast<double>(replica_.backpressure().total_wait()) / kSecond);
  set(Figure::kProofsLost, replica_.heads().lost().has_value());
  set(Figure::kProofMismatches, replica_.statements().mismatch_count());
  set(Figure::kProofKeyChanges, replica_.heads().succession().KeyChanges());
  if (const std::uint64_t passes = memory_watch_.scrub().passes(); passes != scrub_passes_) {
    scrub_passes_ = passes;
    set(Figure::kScrubPasses, passes);
    set(Figure::kScrubTime, system::WallNow() / kSecond);
  }
  set(Figure::kScrubVerified, memory_watch_.scrub().verified());
  set(Figure::kScrubBlocks, memory_watch_.scrub().all());
  metrics_->Set(Figure::kLongestTurn, static_cast<double>(longest_turn_) * 1e-6);
  for (const api::LinkStatus& link : report.links) {
    of_etcd_->Set(link.peer, peers_->TrafficWith(link.peer));
    const paxos::Heartbeat* const last = replica_.LastOf(link.peer);
    const auto& fetched = replica_.transfer().learner().fetched();
    metrics_->Set(link.peer,
                  {.up = link.state == api::LinkState::kUp,
                   .behind = status.decided - std::min(status.decided, last ? last->decided : 0),
                   .round_trip = replica_.ToAndFrom(link.peer),
                   .fetched = fetched.contains(link.peer) ? fetched.at(link.peer) : 0});
  }
}

}  // namespace cairn::node

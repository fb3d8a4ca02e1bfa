#include "node/node.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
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
#include "node/observe/unheeded.h"

namespace cairn::node {
namespace {

constexpr Micros kTickEvery = 10'000;
constexpr int kWaitMs = 10;
constexpr int kShortWaitMs = 1;
// However long the process stalls (a slow sync, a busy machine, SIGSTOP), a turn advances the
// replica's clock by at most this much plus the planned wait. Otherwise a node would mistake its
// own pause for silence of its peers. No safety rule depends on the clock.
constexpr Micros kLongestDelay = 50'000;
// A turn handles all pending messages before it commits. This limit applies under a flood.
constexpr int kMessagesATurn = 4096;
constexpr int kTurnsInARow = 16;

}  // namespace

Result<std::unique_ptr<Node>> Node::Open(const config::Cluster& cluster, NodeId self,
                                         DurableState* memory, const Surroundings& surroundings) {
  CAIRN_RETURN_IF_ERROR(ConfirmJoinedKey(memory->directory, memory->recovered.heads.origin));
  auto peers = net::PeerNetwork::Open(PeerOptions(cluster, memory->directory.identity()));
  CAIRN_RETURN_IF_ERROR(peers.status());
  auto door = door::ClientDoor::Open(DoorOptions(cluster, memory->directory.identity()));
  CAIRN_RETURN_IF_ERROR(door.status());
  // A node that knows its block 1 rejects other clusters' blocks and calls, even without blocks.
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
      metrics_(std::move(metrics)),
      of_etcd_(std::move(of_etcd)),
      peers_(std::move(peers)),
      door_(std::move(door)),
      last_turn_(system::MonotonicNow()),
      replica_now_(last_turn_),
      replica_(ReplicaOptions(cluster, *memory, surroundings), memory->recovered,
               memory->machine.get(), last_turn_),
      trace_(&replica_, memory, std::bind_front(&net::PeerNetwork::IsCut, peers_.get()),
             std::bind_front(&Node::Report, this), last_turn_),
      settings_(cluster, memory, peers_.get(), door_.get(), &replica_, certificates.get()),
      monitors_(&replica_, memory, peers_.get(), &settings_, std::move(certificates),
                /*keeps_reserve=*/!surroundings.crash_test_ports),
      signer_(&replica_, memory),
      checkpointer_(&replica_.transfer(), memory, metrics_.get(),
                    {surroundings.archive, std::bind_front(&Driver::WhileBeating, &driver_),
                     [this] { return replica_.Report().full; }}),
      service_(door_.get(), &replica_, memory, &trace_, cluster.name, ServiceHooks()),
      driver_(&replica_, memory->ledger.get(), peers_.get(), door_.get(), DriverHooks()),
      events_(&replica_, memory, surroundings.changed, began_) {
  if (cluster.allow_faults && cluster.Find(self)->http_port != 0) {
    trace_.RecordForPage();
  }
  driver_.stops().OnCrash([this](const char* when) { service_.DeliverLastTrace(when); });
  settings_.FollowMembers();
  key_checked_ = !memory->recovered.heads.origin.empty();  // Open has checked the key.
  memory->recovered.blocks.clear();
  peers_->SetEra(replica_.fencing().era());
  LearnIdentity();
}

Service::Hooks Node::ServiceHooks() {
  return {.report = std::bind_front(&Node::Report, this),
          .fault = std::bind_front(&FaultCommands::Run, &faults_),
          .reload = std::bind_front(&Node::Reload, this),
          .answered = std::bind_front(&Metrics::Answered, metrics_.get())};
}

Driver::Hooks Node::DriverHooks() {
  return {.on_answer = std::bind_front(&Service::Answer, &service_),
          .on_send = std::bind_front(&Trace::Sends, &trace_),
          .on_commit = std::bind_front(&Node::OnCommit, this),
          .on_history = std::bind_front(&HeadSigner::Work, &signer_),
          .on_files = std::bind_front(&Node::OnFileEffects, this),
          .on_damage =
              [this](const Status& problem) { monitors_.storage().OnBadRead(problem, last_turn_); },
          .on_apply = std::bind_front(&Node::CheckClusterKey, this),
          .on_applied = std::bind_front(&EtcdMetrics::Applied, of_etcd_.get())};
}

void Node::OnCommit(const replica::LedgerWrite& write, Micros took) {
  monitors_.storage().NoteSync(took);
  trace_.Synced(write, took);
  metrics_->Synced(took);
  for (const BlockPtr& block : write.blocks) {
    monitors_.storage().disk().NoteInflow(block->encoded.size());
    metrics_->Stored(block->requests.size(), block->encoded.size());
  }
}

std::vector<replica::Outbound> Node::OnFileEffects(replica::Effects* effects) {
  if (effects->hash_state) {
    monitors_.storage().state().BeginHashing();
  }
  return checkpointer_.Work(effects);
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
      checkpointer_.AwaitsTicks() || monitors_.storage().state().AwaitsTicks() ||
      driver_.stops().late()) {
    return kWaitMs;
  }
  const Micros due = replica_.NextHeartbeat();
  return due <= replica_now_ ? kShortWaitMs : static_cast<int>((due - replica_now_) / 1000) + 1;
}

bool Node::RunOnce(const std::vector<int>& fds) {
  if (driver_.stops().wipe()) {
    monitors_.storage().Wipe();
  }
  if (must_restart()) {
    return false;
  }
  if (driver_.stops().paused()) {
    return ListenOnly(fds);
  }
  const Micros began = system::ThreadTime();  // Does not advance while the loop waits.
  const std::array<net::Port*, 3> ports = {peers_.get(), door_.get(), driver_.commit_port()};
  const int wait = WaitMs();
  const bool called = net::WaitFor(ports, wait, fds);
  const Micros now = system::MonotonicNow();
  replica_now_ += std::min(now - last_turn_, Micros{1'000} * wait + kLongestDelay);
  last_turn_ = now;
  replica_.Advance(replica_now_, system::WallNow());
  TakeMessages(began);
  // Tick at once for a new leader, because a tick forwards the waiting requests to it.
  const NodeId leader = replica_.LeaderHint();
  if (std::exchange(ticked_leader_, leader) != leader || replica_now_ - last_tick_ >= kTickEvery) {
    Tick();
    if (must_restart()) {
      return called;  // The data on disk is no longer trusted, so write and send nothing.
    }
  }
  // The time limits let the next heartbeats go out after a slow sync, so that peers see progress.
  int turns = 0;
  do {
    driver_.Turn();
    if (has_new_base()) {
      monitors_.storage().OnNewBase();
      return called;  // The state may refer to pruned blocks, so nothing may read it.
    }
    if (const auto& reason = replica_.exit_reason();
        reason && reason->kind == replica::ExitReason::Kind::kWrongState) {
      monitors_.storage().OnWrongState(reason->slot);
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

void Node::Tick() {
  last_tick_ = replica_now_;
  replica_.SetFlushBehind(ledger().IsFlushBehind());
  for (const auto& [peer, at] : peers_->SlowSenders(replica_now_)) {
    replica_.transfer().NoteArriving(peer, at);
  }
  replica_.Tick(replica_now_, system::WallNow());
  if (peers_->TakeReplaced()) {
    replica_.fencing().NoteReplaced();
  }
  if (const Slot removed = peers_->TakeRemoved(); removed != 0) {
    replica_.NoteRemoved(removed);
    dismissed_at_ = removed;
  }
  const api::ReplicaStatus status = replica_.Report();
  events_.Poll(status, replica_now_);
  monitors_.PollClock(status, last_turn_);
  signer_.SayWhoIsTheCluster();
  Measure(status);
  monitors_.PollLinks(formed_.has_value(), faults_.left_out(), replica_now_);
  LearnIdentity();
  TellOfStrangers(&replica_, peers_.get());
  replica_.transfer().HoldBase(service_.backups().HoldsTheBase(last_turn_));
  const engine::IndexKeeper& index = service_.calls().index();
  checkpointer_.Poll(last_turn_, index.IsReclaiming(), index.HighestBase());
  monitors_.storage().Look(last_turn_, driver_.stops().full_disk(), checkpointer_.RoomToKeep());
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
  // A message may have several megabytes, so the time is checked after each one. The monotonic
  // clock is read first, because it needs no system call.
  const auto time_is_up = [&](Micros share) {
    return system::MonotonicNow() - since > share && system::ThreadTime() - began > share;
  };
  std::size_t bytes = 0;  // Limited, because this turn must write and apply any blocks.
  for (int i = 0; i < kMessagesATurn && bytes < kMaxBlockBytes && !time_is_up(engine::kPeersTime);
       ++i) {
    const auto message = peers_->Next();
    if (!message) {
      break;
    }
    bytes += replica::SizeOf(message->message);
    replica_.Step(*message);
    trace_.Took(*message);
    events_.OnMessage(*message);
    if (const auto* const beat = std::get_if<paxos::Heartbeat>(&message->message)) {
      of_etcd_->Heard(message->from, *beat, began_, replica_now_);
    }
  }
  service_.TakeCalls(kMessagesATurn,
                     [&] { return time_is_up(engine::kPeersTime + engine::kClientsTime); });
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
    return;  // The block is lost. The peers will send it again.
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

}  // namespace cairn::node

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
#include "core/engine/time_budgets.h"
#include "core/replica/lane.h"
#include "node/http_ports.h"
#include "node/joined_key.h"
#include "node/observe/event_log.h"

namespace cairn::node {
namespace {

constexpr Micros kTickInterval = 10'000;
constexpr int kWaitMs = 10;
constexpr int kShortWaitMs = 1;
// However long the process stalls (a slow sync, a busy machine, SIGSTOP), a turn advances the
// replica's clock by at most this much plus the planned wait. Otherwise a node would mistake its
// own pause for silence of its peers. No safety rule depends on the clock.
constexpr Micros kMaxTurnDelay = 50'000;
// A turn handles all pending messages before it commits. This limit applies under a flood.
constexpr int kMaxMessagesPerTurn = 4096;
constexpr int kMaxConsecutiveTurns = 16;

}  // namespace

Result<std::unique_ptr<Node>> Node::Open(const config::Cluster& cluster, NodeId self,
                                         DurableState* durable, const NodeOptions& node_options) {
  CAIRN_RETURN_IF_ERROR(ConfirmJoinedKey(durable->directory, durable->recovered.heads.origin));
  auto peers = net::PeerNetwork::Open(MakePeerOptions(cluster, durable->directory.identity()));
  CAIRN_RETURN_IF_ERROR(peers.status());
  auto port =
      ports::NativePort::Open(MakeNativePortOptions(cluster, durable->directory.identity()));
  CAIRN_RETURN_IF_ERROR(port.status());
  // A node that knows its block 1 rejects other clusters' blocks and calls, even without blocks.
  if (const Hash known = durable->directory.identity().formed.value_or(Hash{}); !known.IsZero()) {
    peers.value()->SetFormed(known);
    port.value()->SetFormed(known);
  }
  const auto metrics = std::make_shared<Metrics>(durable->directory.path());
  const auto etcd_metrics = MakeEtcdMetrics(metrics, durable->directory.identity().cluster);
  const auto certificates = std::make_shared<CertificateMonitor>(*cluster.Find(self));
  const ports::StartFacts start = MakeStartFacts(*durable);
  std::unique_ptr<ports::ClientPort> all_ports =
      AddHttpPorts(std::move(port).value(), cluster, self, *durable, start, certificates, metrics,
                   etcd_metrics, node_options);
  std::unique_ptr<Node> node(new Node(cluster, self, durable, std::move(peers).value(),
                                      std::move(all_ports), metrics, etcd_metrics, certificates,
                                      node_options));
  node->trace_.RecordStart(start.time, text::Dump(ports::StartJson(start)));
  return node;
}

Node::Node(const config::Cluster& cluster, NodeId self, DurableState* durable,
           std::unique_ptr<net::PeerNetwork> peers, std::unique_ptr<ports::ClientPort> port,
           std::shared_ptr<Metrics> metrics, std::shared_ptr<EtcdMetrics> etcd_metrics,
           std::shared_ptr<CertificateMonitor> certificates, const NodeOptions& node_options)
    : self_(self),
      durable_(durable),
      metrics_(std::move(metrics)),
      etcd_metrics_(std::move(etcd_metrics)),
      peers_(std::move(peers)),
      port_(std::move(port)),
      last_turn_(system::MonotonicNow()),
      replica_now_(last_turn_),
      replica_(MakeReplicaOptions(cluster, *durable, node_options), durable->recovered,
               durable->machine.get(), last_turn_),
      trace_(&replica_, durable, std::bind_front(&net::PeerNetwork::IsCut, peers_.get()),
             std::bind_front(&Node::Report, this), last_turn_),
      settings_(cluster, durable, peers_.get(), port_.get(), &replica_, certificates.get()),
      monitors_(&replica_, durable, peers_.get(), &settings_, std::move(certificates),
                /*keeps_reserve=*/!node_options.crash_test_ports),
      signer_(&replica_, durable),
      checkpointer_(&replica_.transfer(), durable, metrics_.get(),
                    {node_options.archive, std::bind_front(&Driver::WhileBeating, &driver_),
                     [this] { return replica_.Report().full; }}),
      service_(port_.get(), &replica_, durable, &trace_, cluster.name, ServiceHooks()),
      driver_(&replica_, durable->ledger.get(), peers_.get(), port_.get(), DriverHooks()),
      events_(&replica_, durable, node_options.on_status, start_time_) {
  if (cluster.allow_faults && cluster.Find(self)->http_port != 0) {
    trace_.RecordForPage();
  }
  driver_.stops().SetCrashHook([this](const char* when) { service_.DeliverLastReplies(when); });
  settings_.SyncMembers();
  key_checked_ = !durable->recovered.heads.origin.empty();  // Open has checked the key.
  durable->recovered.blocks.clear();
  peers_->SetEra(replica_.fencing().era());
  RecordClusterIdentity();
}

Service::Hooks Node::ServiceHooks() {
  return {.report = std::bind_front(&Node::Report, this),
          .fault = std::bind_front(&FaultCommands::Run, &faults_),
          .reload = std::bind_front(&Node::Reload, this),
          .on_answer = std::bind_front(&Metrics::RecordRequest, metrics_.get())};
}

Driver::Hooks Node::DriverHooks() {
  return {
      .on_answer = std::bind_front(&Service::Answer, &service_),
      .on_send =
          [this](std::span<const replica::Outbound> messages) {
            trace_.OnSend(messages, peers_->next_message_id());
          },
      .on_commit = std::bind_front(&Node::OnCommit, this),
      .on_history = std::bind_front(&HeadSigner::HandleEffects, &signer_),
      .on_files = std::bind_front(&Node::OnFileEffects, this),
      .on_damage =
          [this](const Status& problem) { monitors_.storage().OnReadError(problem, last_turn_); },
      .on_apply = std::bind_front(&Node::CheckClusterKey, this),
      .on_applied = std::bind_front(&EtcdMetrics::RecordApply, etcd_metrics_.get())};
}

void Node::OnCommit(const replica::LedgerWrite& write, Micros took) {
  monitors_.storage().OnCommit(took);
  trace_.OnSync(write, took);
  metrics_->RecordSync(took);
  for (const BlockPtr& block : write.blocks) {
    monitors_.storage().disk().RecordInflow(block->encoded.size());
    metrics_->RecordBlock(block->requests.size(), block->encoded.size());
  }
}

std::vector<replica::Outbound> Node::OnFileEffects(replica::Effects* effects) {
  if (effects->hash_state) {
    monitors_.storage().state().BeginHashing();
  }
  return checkpointer_.HandleEffects(effects);
}

int Node::WaitMs() const {
  const engine::IndexManager& index = service_.calls().index();
  if (driver_.HasWork() || service_.calls().HasWork() || checkpointer_.HasWork()) {
    return 0;
  }
  if (replica_.IsBatching() || replica_.AwaitsPause() || checkpointer_.is_sweeping() ||
      index.IsSweeping() || replica_.backpressure().IsActive() || index.IsWaitingForStorage()) {
    return kShortWaitMs;
  }
  if (!replica_.IsIdle() || replica_.leaving() || service_.NeedsTicks() ||
      checkpointer_.NeedsTicks() || monitors_.storage().state().NeedsTicks() ||
      driver_.stops().is_delaying()) {
    return kWaitMs;
  }
  const Micros due = replica_.NextHeartbeat();
  return due <= replica_now_ ? kShortWaitMs : static_cast<int>((due - replica_now_) / 1000) + 1;
}

bool Node::RunOnce(const std::vector<int>& fds) {
  if (driver_.stops().wipe_requested()) {
    monitors_.storage().Wipe();
  }
  if (restart_reason()) {
    return false;
  }
  if (driver_.stops().paused()) {
    return RunPausedTurn(fds);
  }
  const Micros began = system::ThreadCpuTime();  // Does not advance while the loop waits.
  const std::array<net::Port*, 3> ports = {peers_.get(), port_.get(), driver_.commit_port()};
  const int wait = WaitMs();
  const bool fd_ready = net::WaitFor(ports, wait, fds);
  const Micros now = system::MonotonicNow();
  replica_now_ += std::min(now - last_turn_, Micros{1'000} * wait + kMaxTurnDelay);
  last_turn_ = now;
  replica_.Advance(replica_now_, system::WallNow());
  ReceiveMessages(began);
  // Tick at once for a new leader, because a tick forwards the waiting requests to it.
  const NodeId leader = replica_.LeaderHint();
  if (std::exchange(last_tick_leader_, leader) != leader ||
      replica_now_ - last_tick_ >= kTickInterval) {
    Tick();
    if (restart_reason()) {
      return fd_ready;  // The data on disk is no longer trusted, so write and send nothing.
    }
  }
  // The time limits let the next heartbeats go out after a slow sync, so that peers see progress.
  int turns = 0;
  do {
    driver_.Turn();
    if (has_new_base()) {
      monitors_.storage().OnNewBase();
      return fd_ready;  // The state may refer to pruned blocks, so nothing may read it.
    }
    if (const auto& reason = replica_.exit_reason();
        reason && reason->kind == replica::ExitReason::Kind::kWrongState) {
      monitors_.storage().OnWrongState(reason->slot);
      return fd_ready;
    }
    settings_.SyncMembers();
    service_.EndTurn();
  } while (driver_.HasWork() && ++turns < kMaxConsecutiveTurns &&
           system::MonotonicNow() - now < kMaxTurnDelay &&
           system::ThreadCpuTime() - began < engine::kTurnTimeBudget);
  service_.calls().RunBackgroundWork();
  shutdown_.Poll(now);
  trace_.OnTurnEnd(now);
  const Micros took = system::ThreadCpuTime() - began;
  longest_turn_ = std::max(longest_turn_, took);
  metrics_->RecordTurn(took);
  return fd_ready;
}

void Node::Tick() {
  last_tick_ = replica_now_;
  replica_.SetFlushBehind(ledger().IsFlushBehind());
  for (const auto& [peer, at] : peers_->SlowSenders(replica_now_)) {
    replica_.transfer().OnMessageProgress(peer, at);
  }
  replica_.Tick(replica_now_, system::WallNow());
  if (peers_->TakeReplaced()) {
    replica_.fencing().OnReplacedNotice();
  }
  if (const Slot removed = peers_->TakeRemoved(); removed != 0) {
    replica_.NoteRemoved(removed);
    removal_slot_ = removed;
  }
  api::ReplicaStatus status = replica_.Report();
  monitors_.storage().AddLoss(&status);
  events_.Poll(status, replica_now_);
  monitors_.PollClock(status, last_turn_);
  signer_.Tick();
  UpdateMetrics(status);
  monitors_.PollLinks(formed_.has_value(), faults_.excluded_nodes(), replica_now_);
  RecordClusterIdentity();
  ReportRejectedSenders(&replica_, peers_.get());
  replica_.transfer().HoldBase(service_.backups().IsHoldingBase(last_turn_));
  const engine::IndexManager& index = service_.calls().index();
  if (!replica_.has_stopped_voting()) {
    checkpointer_.Poll(last_turn_, index.IsReclaiming(), index.HighestBase());
  }
  monitors_.storage().Poll(last_turn_, driver_.stops().full_disk(), checkpointer_.ExtraReserve());
}

bool Node::RunPausedTurn(const std::vector<int>& fds) {
  const std::array<net::Port*, 1> ports = {port_.get()};
  const bool fd_ready = net::WaitFor(ports, kWaitMs, fds);
  peers_->StayPaused();
  service_.HandleCallsWhilePaused(kMaxMessagesPerTurn);
  service_.EndTurn();
  trace_.OnTurnEnd(system::MonotonicNow());
  return fd_ready;
}

void Node::ReceiveMessages(Micros began) {
  const Micros since = system::MonotonicNow();
  // A message may have several megabytes, so the time is checked after each one. The monotonic
  // clock is read first, because it needs no system call.
  const auto time_is_up = [&](Micros budget) {
    return system::MonotonicNow() - since > budget && system::ThreadCpuTime() - began > budget;
  };
  std::size_t bytes = 0;  // Limited, because this turn must write and apply any blocks.
  for (int i = 0;
       i < kMaxMessagesPerTurn && bytes < kMaxBlockBytes && !time_is_up(engine::kPeerTimeBudget);
       ++i) {
    const auto message = peers_->Next();
    if (!message) {
      break;
    }
    bytes += replica::ApproximateSize(message->message);
    if (driver_.stops().Ignores(*message)) {
      continue;
    }
    replica_.Step(*message);
    trace_.OnMessage(*message, peers_->received_message_id());
    events_.OnMessage(*message);
    if (const auto* const beat = std::get_if<paxos::Heartbeat>(&message->message)) {
      etcd_metrics_->OnHeartbeat(message->from, *beat, start_time_, replica_now_);
    }
  }
  service_.HandleCalls(kMaxMessagesPerTurn, [&] {
    return time_is_up(engine::kPeerTimeBudget + engine::kClientTimeBudget);
  });
}

void Node::RecordClusterIdentity() {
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
  if (Status status = durable_->directory.NoteFormed(*block_1); !status.ok()) {
    StopNow(status);
  }
  formed_ = block_1;
  peers_->SetFormed(*formed_);
  port_->SetFormed(*formed_);
  const system::ScopedLogEmphasis dim(system::Emphasis::kDim);
  spdlog::info("belongs to the cluster \"{}\" whose block 1 is {}", cluster().name, formed_->Hex());
}

void Node::CheckClusterKey() {
  const std::string& chain_key = replica_.heads().origin();
  if (key_checked_ || chain_key.empty()) {
    return;
  }
  if (Status status = ConfirmJoinedKey(durable_->directory, chain_key); !status.ok()) {
    StopNow(status);
  }
  key_checked_ = true;
}

}  // namespace cairn::node

#include "core/replica/transfer/startup_transfer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/common/check.h"
#include "core/replica/transfer/rules.h"

namespace cairn::replica {
namespace {

constexpr Micros kAnswerTimeout = 300'000;
constexpr Micros kBaseRequestInterval = kSecond / 2;
/// After this time without a part, the node switches to a later base.
constexpr Micros kFileTimeout = 2 * kSecond;
/// After this time without a part of the later base, the node switches back to its own base.
constexpr Micros kLaterBaseTimeout = 10 * kSecond;
/// A node gives up after it has heard a leader with a majority for this time without any progress.
constexpr Micros kGiveUpTimeout = 3 * kSecond;
constexpr Micros kStaleReportLifetime = 5 * kSecond;

}  // namespace

StartupTransfer::StartupTransfer(Options options, Micros now)
    : options_(std::move(options)), now_(now), repair_(options_.holes) {
  CAIRN_CHECK(!options_.peers.empty(), "a transfer has a peer to ask");
  if (options_.base.slot != 0) {
    part_peers_.insert(options_.peers.begin(), options_.peers.end());
  }
}

void StartupTransfer::OnUnreadableBase(bool exists) {
  lacks_base_ = true;
  base_exists_ = lacks_index_ = exists;
  fetch_.emplace(options_.base, now_);
}

void StartupTransfer::OnDamagedBase(checkpoint::IndexPtr index,
                                    std::span<const std::size_t> parts) {
  lacks_base_ = !parts.empty();
  base_exists_ = true;
  lacks_index_ = false;
  if (lacks_base_) {
    fetch_.emplace(options_.base, std::move(index), parts, now_);
  } else {
    fetch_.reset();
  }
}

void StartupTransfer::Step(const Inbound& inbound, Micros now) {
  now_ = now;
  // These are the checks of Fencing that need no state and no log.
  if (outcome_ || inbound.era != options_.era ||
      run_tracker_.OnMessage(inbound.from, inbound.incarnation, inbound.stamp, now) !=
          PeerRunTracker::Verdict::kAccepted) {
    return;
  }
  if (IndicatesStaleDisk(inbound.seen, options_.incarnation, options_.stamp)) {
    first_stale_report_ = IsReportedStale() ? first_stale_report_ : now;
    last_stale_report_ = now;
  }
  if (std::exchange(run_ids_[inbound.from], inbound.stamp.run_id) != inbound.stamp.run_id) {
    supported_versions_.erase(inbound.from);  // The new process may be of another release.
  }
  if (const auto* heartbeat = std::get_if<paxos::Heartbeat>(&inbound.message)) {
    OnHeartbeat(inbound.from, *heartbeat);
  } else if (const auto* fetch = std::get_if<paxos::Fetch>(&inbound.message)) {
    OnFetch(inbound.from, *fetch);
  } else if (const auto* blocks = std::get_if<paxos::Blocks>(&inbound.message)) {
    OnBlocks(*blocks);
  } else if (const auto* base = std::get_if<Base>(&inbound.message)) {
    offers_[inbound.from] = *base;
    part_peers_.insert(inbound.from);
  } else if (const auto* ask = std::get_if<FetchPart>(&inbound.message)) {
    effects_.serve_parts.push_back({inbound.from, *ask});
  } else if (const auto* part = std::get_if<Part>(&inbound.message)) {
    OnPart(inbound.from, *part);
  }
}

void StartupTransfer::OnHeartbeat(NodeId from, const paxos::Heartbeat& heartbeat) {
  supported_versions_[from] = heartbeat.speaks;
  max_peer_base_ = std::max(max_peer_base_, heartbeat.base);
  if (heartbeat.leading && heartbeat.satisfied) {
    leader_seen_from_ =
        leader_seen_until_ == 0 || now_ - leader_seen_until_ > kSecond ? now_ : leader_seen_from_;
    leader_seen_until_ = now_;
  }
}

void StartupTransfer::OnFetch(NodeId from, const paxos::Fetch& fetch) {
  const ClusterVersion supported_version =
      supported_versions_.contains(from) ? supported_versions_.at(from) : kNewestVersion;
  const auto answer = AnswerToFetch(from, fetch, supported_version, options_.base, options_.head);
  if (const auto* base = std::get_if<Base>(&answer)) {
    effects_.after_sync.push_back({from, *base});
  } else if (const auto* serve = std::get_if<ServeBlocks>(&answer)) {
    effects_.serve.push_back(*serve);
  }
}

void StartupTransfer::OnBlocks(const paxos::Blocks& blocks) {
  for (BlockPtr& block : repair_.FillHoles(blocks.blocks)) {
    effects_.write.needed = true;
    effects_.write.head = options_.head;
    effects_.write.repaired.push_back(std::move(block));
    leader_seen_from_ = leader_seen_until_ = next_block_request_ = unanswered_ = block_peer_ = 0;
  }
}

void StartupTransfer::OnPart(NodeId from, const Part& part) {
  std::vector<FileStep> steps;
  if (fetch_) {
    fetch_->OnPart(from, part, now_, &steps);
  }
  for (FileStep& step : steps) {
    leader_seen_from_ = leader_seen_until_ = 0;
    if (step.kind == FileStep::Kind::kBegin && std::exchange(lacks_index_, false)) {
      step.kind = FileStep::Kind::kRepairIndex;
      fetch_.reset();  // The fetch continues in OnDamagedBase.
    } else if (step.kind == FileStep::Kind::kMend && fetch_->complete()) {
      lacks_base_ = false;
      fetch_.reset();
    }
    effects_.file.push_back(std::move(step));
  }
}

void StartupTransfer::Tick(Micros now) {
  now_ = now;
  // The decisions below assume that all pending effects are on the disk.
  if (outcome() || effects_.write.needed) {
    return;
  }
  if (effects_.file.empty()) {
    if (MustGiveUp()) {
      outcome_ = Outcome::kGiveUp;
      return;
    }
    stored_block_ ? InstallStoredBase() : ChooseLaterBase();
  }
  if (!outcome_) {
    RequestBlocks();
  }
  if (fetch_ && !stored_block_) {
    const std::vector<NodeId> part_peers(part_peers_.begin(), part_peers_.end());
    for (Outbound& request : fetch_->MakeRequests(part_peers, kAnswerTimeout, now_, arrivals_)) {
      effects_.after_sync.push_back(std::move(request));
    }
  }
}

Effects StartupTransfer::TakeEffects() { return std::exchange(effects_, {}); }

void StartupTransfer::OnDurable(const LedgerHead& head, std::vector<Hole> holes) {
  options_.head = head;
  repair_ = Repair(std::move(holes));
}

void StartupTransfer::OnFileStored(BlockPtr block) {
  CAIRN_CHECK(fetch_ && block->slot() == fetch_->base().slot, "the stored file is the fetched one");
  if (block->slot() == options_.base.slot) {
    lacks_base_ = false;
    fetch_.reset();
  } else if (block->hash == fetch_->base().hash) {
    stored_block_ = std::move(block);
  } else {
    bad_offer_ = fetch_->base();
    fetch_.reset();
  }
}

std::optional<StartupTransfer::Outcome> StartupTransfer::outcome() const {
  return outcome_ || lacks_base_ || LacksBlocks() ? outcome_ : Outcome::kComplete;
}

bool StartupTransfer::IsReportedStale() const {
  return last_stale_report_ && now_ - *last_stale_report_ < kStaleReportLifetime;
}

Slot StartupTransfer::HighestMissing() const {
  return LacksBlocks() ? repair_.holes().back().last : options_.base.slot;
}

bool StartupTransfer::MustGiveUp() const {
  if (leader_seen_until_ <
      arrivals_.TimeoutStart(ArrivalTracker::kAnyPeer, leader_seen_from_) + kGiveUpTimeout) {
    return false;
  }
  // Peers ignore a node whose disk they know to be stale. A single report is not enough evidence.
  if (IsReportedStale() && *last_stale_report_ - first_stale_report_ >= kSecond) {
    return true;
  }
  // A decided block is worth waiting for: a peer has it, or has a base above it.
  const Slot missing = HighestMissing();
  return lacks_base_ ? max_peer_base_ < options_.base.slot
                     : missing > options_.head.decided && missing >= max_peer_base_;
}

void StartupTransfer::RequestBlocks() {
  if (!LacksBlocks() || now_ < next_block_request_ ||
      arrivals_.IsArriving(block_peer_, next_block_request_, kAnswerTimeout, now_)) {
    return;
  }
  const Repair::Range range = repair_.NextRange();
  block_peer_ = options_.peers[next_peer_++ % options_.peers.size()];
  effects_.after_sync.push_back({block_peer_, paxos::Fetch{range.first, range.last, true}});
  next_block_request_ = now_ + kAnswerTimeout;
  ++unanswered_;
}

void StartupTransfer::ChooseLaterBase() {
  const bool blocks_may_come = !lacks_base_ && unanswered_ <= options_.peers.size();
  if (blocks_may_come ||
      (fetch_ && now_ < arrivals_.TimeoutStart(ArrivalTracker::kAnyPeer, fetch_->progress_at()) +
                            kFileTimeout)) {
    return;
  }
  if (now_ >= next_base_request_) {
    next_base_request_ = now_ + kBaseRequestInterval;
    for (const NodeId peer : options_.peers) {
      effects_.after_sync.push_back({peer, paxos::Fetch{1, 1}});
    }
  }
  Base latest{.slot = std::max(HighestMissing(), options_.base.slot)};
  for (const auto& [node, base] : offers_) {
    if (base.slot > latest.slot && base.version <= options_.supported_version &&
        base != bad_offer_ && (!fetch_ || base != fetch_->base())) {
      latest = base;
    }
  }
  if (latest.version != 0) {
    // Use each offer once, so that a peer that has gone does not hide the bases of the others.
    offers_.clear();
    lacks_index_ = false;
    fetch_.emplace(latest, now_);
  } else if (lacks_base_ && (!fetch_ || (fetch_->base() != options_.base &&
                                         now_ - fetch_->progress_at() >= kLaterBaseTimeout))) {
    OnUnreadableBase(base_exists_);  // The peers that have this node's own base may be back.
  }
}

void StartupTransfer::InstallStoredBase() {
  const Base& base = fetch_->base();
  std::optional<Hash> own_hash = options_.read_hash(base.slot);
  for (const Hole& hole : repair_.holes()) {
    own_hash = hole.last == base.slot ? hole.hash : own_hash;
  }
  const std::optional<LedgerWrite> write =
      MakeInstallWrite({.head = options_.head, .blocks = {}, .repaired = {}},
                       {stored_block_, base.digest, base.version}, own_hash);
  if (!write) {
    outcome_ = Outcome::kChainMismatch;
  } else if (!IsReportedStale() || !CountsAsCommit(*write, options_.head)) {
    // R7: a commit that counts would hide that a directory reported as stale is an old copy.
    effects_.write = *write;
    outcome_ = Outcome::kNewBase;
  }
}

}  // namespace cairn::replica

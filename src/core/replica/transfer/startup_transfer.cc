#include "core/replica/transfer/startup_transfer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/common/check.h"
#include "core/replica/transfer/rules.h"

namespace cairn::replica {
namespace {

constexpr Micros kAnswerTimeout = 300'000;
constexpr Micros kAskForBasesEvery = kSecond / 2;
/// After this time without a part, the node switches to a later base.
constexpr Micros kFileTimeout = 2 * kSecond;
/// After this time without a part of the later base, the node switches back to its own base.
constexpr Micros kLaterBaseTimeout = 10 * kSecond;
/// A node gives up after it has heard a leader with a majority for this time without any progress.
constexpr Micros kGiveUpAfter = 3 * kSecond;
constexpr Micros kAccusedFor = 5 * kSecond;

}  // namespace

StartupTransfer::StartupTransfer(Options options, Micros now)
    : options_(std::move(options)), now_(now), repair_(options_.holes) {
  CAIRN_CHECK(!options_.peers.empty(), "a transfer has a peer to ask");
  if (options_.base.slot != 0) {
    holders_.insert(options_.peers.begin(), options_.peers.end());
  }
}

void StartupTransfer::NoteUnreadableBase(bool exists) {
  lacks_base_ = true;
  base_exists_ = lacks_index_ = exists;
  fetch_.emplace(options_.base, now_);
}

void StartupTransfer::NoteDamagedBase(checkpoint::IndexPtr index,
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
      peer_memory_.Hear(inbound.from, inbound.incarnation, inbound.stamp, now) !=
          PeerMemory::Hearing::kHeeded) {
    return;
  }
  if (SpeaksAgainst(inbound.seen, options_.incarnation, options_.stamp)) {
    first_accused_at_ = IsAccused() ? first_accused_at_ : now;
    last_accused_at_ = now;
  }
  if (std::exchange(runs_[inbound.from], inbound.stamp.life) != inbound.stamp.life) {
    supports_.erase(inbound.from);  // The new process may be of another release.
  }
  if (const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message)) {
    OnHeartbeat(inbound.from, *beat);
  } else if (const auto* fetch = std::get_if<paxos::Fetch>(&inbound.message)) {
    OnFetch(inbound.from, *fetch);
  } else if (const auto* blocks = std::get_if<paxos::Blocks>(&inbound.message)) {
    OnBlocks(*blocks);
  } else if (const auto* base = std::get_if<Base>(&inbound.message)) {
    offers_[inbound.from] = *base;
    holders_.insert(inbound.from);
  } else if (const auto* ask = std::get_if<FetchPart>(&inbound.message)) {
    effects_.serve_parts.push_back({inbound.from, *ask});
  } else if (const auto* part = std::get_if<Part>(&inbound.message)) {
    OnPart(inbound.from, *part);
  }
}

void StartupTransfer::OnHeartbeat(NodeId from, const paxos::Heartbeat& beat) {
  supports_[from] = beat.speaks;
  greatest_base_ = std::max(greatest_base_, beat.base);
  if (beat.leading && beat.satisfied) {
    led_from_ = led_until_ == 0 || now_ - led_until_ > kSecond ? now_ : led_from_;
    led_until_ = now_;
  }
}

void StartupTransfer::OnFetch(NodeId from, const paxos::Fetch& fetch) {
  const ClusterVersion supports = supports_.contains(from) ? supports_.at(from) : kNewestVersion;
  const auto answer = AnswerToFetch(from, fetch, supports, options_.base, options_.head);
  if (const auto* base = std::get_if<Base>(&answer)) {
    effects_.after_sync.push_back({from, *base});
  } else if (const auto* serve = std::get_if<ServeBlocks>(&answer)) {
    effects_.serve.push_back(*serve);
  }
}

void StartupTransfer::OnBlocks(const paxos::Blocks& blocks) {
  for (BlockPtr& block : repair_.Take(blocks.blocks)) {
    effects_.write.needed = true;
    effects_.write.head = options_.head;
    effects_.write.repaired.push_back(std::move(block));
    led_from_ = led_until_ = ask_for_blocks_at_ = unanswered_ = asked_for_blocks_ = 0;
  }
}

void StartupTransfer::OnPart(NodeId from, const Part& part) {
  std::vector<FileStep> steps;
  if (fetch_) {
    fetch_->Take(from, part, now_, &steps);
  }
  for (FileStep& step : steps) {
    led_from_ = led_until_ = 0;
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
    stored_ ? InstallStoredBase() : ChooseLaterBase();
  }
  if (!outcome_) {
    AskForBlocks();
  }
  if (fetch_ && !stored_) {
    const std::vector<NodeId> holders(holders_.begin(), holders_.end());
    for (Outbound& request : fetch_->Ask(holders, kAnswerTimeout, now_, arrivals_)) {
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
    stored_ = std::move(block);
  } else {
    false_offer_ = fetch_->base();
    fetch_.reset();
  }
}

std::optional<StartupTransfer::Outcome> StartupTransfer::outcome() const {
  return outcome_ || lacks_base_ || LacksBlocks() ? outcome_ : Outcome::kComplete;
}

bool StartupTransfer::IsAccused() const {
  return last_accused_at_ && now_ - *last_accused_at_ < kAccusedFor;
}

Slot StartupTransfer::HighestMissing() const {
  return LacksBlocks() ? repair_.holes().back().last : options_.base.slot;
}

bool StartupTransfer::MustGiveUp() const {
  if (led_until_ < arrivals_.Since(Arrivals::kAnyPeer, led_from_) + kGiveUpAfter) {
    return false;
  }
  // Peers ignore a node whose disk they know to be stale. A single report is not enough evidence.
  if (IsAccused() && *last_accused_at_ - first_accused_at_ >= kSecond) {
    return true;
  }
  // A decided block is worth waiting for: a peer has it, or has a base above it.
  const Slot missing = HighestMissing();
  return lacks_base_ ? greatest_base_ < options_.base.slot
                     : missing > options_.head.decided && missing >= greatest_base_;
}

void StartupTransfer::AskForBlocks() {
  if (!LacksBlocks() || now_ < ask_for_blocks_at_ ||
      arrivals_.IsArriving(asked_for_blocks_, ask_for_blocks_at_, kAnswerTimeout, now_)) {
    return;
  }
  const Repair::Range range = repair_.Next();
  asked_for_blocks_ = options_.peers[next_peer_++ % options_.peers.size()];
  effects_.after_sync.push_back({asked_for_blocks_, paxos::Fetch{range.first, range.last, true}});
  ask_for_blocks_at_ = now_ + kAnswerTimeout;
  ++unanswered_;
}

void StartupTransfer::ChooseLaterBase() {
  const bool blocks_may_come = !lacks_base_ && unanswered_ <= options_.peers.size();
  if (blocks_may_come ||
      (fetch_ &&
       now_ < arrivals_.Since(Arrivals::kAnyPeer, fetch_->progress_at()) + kFileTimeout)) {
    return;
  }
  if (now_ >= ask_for_bases_at_) {
    ask_for_bases_at_ = now_ + kAskForBasesEvery;
    for (const NodeId peer : options_.peers) {
      effects_.after_sync.push_back({peer, paxos::Fetch{1, 1}});
    }
  }
  Base latest{.slot = std::max(HighestMissing(), options_.base.slot)};
  for (const auto& [node, base] : offers_) {
    if (base.slot > latest.slot && base.version <= options_.supports && base != false_offer_ &&
        (!fetch_ || base != fetch_->base())) {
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
    NoteUnreadableBase(base_exists_);  // The peers that have this node's own base may be back.
  }
}

void StartupTransfer::InstallStoredBase() {
  const Base& base = fetch_->base();
  std::optional<Hash> own = options_.read_hash(base.slot);
  for (const Hole& hole : repair_.holes()) {
    own = hole.last == base.slot ? hole.hash : own;
  }
  const std::optional<LedgerWrite> write =
      WriteOfInstall({.head = options_.head, .blocks = {}, .repaired = {}},
                     {stored_, base.digest, base.version}, own);
  if (!write) {
    outcome_ = Outcome::kOtherChain;
  } else if (!IsAccused() || !CountsAsCommit(*write, options_.head)) {
    // R7: a commit that counts would hide that a directory reported as stale is an old copy.
    effects_.write = *write;
    outcome_ = Outcome::kNewBase;
  }
}

}  // namespace cairn::replica

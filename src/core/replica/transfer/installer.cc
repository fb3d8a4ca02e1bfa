#include "core/replica/transfer/installer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"
#include "core/replica/transfer/rules.h"

namespace cairn::replica {
namespace {

/// No part is requested while the driver has more bytes than this to store.
constexpr std::size_t kMaxFileBacklogBytes = 8 * 1024 * 1024;
constexpr std::size_t kMaxPartsServedPerTurn = kMaxNodes * FileFetch::kMaxPartsPerPeer;
/// A transfer counts as stalled after this many election timeouts without progress.
constexpr Micros kElectionsToStall = 4;
/// Each failure doubles the stall time and the pause after a failed store, up to this many times.
/// So a link that is merely slow does not make a node alternate between two files forever.
constexpr unsigned kMaxFetchDoublings = 6;

}  // namespace

void Installer::Tick() {
  std::erase_if(served_, [this](const auto& served) {
    const paxos::Heartbeat* const last = core_.election.Last(served.first);
    return core_.now - served.second.time >= core_.options.base_move_timeout ||
           (last != nullptr && last->decided > served.second.slot);
  });
  if (!busy() && wanted_.slot == 0 && core_.MaxPeerBase() <= core_.base.slot) {
    last_blocked_at_ = core_.now;
    return;
  }
  for (const auto& [node, offer] : offers_) {
    DecideIfInLog(offer);
  }
  if (base_fetch_ && !IsUseful(base_fetch_->base().slot)) {
    CancelFetch();
  }
  if (!IsUseful(core_.MaxPeerBase()) || !MayFetch()) {
    last_blocked_at_ = core_.now;
  }
  RequestBases();
  ChooseOffer();
  FetchWantedFile();
  RequestParts();
}

void Installer::OnBase(NodeId from, const Base& base) {
  offers_[from] = base;
  DecideIfInLog(base);
}

void Installer::DecideIfInLog(const Base& base) {
  if (core_.log().Has(base.slot, base.hash)) {
    core_.acceptor.Decide(base.slot);
  }
}

void Installer::OnFetchPart(NodeId from, const FetchPart& ask) {
  if (const paxos::Heartbeat* const last = core_.election.Last(from);
      last != nullptr && last->decided < ask.slot && ask.slot == core_.base.slot) {
    served_[from] = {ask.slot, core_.now};
  }
  if (core_.effects.serve_parts.size() < kMaxPartsServedPerTurn) {
    core_.effects.serve_parts.push_back({from, ask});
  }
}

void Installer::OnPart(NodeId from, const Part& part) {
  if (disks_.IsExhausted()) {
    return;  // The part was requested before the disk filled up.
  }
  for (std::optional<FileFetch>* fetch : {&base_fetch_, &copy_fetch_, &repair_fetch_}) {
    if (*fetch) {
      (*fetch)->OnPart(from, part, core_.now, &core_.effects.file);
    }
  }
  if (repair_fetch_ && repair_fetch_->complete()) {
    repair_fetch_.reset();
  }
  RequestParts();
}

std::optional<HeldFile> Installer::OnFileStored(Slot slot, BlockPtr block) {
  if (!IsFetching(slot)) {
    return std::nullopt;
  }
  const FileFetch& fetch = base_fetch_ ? *base_fetch_ : *copy_fetch_;
  if (block == nullptr || block->slot() != slot || block->hash != fetch.base().hash) {
    Reset();
    next_fetch_at_ = core_.now + (core_.ElectionTimeout() << failures_);
    failures_ = std::min(failures_ + 1, kMaxFetchDoublings);
    return std::nullopt;
  }
  if (!fetch.complete()) {
    return std::nullopt;
  }
  const HeldFile file = fetch.file();
  if (base_fetch_) {
    block_ = std::move(block);
  }
  copy_fetch_.reset();
  failures_ = 0;
  return file;
}

void Installer::OnDamagedBase(checkpoint::IndexPtr index, std::span<const std::size_t> parts) {
  if (parts.empty() || index->slot() != core_.base.slot) {
    return;
  }
  if (repair_fetch_) {
    repair_fetch_->AddDamagedParts(parts);
  } else {
    repair_fetch_.emplace(core_.base, std::move(index), parts, core_.now);
  }
}

void Installer::Reset() {
  offers_.clear();
  CancelFetch();
}

void Installer::CancelFetch() {
  if (base_fetch_ || copy_fetch_) {
    core_.effects.file.push_back({FileStep::Kind::kDrop});
  }
  base_fetch_.reset();
  copy_fetch_.reset();
  block_ = nullptr;
}

bool Installer::ConfirmInstall() {
  const Base& base = base_fetch_->base();
  DecideIfInLog(base);
  const paxos::Log& log = core_.log();
  const bool contradicts =
      base.slot >= log.first() && base.slot <= log.decided() && !log.Has(base.slot, base.hash);
  if (contradicts || !IsUseful(base.slot)) {
    Reset();
    return false;
  }
  return true;
}

void Installer::AddBase(LedgerWrite* write) const {
  const Base& base = base_fetch_->base();
  const paxos::Log& log = core_.log();
  const bool is_in_memory = base.slot >= log.first() && base.slot <= log.tip();
  std::optional<LedgerWrite> install =
      MakeInstallWrite(std::move(*write), {block_, base.digest, base.version},
                       is_in_memory ? std::optional(log.At(base.slot)->hash) : std::nullopt);
  CAIRN_CHECK(install.has_value(),
              "ConfirmInstall refuses a base that contradicts a decided block");
  *write = *std::move(install);
}

bool Installer::IsUseful(Slot slot) const {
  const Slot lost = block_fetcher_.last_lost();
  return slot > core_.base.slot &&
         (slot > core_.log().decided() || (lost != 0 && lost <= slot) || repair_fetch_);
}

bool Installer::IsNeeded(Slot slot) const {
  const Slot next = core_.log().decided() + 1;
  const Slot lost = block_fetcher_.last_lost();
  // A leader that lacks a decided block has been deposed, and will soon find out.
  const bool for_log = slot >= next && !core_.leader &&
                       (!AnyPeerHas(next) || IsStalled(block_fetcher_.decided_at()));
  const bool for_hole =
      lost != 0 && lost <= slot && (!AnyPeerHas(lost) || IsStalled(block_fetcher_.restored_at()));
  return IsUseful(slot) &&
         (for_log || for_hole || (repair_fetch_ && IsStalled(repair_fetch_->progress_at())));
}

bool Installer::AnyPeerHas(Slot slot) const {
  return std::ranges::any_of(core_.election.peers(), [&](NodeId node) {
    const paxos::Heartbeat* const last = core_.election.Last(node);
    return core_.election.Linked(node, core_.now) && last->base <= slot && last->decided >= slot;
  });
}

bool Installer::IsStalled(Micros progress_at) const {
  return core_.now - block_fetcher_.arrivals().TimeoutStart(
                         ArrivalTracker::kAnyPeer, std::max(progress_at, last_blocked_at_)) >
         (kElectionsToStall * core_.ElectionTimeout() << failures_);
}

std::vector<NodeId> Installer::PeersWithFiles() const {
  std::vector<NodeId> peers;
  std::ranges::copy_if(core_.election.peers(), std::back_inserter(peers), [&](NodeId node) {
    return core_.election.Linked(node, core_.now) &&
           (core_.election.Last(node)->base != 0 || copy_fetch_);
  });
  return peers;
}

bool Installer::MayFetch() const {
  return disks_.MayStoreBlock() && backlog_bytes_ <= kMaxFileBacklogBytes;
}

void Installer::RequestBases() {
  if (core_.now < next_base_request_) {
    return;
  }
  for (const NodeId node : PeersWithFiles()) {
    const Slot slot = core_.election.Last(node)->base;
    const auto offer = offers_.find(node);
    if (IsUseful(slot) && (offer == offers_.end() || offer->second.slot != slot)) {
      next_base_request_ = core_.now + core_.QuorumRttAtLeast(core_.options.timing.heartbeat);
      core_.Send(node, paxos::Fetch{1, 1});
    }
  }
}

bool Installer::IsPrunedEverywhere(const FileFetch& fetch) const {
  return core_.now - fetch.progress_at() > kElectionsToStall * core_.ElectionTimeout() &&
         std::ranges::all_of(PeersWithFiles(), [&](NodeId node) {
           return core_.election.Last(node)->base > fetch.base().slot;
         });
}

void Installer::ChooseOffer() {
  const bool keeps_fetch =
      base_fetch_ && (base_fetch_->complete() ||
                      !(IsStalled(base_fetch_->progress_at()) || IsPrunedEverywhere(*base_fetch_)));
  if (keeps_fetch || core_.now < next_fetch_at_ || !MayFetch()) {
    return;
  }
  std::vector<NodeId> candidates;
  std::ranges::copy_if(PeersWithFiles(), std::back_inserter(candidates), [&](NodeId node) {
    const auto offer = offers_.find(node);
    return offer != offers_.end() && offer->second.slot == core_.election.Last(node)->base &&
           offer->second.slot != writing_slot_ && IsNeeded(offer->second.slot) &&
           (!base_fetch_ || offer->second != base_fetch_->base());
  });
  if (candidates.empty()) {
    return;
  }
  if (base_fetch_) {  // Try the peers' offers round-robin.
    const auto next =
        std::ranges::find_if(candidates, [&](NodeId node) { return node > chosen_peer_; });
    chosen_peer_ = next != candidates.end() ? *next : candidates.front();
    failures_ = std::min(failures_ + 1, kMaxFetchDoublings);
  } else {  // The peers keep the newest file longest.
    chosen_peer_ = *std::ranges::max_element(candidates, {},
                                             [&](NodeId node) { return offers_.at(node).slot; });
  }
  CancelFetch();
  base_fetch_.emplace(offers_.at(chosen_peer_), core_.now);
}

void Installer::FetchWantedFile() {
  if (copy_fetch_ && !copy_fetch_->complete() && copy_fetch_->base() != wanted_) {
    CancelFetch();
  }
  if (wanted_.slot != 0 && !base_fetch_ && !copy_fetch_ && core_.now >= next_fetch_at_) {
    copy_fetch_.emplace(wanted_, core_.now);
  }
}

void Installer::RequestParts() {
  const auto ask = [&](FileFetch& fetch) {
    for (Outbound& request : fetch.MakeRequests(PeersWithFiles(), core_.ElectionTimeout(),
                                                core_.now, block_fetcher_.arrivals())) {
      core_.SendEarly(request.to, std::move(request.message));
    }
  };
  if (base_fetch_ && MayFetch()) {
    ask(*base_fetch_);
  }
  for (std::optional<FileFetch>* fetch : {&copy_fetch_, &repair_fetch_}) {
    if (*fetch && !disks_.IsExhausted() && backlog_bytes_ <= kMaxFileBacklogBytes) {
      ask(**fetch);
    }
  }
}

void Installer::FillStatus(api::ReplicaStatus* status) const {
  status->base = core_.base.slot;
  if (base_fetch_) {
    status->installs = base_fetch_->base().slot;
    status->parts = static_cast<std::uint32_t>(base_fetch_->parts());
    status->parts_here =
        static_cast<std::uint32_t>(base_fetch_->parts() - base_fetch_->missing_parts());
  }
  status->lost_parts =
      repair_fetch_ ? static_cast<std::uint32_t>(repair_fetch_->missing_parts()) : 0;
}

}  // namespace cairn::replica

#include "core/replica/transfer/install.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"
#include "core/replica/transfer/rules.h"

namespace cairn::replica {
namespace {

/// No part is requested while the driver has more bytes than this to store.
constexpr std::size_t kMostFileBacklog = 8 * 1024 * 1024;
constexpr std::size_t kMostPartsServed = kMaxNodes * FileFetch::kPartsAPeer;
/// A transfer counts as stalled after this many election timeouts without progress.
constexpr Micros kElectionsToStall = 4;
/// Each failure doubles the stall time and the pause after a failed store, up to this many times.
/// So a link that is merely slow does not make a node alternate between two files forever.
constexpr unsigned kMostSetbacks = 6;

}  // namespace

void Install::Run() {
  std::erase_if(served_, [this](const auto& served) {
    const paxos::Heartbeat* const last = core_.election.Last(served.first);
    return core_.now - served.second.at >= core_.options.base_patience ||
           (last != nullptr && last->decided > served.second.slot);
  });
  if (!busy() && wanted_.slot == 0 && core_.GreatestBase() <= core_.base.slot) {
    hindered_at_ = core_.now;
    return;
  }
  for (const auto& [node, offer] : offers_) {
    LearnIfHeld(offer);
  }
  if (fetch_ && !Helps(fetch_->base().slot)) {
    Drop();
  }
  if (!Helps(core_.GreatestBase()) || !MayFetch()) {
    hindered_at_ = core_.now;
  }
  AskForBases();
  Choose();
  CopyWanted();
  AskForParts();
}

void Install::OnBase(NodeId from, const Base& base) {
  offers_[from] = base;
  LearnIfHeld(base);
}

void Install::LearnIfHeld(const Base& base) {
  if (core_.log().Has(base.slot, base.hash)) {
    core_.acceptor.Decide(base.slot);
  }
}

void Install::OnFetchPart(NodeId from, const FetchPart& ask) {
  if (const paxos::Heartbeat* const last = core_.election.Last(from);
      last != nullptr && last->decided < ask.slot && ask.slot == core_.base.slot) {
    served_[from] = {ask.slot, core_.now};
  }
  if (core_.effects.serve_parts.size() < kMostPartsServed) {
    core_.effects.serve_parts.push_back({from, ask});
  }
}

void Install::OnPart(NodeId from, const Part& part) {
  if (disks_.HasNone()) {
    return;  // The part was requested before the disk filled up.
  }
  for (std::optional<FileFetch>* work : {&fetch_, &copy_, &mend_}) {
    if (*work) {
      (*work)->Take(from, part, core_.now, &core_.effects.file);
    }
  }
  if (mend_ && mend_->complete()) {
    mend_.reset();
  }
  AskForParts();
}

std::optional<HeldFile> Install::OnFileStored(Slot slot, BlockPtr block) {
  if (!Fetches(slot)) {
    return std::nullopt;
  }
  const FileFetch& work = fetch_ ? *fetch_ : *copy_;
  if (block == nullptr || block->slot() != slot || block->hash != work.base().hash) {
    Forget();
    begin_at_ = core_.now + (core_.ElectionTime() << setbacks_);
    setbacks_ = std::min(setbacks_ + 1, kMostSetbacks);
    return std::nullopt;
  }
  if (!work.complete()) {
    return std::nullopt;
  }
  const HeldFile file = work.file();
  if (fetch_) {
    block_ = std::move(block);
  }
  copy_.reset();
  setbacks_ = 0;
  return file;
}

void Install::NoteDamagedBase(checkpoint::IndexPtr index, std::span<const std::size_t> parts) {
  if (parts.empty() || index->slot() != core_.base.slot) {
    return;
  }
  if (mend_) {
    mend_->Add(parts);
  } else {
    mend_.emplace(core_.base, std::move(index), parts, core_.now);
  }
}

void Install::Forget() {
  offers_.clear();
  Drop();
}

void Install::Drop() {
  if (fetch_ || copy_) {
    core_.effects.file.push_back({FileStep::Kind::kDrop});
  }
  fetch_.reset();
  copy_.reset();
  block_ = nullptr;
}

bool Install::LookAgain() {
  const Base& base = fetch_->base();
  LearnIfHeld(base);
  const paxos::Log& log = core_.log();
  const bool contradicts =
      base.slot >= log.first() && base.slot <= log.decided() && !log.Has(base.slot, base.hash);
  if (contradicts || !Helps(base.slot)) {
    Forget();
    return false;
  }
  return true;
}

void Install::AddBase(LedgerWrite* write) const {
  const Base& base = fetch_->base();
  const paxos::Log& log = core_.log();
  const bool is_in_memory = base.slot >= log.first() && base.slot <= log.tip();
  std::optional<LedgerWrite> install =
      WriteOfInstall(std::move(*write), {block_, base.digest, base.version},
                     is_in_memory ? std::optional(log.At(base.slot)->hash) : std::nullopt);
  CAIRN_CHECK(install.has_value(), "LookAgain refuses a base that contradicts a decided block");
  *write = *std::move(install);
}

bool Install::Helps(Slot slot) const {
  const Slot lost = learner_.last_lost();
  return slot > core_.base.slot &&
         (slot > core_.log().decided() || (lost != 0 && lost <= slot) || mend_);
}

bool Install::Needs(Slot slot) const {
  const Slot next = core_.log().decided() + 1;
  const Slot lost = learner_.last_lost();
  // A leader that lacks a decided block has been deposed, and will soon find out.
  const bool for_log =
      slot >= next && !core_.leader && (!SomePeerHas(next) || IsStalled(learner_.decided_at()));
  const bool for_hole =
      lost != 0 && lost <= slot && (!SomePeerHas(lost) || IsStalled(learner_.restored_at()));
  return Helps(slot) && (for_log || for_hole || (mend_ && IsStalled(mend_->progress_at())));
}

bool Install::SomePeerHas(Slot slot) const {
  return std::ranges::any_of(core_.election.peers(), [&](NodeId node) {
    const paxos::Heartbeat* const last = core_.election.Last(node);
    return core_.election.Linked(node, core_.now) && last->base <= slot && last->decided >= slot;
  });
}

bool Install::IsStalled(Micros progress_at) const {
  return core_.now -
             learner_.arrivals().Since(Arrivals::kAnyPeer, std::max(progress_at, hindered_at_)) >
         (kElectionsToStall * core_.ElectionTime() << setbacks_);
}

std::vector<NodeId> Install::Holders() const {
  std::vector<NodeId> holders;
  std::ranges::copy_if(core_.election.peers(), std::back_inserter(holders), [&](NodeId node) {
    const paxos::Heartbeat* const last = core_.election.Last(node);
    return core_.election.Linked(node, core_.now) &&
           (last->base != 0 || (copy_ && last->version >= kThirdVersion));
  });
  return holders;
}

bool Install::MayFetch() const { return disks_.MayTake() && backlog_ <= kMostFileBacklog; }

void Install::AskForBases() {
  if (core_.now < ask_at_) {
    return;
  }
  for (const NodeId node : Holders()) {
    const Slot slot = core_.election.Last(node)->base;
    const auto offer = offers_.find(node);
    if (Helps(slot) && (offer == offers_.end() || offer->second.slot != slot)) {
      ask_at_ = core_.now + core_.AtLeast(core_.options.timing.heartbeat);
      core_.Send(node, paxos::Fetch{1, 1});
    }
  }
}

bool Install::IsPrunedEverywhere(const FileFetch& fetch) const {
  return core_.now - fetch.progress_at() > kElectionsToStall * core_.ElectionTime() &&
         std::ranges::all_of(Holders(), [&](NodeId node) {
           return core_.election.Last(node)->base > fetch.base().slot;
         });
}

void Install::Choose() {
  const bool stays = fetch_ && (fetch_->complete() ||
                                !(IsStalled(fetch_->progress_at()) || IsPrunedEverywhere(*fetch_)));
  if (stays || core_.now < begin_at_ || !MayFetch()) {
    return;
  }
  std::vector<NodeId> able;
  std::ranges::copy_if(Holders(), std::back_inserter(able), [&](NodeId node) {
    const auto offer = offers_.find(node);
    return offer != offers_.end() && offer->second.slot == core_.election.Last(node)->base &&
           offer->second.slot != avoided_ && Needs(offer->second.slot) &&
           (!fetch_ || offer->second != fetch_->base());
  });
  if (able.empty()) {
    return;
  }
  if (fetch_) {  // Try the peers' offers round-robin.
    const auto next = std::ranges::find_if(able, [&](NodeId node) { return node > chosen_; });
    chosen_ = next != able.end() ? *next : able.front();
    setbacks_ = std::min(setbacks_ + 1, kMostSetbacks);
  } else {  // The peers keep the newest file longest.
    chosen_ =
        *std::ranges::max_element(able, {}, [&](NodeId node) { return offers_.at(node).slot; });
  }
  Drop();
  fetch_.emplace(offers_.at(chosen_), core_.now);
}

void Install::CopyWanted() {
  if (copy_ && !copy_->complete() && copy_->base() != wanted_) {
    Drop();
  }
  if (wanted_.slot != 0 && !fetch_ && !copy_ && core_.now >= begin_at_) {
    copy_.emplace(wanted_, core_.now);
  }
}

void Install::AskForParts() {
  const auto ask = [&](FileFetch& work) {
    for (Outbound& question :
         work.Ask(Holders(), core_.ElectionTime(), core_.now, learner_.arrivals())) {
      core_.SendEarly(question.to, std::move(question.message));
    }
  };
  if (fetch_ && MayFetch()) {
    ask(*fetch_);
  }
  for (std::optional<FileFetch>* work : {&copy_, &mend_}) {
    if (*work && !disks_.HasNone() && backlog_ <= kMostFileBacklog) {
      ask(**work);
    }
  }
}

void Install::Report(api::ReplicaStatus* status) const {
  status->base = core_.base.slot;
  if (fetch_) {
    status->installs = fetch_->base().slot;
    status->parts = static_cast<std::uint32_t>(fetch_->parts());
    status->parts_here = static_cast<std::uint32_t>(fetch_->parts() - fetch_->missing());
  }
  status->lost_parts = mend_ ? static_cast<std::uint32_t>(mend_->missing()) : 0;
}

}  // namespace cairn::replica

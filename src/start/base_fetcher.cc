#include "start/base_fetcher.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "checkpoint/contents.h"
#include "system/clock.h"

namespace cairn::start {
namespace {

/// A file of which no part has arrived for so long gives way to a later one.
constexpr Micros kFileStandsStill = 2 * kSecond;
constexpr Micros kAskForBasesEvery = kSecond / 2;

/// The hash of the ledger's block at the slot, if it has the block or a hole ends there.
std::optional<Hash> KnownHashAt(const storage::Ledger& ledger, Slot slot) {
  const std::vector<replica::Hole> holes = ledger.holes();
  if (const replica::Hole* const hole = storage::HoleAt(holes, slot)) {
    return hole->last == slot ? std::optional(hole->hash) : std::nullopt;
  }
  const Result<BlockPtr> block = ledger.Read(slot);
  return block.ok() ? std::optional(block.value()->hash) : std::nullopt;
}

/// Integrity if the durable file at `slot` has another block 1 than this node's cluster.
Status CheckSameCluster(const storage::DataDirectory& directory, Slot slot, const Hash& digest) {
  const auto file = storage::CheckpointFile::Open(directory.path(), slot, digest);
  const Result<BlockPtr> first =
      file.ok() ? checkpoint::ReadBlock(file.value()->reader(), 1) : file.status();
  const Hash formed = directory.identity().formed.value_or(Hash{});
  return !first.ok() || formed.IsZero() || first.value()->hash == formed
             ? first.status()
             : Status::Integrity("the other nodes belong to another cluster than " +
                                 directory.path() + ": compare the cluster files");
}

}  // namespace

BaseFetcher::BaseFetcher(FetchLinks* links, const storage::DataDirectory* directory,
                         storage::Ledger* ledger)
    : links_(links), directory_(directory), ledger_(ledger), store_(directory->path()) {}

void BaseFetcher::RepairOwn(const Result<std::shared_ptr<storage::CheckpointFile>>& opened) {
  if (opened.ok()) {
    own_ = opened.value();
    FetchDamagedParts();
  } else {
    lacks_index_ = opened.status().code() == Code::kIntegrity;
    fetch_.emplace(replica::Base{ledger_->base(), {}, ledger_->base_digest(), ledger_->version()},
                   system::MonotonicNow());
  }
}

void BaseFetcher::FetchDamagedParts() {
  const checkpoint::IndexPtr& index = own_->index();
  const std::vector<std::size_t> parts = own_->damaged();
  links_->Offer(own_);
  fetch_.emplace(replica::Base{index->slot(), {}, index->digest(), index->version()}, index, parts,
                 system::MonotonicNow());
  done_ = parts.empty();
}

void BaseFetcher::SeekAbove(Slot slot) {
  const Micros now = system::MonotonicNow();
  if (fetched_ || (fetch_ && now - fetch_->progress_at() < kFileStandsStill)) {
    return;
  }
  if (now >= ask_at_) {
    ask_at_ = now + kAskForBasesEvery;
    for (const NodeId peer : links_->peers()) {
      links_->Send({peer, paxos::Fetch{1, 1, false}});
    }
  }
  // An offer is used once, so that a peer that has gone does not hide the bases of the others.
  const replica::Base* latest = nullptr;
  for (const auto& [node, base] : offers_) {
    const bool helps = base.slot > std::max(slot, ledger_->base()) &&
                       base.version <= kNewestVersion && (!fetch_ || base != fetch_->base());
    latest = helps && (latest == nullptr || base.slot > latest->slot) ? &base : latest;
  }
  if (latest != nullptr) {
    lacks_index_ = false;
    steps_.clear();
    fetch_.emplace(*latest, now);
    offers_.clear();
  }
}

void BaseFetcher::Take(const replica::Inbound& message) {
  if (const auto* base = std::get_if<replica::Base>(&message.message)) {
    offers_[message.from] = *base;
  } else if (const auto* part = std::get_if<replica::Part>(&message.message); part && fetch_) {
    fetch_->Take(message.from, *part, system::MonotonicNow(), &steps_);
  }
}

Status BaseFetcher::Work() {
  for (const replica::FileStep& step : std::exchange(steps_, {})) {
    links_->NoteProgress();
    if (step.kind == replica::FileStep::Kind::kBegin && std::exchange(lacks_index_, false)) {
      return MendIndex(step.index);
    }
    if (Status stored = Store(step); !stored.ok()) {
      return stored;
    }
  }
  if (fetched_) {
    return Commit(fetched_);
  }
  if (fetch_) {
    for (const replica::Outbound& question :
         fetch_->Ask(links_->peers(), FetchLinks::kPatience, system::MonotonicNow())) {
      links_->Send(question);
    }
  }
  return Status::Ok();
}

Status BaseFetcher::Store(const replica::FileStep& step) {
  if (step.kind == replica::FileStep::Kind::kMend) {
    Status replaced = own_->ReplacePart(step.part, step.bytes);
    done_ = own_->damaged().empty();
    return replaced;
  }
  const Result<BlockPtr> block = store_.Store(step);
  if (block.ok() && block.value() != nullptr) {
    done_ = block.value()->slot() == ledger_->base();
    fetched_ = done_ ? nullptr : block.value();
  }
  return block.status();
}

Status BaseFetcher::MendIndex(const checkpoint::IndexPtr& index) {
  auto file = storage::CheckpointFile::Mend(directory_->path(), index);
  if (!file.ok()) {
    return file.status();
  }
  own_ = std::move(file).value();
  if (Status verified = own_->Verify(); !verified.ok() && own_->damaged().empty()) {
    return verified;
  }
  FetchDamagedParts();
  return Status::Ok();
}

Status BaseFetcher::Commit(const BlockPtr& block) {
  const replica::Base& base = fetch_->base();
  replica::LedgerWrite write{.needed = true,
                             .head = ledger_->head(),
                             .blocks = {},
                             .repaired = {},
                             .base = replica::NewBase{block, base.digest, base.version}};
  const bool differs = KnownHashAt(*ledger_, base.slot).value_or(block->hash) != block->hash;
  if (base.slot > write.head.decided) {
    if (links_->IsAccused()) {
      return Status::
          Ok();  // R7: a commit that counts would hide that this directory is an old copy.
    }
    write.head.decided = base.slot;
    write.head.tip = differs ? base.slot : std::max(write.head.tip, base.slot);
  } else if (differs) {
    return Status::Integrity(fmt::format(
        "the other nodes know another block as decided at slot {} than {} does: move that "
        "directory away, and start this node with an empty one",
        base.slot, directory_->path()));
  }
  if (Status same = CheckSameCluster(*directory_, base.slot, base.digest); !same.ok()) {
    return same;
  }
  ledger_->Commit(write);
  done_ = true;
  return Status::Ok();
}

std::string BaseFetcher::Progress() const {
  CAIRN_CHECK(fetch_.has_value(), "a file is being fetched");
  return fetch_->parts() == 0 ? fmt::format("waiting for the index of the checkpoint of slot {}",
                                            fetch_->base().slot)
                              : fmt::format("has {} of {} parts of the checkpoint of slot {}",
                                            fetch_->parts() - fetch_->missing(), fetch_->parts(),
                                            fetch_->base().slot);
}

}  // namespace cairn::start

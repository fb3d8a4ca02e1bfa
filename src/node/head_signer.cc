#include "node/head_signer.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/log_context.h"
#include "core/chain/head.h"
#include "storage/directory/signing_seed.h"
#include "storage/files/quarantine.h"

namespace cairn::node {
namespace {

/// Checking this many files takes a few milliseconds at most.
constexpr int kStoredHeadsATick = 16;

}  // namespace

std::vector<replica::Outbound> HeadSigner::Work(const replica::Effects& effects) {
  storage::HistoryStore& history = *memory_->history;
  for (const replica::AppliedBlock& block : effects.applied) {
    history.Add(block.slot, block.hash);
  }
  for (const replica::HeadToKeep& head : effects.keep) {
    if (const Status kept = history.KeepHead(head.size, head.note); !kept.ok()) {
      spdlog::warn("a signed head is kept in memory only: {}", kept.message());
      unstored_.push_back(head);
      replica_->heads().SetUnstored(true);
    }
  }
  std::vector<replica::Outbound> signatures;
  for (const replica::SignHead& wanted : effects.sign) {
    const std::optional<Hash> root = history.RootAt(wanted.size);
    if (!root) {
      continue;  // The history is still being built. The requester will retry.
    }
    const chain::Head head{wanted.origin, wanted.size, *root};
    const replica::Cosigned cosigned{
        wanted.size, *root, chain::Cosign(head, memory_->seed, system::WallNow() / kSecond)};
    if (wanted.to == memory_->directory.identity().node) {
      replica_->heads().TakeSignature(cosigned, chain::LogLineOf(head, memory_->seed));
    } else {
      signatures.push_back({wanted.to, cosigned});
    }
  }
  return signatures;
}

void HeadSigner::StoreAgain() {
  const Micros now = system::MonotonicNow();
  if (unstored_.empty() || now < store_at_) {
    return;
  }
  if (memory_->history->KeepHead(unstored_.back().size, unstored_.back().note).ok()) {
    unstored_.pop_back();
    replica_->heads().SetUnstored(!unstored_.empty());
  } else {
    store_at_ = now + kSecond;
  }
}

void HeadSigner::CheckStoredHeads() {
  if (!unchecked_) {
    const Result<std::vector<Slot>> sizes = memory_->history->KeptSizes();
    if (!sizes.ok()) {
      return;
    }
    unchecked_.emplace(sizes->begin(), sizes->end());
  }
  // A head can be checked once the node has applied the blocks that name its signers.
  const Slot known = replica_->heads().lists().empty() ? 0 : memory_->machine->applied() + 1;
  for (int i = 0; i < kStoredHeadsATick && !unchecked_->empty() && unchecked_->front() <= known;
       ++i) {
    if (const Status repaired = RepairStoredHead(unchecked_->front()); !repaired.ok()) {
      spdlog::warn("can't check or repair a signed head until the next start: {}",
                   repaired.message());
    }
    unchecked_->pop_front();
  }
}

Status HeadSigner::RepairStoredHead(Slot size) {
  const storage::HistoryStore& history = *memory_->history;
  const replica::Succession& succession = replica_->heads().succession();
  const auto kept =
      std::ranges::lower_bound(succession.kept(), size, {}, &replica::HeadToKeep::size);
  const bool is_kept = kept != succession.kept().end() && kept->size == size;
  const Result<std::string> stored = history.ReadHead(size);
  if (!stored.ok() || (is_kept && kept->note == stored.value())) {
    return stored.status();
  }
  if (const auto head = succession.HeadIfIntact(stored.value()); head && head->size == size) {
    return Status::Ok();
  }
  const Result<std::string> copy = storage::KeepInQuarantine(
      memory_->directory.path(), "head-" + std::to_string(size), stored.value());
  CAIRN_RETURN_IF_ERROR(copy.status());
  spdlog::warn(
      "the signed head of {} blocks is damaged, and is moved to {}; {}", size, copy.value(),
      is_kept ? "its valid signatures are kept" : "the node fetches it again if proofs need it");
  return is_kept ? history.KeepHead(size, kept->note) : history.DeleteHead(size);
}

void HeadSigner::SayWhoIsTheCluster() {
  StoreAgain();
  if (replica_->IsRemovalDone() && !std::exchange(is_key_retired_, true)) {
    if (const Status deleted = storage::DeleteSigningSeed(memory_->directory); deleted.ok()) {
      spdlog::info("has deleted its signing key, because its removal is done");
    } else {
      spdlog::warn("is removed, so delete `key` and `key.copy` by hand: {}", deleted.message());
    }
  }
  replica::Heads& heads = replica_->heads();
  storage::Ledger& ledger = *memory_->ledger;
  if (heads.missing() != 0 && storage::HoleAt(ledger.holes(), heads.missing()) == nullptr) {
    heads.KnowSigners(replica::ReadSigners(memory_->machine->signers().last, [&](Slot slot) {
      const Result<BlockPtr> block = ledger.Read(slot);
      return block.ok() ? block.value() : nullptr;
    }));
  }
  CheckStoredHeads();
  if (heads.ProofsAreLong() != long_proofs_) {
    long_proofs_ = heads.ProofsAreLong();
    if (long_proofs_) {
      spdlog::warn(heads.LongProofsWarning());
    } else if (heads.missing() == 0) {
      spdlog::info(
          "new proofs are short again; `cairn key recover` prints the value that offline verifiers "
          "need");
    }
  }
  if (heads.lost() != lost_proofs_) {
    lost_proofs_ = heads.lost();
    if (lost_proofs_) {
      const system::LogPeer about{OnlyNode(lost_proofs_->other), OnlyNode(lost_proofs_->silent)};
      spdlog::error(api::Describe(*lost_proofs_));
    }
  }
  if (cluster_key_ != heads.origin()) {
    cluster_key_ = heads.origin();
    const system::LogEmphasis dim(system::Emphasis::kDim);
    spdlog::info("the cluster key is {}: anyone who has it can verify proofs", cluster_key_);
  }
  const auto& mismatches = replica_->statements().mismatches();
  std::erase_if(mismatches_,
                [&](const auto& logged) { return !mismatches.contains(logged.first); });
  for (const auto& [node, mismatch] : mismatches) {
    if (mismatches_.emplace(node, mismatch.is_outvoted).second) {
      const system::LogPeer about{node};
      spdlog::error("THE STATES DIFFER: {}", mismatch.message);
    }
  }
  if (forks_ < heads.forks().size()) {
    forks_ = heads.forks().size();
    for (const auto& [node, words] : heads.forks()) {
      const system::LogPeer about{node};
      spdlog::error("THE HISTORY FORKS: {}", words);
    }
  }
}

void HeadSigner::ListNotes(api::StatusReport* report) const {
  const replica::Heads& heads = replica_->heads();
  for (const auto& [node, words] : heads.forks()) {
    report->AddNote(api::NoteCode::kDivergence, "THE HISTORY FORKS: " + words);
  }
  for (const auto& [node, mismatch] : replica_->statements().mismatches()) {
    if (mismatch.is_repaired) {
      report->notes.push_back("node " + std::to_string(node) +
                              " had a wrong state and agrees again; check its memory and disk");
    } else {
      report->AddNote(api::NoteCode::kDivergence, "THE STATES DIFFER: " + mismatch.message);
    }
  }
  if (heads.lost()) {
    report->AddNote(api::NoteCode::kLostProofs, api::Describe(*heads.lost()));
  }
  if (heads.ProofsAreLong()) {
    report->notes.push_back(heads.LongProofsWarning());
  }
}

}  // namespace cairn::node

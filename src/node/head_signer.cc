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
constexpr int kHeadChecksPerTick = 16;

}  // namespace

std::vector<replica::Outbound> HeadSigner::HandleEffects(const replica::Effects& effects) {
  storage::HistoryStore& history = *durable_->history;
  for (const replica::AppliedBlock& block : effects.applied) {
    history.Add(block.slot, block.hash);
  }
  for (const replica::HeadToKeep& head : effects.keep) {
    if (const Status kept = history.KeepHead(head.size, head.note); !kept.ok()) {
      spdlog::warn("a signed head is kept in memory only: {}", kept.message());
      unstored_heads_.push_back(head);
      replica_->heads().SetStorePending(true);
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
        wanted.size, *root, chain::Cosign(head, durable_->seed, system::WallNow() / kSecond)};
    if (wanted.to == durable_->directory.identity().node) {
      replica_->heads().OnOwnSignature(cosigned, chain::MakeLogSignatureLine(head, durable_->seed));
    } else {
      signatures.push_back({wanted.to, cosigned});
    }
  }
  return signatures;
}

void HeadSigner::RetryUnstoredHeads() {
  const Micros now = system::MonotonicNow();
  if (unstored_heads_.empty() || now < retry_at_) {
    return;
  }
  if (durable_->history->KeepHead(unstored_heads_.back().size, unstored_heads_.back().note).ok()) {
    unstored_heads_.pop_back();
    replica_->heads().SetStorePending(!unstored_heads_.empty());
  } else {
    retry_at_ = now + kSecond;
  }
}

void HeadSigner::CheckStoredHeads() {
  if (!unchecked_heads_) {
    const Result<std::vector<Slot>> sizes = durable_->history->KeptHeadSizes();
    if (!sizes.ok()) {
      return;
    }
    unchecked_heads_.emplace(sizes->begin(), sizes->end());
  }
  // A head can be checked once the node has applied the blocks that name its signers.
  const Slot known =
      replica_->heads().signer_lists().empty() ? 0 : durable_->machine->applied() + 1;
  for (int i = 0;
       i < kHeadChecksPerTick && !unchecked_heads_->empty() && unchecked_heads_->front() <= known;
       ++i) {
    if (const Status repaired = RepairStoredHead(unchecked_heads_->front()); !repaired.ok()) {
      spdlog::warn("can't check or repair a signed head until the next start: {}",
                   repaired.message());
    }
    unchecked_heads_->pop_front();
  }
}

Status HeadSigner::RepairStoredHead(Slot size) {
  const storage::HistoryStore& history = *durable_->history;
  const replica::SignerHistory& succession = replica_->heads().signer_history();
  const auto kept =
      std::ranges::lower_bound(succession.kept_heads(), size, {}, &replica::HeadToKeep::size);
  const bool is_kept = kept != succession.kept_heads().end() && kept->size == size;
  const Result<std::string> stored = history.ReadHead(size);
  if (!stored.ok() || (is_kept && kept->note == stored.value())) {
    return stored.status();
  }
  if (const auto head = succession.VerifyHead(stored.value()); head && head->size == size) {
    return Status::Ok();
  }
  const Result<std::string> copy = storage::WriteToQuarantine(
      durable_->directory.path(), "head-" + std::to_string(size), stored.value());
  CAIRN_RETURN_IF_ERROR(copy.status());
  spdlog::warn(
      "the signed head of {} blocks is damaged, and is moved to {}; {}", size, copy.value(),
      is_kept ? "its valid signatures are kept" : "the node fetches it again if proofs need it");
  return is_kept ? history.KeepHead(size, kept->note) : history.DeleteHead(size);
}

void HeadSigner::Tick() {
  RetryUnstoredHeads();
  if (replica_->IsRemovalDone() && !std::exchange(is_key_retired_, true)) {
    if (const Status deleted = storage::DeleteSigningSeed(durable_->directory); deleted.ok()) {
      spdlog::info("has deleted its signing key, because its removal is done");
    } else {
      spdlog::warn("is removed, so delete `key` and `key.copy` by hand: {}", deleted.message());
    }
  }
  replica::Heads& heads = replica_->heads();
  storage::Ledger& ledger = *durable_->ledger;
  if (heads.unreadable_slot() != 0 &&
      storage::HoleAt(ledger.holes(), heads.unreadable_slot()) == nullptr) {
    heads.SetSigners(replica::ReadSigners(durable_->machine->signers().last_slot, [&](Slot slot) {
      const Result<BlockPtr> block = ledger.Read(slot);
      return block.ok() ? block.value() : nullptr;
    }));
  }
  CheckStoredHeads();
  if (heads.AreProofsLong() != logged_long_proofs_) {
    logged_long_proofs_ = heads.AreProofsLong();
    if (logged_long_proofs_) {
      spdlog::warn(heads.LongProofsWarning());
    } else if (heads.unreadable_slot() == 0) {
      spdlog::info(
          "new proofs are short again; `cairn key recover` prints the value that offline verifiers "
          "need");
    }
  }
  if (heads.lost_proofs() != logged_lost_proofs_) {
    logged_lost_proofs_ = heads.lost_proofs();
    if (logged_lost_proofs_) {
      const system::ScopedLogPeers log_peer{OnlyNode(logged_lost_proofs_->other_key),
                                            OnlyNode(logged_lost_proofs_->unknown_key)};
      spdlog::error(api::Describe(*logged_lost_proofs_));
    }
  }
  if (logged_cluster_key_ != heads.origin()) {
    logged_cluster_key_ = heads.origin();
    const system::ScopedLogEmphasis dim(system::Emphasis::kDim);
    spdlog::info("the cluster key is {}: anyone who has it can verify proofs", logged_cluster_key_);
  }
  const auto& mismatches = replica_->statements().mismatches();
  std::erase_if(logged_mismatches_,
                [&](const auto& logged) { return !mismatches.contains(logged.first); });
  for (const auto& [node, mismatch] : mismatches) {
    if (logged_mismatches_.emplace(node, mismatch.is_outvoted).second) {
      const system::ScopedLogPeers log_peer{node};
      spdlog::error("THE STATES DIFFER: {}", mismatch.message);
    }
  }
  if (logged_forks_ < heads.forks().size()) {
    logged_forks_ = heads.forks().size();
    for (const auto& [node, message] : heads.forks()) {
      const system::ScopedLogPeers log_peer{node};
      spdlog::error("THE HISTORY FORKS: {}", message);
    }
  }
}

void HeadSigner::AddNotes(api::StatusReport* report) const {
  const replica::Heads& heads = replica_->heads();
  for (const auto& [node, message] : heads.forks()) {
    report->AddNote(api::NoteCode::kDivergence, "THE HISTORY FORKS: " + message);
  }
  for (const auto& [node, mismatch] : replica_->statements().mismatches()) {
    if (mismatch.is_repaired) {
      report->notes.push_back("node " + std::to_string(node) +
                              " had a wrong state and agrees again; check its memory and disk");
    } else {
      report->AddNote(api::NoteCode::kDivergence, "THE STATES DIFFER: " + mismatch.message);
    }
  }
  if (heads.lost_proofs()) {
    report->AddNote(api::NoteCode::kLostProofs, api::Describe(*heads.lost_proofs()));
  }
  if (heads.AreProofsLong()) {
    report->notes.push_back(heads.LongProofsWarning());
  }
}

}  // namespace cairn::node

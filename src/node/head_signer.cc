#include "node/head_signer.h"

#include <spdlog/spdlog.h>

#include "chain/head.h"
#include "system/clock.h"

namespace cairn::node {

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
      continue;  // the history is still being made: the node that wants a signature asks again
    }
    const chain::Head head{wanted.origin, wanted.size, *root};
    const replica::Cosigned cosigned{
        wanted.size, *root, chain::Cosign(head, memory_->seed, system::WallNow() / kSecond)};
    if (wanted.to == memory_->directory.identity().node) {
      replica_->TakeSignature(cosigned, chain::LogLineOf(head, memory_->seed));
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

void HeadSigner::SayWhoIsTheCluster() {
  StoreAgain();
  replica::Heads& heads = replica_->heads();
  storage::Ledger& ledger = *memory_->ledger;
  if (heads.missing() != 0 && storage::HoleAt(ledger.holes(), heads.missing()) == nullptr) {
    heads.KnowSigners(replica::ReadSigners(memory_->machine->signers().last, [&](Slot slot) {
      const Result<BlockPtr> block = ledger.Read(slot);
      return block.ok() ? block.value() : nullptr;
    }));
  }
  if (heads.lost() != lost_proofs_) {
    lost_proofs_ = heads.lost();
    if (lost_proofs_) {
      spdlog::error(api::Describe(*lost_proofs_));
    }
  }
  if (cluster_key_ != heads.origin()) {
    cluster_key_ = heads.origin();
    spdlog::info("the cluster key is {}: anyone who has it can verify proofs", cluster_key_);
  }
  if (forks_ < heads.forks().size()) {
    forks_ = heads.forks().size();
    for (const auto& [node, words] : heads.forks()) {
      spdlog::error("THE HISTORY FORKS: {}", words);
    }
  }
}

}  // namespace cairn::node

#pragma once
// A chain whose signers come and go. A key has a name such as "2" or "2b", whose first digit is its node.
// The keys "1", "2" and "3" sign from slot 2 on.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/chain/block_format.h"
#include "core/chain/head.h"
#include "core/chain/proof_check.h"
#include "core/chain/proof_maker.h"
#include "tests/unit/core/chain/history_levels.h"
#include "tests/unit/core/chain/signing.h"

namespace cairn::chain {

class RegroupStage {
 public:
  using KeyNames = std::vector<std::string>;

  RegroupStage() {
    Add(MakeGenesis({"stage", {1, 2, 3}, 100}));
    Put();
    Name(MakeIdentifyRequest(0, Named({"1", "2", "3"})));
    archive_.history = MakeSubtreeRootFn(history_.Read());
  }
  RegroupStage(const RegroupStage&) = delete;
  RegroupStage& operator=(const RegroupStage&) = delete;

  static Signers Named(const KeyNames& keys) {
    Signers signers;
    for (const std::string& key : keys) {
      signers[static_cast<NodeId>(key.front() - '0')] = {7, DerivePublicKey(SeedOf(key))};
    }
    return signers;
  }

  void Put() { Append({7, size(), 1, 0, Op::kPut, "key", "value"}); }
  void Rekey(const std::string& key) { Name(MakeIdentifyRequest(list_.last_slot, Named({key}))); }
  void Regroup(const KeyNames& all) { Name(MakeRegroupRequest(list_.last_slot, Named(all))); }
  void Recover(const KeyNames& all) { Name(MakeRecoveryRequest(list_, Named(all))); }
  void Renew() { Name(MakeRenewalRequest(list_)); }
  /// Gives the nodes 1, 2 and 3 new keys in turn, and keeps a head after each. Updates `keys`, which has
  /// their current keys.
  void RotateKeys(std::size_t changes, KeyNames* keys) {
    for (std::size_t i = 0; i < changes; ++i) {
      std::string& key = keys->at(i % 3);
      key = key.front() + ("-" + std::to_string(size()));
      Rekey(key);
      Keep(*keys);
    }
  }
  /// Keeps the head of all blocks so far.
  void Keep(const KeyNames& keys) { archive_.heads.push_back(SignedBy(keys)); }
  /// Leaves "1b", "4" and "5", by six lists at the slots 3 to 8, and then a put.
  void ReplaceAll() {
    const std::vector<std::pair<KeyNames, KeyNames>> steps = {
        {{"1", "2", "3", "4"}, {"1", "2", "4"}},   {{"2", "3", "4"}, {"2", "3", "4"}},
        {{"2", "3", "4", "5"}, {"3", "4", "5"}},   {{"3", "4", "5"}, {"3", "4", "5"}},
        {{"1b", "3", "4", "5"}, {"1b", "4", "5"}}, {{"1b", "4", "5"}, {"1b", "4", "5"}}};
    for (const auto& [all, signing] : steps) {
      Regroup(all);
      Keep(signing);
    }
    Put();
  }

  /// The note of the head of all blocks so far.
  [[nodiscard]] std::string SignedBy(const KeyNames& keys) const {
    const Head head{origin(), size(), history_.roots.back()};
    Note note{FormatHead(head), {}};
    for (const std::string& key : keys) {
      const Signers one = Named({key});
      const auto& [node, signer] = *one.begin();
      note.signatures.push_back(MakeCosignatureLine(MakeVerifier(origin(), node, signer.key),
                                                    Cosign(head, SeedOf(key), 100)));
    }
    return FormatNote(note);
  }
  /// The proof of that head, which shows the root at the size `older`.
  [[nodiscard]] Proof HeadProof(const KeyNames& keys, Slot older = 0) const {
    return ProveHead(archive_, *blocks_.back(), older, SignedBy(keys)).value();
  }

  [[nodiscard]] Slot size() const { return blocks_.size(); }
  [[nodiscard]] const BlockPtr& At(Slot slot) const { return blocks_.at(slot); }
  [[nodiscard]] const ProofSource& archive() const { return archive_; }
  [[nodiscard]] const SignerList& list() const { return list_; }
  [[nodiscard]] std::string origin() const { return MakeOrigin(At(2)->hash); }
  [[nodiscard]] TrustAnchors trusted() const { return {origin(), {}}; }

 private:
  void Add(BlockPtr block) {
    history_.Append(block->hash);
    blocks_.push_back(std::move(block));
  }
  void Append(const Request& request) {
    Add(Seal(size(), blocks_.back()->hash, 1000 + size(), {request}));
  }
  void Name(const Request& request) {
    list_ = SignersAfter(list_, size(), request.value).value();
    Append(request);
    archive_.key_changes.push_back(blocks_.back());
  }

  std::vector<BlockPtr> blocks_;
  History history_;
  ProofSource archive_;
  SignerList list_;
};

/// Returns the archive from which releases up to 0.6.0 made proofs for clients of 0.2. Such a proof ends its
/// steps before the first list of version 3, and must stay verifiable.
inline ProofSource BeforeRegrouping(ProofSource archive) {
  const auto first = std::ranges::find_if(archive.key_changes, [](const BlockPtr& block) {
    return std::ranges::any_of(block->requests, IsRegroupRequest);
  });
  archive.key_changes.erase(first, archive.key_changes.end());
  return archive;
}

}  // namespace cairn::chain

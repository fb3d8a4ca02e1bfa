#pragma once
// A cluster's chain of 100 blocks, with all that a node keeps to prove it. Nodes 1-5 sign from slot
// 2 on. Node 3 has a new key at slot 40, node 1 at 60, node 2 at 61: then no majority of the first
// keys is left. At slot 90 an operator gives all of them new keys.

#include <map>
#include <string>
#include <vector>

#include "api/transaction_format.h"
#include "core/chain/block_format.h"
#include "core/chain/head.h"
#include "core/chain/proof_check.h"
#include "core/chain/proof_maker.h"
#include "tests/unit/core/chain/history_levels.h"
#include "tests/unit/core/chain/signing.h"

namespace cairn::chain {

class ProofStage {
 public:
  static constexpr Slot kFirst = 2;
  static constexpr Slot kTransaction = 21;
  static constexpr Slot kRecovery = 90;

  /// `value`: of the puts behind slot 20. Another one makes another history of the same cluster.
  explicit ProofStage(const std::string& value = "value") {
    Append({{7, 1, 1, 0, Op::kPut, "genesis", "stands for the first block"}});
    Append({{7, 2, 1, 0, Op::kPut, "form", "stands for the second"}});
    Identify({{1, "1"}, {2, "2"}, {3, "3"}, {4, "4"}, {5, "5"}});
    origin_ = MakeOrigin(blocks_.back()->hash);
    for (Slot slot = kFirst + 1; slot < 100; ++slot) {
      if (const auto change = kChanges.find(slot); change != kChanges.end()) {
        const std::map<NodeId, std::string> before = names_;
        Identify(change->second);
        if (slot != kRecovery) {
          archive_.heads.push_back(Note(slot + 1, before));
        }
      } else if (slot == kTransaction) {
        Append({{7, slot, 1, 0, Op::kTxn, "",
                 api::EncodeTransaction({.compares = {api::ValueIs("color", "green")},
                                         .then = {api::TxnPut{.key = "color", .value = "red"}}})}});
      } else {
        std::vector<Request> requests;
        for (Slot i = 0; i <= slot % 7; ++i) {
          requests.push_back(
              {7, slot, 1, 0, Op::kPut, "key " + std::to_string(i), slot > 20 ? value : "value"});
        }
        Append(std::move(requests));
      }
    }
    archive_.history = MakeSubtreeRootFn(history_.Read());
  }

  [[nodiscard]] const ProofSource& archive() const { return archive_; }
  [[nodiscard]] const Block& At(Slot slot) const { return *blocks_[slot]; }
  [[nodiscard]] const Hash& RootAt(std::uint64_t size) const { return history_.roots[size]; }
  [[nodiscard]] TrustAnchors trusted() const { return {origin_, {}}; }
  [[nodiscard]] TrustAnchors WithRecovery() const {
    return {origin_, {{kRecovery, blocks_[kRecovery]->hash}}};
  }

  /// The head of `size` blocks, signed by these nodes with the keys that they had then.
  [[nodiscard]] std::string HeadOf(std::uint64_t size, const std::vector<NodeId>& nodes) const {
    std::map<NodeId, std::string> names;
    for (const NodeId node : nodes) {
      for (const auto& [slot, changed] : kChanges) {
        if (slot < size && changed.contains(node)) {
          names[node] = changed.at(node);
        }
      }
      names.try_emplace(node, std::to_string(node));
    }
    return Note(size, names);
  }

  /// Returns the proof with the statement, signed by these nodes with their first keys.
  [[nodiscard]] static Proof WithSigned(Proof proof, const Statement& statement,
                                        const std::vector<NodeId>& nodes) {
    SignedStatement& stated = proof.statement.emplace(SignedStatement{EncodeStatement(statement)});
    const Head head = ParseHead(ParseNote(proof.head)->text).value();
    for (const NodeId node : nodes) {
      stated.signatures[node] =
          Sign(SeedOf(std::to_string(node)), TextToSign(head, Sha256(stated.body)));
    }
    return proof;
  }
  /// Returns a receipt of slot 25 with an outcome that has each kind of change.
  [[nodiscard]] Proof ReceiptWithOutcome() const {
    const Statement outcome{.question = {.slot = 25},
                            .revision = 9,
                            .changes = {{StatementChange::Kind::kDeletes, "a", {}, "f", 70},
                                        {StatementChange::Kind::kPut, "key 0", Sha256("value")},
                                        {StatementChange::Kind::kDelete, "x"}}};
    return WithSigned(ProveRequest(archive_, At(25), 0, true, HeadOf(30, {1, 4, 5})).value(),
                      outcome, {1, 2, 3});
  }
  /// Returns a proof that this range has only the key "key 0" at revision 9.
  [[nodiscard]] Proof ProofOfEntries(const std::string& from, const std::string& to) const {
    const Statement entries{
        .question = {.kind = Question::Kind::kEntries, .from = from, .to = to, .revision = 9},
        .revision = 9,
        .entries = {{"key 0", Sha256("value"), 2, 8, 3, 0}}};
    Proof proof = WithSigned(ProveHead(archive_, At(29), 0, HeadOf(30, {1, 4, 5})).value(), entries,
                             {1, 2, 3});
    proof.statement->values = std::vector<std::string>{"value"};
    return proof;
  }
  /// One of two parts: the first has a put under "key", and the second its delete.
  [[nodiscard]] Proof ProofOfChanges(bool is_second) const {
    const SpanPosition middle{5, 1};
    const Statement changes{.question = {.kind = Question::Kind::kChanges,
                                         .from = "key",
                                         .to = "kez",
                                         .revision = 9,
                                         .begin = is_second ? middle : SpanPosition{1}},
                            .revision = 9,
                            .events = {{is_second, "key 0", 5, 1000, Author{{7}},
                                        is_second ? Hash{} : Sha256("value")}},
                            .next_position = is_second ? SpanPosition{} : middle};
    Proof proof = WithSigned(ProofOfEntries("", ""), changes, {1, 2, 3});
    proof.statement->values = std::vector<std::string>{is_second ? "" : "value"};
    return proof;
  }

 private:
  static inline const std::map<Slot, std::map<NodeId, std::string>> kChanges{
      {40, {{3, "3b"}}},
      {60, {{1, "1b"}}},
      {61, {{2, "2b"}}},
      {kRecovery, {{1, "1r"}, {2, "2r"}, {3, "3r"}, {4, "4r"}, {5, "5r"}}}};

  void Append(std::vector<Request> requests) {
    const Hash parent = blocks_.empty() ? Hash{} : blocks_.back()->hash;
    blocks_.push_back(Seal(blocks_.size(), parent, 1000 + blocks_.size(), std::move(requests)));
    history_.Append(blocks_.back()->hash);
  }

  void Identify(const std::map<NodeId, std::string>& changed) {
    Signers signers;
    for (const auto& [node, name] : changed) {
      signers[node] = {blocks_.size() * 10 + node, DerivePublicKey(SeedOf(name))};
      names_[node] = name;
    }
    const Slot previous = archive_.key_changes.empty() ? 0 : archive_.key_changes.back()->slot();
    Append({MakeIdentifyRequest(previous, signers)});
    archive_.key_changes.push_back(blocks_.back());
  }

  [[nodiscard]] std::string Note(std::uint64_t size,
                                 const std::map<NodeId, std::string>& names) const {
    const Head head{origin_, size, history_.roots[size]};
    chain::Note note{FormatHead(head), {}};
    for (const auto& [node, name] : names) {
      const SignerSeed seed = SeedOf(name);
      note.signatures.push_back(MakeCosignatureLine(
          MakeVerifier(origin_, node, DerivePublicKey(seed)), Cosign(head, seed, 100 + node)));
    }
    return FormatNote(note);
  }

  std::vector<BlockPtr> blocks_;
  History history_;
  ProofSource archive_;
  std::string origin_;
  std::map<NodeId, std::string> names_;
};

}  // namespace cairn::chain

#include "core/chain/proof_maker.h"

#include <algorithm>
#include <bit>
#include <limits>
#include <map>
#include <optional>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "base/common/signers.h"
#include "base/text/plural.h"
#include "core/chain/block_format.h"
#include "core/chain/head.h"
#include "core/chain/record.h"
#include "core/chain/recovery.h"

namespace cairn::chain {
namespace {

constexpr Slot kAnySlot = std::numeric_limits<Slot>::max();

Status Unreadable() {
  return Status::Unavailable("the node can't read its history at the moment; ask another node");
}

Status HashesAreDropped(const Archive& archive, const std::string& so) {
  return {Code::kCompacted, "the cluster has dropped the hashes of the blocks below slot " +
                                std::to_string(archive.tiles.from()) +
                                " (`cairn retain --drop-hashes`), so " + so};
}

struct KnownHead {
  Note note;
  Head head;
};

Result<KnownHead> Read(const std::string& text) {
  Result<Note> note = ParseNote(text);
  CAIRN_RETURN_IF_ERROR(note.status());
  Result<Head> head = ParseHead(note->text);
  return head.ok() ? Result<KnownHead>({std::move(note).value(), std::move(head).value()})
                   : head.status();
}

/// Counts one list's signatures on a head. They were verified when they were collected.
class SignerCount {
 public:
  SignerCount(std::string_view origin, const Signers& signers) {
    for (const auto& [node, signer] : signers) {
      const Verifier verifier = VerifierOf(origin, node, signer.key);
      prefixes_.push_back({verifier.name, verifier.KeyId()});
    }
  }

  [[nodiscard]] bool HasQuorum(const KnownHead& known) const {
    const auto has_signed = [&known](const NoteSignature& prefix) {
      return std::ranges::any_of(known.note.signatures, [&prefix](const NoteSignature& line) {
        return line.payload.starts_with(prefix.payload) && line.name == prefix.name;
      });
    };
    return static_cast<std::size_t>(std::ranges::count_if(prefixes_, has_signed)) >=
           QuorumOf(prefixes_.size());
  }

 private:
  std::vector<NoteSignature> prefixes_;  // the name and the key id of each signer
};

bool RenewsKeys(const BlockPtr& block) { return std::ranges::any_of(block->requests, IsRenewal); }

RequestProof PlaceOf(const Block& block, std::uint32_t index, bool shown) {
  const Request& request = block.requests[index];
  const Hash digest = shown ? Hash{} : DigestOf(request);
  Writer record;
  AppendRecord(record, request, shown ? std::string_view(request.value) : ViewOf(digest.bytes));
  return {index, shown, record.Take(), PathAmong(LeavesOf(block), index)};
}

std::string HeaderOf(const Block& block) { return block.encoded.substr(0, kHeaderBytes); }

/// Builds the legs from the first signer list to the list of a head, as CheckProof verifies them.
class LegMaker {
 public:
  /// `heads` ends with the proof's head. The legs start at the last renewal below `start_below`.
  LegMaker(const Archive& archive, std::vector<KnownHead> heads, Slot start_below)
      : archive_(archive), heads_(std::move(heads)), start_below_(start_below) {}

  Result<std::vector<ProofLeg>> Make() {
    CAIRN_RETURN_IF_ERROR(FindKeptList());
    std::vector<ProofLeg> legs;
    while (size_ < heads_.back().head.size) {
      std::vector<const Block*> given;  // key changes that the user trusts by hash
      bool skips = false;
      if (known_ == 0 && !archive_.changes.empty()) {
        given.push_back(archive_.changes.front().get());
        CAIRN_RETURN_IF_ERROR(Apply());
        skips = SkipToRenewal();
      }
      const KnownHead* next = Farthest(list_, NextIfFlagged());
      if (next == nullptr && Recover()) {
        skips = true;
        next = Farthest(list_);
      }
      if (skips) {
        given.push_back(archive_.changes[known_ - 1].get());
      }
      if (next == nullptr) {
        return Status::Unavailable(
            "this node has no head yet that a majority of the members has signed; try again");
      }
      Result<ProofLeg> leg = LegTo(*next, std::move(given));
      CAIRN_RETURN_IF_ERROR(leg.status());
      legs.push_back(std::move(leg).value());
    }
    return CountOf(list_).HasQuorum(heads_.back())
               ? Result<std::vector<ProofLeg>>(std::move(legs))
               : Status::Unavailable("the head is older than the members' present keys; try again");
  }

 private:
  [[nodiscard]] SignerCount CountOf(const SignerList& list) const {
    return {heads_.back().head.origin, list.signers};
  }

  Status FindKeptList() {
    Status status;
    while (status.ok() && known_ < archive_.changes.size() &&
           archive_.changes[known_]->slot() < archive_.after) {
      status = Apply();
    }
    kept_list_ = std::exchange(list_, {});
    known_ = 0;
    return status;
  }

  /// Skips to the last renewal that the proof may start at. Returns false if there is none.
  bool SkipToRenewal() {
    for (std::size_t i = archive_.changes.size(); i-- > known_;) {
      const BlockPtr& block = archive_.changes[i];
      if (block->slot() >= start_below_ || !RenewsKeys(block)) {
        continue;
      }
      Result<SignerList> after =
          SignersAfterRecovery(list_, block->slot(), block->requests[IndexIn(*block)].value);
      if (after.ok()) {
        list_ = std::move(after).value();
        known_ = i + 1;
        return true;
      }
    }
    return false;
  }

  /// Returns the largest head beyond the current position that a majority of `list` signed, or
  /// null. A head that covers `second_list` or the auditor's list also needs that list's majority.
  [[nodiscard]] const KnownHead* Farthest(const SignerList& list,
                                          const std::optional<SignerList>& too = {}) const {
    const std::uint64_t behind = std::max(size_, list.last);
    const SignerCount count = CountOf(list);
    const auto satisfies = [this](const SignerList& other, const KnownHead& head) {
      return head.head.size <= other.last || CountOf(other).HasQuorum(head);
    };
    for (auto head = heads_.rbegin(); head != heads_.rend() && head->head.size > behind; ++head) {
      if (count.HasQuorum(*head) && (!too || satisfies(*too, *head)) &&
          (list.last >= kept_list_.last || satisfies(kept_list_, *head))) {
        return &*head;
      }
    }
    return nullptr;
  }

  /// Returns the next list if it is flagged as a recovery. The lost keys may be back and confirm
  /// it, but a verifier that has accepted the recovery checks the leg's head against the new list.
  [[nodiscard]] std::optional<SignerList> NextIfFlagged() const {
    if (known_ == archive_.changes.size()) {
      return std::nullopt;
    }
    const Block& block = *archive_.changes[known_];
    const Result<SignerList> named = DecodeSigners(block.requests[IndexIn(block)].value);
    return named.ok() && named->recovery ? std::optional(SignerList{block.slot(), named->signers})
                                         : std::nullopt;
  }

  /// Skips to the first recovery whose keys have signed a head. Returns false if there is none.
  bool Recover() {
    SignerList before = list_;
    for (std::size_t i = known_; i < archive_.changes.size(); ++i) {
      const Block& block = *archive_.changes[i];
      const Request& request = block.requests[IndexIn(block)];
      Result<SignerList> after = SignersAfterRecovery(before, block.slot(), request.value);
      if (after.ok() && IsRecovery(before, request.value) && Farthest(after.value()) != nullptr) {
        list_ = std::move(after).value();
        known_ = i + 1;
        return true;
      }
      before.regrouped = before.regrouped || RegroupsSigners(request);
    }
    return false;
  }

  Status Apply() {
    const Block& block = *archive_.changes[known_];
    const Request& request = block.requests[IndexIn(block)];
    Result<SignerList> after = SignersAfter(list_, block.slot(), request.value);
    CAIRN_RETURN_IF_ERROR(after.status());
    list_ = std::move(after).value();
    ++known_;
    return Status::Ok();
  }

  static std::uint32_t IndexIn(const Block& block) {
    const auto request = std::ranges::find_if(block.requests, NamesSigners);
    CAIRN_CHECK(request != block.requests.end(), "a change names signers");
    return static_cast<std::uint32_t>(request - block.requests.begin());
  }

  /// Computes each full subtree once, because the paths of all legs share most of them.
  std::optional<Hash> RootOf(Slot begin, Slot end) {
    if (!std::has_single_bit(end - begin)) {
      const Slot middle = begin + LeftOf(end - begin);
      const std::optional<Hash> left = RootOf(begin, middle);
      const std::optional<Hash> right = RootOf(middle, end);
      return left && right ? std::optional(NodeOver(*left, *right)) : std::nullopt;
    }
    const auto [known, is_new] = subtrees_.try_emplace({begin, end});
    if (is_new) {
      known->second = archive_.history(begin, end);
    }
    return known->second;
  }

  Result<ProofLeg> LegTo(const KnownHead& next, std::vector<const Block*> steps) {
    const std::uint64_t size = next.head.size;
    const SubtreeRoot roots = [this](Slot begin, Slot end) { return RootOf(begin, end); };
    ProofLeg leg{&next == &heads_.back() ? "" : FormatNote(next.note), {}, {}};
    if (size_ > 0) {
      std::optional<MerklePath> path = ConsistencyPath(size_, size, roots);
      if (!path) {
        return Unreadable();
      }
      leg.path = std::move(*path);
    }
    while (known_ < archive_.changes.size() && archive_.changes[known_]->slot() < size) {
      steps.push_back(archive_.changes[known_].get());
      CAIRN_RETURN_IF_ERROR(Apply());
    }
    for (const Block* block : steps) {
      std::optional<MerklePath> path = InclusionPath(block->slot(), size, roots);
      if (!path) {
        return Unreadable();
      }
      leg.steps.push_back(
          {HeaderOf(*block), PlaceOf(*block, IndexIn(*block), true), std::move(*path)});
    }
    size_ = size;
    return leg;
  }

  const Archive& archive_;
  const std::vector<KnownHead> heads_;
  const Slot start_below_;
  std::uint64_t size_ = 0;
  std::size_t known_ = 0;  // index of the first key change that list_ does not reflect
  SignerList list_;
  SignerList kept_list_;  // as of the auditor's head; empty if there is none
  std::map<std::pair<Slot, Slot>, std::optional<Hash>> subtrees_;
};

/// A head replaces a stored head of the same size in the proof, so it needs those signatures too.
void AddSignatures(const KnownHead& kept, KnownHead* head) {
  std::vector<NoteSignature>& lines = head->note.signatures;
  for (const NoteSignature& line : kept.note.signatures) {
    // At a given size each node has one key, and one log signature is enough.
    if (std::ranges::find(lines, line.name, &NoteSignature::name) == lines.end()) {
      lines.push_back(line);
    }
  }
}

Status SetHeadAndLegs(const Archive& archive, KnownHead head, Slot start_below, Proof* proof) {
  std::vector<KnownHead> heads;
  for (const std::string& text : archive.heads) {
    Result<KnownHead> kept = Read(text);
    if (kept.ok() && kept->head == head.head) {
      AddSignatures(kept.value(), &head);
    } else if (kept.ok() && kept->head.size < head.head.size) {
      heads.push_back(std::move(kept).value());
    }
  }
  proof->head = FormatNote(head.note);
  start_below = std::min(archive.after == 0 ? start_below : archive.after, head.head.size);
  heads.push_back(std::move(head));
  Result<std::vector<ProofLeg>> legs = LegMaker(archive, std::move(heads), start_below).Make();
  CAIRN_RETURN_IF_ERROR(legs.status());
  proof->legs = std::move(legs).value();
  return Status::Ok();
}

/// Requires: `older` is not 0, and the source has the hashes for block `older - 1`.
Result<OlderRoot> OlderRootOf(const Archive& archive, std::uint64_t older, std::uint64_t size) {
  const std::optional<Hash> root = archive.history(0, older);
  std::optional<MerklePath> path = ConsistencyPath(older, size, archive.history);
  return root && path ? Result<OlderRoot>({older, *root, std::move(*path)}) : Unreadable();
}

/// Completes a proof under `head`. Its legs start at the last renewal below `start_below`.
Result<Proof> ProveUnder(const Archive& archive, Proof proof, const std::string& head,
                         Slot start_below) {
  const Result<KnownHead> known = Read(head);
  CAIRN_RETURN_IF_ERROR(known.status());
  if (proof.slot >= known->head.size) {
    return Status::Usage("the block at slot " + std::to_string(proof.slot) +
                         " is not in the head of " + std::to_string(known->head.size) + " blocks");
  }
  if (!archive.tiles.Covers(proof.slot)) {
    return HashesAreDropped(archive, "a proof of slot " + std::to_string(proof.slot) +
                                         " can't get a newer head; an existing proof stays valid");
  }
  std::optional<MerklePath> path = InclusionPath(proof.slot, known->head.size, archive.history);
  if (!path) {
    return Unreadable();
  }
  proof.path = std::move(*path);
  // The proof is useful even without the path: the verifier reports that, and the auditor decides.
  const std::uint64_t size = known->head.size;
  const bool has_path =
      archive.after != 0 && archive.after <= size && archive.tiles.Covers(archive.after - 1);
  Result<OlderRoot> after =
      has_path ? OlderRootOf(archive, archive.after, size) : OlderRoot{archive.after, {}, {}};
  CAIRN_RETURN_IF_ERROR(after.status());
  proof.after = std::move(after).value();
  const Status status = SetHeadAndLegs(archive, known.value(), start_below, &proof);
  return status.ok() ? Result<Proof>(std::move(proof)) : status;
}

}  // namespace

Result<Proof> Refresh(const Archive& archive, Proof proof, const std::string& head) {
  const Slot slot = proof.slot;
  const auto change = std::ranges::lower_bound(archive.changes, slot, {},
                                               [](const BlockPtr& block) { return block->slot(); });
  if (archive.after != 0 || change == archive.changes.end() || (*change)->slot() != slot ||
      !RenewsKeys(*change)) {
    return ProveUnder(archive, std::move(proof), head, kAnySlot);
  }
  // The first head that covers a renewal gives the shortest proof that leads to it.
  const auto kept = std::ranges::find_if(archive.heads, [slot](const std::string& note) {
    const Result<KnownHead> known = Read(note);
    return known.ok() && known->head.size > slot;
  });
  return ProveUnder(archive, std::move(proof), kept == archive.heads.end() ? head : *kept, slot);
}

Result<Proof> BeginReceipt(const Block& block, std::uint32_t index, bool shown) {
  if (index >= block.requests.size()) {
    return Status::Usage("the block at slot " + std::to_string(block.slot()) + " has " +
                         text::Plural(block.requests.size(), "request") + ", counted from 0");
  }
  Proof proof;
  proof.header = HeaderOf(block);
  proof.slot = block.slot();
  proof.request = PlaceOf(block, index, shown);
  return proof;
}

Result<Proof> ProveRequest(const Archive& archive, const Block& block, std::uint32_t index,
                           bool shown, const std::string& head) {
  Result<Proof> proof = BeginReceipt(block, index, shown);
  return proof.ok() ? Refresh(archive, std::move(proof).value(), head) : proof.status();
}

Result<Proof> ProveHead(const Archive& archive, const Block& block, std::uint64_t older,
                        const std::string& head) {
  Proof proof;
  proof.header = HeaderOf(block);
  proof.slot = block.slot();
  Result<Proof> made = ProveUnder(archive, std::move(proof), head, kAnySlot);
  if (!made.ok() || older == 0) {
    return made;
  }
  const std::uint64_t size = Read(head)->head.size;
  if (older > size) {
    return made;
  }
  if (!archive.tiles.Covers(older - 1)) {
    return HashesAreDropped(archive, "it can't show that its history continues a head of " +
                                         std::to_string(older) + " blocks");
  }
  Result<OlderRoot> root = OlderRootOf(archive, older, size);
  CAIRN_RETURN_IF_ERROR(root.status());
  Proof proven = std::move(made).value();
  proven.older = std::move(root).value();
  return proven;
}

}  // namespace cairn::chain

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

Status HistoryUnreadableError() {
  return Status::Unavailable("the node can't read its history at the moment; ask another node");
}

Status HashesDroppedError(const ProofSource& source, const std::string& consequence) {
  return {Code::kCompacted, "the cluster has dropped the hashes of the blocks below slot " +
                                std::to_string(source.tiles.from()) +
                                " (`cairn retain --drop-hashes`), so " + consequence};
}

struct ParsedHead {
  Note note;
  Head head;
};

Result<ParsedHead> ParseHeadNote(const std::string& text) {
  Result<Note> note = ParseNote(text);
  CAIRN_RETURN_IF_ERROR(note.status());
  Result<Head> head = ParseHead(note->text);
  return head.ok() ? Result<ParsedHead>({std::move(note).value(), std::move(head).value()})
                   : head.status();
}

/// Counts one list's signatures on a head. They were verified when they were collected.
class QuorumChecker {
 public:
  QuorumChecker(std::string_view origin, const Signers& signers) {
    for (const auto& [node, signer] : signers) {
      const Verifier verifier = MakeVerifier(origin, node, signer.key);
      prefixes_.push_back({verifier.name, verifier.KeyId()});
    }
  }

  [[nodiscard]] bool HasQuorum(const ParsedHead& known) const {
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

RequestProof MakeRequestProof(const Block& block, std::uint32_t index, bool shown) {
  const Request& request = block.requests[index];
  const Hash digest = shown ? Hash{} : DigestOf(request);
  Writer record;
  AppendRecord(record, request, shown ? std::string_view(request.value) : ViewOf(digest.bytes));
  return {index, shown, record.Take(), InclusionPathFromLeaves(LeavesOf(block), index)};
}

std::string EncodedHeader(const Block& block) { return block.encoded.substr(0, kHeaderBytes); }

/// Builds the legs from the first signer list to the list of a head, as CheckProof verifies them.
class LegMaker {
 public:
  /// `heads` ends with the proof's head. The legs start at the last renewal below `start_below`.
  LegMaker(const ProofSource& source, std::vector<ParsedHead> heads, Slot start_below)
      : source_(source), heads_(std::move(heads)), start_below_(start_below) {}

  Result<std::vector<ProofLeg>> Make() {
    CAIRN_RETURN_IF_ERROR(FindKeptList());
    std::vector<ProofLeg> legs;
    while (last_head_size_ < heads_.back().head.size) {
      std::vector<const Block*> trusted_steps;  // key changes that the user trusts by hash
      bool skips = false;
      if (next_change_ == 0 && !source_.key_changes.empty()) {
        trusted_steps.push_back(source_.key_changes.front().get());
        CAIRN_RETURN_IF_ERROR(ApplyNextChange());
        skips = SkipToRenewal();
      }
      const ParsedHead* next = FindLargestHead(list_, PeekRecoveryList());
      if (next == nullptr && SkipToRecovery()) {
        skips = true;
        next = FindLargestHead(list_);
      }
      if (skips) {
        trusted_steps.push_back(source_.key_changes[next_change_ - 1].get());
      }
      if (next == nullptr) {
        return Status::Unavailable(
            "this node has no head yet that a majority of the members has signed; try again");
      }
      Result<ProofLeg> leg = MakeLeg(*next, std::move(trusted_steps));
      CAIRN_RETURN_IF_ERROR(leg.status());
      legs.push_back(std::move(leg).value());
    }
    return MakeChecker(list_).HasQuorum(heads_.back())
               ? Result<std::vector<ProofLeg>>(std::move(legs))
               : Status::Unavailable("the head is older than the members' present keys; try again");
  }

 private:
  [[nodiscard]] QuorumChecker MakeChecker(const SignerList& list) const {
    return {heads_.back().head.origin, list.signers};
  }

  Status FindKeptList() {
    Status status;
    while (status.ok() && next_change_ < source_.key_changes.size() &&
           source_.key_changes[next_change_]->slot() < source_.after) {
      status = ApplyNextChange();
    }
    kept_list_ = std::exchange(list_, {});
    next_change_ = 0;
    return status;
  }

  /// Skips to the last renewal that the proof may start at. Returns false if there is none.
  bool SkipToRenewal() {
    for (std::size_t i = source_.key_changes.size(); i-- > next_change_;) {
      const BlockPtr& block = source_.key_changes[i];
      if (block->slot() >= start_below_ || !RenewsKeys(block)) {
        continue;
      }
      Result<SignerList> after = SignersAfterRecovery(
          list_, block->slot(), block->requests[IdentifyRequestIndex(*block)].value);
      if (after.ok()) {
        list_ = std::move(after).value();
        next_change_ = i + 1;
        return true;
      }
    }
    return false;
  }

  /// Returns the largest head beyond the current position that a majority of `list` signed, or
  /// null. A head that covers `second_list` or the auditor's list also needs that list's majority.
  [[nodiscard]] const ParsedHead* FindLargestHead(
      const SignerList& list, const std::optional<SignerList>& second_list = {}) const {
    const std::uint64_t size_floor = std::max(last_head_size_, list.last_slot);
    const QuorumChecker checker = MakeChecker(list);
    const auto satisfies = [this](const SignerList& other, const ParsedHead& head) {
      return head.head.size <= other.last_slot || MakeChecker(other).HasQuorum(head);
    };
    for (auto head = heads_.rbegin(); head != heads_.rend() && head->head.size > size_floor;
         ++head) {
      if (checker.HasQuorum(*head) && (!second_list || satisfies(*second_list, *head)) &&
          (list.last_slot >= kept_list_.last_slot || satisfies(kept_list_, *head))) {
        return &*head;
      }
    }
    return nullptr;
  }

  /// Returns the next list if it is flagged as a recovery. The lost keys may be back and confirm
  /// it, but a verifier that has accepted the recovery checks the leg's head against the new list.
  [[nodiscard]] std::optional<SignerList> PeekRecoveryList() const {
    if (next_change_ == source_.key_changes.size()) {
      return std::nullopt;
    }
    const Block& block = *source_.key_changes[next_change_];
    const Result<SignerList> named =
        DecodeSigners(block.requests[IdentifyRequestIndex(block)].value);
    return named.ok() && named->recovery ? std::optional(SignerList{block.slot(), named->signers})
                                         : std::nullopt;
  }

  /// Skips to the first recovery whose keys have signed a head. Returns false if there is none.
  bool SkipToRecovery() {
    SignerList before = list_;
    for (std::size_t i = next_change_; i < source_.key_changes.size(); ++i) {
      const Block& block = *source_.key_changes[i];
      const Request& request = block.requests[IdentifyRequestIndex(block)];
      Result<SignerList> after = SignersAfterRecovery(before, block.slot(), request.value);
      if (after.ok() && IsRecovery(before, request.value) &&
          FindLargestHead(after.value()) != nullptr) {
        list_ = std::move(after).value();
        next_change_ = i + 1;
        return true;
      }
      before.regrouped = before.regrouped || IsRegroupRequest(request);
    }
    return false;
  }

  Status ApplyNextChange() {
    const Block& block = *source_.key_changes[next_change_];
    const Request& request = block.requests[IdentifyRequestIndex(block)];
    Result<SignerList> after = SignersAfter(list_, block.slot(), request.value);
    CAIRN_RETURN_IF_ERROR(after.status());
    list_ = std::move(after).value();
    ++next_change_;
    return Status::Ok();
  }

  static std::uint32_t IdentifyRequestIndex(const Block& block) {
    const auto request = std::ranges::find_if(block.requests, IsIdentifyRequest);
    CAIRN_CHECK(request != block.requests.end(), "a change names signers");
    return static_cast<std::uint32_t>(request - block.requests.begin());
  }

  /// Computes each full subtree once, because the paths of all legs share most of them.
  std::optional<Hash> CachedSubtreeRoot(Slot begin, Slot end) {
    if (!std::has_single_bit(end - begin)) {
      const Slot middle = begin + LeftSubtreeSize(end - begin);
      const std::optional<Hash> left = CachedSubtreeRoot(begin, middle);
      const std::optional<Hash> right = CachedSubtreeRoot(middle, end);
      return left && right ? std::optional(HashChildren(*left, *right)) : std::nullopt;
    }
    const auto [known, is_new] = subtrees_.try_emplace({begin, end});
    if (is_new) {
      known->second = source_.history(begin, end);
    }
    return known->second;
  }

  Result<ProofLeg> MakeLeg(const ParsedHead& next, std::vector<const Block*> steps) {
    const std::uint64_t size = next.head.size;
    const SubtreeRootFn roots = [this](Slot begin, Slot end) {
      return CachedSubtreeRoot(begin, end);
    };
    ProofLeg leg{&next == &heads_.back() ? "" : FormatNote(next.note), {}, {}};
    if (last_head_size_ > 0) {
      std::optional<MerklePath> path = ConsistencyPath(last_head_size_, size, roots);
      if (!path) {
        return HistoryUnreadableError();
      }
      leg.path = std::move(*path);
    }
    while (next_change_ < source_.key_changes.size() &&
           source_.key_changes[next_change_]->slot() < size) {
      steps.push_back(source_.key_changes[next_change_].get());
      CAIRN_RETURN_IF_ERROR(ApplyNextChange());
    }
    for (const Block* block : steps) {
      std::optional<MerklePath> path = InclusionPath(block->slot(), size, roots);
      if (!path) {
        return HistoryUnreadableError();
      }
      leg.steps.push_back({EncodedHeader(*block),
                           MakeRequestProof(*block, IdentifyRequestIndex(*block), true),
                           std::move(*path)});
    }
    last_head_size_ = size;
    return leg;
  }

  const ProofSource& source_;
  const std::vector<ParsedHead> heads_;
  const Slot start_below_;
  std::uint64_t last_head_size_ = 0;
  std::size_t next_change_ = 0;  // index of the first key change that list_ does not reflect
  SignerList list_;
  SignerList kept_list_;  // as of the auditor's head; empty if there is none
  std::map<std::pair<Slot, Slot>, std::optional<Hash>> subtrees_;
};

/// A head replaces a stored head of the same size in the proof, so it needs those signatures too.
void AddSignatures(const ParsedHead& kept, ParsedHead* head) {
  std::vector<NoteSignature>& lines = head->note.signatures;
  for (const NoteSignature& line : kept.note.signatures) {
    // At a given size each node has one key, and one log signature is enough.
    if (std::ranges::find(lines, line.name, &NoteSignature::name) == lines.end()) {
      lines.push_back(line);
    }
  }
}

Status SetHeadAndLegs(const ProofSource& source, ParsedHead head, Slot start_below, Proof* proof) {
  std::vector<ParsedHead> heads;
  for (const std::string& text : source.heads) {
    Result<ParsedHead> kept = ParseHeadNote(text);
    if (kept.ok() && kept->head == head.head) {
      AddSignatures(kept.value(), &head);
    } else if (kept.ok() && kept->head.size < head.head.size) {
      heads.push_back(std::move(kept).value());
    }
  }
  proof->head = FormatNote(head.note);
  start_below = std::min(source.after == 0 ? start_below : source.after, head.head.size);
  heads.push_back(std::move(head));
  Result<std::vector<ProofLeg>> legs = LegMaker(source, std::move(heads), start_below).Make();
  CAIRN_RETURN_IF_ERROR(legs.status());
  proof->legs = std::move(legs).value();
  return Status::Ok();
}

/// Requires: `older` is not 0, and the source has the hashes for block `older - 1`.
Result<OlderRoot> MakeOlderRoot(const ProofSource& source, std::uint64_t older,
                                std::uint64_t size) {
  const std::optional<Hash> root = source.history(0, older);
  std::optional<MerklePath> path = ConsistencyPath(older, size, source.history);
  return root && path ? Result<OlderRoot>({older, *root, std::move(*path)})
                      : HistoryUnreadableError();
}

/// Completes a proof under `head`. Its legs start at the last renewal below `start_below`.
Result<Proof> CompleteProof(const ProofSource& source, Proof proof, const std::string& head,
                            Slot start_below) {
  const Result<ParsedHead> known = ParseHeadNote(head);
  CAIRN_RETURN_IF_ERROR(known.status());
  if (proof.slot >= known->head.size) {
    return Status::Usage("the block at slot " + std::to_string(proof.slot) +
                         " is not in the head of " + std::to_string(known->head.size) + " blocks");
  }
  if (!source.tiles.Covers(proof.slot)) {
    return HashesDroppedError(source, "a proof of slot " + std::to_string(proof.slot) +
                                          " can't get a newer head; an existing proof stays valid");
  }
  std::optional<MerklePath> path = InclusionPath(proof.slot, known->head.size, source.history);
  if (!path) {
    return HistoryUnreadableError();
  }
  proof.path = std::move(*path);
  // The proof is useful even without the path: the verifier reports that, and the auditor decides.
  const std::uint64_t size = known->head.size;
  const bool has_path =
      source.after != 0 && source.after <= size && source.tiles.Covers(source.after - 1);
  Result<OlderRoot> after =
      has_path ? MakeOlderRoot(source, source.after, size) : OlderRoot{source.after, {}, {}};
  CAIRN_RETURN_IF_ERROR(after.status());
  proof.after = std::move(after).value();
  const Status status = SetHeadAndLegs(source, known.value(), start_below, &proof);
  return status.ok() ? Result<Proof>(std::move(proof)) : status;
}

}  // namespace

Result<Proof> RefreshProof(const ProofSource& source, Proof proof, const std::string& head) {
  const Slot slot = proof.slot;
  const auto change = std::ranges::lower_bound(source.key_changes, slot, {},
                                               [](const BlockPtr& block) { return block->slot(); });
  if (source.after != 0 || change == source.key_changes.end() || (*change)->slot() != slot ||
      !RenewsKeys(*change)) {
    return CompleteProof(source, std::move(proof), head, kAnySlot);
  }
  // The first head that covers a renewal gives the shortest proof that leads to it.
  const auto kept = std::ranges::find_if(source.heads, [slot](const std::string& note) {
    const Result<ParsedHead> known = ParseHeadNote(note);
    return known.ok() && known->head.size > slot;
  });
  return CompleteProof(source, std::move(proof), kept == source.heads.end() ? head : *kept, slot);
}

Result<Proof> BeginReceipt(const Block& block, std::uint32_t index, bool shown) {
  if (index >= block.requests.size()) {
    return Status::Usage("the block at slot " + std::to_string(block.slot()) + " has " +
                         text::Plural(block.requests.size(), "request") + ", counted from 0");
  }
  Proof proof;
  proof.header = EncodedHeader(block);
  proof.slot = block.slot();
  proof.request = MakeRequestProof(block, index, shown);
  return proof;
}

Result<Proof> ProveRequest(const ProofSource& source, const Block& block, std::uint32_t index,
                           bool shown, const std::string& head) {
  Result<Proof> proof = BeginReceipt(block, index, shown);
  return proof.ok() ? RefreshProof(source, std::move(proof).value(), head) : proof.status();
}

Result<Proof> ProveHead(const ProofSource& source, const Block& block, std::uint64_t older,
                        const std::string& head) {
  Proof proof;
  proof.header = EncodedHeader(block);
  proof.slot = block.slot();
  Result<Proof> result = CompleteProof(source, std::move(proof), head, kAnySlot);
  if (!result.ok() || older == 0) {
    return result;
  }
  const std::uint64_t size = ParseHeadNote(head)->head.size;
  if (older > size) {
    return result;
  }
  if (!source.tiles.Covers(older - 1)) {
    return HashesDroppedError(source, "it can't show that its history continues a head of " +
                                          std::to_string(older) + " blocks");
  }
  Result<OlderRoot> root = MakeOlderRoot(source, older, size);
  CAIRN_RETURN_IF_ERROR(root.status());
  Proof with_older = std::move(result).value();
  with_older.older = std::move(root).value();
  return with_older;
}

}  // namespace cairn::chain

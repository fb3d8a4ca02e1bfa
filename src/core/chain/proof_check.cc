#include "core/chain/proof_check.h"

#include <algorithm>
#include <string_view>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "core/chain/block_format.h"
#include "core/chain/record.h"
#include "core/chain/sha256.h"

namespace cairn::chain {
namespace {

std::string AtSlot(Slot slot) { return "at slot " + std::to_string(slot); }

Result<VerifiedRequest> VerifyRequestProof(const BlockHeader& block, const RequestProof& proof) {
  Result<Request> request = DecodeRecord(proof.record);
  CAIRN_RETURN_IF_ERROR(request.status());
  VerifiedRequest verified{proof.index, proof.shown, std::move(request).value(), {}};
  if (proof.shown) {
    if (api::IsTransaction(verified.request.op) &&
        !api::DecodeTransaction(verified.request.value).ok()) {
      return Status::Integrity("the request is not a transaction that this program knows");
    }
    verified.digest = DigestOf(verified.request);
  } else if (verified.request.value.size() == verified.digest.bytes.size()) {
    std::ranges::copy(verified.request.value, verified.digest.bytes.begin());
    verified.request.value.clear();
  } else {
    return Status::Integrity("a hidden value is not given as its digest");
  }
  Writer entry;
  AppendRecord(entry, verified.request, ViewOf(verified.digest.bytes));
  const Hash leaf = HashLeaf(entry.bytes());
  return RootFromInclusionPath(proof.index, block.request_count, leaf, proof.path) ==
                 block.requests_root
             ? Result<VerifiedRequest>(std::move(verified))
             : Status::Integrity("the request is not in the block " + AtSlot(block.slot));
}

Status CheckBlockInclusion(const Hash& hash, Slot slot, const MerklePath& path, const Head& head) {
  return RootFromInclusionPath(slot, head.size, HashLeaf(ViewOf(hash.bytes)), path) == head.root
             ? Status::Ok()
             : Status::Integrity("the block " + AtSlot(slot) + " is not in the history of " +
                                 std::to_string(head.size) + " blocks");
}

/// Returns the unverified value of a step's request, or an empty string if the step is malformed.
std::string StepValue(const ProofStep& step) {
  Result<Request> request = DecodeRecord(step.request.record);
  return request.ok() && DecodeHeader(step.header).ok() ? std::move(request).value().value : "";
}

/// The closing block (closing.h) is the only recovery block that holds other requests too.
bool IsClosing(const BlockHeader& recovery) { return recovery.request_count > 1; }

std::optional<RecoveryId> FindRenewalInLeg(const ProofLeg& first) {
  if (first.steps.size() < 2) {
    return std::nullopt;
  }
  const ProofStep& step = first.steps[1];
  const Result<Request> request = DecodeRecord(step.request.record);
  const Result<BlockHeader> block = DecodeHeader(step.header);
  return request.ok() && block.ok() && IsRenewal(request.value())
             ? std::optional(RecoveryId{block->slot, Sha256(step.header)})
             : std::nullopt;
}

/// Verifies the legs in order, from the first signer list to the list of the last head.
class LegVerifier {
 public:
  explicit LegVerifier(const TrustAnchors& trusted) : trusted_(trusted) {}

  Status VerifyLeg(const ProofLeg& leg, std::string_view note) {
    std::size_t trusted_steps =
        0;  // steps that the user trusts by hash, so they need no signatures
    Status status;
    if (signers_.last_slot == 0) {
      if (leg.steps.empty() ||
          MakeOrigin(Sha256(leg.steps.front().header)) != trusted_.cluster_key) {
        return Status::Integrity("the proof does not begin with the block of the cluster key " +
                                 trusted_.cluster_key + ": it belongs to another cluster");
      }
      status = CheckRenewalIsAccepted(leg);
      status = status.ok() ? ApplyStep(leg.steps[trusted_steps++], SignersAfter) : status;
    }
    const ProofStep* next = trusted_steps < leg.steps.size() ? &leg.steps[trusted_steps] : nullptr;
    if (status.ok() && next != nullptr && IsAccepted(*next)) {
      status = ApplyStep(leg.steps[trusted_steps++], SignersAfterRecovery);
      next = nullptr;
    }
    confirming_list_ = lists_.size() - 1;
    if (status.ok()) {
      status = AdvanceHead(leg, note, next);
    }
    for (std::size_t i = 0; i < leg.steps.size() && status.ok(); ++i) {
      const ProofStep& step = leg.steps[i];
      status = i < trusted_steps ? Status::Ok() : ApplyStep(step, SignersAfter);
      if (status.ok()) {
        status = CheckBlockInclusion(Sha256(step.header), DecodeHeader(step.header)->slot,
                                     step.path, head_.head);
      }
    }
    ++leg_;
    return status;
  }

  /// Checks that a majority of the final signer list has signed the last head too.
  Status Finish(std::string_view note) { return VerifyHead(note); }

  [[nodiscard]] const SignedHead& head() const { return head_; }
  [[nodiscard]] const Signers& signers() const { return signers_.signers; }
  [[nodiscard]] std::vector<VerifiedList> TakeLists() { return std::move(lists_); }

 private:
  [[nodiscard]] bool IsAccepted(const ProofStep& step) const {
    const Result<BlockHeader> block = DecodeHeader(step.header);
    return block.ok() && trusted_.recoveries.contains({block->slot, Sha256(step.header)});
  }

  [[nodiscard]] Status CheckRenewalIsAccepted(const ProofLeg& first) const {
    const std::optional<RecoveryId> renewal = FindRenewalInLeg(first);
    if (!renewal || trusted_.recoveries.contains(*renewal)) {
      return Status::Ok();
    }
    return Status::Integrity(
        "the proof leaves out the changes of keys before slot " + std::to_string(renewal->first) +
        ". If `cairn key recover` prints the same value for your operator, add --accept-recovery " +
        FormatRecovery(*renewal) + trusted_.advice);
  }

  Status ApplyStep(const ProofStep& step, decltype(&SignersAfter) signers_after) {
    const Result<BlockHeader> block = DecodeHeader(step.header);
    CAIRN_RETURN_IF_ERROR(block.status());
    const Result<VerifiedRequest> request = VerifyRequestProof(block.value(), step.request);
    CAIRN_RETURN_IF_ERROR(request.status());
    if (!request->shown || !IsIdentifyRequest(request->request)) {
      return Status::Integrity("the request " + AtSlot(block->slot) +
                               " does not say who signs heads");
    }
    Result<SignerList> after = signers_after(signers_, block->slot, request->request.value);
    CAIRN_RETURN_IF_ERROR(after.status());
    signers_ = std::move(after).value();
    lists_.push_back({block->slot, Sha256(step.header), block->time,
                      DecodeSigners(request->request.value)->last_slot, signers_.signers,
                      signers_after == SignersAfterRecovery, IsClosing(block.value()), leg_,
                      confirming_list_});
    return Status::Ok();
  }

  Status VerifyHead(std::string_view note) {
    Result<SignedHead> head = VerifyHeadSignatures(note, trusted_.cluster_key, signers_.signers);
    CAIRN_RETURN_IF_ERROR(head.status());
    head_ = std::move(head).value();
    return CheckQuorum(head_, signers_.signers);
  }

  /// `next` is the step that may be a recovery, or null if there is none or the user accepted it.
  Status AdvanceHead(const ProofLeg& leg, std::string_view note, const ProofStep* next) {
    const Head before = head_.head;
    if (Status status = VerifyHead(note); !status.ok()) {
      return next == nullptr ? status : AddRecoveryAdvice(status, *next);
    }
    const bool continues = before.size == 0
                               ? leg.path.empty()
                               : before.size < head_.head.size &&
                                     VerifyConsistency(before.size, before.root, head_.head.size,
                                                       head_.head.root, leg.path);
    return continues ? Status::Ok()
                     : Status::Integrity("the head of " + std::to_string(head_.head.size) +
                                         " blocks does not continue the one before it");
  }

  /// No earlier key confirms a recovery, so if `step` is one, explains how to accept it.
  [[nodiscard]] Status AddRecoveryAdvice(const Status& status, const ProofStep& step) const {
    if (!IsRecovery(signers_, StepValue(step))) {
      return status;
    }
    const std::string& header = step.header;
    const Slot slot = DecodeHeader(header)->slot;
    if (IsClosing(DecodeHeader(header).value())) {
      return Status::Integrity(
          "the cluster was restored to slot " + std::to_string(slot - 1) +
          ", according to this proof, and no key that you know vouches for that. Later writes are "
          "lost. If your operator has run `cairn restore` or `cairn recover`, and it has printed "
          "the same value, add --accept-recovery " +
          FormatRecovery({slot, Sha256(header)}) + trusted_.advice);
    }
    return Status::Integrity(
        status.message() + "; the block " + AtSlot(slot) +
        " replaces the keys of the members, as after `cairn recover` or `cairn key recover`: ask "
        "your operator, and if that is so, add --accept-recovery " +
        std::to_string(slot) + ":" + Sha256(header).Hex() + trusted_.advice);
  }

  const TrustAnchors& trusted_;
  SignerList signers_;
  SignedHead head_;
  std::vector<VerifiedList> lists_;
  std::size_t leg_ = 0;
  std::size_t confirming_list_ = 0;
};

void CompareWithRecoveries(const TrustAnchors& trusted, VerifiedProof* verified) {
  for (const auto& [slot, hash] : trusted.recoveries) {
    // Earlier keys confirm a closing block only if a forger copied it into an invented history.
    const auto match = std::ranges::find(verified->lists, hash, &VerifiedList::hash);
    const bool is_copied =
        match != verified->lists.end() && match->shares_block && !match->accepted;
    if (verified->abandoned_at == 0 && (is_copied || verified->ExcludesList(slot, hash))) {
      verified->abandoned_at = slot;
    } else if (verified->superseded_at == 0 && slot >= verified->head.head.size) {
      verified->superseded_at = slot;
    }
  }
}

Status CheckOlderRoot(const OlderRoot& older, const Head& head) {
  const bool ok = older.size == 0
                      ? older.root.IsZero() && older.path.empty()
                      : VerifyConsistency(older.size, older.root, head.size, head.root, older.path);
  return ok ? Status::Ok()
            : Status::Integrity("the history of " + std::to_string(head.size) +
                                " blocks did not have that root at size " +
                                std::to_string(older.size));
}

Result<VerifiedProof> AttachStatement(const Proof& proof, VerifiedProof verified) {
  if (!proof.statement) {
    return verified;
  }
  Result<Statement> statement =
      VerifyStatement(*proof.statement, verified.head.head, verified.signers);
  CAIRN_RETURN_IF_ERROR(statement.status());
  const Question& question = statement->question;
  const bool fits = proof.request
                        ? statement->is_outcome() && question.slot == proof.slot &&
                              question.index == proof.request->index
                        : !statement->is_outcome() && proof.slot + 1 == verified.head.head.size;
  if (!fits) {
    return Status::Integrity("the statement belongs to another request or block");
  }
  verified.statement = std::move(statement).value();
  return verified;
}

}  // namespace

std::optional<Hash> VerifiedProof::RootAt(std::uint64_t size) const {
  if (size == head.head.size) {
    return head.head.root;
  }
  const OlderRoot& shown = size == older.size ? older : after;
  return size == shown.size && !shown.root.IsZero() ? std::optional(shown.root) : std::nullopt;
}

bool VerifiedProof::ExcludesList(Slot list_slot, const Hash& list_hash) const {
  const auto next = std::ranges::lower_bound(lists, list_slot, {}, &VerifiedList::slot);
  return list_slot < head.head.size &&
         (next == lists.end() || (next->hash != list_hash && list_slot > next->previous));
}

TrustAnchors ClaimedAnchors(const Proof& proof) {
  if (proof.legs.empty() || proof.legs.front().steps.empty()) {
    return {};
  }
  const ProofStep& first = proof.legs.front().steps.front();
  TrustAnchors claimed{MakeOrigin(Sha256(first.header)), {}};
  Result<SignerList> founders = DecodeSigners(StepValue(first));
  if (!founders.ok()) {
    return claimed;
  }
  // The number of signers matters only until a list regroups them, and is constant until then.
  SignerList before = std::move(founders).value();
  for (const ProofLeg& leg : proof.legs) {
    const std::size_t first_step = &leg == &proof.legs.front() ? 1 : 0;
    for (std::size_t i = first_step; i < leg.steps.size(); ++i) {
      const std::string& header = leg.steps[i].header;
      const std::string value = StepValue(leg.steps[i]);
      if (i == first_step && IsRecovery(before, value)) {
        claimed.recoveries.insert({DecodeHeader(header)->slot, Sha256(header)});
      }
      const Result<SignerList> named = DecodeSigners(value);
      before.regrouped = before.regrouped || (named.ok() && named->regrouped);
    }
  }
  return claimed;
}

std::optional<RecoveryId> FindRenewal(const Proof& proof) {
  return proof.legs.empty() ? std::nullopt : FindRenewalInLeg(proof.legs.front());
}

std::optional<Slot> FindRestoredSlot(const Proof& later, const TrustAnchors& accepted,
                                     const Proof& earlier, const VerifiedProof& verified) {
  const TrustAnchors before = ClaimedAnchors(earlier);
  // A wrong clock may have dated the block in the future, but it existed when the head was signed.
  const Micros seen = std::min(verified.block.time, (verified.head.MedianTime() + 1) * kSecond);
  for (const ProofLeg& leg : later.legs) {
    for (const ProofStep& step : leg.steps) {
      const BlockHeader block = DecodeHeader(step.header).value();
      const RecoveryId recovery{block.slot, Sha256(step.header)};
      // Two restores may end at the same slot. The time shows which came first.
      if (accepted.recoveries.contains(recovery) && !before.recoveries.contains(recovery) &&
          IsClosing(block) && block.slot < verified.head.head.size && block.time > seen) {
        return block.slot - 1;
      }
    }
  }
  return std::nullopt;
}

Result<VerifiedProof> CheckProof(const Proof& proof, const TrustAnchors& trusted) {
  if (proof.legs.empty()) {
    return Status::Integrity("the proof does not say who signs heads");
  }
  LegVerifier verifier(trusted);
  for (const ProofLeg& leg : proof.legs) {
    const bool last = &leg == &proof.legs.back();
    if (leg.head.empty() != last) {
      return Status::Integrity(
          "the heads of the proof are misplaced: each part but the last needs its own");
    }
    CAIRN_RETURN_IF_ERROR(verifier.VerifyLeg(leg, last ? proof.head : leg.head));
  }
  CAIRN_RETURN_IF_ERROR(verifier.Finish(proof.head));
  Result<BlockHeader> block = DecodeHeader(proof.header);
  CAIRN_RETURN_IF_ERROR(block.status());
  if (block->slot != proof.slot) {
    return Status::Integrity("the block says that it is " + AtSlot(block->slot) +
                             ", and the proof puts it at " + std::to_string(proof.slot));
  }
  VerifiedProof verified{
      verifier.head(), verifier.signers(), std::move(block).value(), Sha256(proof.header), {},
      proof.older};
  verified.lists = verifier.TakeLists();
  verified.after = proof.after;
  CompareWithRecoveries(trusted, &verified);
  Status status = CheckBlockInclusion(verified.hash, proof.slot, proof.path, verified.head.head);
  if (status.ok() && !proof.request) {
    status = CheckOlderRoot(proof.older, verified.head.head);
  }
  if (status.ok() && (!proof.after.root.IsZero() || !proof.after.path.empty())) {
    status = CheckOlderRoot(proof.after, verified.head.head);
  }
  if (!status.ok() || !proof.request) {
    return status.ok() ? AttachStatement(proof, std::move(verified)) : status;
  }
  Result<VerifiedRequest> request = VerifyRequestProof(verified.block, *proof.request);
  CAIRN_RETURN_IF_ERROR(request.status());
  verified.request = std::move(request).value();
  return AttachStatement(proof, std::move(verified));
}

}  // namespace cairn::chain

#include "core/chain/audit.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/common/return_if_error.h"

namespace cairn::chain {
namespace {

ListSummary SummarizeList(const VerifiedList& list) {
  ListSummary summary{list.slot, {}};
  for (const auto& [node, signer] : list.signers) {
    summary.nodes.push_back(node);
  }
  return summary;
}

std::string NewAuditAdvice(const VerifiedList& recovery) {
  return "; if your operator confirms the recovery " +
         FormatRecovery({recovery.slot, recovery.hash}) +
         ", verify a new head with that value as --accept-recovery, and start a new audit after it";
}

Status CheckNoRestore(const VerifiedList& baseline, const VerifiedProof& verified) {
  for (const VerifiedList& list : verified.lists) {
    if (list.accepted && list.shares_block &&
        (list.slot > baseline.slot || list.time > baseline.time)) {
      return Status::Integrity("the cluster was restored to slot " + std::to_string(list.slot - 1) +
                               " since the file that you have kept, according to this proof" +
                               NewAuditAdvice(list));
    }
  }
  return Status::Ok();
}

Status UnconfirmedListError(const VerifiedList& trusted, const VerifiedList& list) {
  return Status::Integrity("no majority of the keys of slot " + std::to_string(trusted.slot) +
                           " confirms the keys of slot " + std::to_string(list.slot) +
                           (list.accepted ? ", as after `cairn key recover`" + NewAuditAdvice(list)
                                          : ": it may be forged with retired keys; get a new "
                                            "proof with --after"));
}

/// Checks rule A2.
Status CheckLists(const VerifiedList& baseline, const Proof& proof, VerifiedProof* verified) {
  std::vector<VerifiedList>& lists = verified->lists;
  const auto first_list = std::ranges::lower_bound(lists, baseline.slot, {}, &VerifiedList::slot);
  // A version 2 list names only changed keys, so after a gap the same block can yield other keys.
  const auto key_of = [](const auto& signer) { return std::pair(signer.first, signer.second.key); };
  if (first_list == lists.end() || first_list->hash != baseline.hash ||
      !std::ranges::equal(first_list->signers, baseline.signers, {}, key_of, key_of)) {
    return Status::Integrity("it lacks the keys of slot " + std::to_string(baseline.slot) +
                             ", which you trust: it may be forged with retired keys; get a new "
                             "proof with --after");
  }
  auto trusted = first_list;
  for (auto list = first_list + 1; list != lists.end(); ++list) {
    const auto before = list - 1;
    bool is_confirmed = list->previous == before->slot;
    if (before == first_list || list->leg != before->leg) {
      trusted = before;
      const bool is_last = list->leg + 1 == proof.legs.size();
      const Result<SignedHead> head =
          VerifyHeadSignatures(is_last ? proof.head : proof.legs[list->leg].head,
                               verified->head.head.origin, trusted->signers);
      is_confirmed = is_confirmed && head.ok() && CheckQuorum(head.value(), trusted->signers).ok();
    }
    if (!is_confirmed) {
      return UnconfirmedListError(*trusted, *list);
    }
    list->accepted = false;
    std::optional<ListSummary>& smallest = verified->continuation->smallest_list;
    if (!smallest || list->signers.size() < smallest->nodes.size()) {
      smallest = SummarizeList(*list);
    }
  }
  return Status::Ok();
}

}  // namespace

Audit::Audit(TrustAnchors trusted) : trusted_(std::move(trusted)) {
  const Head& head = trusted_.kept_proof->head.head;
  const VerifiedList& list = trusted_.kept_proof->lists.back();
  Continuation continuation{head.size, SummarizeList(list)};
  for (const VerifiedList& each : trusted_.kept_proof->lists) {
    continuation.recovery =
        each.accepted ? RecoveryId(each.slot, each.hash) : continuation.recovery;
  }
  baselines_[head.size] = {head, list, std::move(continuation)};
}

Result<VerifiedProof> Audit::Check(const Proof& proof) {
  if (trusted_.kept_proof->head.head.origin != trusted_.cluster_key) {
    return Status::Integrity("the file that you have kept belongs to another cluster");
  }
  // The claimed recoveries only let CheckProof follow the legs. CheckLists does not trust them.
  TrustAnchors claimed{trusted_.cluster_key, trusted_.recoveries};
  claimed.recoveries.merge(ClaimedAnchors(proof).recoveries);
  Result<VerifiedProof> checked = CheckProof(proof, claimed);
  CAIRN_RETURN_IF_ERROR(checked.status());
  VerifiedProof verified = std::move(checked).value();
  const Baseline& baseline = FindBaseline(verified);
  verified.continuation = baseline.continuation;
  verified.continuation->baseline = baseline.head;
  verified.continuation->baseline_list = baseline.list.slot;
  verified.continuation->last_list = verified.lists.back().slot;
  CAIRN_RETURN_IF_ERROR(CheckNoRestore(baseline.list, verified));
  CAIRN_RETURN_IF_ERROR(CheckHistory(baseline.head, &verified));
  CAIRN_RETURN_IF_ERROR(CheckLists(baseline.list, proof, &verified));
  const Baseline new_baseline{verified.head.head, verified.lists.back(), *verified.continuation};
  Baseline& stored = baselines_.try_emplace(new_baseline.head.size, new_baseline).first->second;
  if (stored.head == new_baseline.head && stored.list.slot < new_baseline.list.slot) {
    stored = new_baseline;
  }
  if (verified.statement && verified.statement->is_changes()) {
    verified.continuation->next_revision =
        NextRevision(verified.statement->question.from, verified.statement->question.to);
  }
  return verified;
}

Revision Audit::NextRevision(const std::string& from, const std::string& to) const {
  const std::optional<Statement>& kept = trusted_.kept_proof->statement;
  if (!kept || !kept->is_changes() || kept->question.from != from || kept->question.to != to) {
    return 0;
  }
  const Revision rest = kept->next_position.revision;
  return rest != 0 ? rest : kept->question.revision + 1;
}

const Audit::Baseline& Audit::FindBaseline(const VerifiedProof& verified) const {
  for (const std::uint64_t size :
       {verified.after.size, verified.older.size, verified.head.head.size}) {
    if (const auto baseline = baselines_.find(size); baseline != baselines_.end()) {
      return baseline->second;
    }
  }
  return baselines_.begin()->second;
}

/// Checks rule A1.
Status Audit::CheckHistory(const Head& baseline, VerifiedProof* verified) const {
  const std::string size = std::to_string(baseline.size);
  const std::string head = "the head of " + size + " blocks";
  if (verified->head.head.size < baseline.size) {
    return Status::Integrity(
        "it is older than " + head +
        " that you have kept; for an earlier proof, name the audit's first file as --after; if it "
        "is a new proof, the cluster has lost or withholds blocks");
  }
  if (const std::optional<Hash> root = verified->RootAt(baseline.size)) {
    return root == baseline.root ? Status::Ok()
                                 : Status::Integrity("its history excludes " + head +
                                                     " that you have kept: somebody rewrote it");
  }
  if (verified->after.size != baseline.size) {
    return Status::Integrity("it was not made after " + head +
                             (verified->after.size == 0
                                  ? "; get a new proof with --after"
                                  : "; add the proof whose head has " +
                                        std::to_string(verified->after.size) + " blocks"));
  }
  verified->continuation->unlinked_sizes.push_back(baseline.size);
  return trusted_.unlinked_sizes.contains(baseline.size)
             ? Status::Ok()
             : Status::Integrity("it has no path from " + head +
                                 ", as after `cairn retain --drop-hashes`, so it can't rule out a "
                                 "rewritten history; to accept that, add --accept-unlinked " +
                                 size);
}

}  // namespace cairn::chain

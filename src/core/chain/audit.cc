#include "core/chain/audit.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/common/return_if_error.h"

namespace cairn::chain {
namespace {

ListSummary SummaryOf(const ProvenList& list) {
  ListSummary summary{list.slot, {}};
  for (const auto& [node, signer] : list.signers) {
    summary.nodes.push_back(node);
  }
  return summary;
}

std::string NewAuditAdvice(const ProvenList& recovery) {
  return "; if your operator confirms the recovery " +
         FormatRecovery({recovery.slot, recovery.hash}) +
         ", verify a new head with that value as --accept-recovery, and start a new audit after it";
}

Status CheckNoRestore(const ProvenList& base, const Proven& proven) {
  for (const ProvenList& list : proven.lists) {
    if (list.accepted && list.shares_block && (list.slot > base.slot || list.time > base.time)) {
      return Status::Integrity("the cluster was restored to slot " + std::to_string(list.slot - 1) +
                               " since the file that you have kept, according to this proof" +
                               NewAuditAdvice(list));
    }
  }
  return Status::Ok();
}

Status NotConfirmed(const ProvenList& trusted, const ProvenList& list) {
  return Status::Integrity("no majority of the keys of slot " + std::to_string(trusted.slot) +
                           " confirms the keys of slot " + std::to_string(list.slot) +
                           (list.accepted ? ", as after `cairn key recover`" + NewAuditAdvice(list)
                                          : ": it may be forged with retired keys; get a new "
                                            "proof with --after"));
}

/// Checks rule A2.
Status CheckLists(const ProvenList& base, const Proof& proof, Proven* proven) {
  std::vector<ProvenList>& lists = proven->lists;
  const auto own = std::ranges::lower_bound(lists, base.slot, {}, &ProvenList::slot);
  // A version 2 list names only changed keys, so after a gap the same block can yield other keys.
  const auto key_of = [](const auto& signer) { return std::pair(signer.first, signer.second.key); };
  if (own == lists.end() || own->hash != base.hash ||
      !std::ranges::equal(own->signers, base.signers, {}, key_of, key_of)) {
    return Status::Integrity("it lacks the keys of slot " + std::to_string(base.slot) +
                             ", which you trust: it may be forged with retired keys; get a new "
                             "proof with --after");
  }
  auto trusted = own;
  for (auto list = own + 1; list != lists.end(); ++list) {
    const auto before = list - 1;
    bool is_confirmed = list->previous == before->slot;
    if (before == own || list->leg != before->leg) {
      trusted = before;
      const bool is_last = list->leg + 1 == proof.legs.size();
      const Result<SignedHead> head = OpenHead(is_last ? proof.head : proof.legs[list->leg].head,
                                               proven->head.head.origin, trusted->signers);
      is_confirmed = is_confirmed && head.ok() && CheckQuorum(head.value(), trusted->signers).ok();
    }
    if (!is_confirmed) {
      return NotConfirmed(*trusted, *list);
    }
    list->accepted = false;
    std::optional<ListSummary>& smallest = proven->continued->smallest;
    if (!smallest || list->signers.size() < smallest->nodes.size()) {
      smallest = SummaryOf(*list);
    }
  }
  return Status::Ok();
}

}  // namespace

Audit::Audit(Trusted trusted) : trusted_(std::move(trusted)) {
  const Head& head = trusted_.kept->head.head;
  const ProvenList& list = trusted_.kept->lists.back();
  Continuation continued{head.size, SummaryOf(list)};
  for (const ProvenList& each : trusted_.kept->lists) {
    continued.recovery = each.accepted ? Recovery(each.slot, each.hash) : continued.recovery;
  }
  bases_[head.size] = {head, list, std::move(continued)};
}

Result<Proven> Audit::Check(const Proof& proof) {
  if (trusted_.kept->head.head.origin != trusted_.cluster_key) {
    return Status::Integrity("the file that you have kept belongs to another cluster");
  }
  // The claimed recoveries only let CheckProof follow the legs. CheckLists does not trust them.
  Trusted claimed{trusted_.cluster_key, trusted_.recoveries};
  claimed.recoveries.merge(ClaimedBy(proof).recoveries);
  Result<Proven> checked = CheckProof(proof, claimed);
  CAIRN_RETURN_IF_ERROR(checked.status());
  Proven proven = std::move(checked).value();
  const Base& base = BaseOf(proven);
  proven.continued = base.continued;
  proven.continued->base = base.head;
  proven.continued->base_list = base.list.slot;
  proven.continued->last_list = proven.lists.back().slot;
  CAIRN_RETURN_IF_ERROR(CheckNoRestore(base.list, proven));
  CAIRN_RETURN_IF_ERROR(CheckHistory(base.head, &proven));
  CAIRN_RETURN_IF_ERROR(CheckLists(base.list, proof, &proven));
  const Base own{proven.head.head, proven.lists.back(), *proven.continued};
  Base& stored = bases_.try_emplace(own.head.size, own).first->second;
  if (stored.head == own.head && stored.list.slot < own.list.slot) {
    stored = own;
  }
  if (proven.statement && proven.statement->is_changes()) {
    proven.continued->next_revision =
        NextRevision(proven.statement->question.from, proven.statement->question.to);
  }
  return proven;
}

Revision Audit::NextRevision(const std::string& from, const std::string& to) const {
  const std::optional<Statement>& kept = trusted_.kept->statement;
  if (!kept || !kept->is_changes() || kept->question.from != from || kept->question.to != to) {
    return 0;
  }
  const Revision rest = kept->next_position.revision;
  return rest != 0 ? rest : kept->question.revision + 1;
}

const Audit::Base& Audit::BaseOf(const Proven& proven) const {
  for (const std::uint64_t size : {proven.after.size, proven.older.size, proven.head.head.size}) {
    if (const auto base = bases_.find(size); base != bases_.end()) {
      return base->second;
    }
  }
  return bases_.begin()->second;
}

/// Checks rule A1.
Status Audit::CheckHistory(const Head& base, Proven* proven) const {
  const std::string size = std::to_string(base.size);
  const std::string head = "the head of " + size + " blocks";
  if (proven->head.head.size < base.size) {
    return Status::Integrity(
        "it is older than " + head +
        " that you have kept; for an earlier proof, name the audit's first file as --after; if it "
        "is a new proof, the cluster has lost or withholds blocks");
  }
  if (const std::optional<Hash> root = proven->RootAt(base.size)) {
    return root == base.root ? Status::Ok()
                             : Status::Integrity("its history excludes " + head +
                                                 " that you have kept: somebody rewrote it");
  }
  if (proven->after.size != base.size) {
    return Status::Integrity(
        "it was not made after " + head +
        (proven->after.size == 0
             ? "; get a new proof with --after"
             : "; add the proof whose head has " + std::to_string(proven->after.size) + " blocks"));
  }
  proven->continued->unlinked.push_back(base.size);
  return trusted_.unlinked.contains(base.size)
             ? Status::Ok()
             : Status::Integrity("it has no path from " + head +
                                 ", as after `cairn retain --drop-hashes`, so it can't rule out a "
                                 "rewritten history; to accept that, add --accept-unlinked " +
                                 size);
}

}  // namespace cairn::chain

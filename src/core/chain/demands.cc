#include "core/chain/demands.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "api/range.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"

namespace cairn::chain {
namespace {

using Parts = std::vector<const VerifiedProof*>;
/// Where a part begins: a key for entries, and a position for changes.
using Cursor = std::pair<std::string_view, SpanPosition>;

bool HasRange(const VerifiedProof* verified) { return verified->statement && !verified->request; }
Cursor NextCursor(const VerifiedProof* part) {
  return {part->statement->next_key, part->statement->next_position};
}
Cursor StartCursor(const VerifiedProof* part) {
  const Question& question = part->statement->question;
  return part->statement->is_entries() ? Cursor(question.from, {}) : Cursor({}, question.begin);
}

bool IsAuditOfChanges(const VerifiedProof* part) {
  return part->continuation && part->statement->is_changes();
}

std::string QuoteFullKey(std::string_view key) { return text::Quote(key, key.size()); }

Status MissingPartError(const Cursor& at) {
  return Status::Integrity("the part that begins at " +
                           (at.first.empty() ? "revision " + std::to_string(at.second.revision)
                                             : QuoteFullKey(at.first)) +
                           " is missing");
}

Status CheckNotRetired(Slot slot) {
  return slot == 0 ? Status::Ok()
                   : Status::Integrity("its keys were retired at slot " + std::to_string(slot) +
                                       "; get a new proof");
}

Status RevisionMismatchError(Revision first, Revision second) {
  return Status::Integrity("the parts are of different revisions, " + std::to_string(first) +
                           " and " + std::to_string(second));
}

/// Two proofs can both extend the kept head and still conflict, so each part must extend the
/// previous part. Likewise, the previous part may show that the kept file's keys are retired.
Status CheckAdjacentParts(const VerifiedProof& before, const VerifiedProof& part) {
  const Revision revision = before.statement->question.revision;
  if (NextCursor(&before) != Cursor() && revision != part.statement->question.revision) {
    return RevisionMismatchError(revision, part.statement->question.revision);
  }
  if (!part.continuation || !before.continuation) {
    return Status::Ok();
  }
  const Head& head = before.head.head;
  const bool is_same_head = part.head.head == head;
  if (!is_same_head && part.continuation->baseline != head) {
    return Status::Integrity("a part was not made after the part before it, whose head has " +
                             std::to_string(head.size) + " blocks");
  }
  // Under the same head no list can be invented, so only the signing list matters.
  const Slot trusted = before.continuation->last_list;
  return (is_same_head ? part.continuation->last_list : part.continuation->baseline_list) >= trusted
             ? Status::Ok()
             : Status::Integrity(
                   "a part lacks the keys of slot " + std::to_string(trusted) +
                   ", which signed the part before it: it may be forged with retired keys");
}

Status CheckSequence(const Parts& parts) {
  Cursor expected = StartCursor(parts.front());
  expected.second.offset = 0;
  for (std::size_t i = 0; i < parts.size(); expected = NextCursor(parts[i++])) {
    if (i > 0 && expected == Cursor() && IsAuditOfChanges(parts[i])) {
      expected.second.revision = std::max(parts[i - 1]->statement->question.revision + 1,
                                          StartCursor(parts[i]).second.revision);
    }
    if (StartCursor(parts[i]) < expected || (i > 0 && expected == Cursor())) {
      return Status::Integrity("the parts overlap, or one is given twice");
    }
    if (StartCursor(parts[i]) != expected) {
      break;
    }
    CAIRN_RETURN_IF_ERROR(i == 0 ? Status::Ok() : CheckAdjacentParts(*parts[i - 1], *parts[i]));
  }
  return expected == Cursor() ? Status::Ok() : MissingPartError(expected);
}

Revision FirstRevision(const VerifiedProof* part) {
  return part->statement->question.begin.revision;
}
Revision LastRevision(const VerifiedProof* part) { return part->statement->question.revision; }
/// Returns the position after a part's changes.
Cursor EndCursor(const VerifiedProof* part) {
  return NextCursor(part) != Cursor() ? NextCursor(part) : Cursor({}, {LastRevision(part) + 1, 0});
}

/// Returns true if the parts cover each repeat's start and show its changes, restore and new keys.
bool AreRepeatsRedundant(const ProofGroup& group) {
  std::set<std::tuple<Revision, std::string_view, Hash>> shown;
  for (const VerifiedProof* part : group.parts) {
    for (const StatementEvent& event : part->statement->events) {
      shown.emplace(event.revision, event.key, event.digest);
    }
  }
  return std::ranges::all_of(group.repeats, [&](const VerifiedProof* repeat) {
    const Slot list = repeat->continuation->last_list;
    const auto covers = [first = FirstRevision(repeat)](const VerifiedProof* part) {
      return FirstRevision(part) <= first &&
             first <= std::max(FirstRevision(part), LastRevision(part));
    };
    const auto has_keys = [&](const VerifiedProof* part) {
      return part->continuation->last_list == list && part->signers == repeat->signers;
    };
    const auto is_shown = [&shown](const StatementEvent& event) {
      return shown.contains({event.revision, event.key, event.digest});
    };
    return std::ranges::any_of(group.parts, covers) &&
           std::ranges::all_of(repeat->statement->events, is_shown) &&
           (repeat->statement->skipped_after == 0 || group.SkippedAfter() != 0) &&
           (list == repeat->continuation->baseline_list ||
            std::ranges::any_of(group.parts, has_keys));
  });
}

/// A job that runs twice yields overlapping proofs, so this links parts backward from the last one.
ProofGroup GroupAudit(const Parts& range_parts) {
  Parts by_end = range_parts;
  std::ranges::stable_sort(by_end, {}, [](const VerifiedProof* part) {
    return std::pair(LastRevision(part), EndCursor(part));
  });
  ProofGroup group;
  for (const VerifiedProof* part : Parts(by_end.rbegin(), by_end.rend())) {
    const VerifiedProof* const next = group.parts.empty() ? nullptr : group.parts.back();
    const bool joins = next == nullptr || (EndCursor(part) <= StartCursor(next) &&
                                           CheckAdjacentParts(*part, *next).ok());
    (joins ? group.parts : group.repeats).push_back(part);
  }
  std::ranges::reverse(group.parts);
  return CheckSequence(group.parts).ok() && AreRepeatsRedundant(group)
             ? group
             : ProofGroup{range_parts, CheckSequence(range_parts)};
}

/// Groups proofs whose ranges end at the same key. Requires: they are sorted by their start.
void GroupRangeParts(const Parts& range_parts, std::vector<ProofGroup>* groups) {
  if (range_parts.size() > 1 && IsAuditOfChanges(range_parts.front())) {
    groups->push_back(GroupAudit(range_parts));
    return;
  }
  std::set<Cursor> announced;
  std::map<Revision, Parts> revisions;
  ProofGroup all;
  for (const VerifiedProof* verified : range_parts) {
    if (NextCursor(verified) != Cursor()) {
      announced.insert(NextCursor(verified));
    } else if (announced.empty() || StartCursor(verified) < *announced.begin()) {
      groups->push_back({{verified}});
      continue;
    }
    all.parts.push_back(verified);
    revisions[verified->statement->question.revision].push_back(verified);
  }
  const auto is_whole = [](const auto& entry) {
    return entry.second.size() > 1 && CheckSequence(entry.second).ok();
  };
  if (all.parts.size() == 1 || std::ranges::all_of(revisions, is_whole)) {
    for (const auto& [revision, parts] : revisions) {
      groups->push_back({parts});
    }
    return;
  }
  all.status = revisions.size() == 1
                   ? CheckSequence(all.parts)
                   : RevisionMismatchError(revisions.begin()->first, revisions.rbegin()->first);
  groups->push_back(std::move(all));
}

Status CheckNewest(const Demands& demands, const ProofGroup& group) {
  for (const VerifiedProof* part : group.LastProof()) {
    // The client's saved head sets `retired_at` but not `is_older`. An old audit must still pass.
    const bool needs_current_keys = part->is_older || (demands.newest && !part->continuation);
    if (const Status status = CheckNotRecovered(*part);
        !status.ok() || (part->retired_at != 0 && needs_current_keys)) {
      return status.ok() ? CheckNotRetired(part->retired_at) : status;
    }
    if (part->is_unconfirmed) {
      return Status::Integrity(
          "no majority of the known head's keys confirms its keys: it may be forged with retired "
          "keys; get a new proof with --after");
    }
    if (part->is_older || part->may_diverge) {
      return Status::Integrity(
          std::string(part->is_older
                          ? "it is older than the known head, so it may lack later writes"
                          : "it is not tied to the known head, so it may be of another history") +
          "; get and verify a new proof with that head as --after instead of --head");
    }
  }
  const Statement& first = *group.LastProof().front()->statement;
  const std::string revision = std::to_string(first.question.revision);
  return group.IsHistorical()
             ? Status::Integrity("the proof is for revision " + revision +
                                 ", and its head has revision " + std::to_string(first.revision) +
                                 "; if you ask about that past revision, pass --at " + revision +
                                 " without --newest")
             : Status::Ok();
}

bool CoversPrefix(const ProofGroup& group, const std::string& prefix) {
  const Statement& last = *group.parts.back()->statement;
  const std::string& end = last.next_key.empty() ? last.question.to : last.next_key;
  const std::string prefix_end = api::EndOfPrefix(prefix);
  return group.parts.front()->statement->question.from <= prefix &&
         (end.empty() || (!prefix_end.empty() && prefix_end <= end)) &&
         (last.is_entries() || !group.IsPartial());
}

bool IsAccepted(const Demands& demands, const RevisionGap& gap) {
  return std::ranges::any_of(demands.accepted_gaps, [&gap](const RevisionGap& accepted) {
    return accepted.first <= gap.first && gap.second <= accepted.second;
  });
}

/// Statements don't show where revisions resume, so this suggests the first post-restore change.
std::string AdviceAfterRestore(const ProofGroup& group, Revision restored) {
  Revision first = group.parts.back()->statement->question.revision + 1;
  for (const VerifiedProof* part : group.parts) {
    for (const StatementEvent& event : part->statement->events) {
      first = event.revision > restored ? std::min(first, event.revision) : first;
    }
  }
  return "; to audit only the later changes, get a new proof with --from " + std::to_string(first) +
         ", and verify it with --accept-gap 1-" + std::to_string(first - 1);
}

Status CheckAppendOnly(const Demands& demands, const ProofGroup& group) {
  CAIRN_RETURN_IF_ERROR(CheckSequence(group.parts));
  const Revision first = StartCursor(group.parts.front()).second.revision;
  if (first != 1 && !IsAccepted(demands, {1, first - 1})) {
    return Status::Integrity("the proof begins at revision " + std::to_string(first) +
                             ", so it does not show earlier changes; pass all earlier proofs too, "
                             "with the audit's first file as --after. If there are none, see "
                             "\"Gaps in an audit\" in the manual");
  }
  std::string findings;
  for (const StatementEvent* event : group.Rewrites()) {
    if (!demands.accepted_changes.contains({event->revision, event->key})) {
      findings += "the key " + QuoteFullKey(event->key) + " was " +
                  (event->is_delete ? "deleted" : "overwritten") + " at revision " +
                  std::to_string(event->revision) + "\n";
    }
  }
  if (!findings.empty()) {
    return Status::Integrity(findings +
                             "to accept a known change, add --accept-change REVISION:KEY");
  }
  // Restoring an old backup removes records without a delete.
  const Revision restored = group.SkippedAfter();
  return restored == 0 ? Status::Ok()
                       : Status::Integrity(
                             "the proof lists no overwrite or delete, but a restore may have lost "
                             "changes after revision " +
                             std::to_string(restored) + AdviceAfterRestore(group, restored));
}

}  // namespace

Parts ProofGroup::All() const {
  Parts all = parts;
  all.insert(all.end(), repeats.begin(), repeats.end());
  return all;
}

std::span<const VerifiedProof* const> ProofGroup::LastProof() const {
  std::size_t first = parts.size() - 1;
  while (first > 0 && NextCursor(parts[first - 1]) != Cursor()) {
    --first;
  }
  return std::span(parts).subspan(first);
}

std::vector<RevisionGap> ProofGroup::Gaps() const {
  std::vector<RevisionGap> gaps;
  if (!HasRange(parts.front()) || !IsAuditOfChanges(parts.front())) {
    return gaps;
  }
  Revision expected = parts.front()->continuation->next_revision;
  for (const VerifiedProof* part : parts) {
    const Question& span = part->statement->question;
    if (expected != 0 && span.begin.revision > expected) {
      gaps.emplace_back(expected, span.begin.revision - 1);
    }
    expected = NextCursor(part) == Cursor() ? span.revision + 1 : 0;
  }
  return gaps;
}

std::vector<const StatementEvent*> ProofGroup::Rewrites() const {
  std::set<std::string_view> seen;
  std::vector<const StatementEvent*> rewrites;
  for (const VerifiedProof* part : parts) {
    for (const StatementEvent& event : part->statement->events) {
      if (!seen.insert(event.key).second || event.is_delete) {
        rewrites.push_back(&event);
      }
    }
  }
  return rewrites;
}

Revision ProofGroup::SkippedAfter() const {
  const auto found = std::ranges::find_if(parts, [](const VerifiedProof* part) {
    return HasRange(part) && part->statement->skipped_after != 0;
  });
  return found == parts.end() ? 0 : (*found)->statement->skipped_after;
}

bool ProofGroup::IsHistorical() const {
  return std::ranges::all_of(LastProof(), [](const VerifiedProof* part) {
    return HasRange(part) && part->statement->question.revision != part->statement->revision;
  });
}

bool ProofGroup::IsPartial() const { return HasRange(parts.front()) && !CheckSequence(parts).ok(); }

std::vector<ProofGroup> GroupParts(const Parts& proofs) {
  std::vector<ProofGroup> groups;
  std::map<std::tuple<Question::Kind, std::string, std::string>, Parts> parts_by_range;
  for (const VerifiedProof* verified : proofs) {
    if (HasRange(verified)) {
      const Question& question = verified->statement->question;
      parts_by_range[{question.kind, verified->statement->is_changes() ? question.from : "",
                      question.to}]
          .push_back(verified);
    } else {
      groups.push_back({{verified}});
    }
  }
  for (auto& [range, range_parts] : parts_by_range) {
    // In an audit, an empty span starts where the next span does, so the end breaks ties.
    std::ranges::stable_sort(range_parts, {}, [](const VerifiedProof* part) {
      using End = std::tuple<Revision, std::uint64_t, std::uint64_t>;
      return std::pair(StartCursor(part), part->continuation
                                              ? End(part->statement->question.revision,
                                                    part->head.head.size, part->head.MedianTime())
                                              : End());
    });
    GroupRangeParts(range_parts, &groups);
  }
  return groups;
}

Status CheckNotRecovered(const VerifiedProof& verified) {
  return verified.abandoned_at == 0
             ? CheckNotRetired(verified.superseded_at)
             : Status::Integrity("its head belongs to a history that was abandoned at slot " +
                                 std::to_string(verified.abandoned_at));
}

const VerifiedProof& FindPartForKey(const ProofGroup& group, std::string_view key) {
  return **std::find_if(
      group.parts.begin(), group.parts.end() - 1,
      [key](const VerifiedProof* part) { return key < part->statement->next_key; });
}

Status CheckDemands(const Demands& demands, const ProofGroup& group) {
  const VerifiedProof* const first = group.parts.front();
  if (!demands.absent.empty() && !(HasRange(first) && first->statement->is_entries())) {
    return Status::Usage("--absent needs a proof from `cairn get --proof`");
  }
  if (demands.append_only && !(HasRange(first) && first->statement->is_changes())) {
    return Status::Usage("--append-only needs a proof from `cairn history --proof`");
  }
  if ((demands.newest || demands.at || demands.prefix) && !HasRange(first)) {
    return Status::Usage("--newest, --at and --prefix apply only to a proof of entries or changes");
  }
  const bool newest =
      demands.newest || (!demands.at && (demands.append_only || !demands.absent.empty()));
  CAIRN_RETURN_IF_ERROR(group.status.ok() && newest ? CheckNewest(demands, group) : group.status);
  if (demands.at && demands.at != LastRevision(group.parts.back())) {
    return Status::Integrity("the proof is for revision " +
                             std::to_string(LastRevision(group.parts.back())));
  }
  if (demands.prefix && !CoversPrefix(group, *demands.prefix)) {
    return Status::Integrity("the proof does not cover all keys that begin with " +
                             QuoteFullKey(*demands.prefix));
  }
  for (const std::string& key : demands.absent) {
    const Status found = FindKey(*FindPartForKey(group, key).statement, key).status();
    if (found.code() != Code::kNotFound) {
      return found.ok()
                 ? Status::Integrity("the key " + QuoteFullKey(key) + " exists at revision " +
                                     std::to_string(first->statement->question.revision))
                 : found;
    }
  }
  for (const RevisionGap& gap : group.Gaps()) {
    if (!IsAccepted(demands, gap)) {
      return Status::Integrity("no proof shows the revisions " + std::to_string(gap.first) +
                               " to " + std::to_string(gap.second) +
                               "; only if they were pruned before an audit, add --accept-gap " +
                               std::to_string(gap.first) + "-" + std::to_string(gap.second));
    }
  }
  return demands.append_only ? CheckAppendOnly(demands, group) : Status::Ok();
}

}  // namespace cairn::chain

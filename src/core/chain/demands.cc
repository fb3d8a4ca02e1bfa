#include "core/chain/demands.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "api/range.h"
#include "base/text/text.h"

namespace cairn::chain {
namespace {

using Parts = std::vector<const Proven*>;
/// Where a part begins: a key for entries, and a position for changes.
using Cursor = std::pair<std::string_view, SpanPosition>;

bool HasRange(const Proven* proven) { return proven->statement && !proven->request; }
Cursor NextOf(const Proven* part) {
  return {part->statement->next, part->statement->next_position};
}
Cursor StartOf(const Proven* part) {
  const Question& question = part->statement->question;
  return part->statement->is_entries() ? Cursor(question.from, {}) : Cursor({}, question.begin);
}

std::string WholeKey(std::string_view key) { return text::Quote(key, key.size()); }

Status MissingPart(const Cursor& at) {
  return Status::Integrity(
      "the part that begins at " +
      (at.first.empty() ? "revision " + std::to_string(at.second.revision) : WholeKey(at.first)) +
      " is missing");
}

Status KeysRetired(Slot slot) {
  return slot == 0 ? Status::Ok()
                   : Status::Integrity("its keys were retired at slot " + std::to_string(slot) +
                                       "; get a new proof");
}

Status CheckSequence(const Parts& parts) {
  Cursor expected = StartOf(parts.front());
  expected.second.offset = 0;
  for (std::size_t i = 0; i < parts.size(); expected = NextOf(parts[i++])) {
    if (StartOf(parts[i]) < expected || (i > 0 && expected == Cursor())) {
      return Status::Integrity("the parts overlap, or one is given twice");
    }
    if (StartOf(parts[i]) != expected) {
      break;
    }
  }
  return expected == Cursor() ? Status::Ok() : MissingPart(expected);
}

/// Adds the groups of proofs whose ranges end at the same key. They are sorted by their start.
void GroupFamily(const Parts& family, std::vector<ProofGroup>* groups) {
  std::set<Cursor> announced;
  std::map<Revision, Parts> revisions;
  ProofGroup all;
  for (const Proven* proven : family) {
    if (NextOf(proven) != Cursor()) {
      announced.insert(NextOf(proven));
    } else if (announced.empty() || StartOf(proven) < *announced.begin()) {
      groups->push_back({{proven}});
      continue;
    }
    all.parts.push_back(proven);
    revisions[proven->statement->question.revision].push_back(proven);
  }
  const auto is_whole = [](const auto& one) {
    return one.second.size() > 1 && CheckSequence(one.second).ok();
  };
  if (all.parts.size() == 1 || std::ranges::all_of(revisions, is_whole)) {
    for (const auto& [revision, parts] : revisions) {
      groups->push_back({parts});
    }
    return;
  }
  all.status = revisions.size() == 1
                   ? CheckSequence(all.parts)
                   : Status::Integrity("the parts are of different revisions, " +
                                       std::to_string(revisions.begin()->first) + " and " +
                                       std::to_string(revisions.rbegin()->first));
  groups->push_back(std::move(all));
}

Status CheckNewest(const ProofGroup& group) {
  for (const Proven* part : group.parts) {
    if (const Status status = CheckNotRecovered(*part); !status.ok() || part->retired != 0) {
      return status.ok() ? KeysRetired(part->retired) : status;
    }
  }
  const Statement& first = *group.parts.front()->statement;
  return group.IsOfThePast()
             ? Status::Integrity("the proof is for revision " +
                                 std::to_string(first.question.revision) +
                                 ", and its head has revision " + std::to_string(first.revision))
             : Status::Ok();
}

bool CoversPrefix(const ProofGroup& group, const std::string& prefix) {
  const Statement& last = *group.parts.back()->statement;
  const std::string& end = last.next.empty() ? last.question.to : last.next;
  const std::string wanted = api::EndOfPrefix(prefix);
  return group.parts.front()->statement->question.from <= prefix &&
         (end.empty() || (!wanted.empty() && wanted <= end)) &&
         (last.is_entries() || !group.IsPartial());
}

Status CheckAppendOnly(const Parts& parts) {
  if (Status whole = CheckSequence(parts); !whole.ok()) {
    return whole;
  }
  if (const Revision first = StartOf(parts.front()).second.revision; first != 1) {
    return Status::Integrity("the proof begins at revision " + std::to_string(first) +
                             ", so it does not show earlier changes");
  }
  std::set<std::string_view> written;
  for (const Proven* part : parts) {
    for (const StatedEvent& event : part->statement->events) {
      if (event.is_delete || !written.insert(event.key).second) {
        return Status::Integrity("the key " + WholeKey(event.key) + " was " +
                                 (event.is_delete ? "deleted" : "overwritten") + " at revision " +
                                 std::to_string(event.revision));
      }
    }
  }
  // Restoring an old backup removes records without a delete. The first part reports it for the whole span.
  const Revision restored = parts.front()->statement->skipped_after;
  return restored == 0 ? Status::Ok()
                       : Status::Integrity(
                             "the proof lists no overwrite or delete, but a restore may have lost "
                             "changes after revision " +
                             std::to_string(restored));
}

}  // namespace

bool ProofGroup::IsOfThePast() const {
  return std::ranges::all_of(parts, [](const Proven* part) {
    return HasRange(part) && part->statement->question.revision != part->statement->revision;
  });
}

bool ProofGroup::IsPartial() const { return HasRange(parts.front()) && !CheckSequence(parts).ok(); }

std::vector<ProofGroup> GroupParts(const Parts& proofs) {
  std::vector<ProofGroup> groups;
  std::map<std::tuple<Question::Kind, std::string, std::string>, Parts> families;
  for (const Proven* proven : proofs) {
    if (HasRange(proven)) {
      const Question& asked = proven->statement->question;
      families[{asked.kind, proven->statement->is_changes() ? asked.from : "", asked.to}].push_back(
          proven);
    } else {
      groups.push_back({{proven}});
    }
  }
  for (auto& [range, family] : families) {
    std::ranges::stable_sort(family, {}, StartOf);
    GroupFamily(family, &groups);
  }
  return groups;
}

Status CheckNotRecovered(const Proven& proven) {
  return proven.abandoned == 0
             ? KeysRetired(proven.superseded)
             : Status::Integrity("its head belongs to a history that was abandoned at slot " +
                                 std::to_string(proven.abandoned));
}

const Proven& PartWithKey(const ProofGroup& group, std::string_view key) {
  return **std::find_if(group.parts.begin(), group.parts.end() - 1,
                        [key](const Proven* part) { return key < part->statement->next; });
}

Status CheckDemands(const Demands& demands, const ProofGroup& group) {
  const Proven* const first = group.parts.front();
  if (!demands.absent.empty() && !(HasRange(first) && first->statement->is_entries())) {
    return Status::Usage("--absent needs a proof from `cairn get --proof`");
  }
  if (demands.append_only && !(HasRange(first) && first->statement->is_changes())) {
    return Status::Usage("--append-only needs a proof from `cairn history --proof`");
  }
  if ((demands.newest || demands.prefix) && !HasRange(first)) {
    return Status::Usage("--newest and --prefix apply only to a proof of entries or changes");
  }
  if (Status status = group.status.ok() && demands.newest ? CheckNewest(group) : group.status;
      !status.ok()) {
    return status;
  }
  if (demands.prefix && !CoversPrefix(group, *demands.prefix)) {
    return Status::Integrity("the proof does not cover all keys that begin with " +
                             WholeKey(*demands.prefix));
  }
  for (const std::string& key : demands.absent) {
    const Status found = FindKey(*PartWithKey(group, key).statement, key).status();
    if (found.code() != Code::kNotFound) {
      return found.ok() ? Status::Integrity("the key " + WholeKey(key) + " exists at revision " +
                                            std::to_string(first->statement->question.revision))
                        : found;
    }
  }
  return demands.append_only ? CheckAppendOnly(group.parts) : Status::Ok();
}

}  // namespace cairn::chain

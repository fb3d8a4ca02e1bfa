#include "sim/statement_check.h"

#include <algorithm>
#include <map>
#include <span>
#include <string_view>

#include "core/chain/sha256.h"

namespace cairn::sim {
namespace {

bool IsChange(const chain::StatementChange& stated, std::span<const api::Entry> due) {
  const auto [first, last] = std::ranges::minmax_element(due, {}, &api::Entry::key);
  if (stated.kind == chain::StatementChange::Kind::kPut) {
    return !first->deleted() && stated.key == first->key &&
           stated.digest == chain::Sha256(first->value);
  }
  return std::ranges::all_of(due, &api::Entry::deleted) && stated.key == first->key &&
         (stated.kind == chain::StatementChange::Kind::kDelete || stated.last == last->key);
}

bool IsOutcome(const StatementSeen& seen, const Replay& replay) {
  const chain::Statement& stated = seen.statement;
  std::span due = replay.ChangesBy({stated.question.slot, stated.question.index});
  if (stated.question.slot > seen.head ||
      stated.revision != (due.empty() ? 0 : due.front().revision)) {
    return false;
  }
  for (const chain::StatementChange& change : stated.changes) {
    const std::size_t count = std::max<std::size_t>(change.count, 1);
    if (count > due.size() || !IsChange(change, due.first(count))) {
      return false;
    }
    due = due.subspan(count);
  }
  return due.empty();
}

bool AreEntries(const StatementSeen& seen, const Replay& replay) {
  const chain::Statement& stated = seen.statement;
  const chain::Question& question = stated.question;
  const std::string& end = stated.next_key.empty() ? question.to : stated.next_key;
  std::map<std::string_view, const api::Entry*> last;
  for (const api::Entry& change : replay.model().changes()) {
    if (change.revision <= question.revision && change.key >= question.from &&
        (end.empty() || change.key < end)) {
      last[change.key] = &change;
    }
  }
  std::vector<chain::StatementEntry> due;
  for (const auto& [key, entry] : last) {
    if (!entry->deleted()) {
      due.push_back({entry->key, chain::Sha256(entry->value), entry->created, entry->revision,
                     entry->version, entry->lease});
    }
  }
  return stated.entries == due && stated.revision == replay.RevisionAt(seen.head) &&
         question.revision <= stated.revision && replay.Had(question.revision);
}

bool AreChanges(const StatementSeen& seen, const Era& era, const Replay& replay) {
  const chain::Statement& stated = seen.statement;
  const chain::Question& question = stated.question;
  const chain::SpanPosition end = stated.next_position.revision != 0
                                      ? stated.next_position
                                      : chain::SpanPosition{question.revision + 1};
  std::vector<chain::StatementEvent> due;
  Revision skipped_after = 0;
  for (const kv::Skip& skip : replay.skips()) {
    if (std::max(skip.from + 1, question.begin.revision) <= std::min(skip.to, question.revision)) {
      skipped_after = skip.from;
    }
  }
  for (Slot slot = 1; slot <= seen.head && replay.RevisionAt(slot - 1) < end.revision; ++slot) {
    if (replay.RevisionAt(slot) < question.begin.revision) {
      continue;
    }
    const Block& block = *era.chain.at(slot - 1);
    for (std::size_t index = 0; index < block.requests.size(); ++index) {
      std::uint64_t offset = 0;
      for (const api::Entry& change : replay.ChangesBy({slot, index})) {
        if (change.key < question.from || (!question.to.empty() && change.key >= question.to)) {
          continue;
        }
        const chain::SpanPosition position{change.revision, offset++};
        if (position >= question.begin && position < end) {
          due.push_back({change.deleted(), change.key, change.revision, block.header.time,
                         block.requests[index].author,
                         change.deleted() ? Hash{} : chain::Sha256(change.value)});
        }
      }
    }
  }
  return stated.events == due && stated.skipped_after == skipped_after &&
         stated.revision == replay.RevisionAt(seen.head) && replay.Had(question.revision);
}

}  // namespace

std::optional<std::string> FirstFalseStatement(const Era& era, const Replay& replay) {
  for (const StatementSeen& seen : era.statements) {
    const chain::Question& question = seen.statement.question;
    if (seen.statement.is_outcome() && !IsOutcome(seen, replay)) {
      return "S1: a majority has signed a false outcome of request " +
             std::to_string(question.slot) + ":" + std::to_string(question.index);
    }
    if (seen.statement.is_changes() && !AreChanges(seen, era, replay)) {
      return "S1: a majority has signed false changes from revision " +
             std::to_string(question.begin.revision) + " to " + std::to_string(question.revision);
    }
    if (seen.statement.is_entries() && !AreEntries(seen, replay)) {
      return "S1: a majority has signed false entries at revision " +
             std::to_string(question.revision) + ", under the head at slot " +
             std::to_string(seen.head);
    }
  }
  return std::nullopt;
}

}  // namespace cairn::sim

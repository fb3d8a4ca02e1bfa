#include "offline/verify_state.h"

#include <fmt/format.h>

#include <deque>
#include <functional>
#include <utility>

#include "base/common/coding.h"
#include "base/common/members.h"
#include "base/text/text.h"
#include "core/kv/record.h"
#include "core/kv/store.h"
#include "storage/migration/external_values.h"

namespace cairn::offline {
namespace {

constexpr char kRebuildStateAdvice[] =
    "Move the directory away and start the node, which rebuilds it from the chain.";

/// Visits the keys at which the tables differ. Records in `right` may hold a value's location
/// instead of the value (storage/migration/external_values.h).
void VisitDifferences(const kv::Table& left, const kv::Table& right,
                      const std::function<void(const std::string& key)>& visit) {
  // Two scans can't run side by side, so the rows of the first table are copied a batch at a time.
  constexpr std::size_t kBatchBytes = std::size_t{4} << 20;
  std::string from;
  do {
    std::deque<std::pair<std::string, std::string>> rows;
    std::string to;
    std::size_t bytes = 0;
    left.Scan(from, "", [&](std::string_view key, std::string_view value) {
      if (bytes >= kBatchBytes) {
        to = key;
        return false;
      }
      bytes += 2 * sizeof(std::string) + key.size() + value.size();
      rows.emplace_back(key, value);
      return true;
    });
    right.Scan(from, to, [&](std::string_view key, std::string_view other) {
      for (; !rows.empty() && rows.front().first < key; rows.pop_front()) {
        visit(rows.front().first);
      }
      if (rows.empty() || rows.front().first != key) {
        visit(std::string(key));
        return true;
      }
      const std::string& value = rows.front().second;
      if (other != value &&
          !(key.starts_with(kv::kEntryPrefix) && storage::IsExternalFormOf(other, value))) {
        visit(rows.front().first);
      }
      rows.pop_front();
      return true;
    });
    for (const auto& [key, value] : rows) {
      visit(key);
    }
    from = std::move(to);
  } while (!from.empty());
}

std::optional<Slot> DecodeEntrySlot(const std::optional<std::string>& record) {
  std::string_view value;
  return record ? std::optional(kv::DecodeRecord(*record, &value).slot) : std::nullopt;
}

/// Returns the u64 at `offset` in the record, or nullopt if the record is too short.
std::optional<Slot> NumberAt(const std::optional<std::string>& record, std::size_t offset) {
  if (!record || record->size() < offset + sizeof(Slot)) {
    return std::nullopt;
  }
  return Reader(std::string_view(*record).substr(offset)).U64();
}

}  // namespace

bool HasObsoleteFormat(const kv::Table& stored) {
  constexpr char kMinReadableFormat = 4;
  const std::string position = stored.Get("a").value_or("");
  return !position.empty() && position.front() >= 1 && position.front() < kMinReadableFormat;
}

StateReplay::StateReplay(const kv::Table* stored, kv::Table* table, std::uint64_t max_sessions)
    : stored_(stored),
      position_(kv::PositionOf(*stored).value()),
      table_(table),
      replayed_(table, max_sessions),
      base_(replayed_.applied()) {}

void StateReplay::Apply(const Block& block) {
  if (block.slot() <= base_ || block.slot() > position_.applied) {
    return;
  }
  replayed_.Apply(block);
  if (ChangesMembers(block)) {
    members_slot_ = block.slot();
  }
}

StateReplay::Entry StateReplay::Describe(const std::string& key) const {
  constexpr std::size_t kSessionSlotOffset = 1 + sizeof(Author) + 8;
  const std::optional<std::string> record = table_->Get(key);
  switch (key.empty() ? '\0' : key.front()) {
    case 'a':
      return {"the applied position", position_.applied};
    case 'c':
    case 'd':
    case 'n':
      return {"the membership table", members_slot_};
    case 'e':
      if (key.size() >= 1 + sizeof(Slot)) {
        const Slot slot = ParseOrderedU64(std::string_view(key).substr(1, sizeof(Slot)));
        return {"the effects of block " + std::to_string(slot), slot};
      }
      break;
    case 'h':
      return {"the horizon of sessions", NumberAt(record, 0)};
    case 'i':
      return {"the list of keys that sign heads", NumberAt(record, 1)};
    case 'k':
      return {"the entry of key " + text::Quote(std::string_view(key).substr(1)),
              DecodeEntrySlot(record)};
    case 's':
      if (key.size() == 1 + sizeof(ClientId)) {
        return {"the session of client " +
                    text::ClientText(ParseOrderedU64(std::string_view(key).substr(1))),
                NumberAt(record, kSessionSlotOffset)};
      }
      break;
    default:
      break;
  }
  return {"a record " + text::Quote(key) + " that no state has", std::nullopt};
}

std::optional<StateReplay::Difference> StateReplay::Compare(const std::string& path) const {
  if (replayed_.applied() != position_.applied) {
    std::string text = fmt::format(
        "the state in {} has applied slot {}, beyond the chain, which ends at slot {}. {}", path,
        position_.applied, replayed_.applied(), kRebuildStateAdvice);
    return Difference{position_.applied, Status::Integrity(std::move(text))};
  }
  const bool position_matches =
      position_.hash == replayed_.applied_hash() && position_.revision == replayed_.revision();
  // Find the entry written at the lowest slot. Entries that the chain never wrote come last.
  std::uint64_t count = 0;
  std::string first;
  Entry entry;
  VisitDifferences(*table_, *stored_, [&](const std::string& key) {
    if (key == "a" && position_matches) {
      return;  // Only its format version may differ.
    }
    Entry found = Describe(key);
    if (base_ > 0 && key.starts_with('e') && found.slot && *found.slot <= base_) {
      return;  // The node has not yet deleted these pruned effects.
    }
    constexpr Slot kNever = ~Slot{0};
    if (count++ == 0 || std::pair(found.slot.value_or(kNever), key) <
                            std::pair(entry.slot.value_or(kNever), first)) {
      first = key;
      entry = std::move(found);
    }
  });
  if (count == 0) {
    return std::nullopt;
  }
  const std::string how = !stored_->Get(first)  ? "is missing"
                          : !table_->Get(first) ? "was never written by the chain"
                                                : "is different";
  std::string text = fmt::format(
      "the state in {} differs from the replay of the chain up to slot {} in {}: {}{} {}. {}", path,
      position_.applied, count == 1 ? "one entry" : fmt::format("{} entries, the first one", count),
      entry.description,
      entry.slot ? fmt::format(", last written at slot {},", *entry.slot) : std::string(), how,
      kRebuildStateAdvice);
  return Difference{entry.slot, Status::Integrity(std::move(text))};
}

}  // namespace cairn::offline

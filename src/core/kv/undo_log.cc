#include "core/kv/undo_log.h"

#include <algorithm>

namespace cairn::kv {
namespace {

/// ChangedSince may iterate over the whole log in one turn.
constexpr std::size_t kMaxUndos = 16'384;
/// A revision that needs more table reads than this invalidates the log.
constexpr std::size_t kMaxReadsPerRevision = 512;
constexpr std::size_t kMaxUndosFreedPerCall = 256;

/// A large record counts several times its size, because writes of large values already take a node
/// close to its memory limit.
std::size_t UndoCharge(const UndoLog::Undo& undo) {
  constexpr std::size_t kLargeRecord = std::size_t{64} << 10;
  return undo.bytes() * (undo.bytes() > kLargeRecord ? 8 : 1);
}

Revision UndoRevision(const std::shared_ptr<const UndoLog::Undo>& undo) { return undo->revision; }

}  // namespace

KeyAge UndoLog::Undo::AgeAfterPut() const {
  if (!record) {
    return {revision, 1};
  }
  std::string_view value;
  const RecordHead before = DecodeRecord(*record, &value);
  return {before.created, before.version + 1};
}

void UndoLog::SetLimit(std::size_t bytes) {
  limit_ = bytes;
  for (std::size_t left = kMaxUndosFreedPerCall; left > 0 && bytes_ > limit_; --left) {
    DropOldest();
  }
}

void UndoLog::BeginRevision(Revision revision) {
  if (revision_ == 0) {
    floor_ = revision - 1;
  }
  if (std::exchange(revision_, revision) != revision) {
    reads_ = 0;
  }
}

void UndoLog::Record(const Table& table, std::string_view key, bool is_put) {
  if (Admit(/*needs_read=*/true)) {
    Add({revision_, is_put, std::string(key), table.Get(key)});
  }
}

void UndoLog::RecordScanned(const Table& table, std::string_view key, std::string_view record) {
  if (Admit(/*needs_read=*/false)) {
    Add({revision_, false, std::string(key),
         IsSeparate(record) ? table.LoadRecord(key, record) : std::string(record)});
  }
}

bool UndoLog::Admit(bool needs_read) {
  reads_ += needs_read ? 1 : 0;
  if (limit_ == 0 || reads_ > kMaxReadsPerRevision) {
    floor_ = revision_;  // The older entries are freed by later calls.
  }
  return floor_ != revision_;
}

void UndoLog::Add(Undo undo) {
  log_.push_back(std::make_shared<const Undo>(std::move(undo)));
  bytes_ += UndoCharge(*log_.back());
  while (bytes_ > limit_ || log_.size() > kMaxUndos) {
    DropOldest();
  }
}

void UndoLog::DropOldest() {
  floor_ = std::max(floor_, log_.front()->revision);
  bytes_ -= UndoCharge(*log_.front());
  log_.pop_front();
}

const UndoLog::Undo* UndoLog::Find(Revision revision, std::string_view key, bool is_put) const {
  const Undo* found = nullptr;
  if (revision <= floor_) {
    return nullptr;
  }
  const auto first = std::ranges::lower_bound(log_, revision, {}, UndoRevision);
  const auto end = std::ranges::upper_bound(first, log_.end(), revision, {}, UndoRevision);
  if (std::cmp_greater(end - first, kMaxReadsPerRevision)) {
    return nullptr;  // A search for each of its keys would take quadratic time.
  }
  for (auto undo = first; undo != end; ++undo) {
    if ((*undo)->is_put == is_put && (*undo)->key == key &&
        std::exchange(found, undo->get()) != nullptr) {
      return nullptr;
    }
  }
  return found;
}

std::optional<UndoLog::UndoMap> UndoLog::ChangedSince(Revision revision,
                                                      std::optional<std::string_view> key) const {
  if (revision_ == 0 || revision < floor_) {
    return std::nullopt;
  }
  UndoMap changed;
  for (auto undo = std::ranges::upper_bound(log_, revision, {}, UndoRevision); undo != log_.end();
       ++undo) {
    if (!key || (*undo)->key == *key) {
      changed.try_emplace((*undo)->key, *undo);
    }
  }
  return changed;
}

std::string RewoundTable::ScanSome(std::string_view from, std::string_view to, const Visit& visit,
                                   const Some& options) const {
  auto next = changed_.lower_bound(from);
  bool keep_going = true;
  const auto visit_next = [&] {
    const UndoLog::Undo& undo = *next++->second;
    keep_going = !undo.record || visit(undo.key, *undo.record);
  };
  // Visits the keys before `end` that have since been deleted. An empty `end` means no bound.
  const auto visit_before = [&](std::string_view end) {
    while (keep_going && next != changed_.end() && (end.empty() || next->first < end)) {
      visit_next();
    }
  };
  const auto merge = [&](std::string_view key, std::string_view record) {
    visit_before(key);
    if (keep_going && next != changed_.end() && next->first == key) {
      visit_next();
    } else if (keep_going) {
      keep_going = visit(key, record);
    }
    return keep_going;
  };
  // Tallies describe the current state, so they are not offered.
  std::string rest = present_->ScanSome(
      from, to, merge,
      {.most_erased = options.most_erased, .skips_large_values = options.skips_large_values});
  visit_before(rest.empty() ? to : rest);
  return keep_going ? rest : std::string();
}

}  // namespace cairn::kv

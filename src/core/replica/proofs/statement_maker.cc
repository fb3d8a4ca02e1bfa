#include "core/replica/proofs/statement_maker.h"

#include <algorithm>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "core/chain/sha256.h"
#include "core/kv/changes.h"
#include "core/kv/range.h"
#include "core/kv/readable.h"

namespace cairn::replica {
namespace {

using chain::StatementChange;

/// The size of an entry in a proof file, without key and value. An event is at most 1 byte larger.
constexpr std::size_t kStatementEntryOverhead = 72;

/// Lists the changes of one request.
class ChangeList {
 public:
  /// With `merge_deletes`, all keys of one delete become one change.
  explicit ChangeList(bool merge_deletes) : merge_deletes_(merge_deletes) {}

  void Add(const kv::Change& change) {
    if (change.is_delete) {
      return AddDeletes(change.key, change.key, 1, change.delete_id);
    }
    changes_.push_back(
        {StatementChange::Kind::kPut, std::string(change.key), chain::Sha256(change.value)});
  }
  /// The keys of one delete come in ascending order.
  void AddDeletes(std::string_view first, std::string_view last, std::uint64_t count,
                  std::uint32_t delete_id) {
    if (merge_deletes_ && delete_id != 0 &&
        std::exchange(last_delete_id_, delete_id) == delete_id) {
      count += std::max<std::uint64_t>(changes_.back().count, 1);
    } else {
      changes_.push_back({StatementChange::Kind::kDelete, std::string(first)});
    }
    if (count > 1) {
      changes_.back().kind = StatementChange::Kind::kDeletes;
      changes_.back().last = last;
      changes_.back().count = count;
    }
  }
  [[nodiscard]] std::vector<StatementChange> Take() { return std::move(changes_); }

 private:
  bool merge_deletes_;
  std::uint32_t last_delete_id_ = 0;
  std::vector<StatementChange> changes_;
};

std::size_t CountDeletes(const kv::Changes& changes, std::uint32_t request_index) {
  std::size_t count = 0;
  for (const kv::Change& change : changes.inline_changes()) {
    count += change.request_index == request_index && change.is_delete ? 1 : 0;
  }
  for (const kv::ChunkSpan& span : changes.chunks()) {
    count += span.request_index == request_index ? span.key_count : 0;
  }
  return count;
}

void ListRequestChanges(const kv::StateMachine& machine, const Block& block,
                        chain::Statement* outcome) {
  const kv::Changes changes(block, machine.EffectsOf(block.slot()));
  const std::uint32_t request_index = outcome->question.index;
  const bool merge_deletes = CountDeletes(changes, request_index) > kMaxListedDeletes;
  ChangeList list(merge_deletes);
  const auto add_chunk = [&](std::size_t chunk_index) {
    const kv::ChunkSpan& span = changes.chunks()[chunk_index];
    outcome->revision = span.revision;
    if (merge_deletes) {
      return list.AddDeletes(span.first_key, span.last_key, span.key_count, span.delete_id);
    }
    const auto chunk = machine.PieceOf(block.slot(), chunk_index);
    for (const kv::EffectsChunk::DeletedKey& deleted : chunk->deleted_keys()) {
      list.Add(span.MakeDelete(deleted.key));
    }
  };
  std::size_t chunk = 0;
  for (std::size_t change_index = 0; change_index <= changes.inline_changes().size();
       ++change_index) {
    for (; chunk < changes.chunks().size() && changes.chunks()[chunk].change_index == change_index;
         ++chunk) {
      if (changes.chunks()[chunk].request_index == request_index) {
        add_chunk(chunk);
      }
    }
    if (change_index < changes.inline_changes().size() &&
        changes.inline_changes()[change_index].request_index == request_index) {
      outcome->revision = changes.inline_changes()[change_index].revision;
      list.Add(changes.inline_changes()[change_index]);
    }
  }
  outcome->changes = list.Take();
}

bool TouchesRange(const kv::Changes& changes, const std::string& from, const std::string& to) {
  return std::ranges::any_of(changes.inline_changes(),
                             [&](const kv::Change& change) {
                               return change.key >= from && (to.empty() || change.key < to);
                             }) ||
         std::ranges::any_of(changes.chunks(),
                             [&](const kv::ChunkSpan& span) { return span.Overlaps(from, to); });
}

}  // namespace

StatementMaker::StatementMaker(chain::Head head, chain::Question question, bool keeps_values)
    : head_(std::move(head)),
      statement_{std::move(question)},
      is_at_head_(statement_.question.revision == 0),
      next_key_(statement_.question.from) {
  if (keeps_values && !statement_.is_outcome() && !statement_.question.hash_only) {
    values_.emplace();
  }
}

Result<StatementMaker::Progress> StatementMaker::Step(const kv::StateMachine& machine,
                                                      const StatementSources& sources) {
  if (machine.paused() || head_.size > machine.applied() + 1) {
    wait_reason_ = "it has not applied the blocks of the head yet";
    return Progress::kWaiting;
  }
  if (!std::exchange(has_begun_, true)) {
    CAIRN_RETURN_IF_ERROR(CheckHead(machine, sources));
  }
  if (statement_.is_changes()) {
    return ReadChanges(machine, sources);
  }
  if (statement_.is_entries()) {
    return ReadEntries(machine, sources);
  }
  const Status status = ReadOutcome(machine, sources);
  return status.ok() ? Result<Progress>(Progress::kDone) : status;
}

Status StatementMaker::CheckHead(const kv::StateMachine& machine, const StatementSources& sources) {
  if (head_.size == 0 || sources.history_root(head_.size) != head_.root) {
    return Status::Unavailable("it can't confirm the head");
  }
  if (statement_.is_outcome()) {
    return Status::Ok();
  }
  scanned_slot_ = head_.size - 1;
  if (scanned_slot_ < sources.base.slot) {
    return Status::Unavailable("it has pruned the blocks of the head");
  }
  if (const auto& skips = machine.skips().all();
      !skips.empty() && skips.back().slot > scanned_slot_) {
    return Status::Unavailable("the cluster was restored after the head");
  }
  // The effects of a block begin with the revision before it, unless the block skips revisions.
  scanned_revision_ = scanned_slot_ == machine.applied()
                          ? machine.revision()
                          : Reader(machine.EffectsOf(scanned_slot_ + 1)).Varint();
  statement_.revision = scanned_revision_;
  Revision& target_revision = statement_.question.revision;
  target_revision = is_at_head_ ? scanned_revision_ : target_revision;
  needs_index_ = target_revision != scanned_revision_;
  return target_revision <= scanned_revision_
             ? Status::Ok()
             : Status(Code::kFutureRevision, "the store has not reached revision " +
                                                 std::to_string(target_revision) + "; it is at " +
                                                 std::to_string(scanned_revision_));
}

Status StatementMaker::ReadOutcome(const kv::StateMachine& machine,
                                   const StatementSources& sources) {
  const chain::Question& question = statement_.question;
  if (question.slot <= sources.base.slot) {
    return {Code::kCompacted, "it has pruned the block of the request"};
  }
  if (question.slot >= head_.size) {
    return Status::Usage("the request is not under the head");
  }
  const Result<BlockPtr> block = sources.read_block(question.slot);
  CAIRN_RETURN_IF_ERROR(block.status());
  if (question.index >= block.value()->requests.size()) {
    return Status::Usage("the block has no such request");
  }
  ListRequestChanges(machine, *block.value(), &statement_);
  return Status::Ok();
}

void StatementMaker::ScanBlock(const kv::StateMachine& machine, const StatementSources& sources) {
  const bool is_kept = scanned_slot_ >= sources.base.slot && scanned_slot_ < machine.applied();
  const Result<BlockPtr> block =
      is_kept ? sources.read_block(++scanned_slot_) : Status::NotFound({});
  if (!block.ok()) {
    needs_index_ = true;
    return;
  }
  const kv::Changes changes(*block.value(), machine.EffectsOf(scanned_slot_));
  // A restore or an import changes the revision without a change in any block.
  needs_index_ = changes.before() != scanned_revision_ ||
                 TouchesRange(changes, next_key_, statement_.question.to);
  scanned_revision_ = changes.revision();
}

Result<StatementMaker::Progress> StatementMaker::ReadEntries(const kv::StateMachine& machine,
                                                             const StatementSources& sources) {
  const api::RangeCall current{.from = next_key_, .to = statement_.question.to};
  api::RangeCall past = current;
  past.view = api::View::kAt;
  past.revision = statement_.question.revision;
  past.is_continuation = is_at_head_;  // A compaction after the head must not end the read.
  if (Status readable = kv::CheckReadable(machine, sources.base, past); !readable.ok()) {
    return is_at_head_ ? Status::Unavailable(readable.message()) : readable;
  }
  if (std::optional<api::RangePart> recent = sources.read_recent(past)) {
    return AddPart(*std::move(recent));
  }
  if (!needs_index_ && scanned_revision_ != machine.revision()) {
    ScanBlock(machine, sources);
    return Progress::kMore;
  }
  api::RangePart unchanged = needs_index_ ? api::RangePart() : kv::ReadRange(machine, current);
  // A long range may change before its later parts are read.
  if ((needs_index_ || !unchanged.next.empty()) && sources.prefers_newer_head(past, is_at_head_)) {
    return Status::Unavailable("the store has changed since the head; ask again");
  }
  Result<api::RangePart> read = needs_index_ ? sources.read_past(past) : std::move(unchanged);
  if (read.status().code() == Code::kUnavailable) {
    wait_reason_ = read.status().message();
    return Progress::kWaiting;
  }
  CAIRN_RETURN_IF_ERROR(read.status());
  return AddPart(std::move(read).value());
}

StatementMaker::Progress StatementMaker::AddPart(api::RangePart part) {
  for (api::Entry& entry : part.entries) {
    if (!AddEntry(std::move(entry))) {
      return Progress::kDone;
    }
  }
  next_key_ = std::move(part.next);
  return next_key_.empty() ? Progress::kDone : Progress::kMore;
}

bool StatementMaker::AddEntry(api::Entry entry) {
  if (statement_.entries.size() == chain::kMaxStatementItems ||
      !ChargeBytes(entry.key, entry.value)) {
    statement_.next_key = std::move(entry.key);
    return false;
  }
  statement_.entries.push_back({std::move(entry.key), chain::Sha256(entry.value), entry.created,
                                entry.revision, entry.version, entry.lease});
  if (values_) {
    values_->push_back(std::move(entry.value));
  }
  return true;
}

Result<StatementMaker::Progress> StatementMaker::ReadChanges(const kv::StateMachine& machine,
                                                             const StatementSources& sources) {
  const chain::Question& question = statement_.question;
  if (!scan_) {
    scan_.emplace(question, sources.max_scanned_bytes);
    for (const kv::Skip& skip : machine.skips().all()) {
      if (skip.from < question.revision && skip.to >= question.begin.revision) {
        statement_.skipped_after = skip.from;
      }
    }
  }
  const auto add = [&](const kv::Change& change, Micros time) {
    const std::string_view value = change.is_delete ? std::string_view() : change.value;
    if (statement_.events.size() == sources.max_events || !ChargeBytes(change.key, value)) {
      return false;
    }
    statement_.events.push_back({change.is_delete, std::string(change.key), change.revision, time,
                                 change.author, change.is_delete ? Hash{} : chain::Sha256(value)});
    if (values_) {
      values_->emplace_back(value);
    }
    return true;
  };
  CAIRN_RETURN_IF_ERROR(scan_->Step(machine, sources.base, sources.read_block, add));
  if (!scan_->is_done()) {
    return Progress::kMore;
  }
  statement_.next_position = scan_->next();
  return Progress::kDone;
}

bool StatementMaker::ChargeBytes(std::string_view key, std::string_view value) {
  const bool is_first = statement_bytes_ == 0;
  statement_bytes_ +=
      kStatementEntryOverhead + key.size() + (statement_.question.hash_only ? 0 : value.size());
  hashed_bytes_ += value.size();
  return is_first || (statement_bytes_ <= kMaxStatementBytes && hashed_bytes_ <= kMaxHashedBytes);
}

chain::SignedStatement StatementMaker::TakeStatement() {
  return {chain::EncodeStatement(statement_), {}, std::move(values_)};
}

}  // namespace cairn::replica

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

using chain::StatedChange;

/// The size of an entry in a proof file, without key and value. An event is at most 1 byte larger.
constexpr std::size_t kBytesBesideEntry = 72;

/// Lists the changes of one request.
class ChangeList {
 public:
  /// With `merge_deletes`, all keys of one delete become one change.
  explicit ChangeList(bool merges) : merges_(merges) {}

  void Add(const kv::Change& change) {
    if (change.is_delete) {
      return AddDeletes(change.key, change.key, 1, change.deletion);
    }
    changes_.push_back(
        {StatedChange::Kind::kPut, std::string(change.key), chain::Sha256(change.value)});
  }
  /// The keys of one delete come in ascending order.
  void AddDeletes(std::string_view first, std::string_view last, std::uint64_t count,
                  std::uint32_t deletion) {
    if (merges_ && deletion != 0 && std::exchange(deletion_, deletion) == deletion) {
      count += std::max<std::uint64_t>(changes_.back().count, 1);
    } else {
      changes_.push_back({StatedChange::Kind::kDelete, std::string(first)});
    }
    if (count > 1) {
      changes_.back().kind = StatedChange::Kind::kDeletes;
      changes_.back().last = last;
      changes_.back().count = count;
    }
  }
  [[nodiscard]] std::vector<StatedChange> Take() { return std::move(changes_); }

 private:
  bool merges_;
  std::uint32_t deletion_ = 0;
  std::vector<StatedChange> changes_;
};

std::size_t CountDeletes(const kv::Changes& changes, std::uint32_t place) {
  std::size_t count = 0;
  for (const kv::Change& change : changes.all()) {
    count += change.place == place && change.is_delete ? 1 : 0;
  }
  for (const kv::PieceSpan& span : changes.pieces()) {
    count += span.place == place ? span.keys : 0;
  }
  return count;
}

void StateChanges(const kv::StateMachine& machine, const Block& block, chain::Statement* outcome) {
  const kv::Changes changes(block, machine.EffectsOf(block.slot()));
  const std::uint32_t place = outcome->question.index;
  const bool merges = CountDeletes(changes, place) > kMaxListedDeletes;
  ChangeList list(merges);
  const auto add_piece = [&](std::size_t number) {
    const kv::PieceSpan& span = changes.pieces()[number];
    outcome->revision = span.revision;
    if (merges) {
      return list.AddDeletes(span.first, span.last, span.keys, span.deletion);
    }
    const auto piece = machine.PieceOf(block.slot(), number);
    for (const kv::Piece::Deleted& deleted : piece->all()) {
      list.Add(span.Of(deleted.key));
    }
  };
  std::size_t piece = 0;
  for (std::size_t at = 0; at <= changes.all().size(); ++at) {
    for (; piece < changes.pieces().size() && changes.pieces()[piece].at == at; ++piece) {
      if (changes.pieces()[piece].place == place) {
        add_piece(piece);
      }
    }
    if (at < changes.all().size() && changes.all()[at].place == place) {
      outcome->revision = changes.all()[at].revision;
      list.Add(changes.all()[at]);
    }
  }
  outcome->changes = list.Take();
}

bool Touches(const kv::Changes& changes, const std::string& from, const std::string& to) {
  return std::ranges::any_of(changes.all(),
                             [&](const kv::Change& change) {
                               return change.key >= from && (to.empty() || change.key < to);
                             }) ||
         std::ranges::any_of(changes.pieces(),
                             [&](const kv::PieceSpan& span) { return span.Meets(from, to); });
}

}  // namespace

StatementMaker::StatementMaker(chain::Head head, chain::Question question, bool keeps_values)
    : head_(std::move(head)),
      statement_{std::move(question)},
      is_of_the_head_(statement_.question.revision == 0),
      from_(statement_.question.from) {
  if (keeps_values && !statement_.is_outcome() && !statement_.question.hash_only) {
    values_.emplace();
  }
}

Result<StatementMaker::Progress> StatementMaker::Step(const kv::StateMachine& machine,
                                                      const StatementSources& sources) {
  if (machine.paused() || head_.size > machine.applied() + 1) {
    delay_ = "it has not applied the blocks of the head yet";
    return Progress::kWaits;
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
  if (head_.size == 0 || sources.root(head_.size) != head_.root) {
    return Status::Unavailable("it can't confirm the head");
  }
  if (statement_.is_outcome()) {
    return Status::Ok();
  }
  scanned_ = head_.size - 1;
  if (scanned_ < sources.base.slot) {
    return Status::Unavailable("it has pruned the blocks of the head");
  }
  if (const auto& skips = machine.skips().all(); !skips.empty() && skips.back().slot > scanned_) {
    return Status::Unavailable("the cluster was restored after the head");
  }
  // The effects of a block begin with the revision before it, unless the block skips revisions.
  reached_ = scanned_ == machine.applied() ? machine.revision()
                                           : Reader(machine.EffectsOf(scanned_ + 1)).Varint();
  statement_.revision = reached_;
  Revision& wanted = statement_.question.revision;
  wanted = is_of_the_head_ ? reached_ : wanted;
  needs_index_ = wanted != reached_;
  return wanted <= reached_
             ? Status::Ok()
             : Status(Code::kFutureRevision, "the store has not reached revision " +
                                                 std::to_string(wanted) + "; it is at " +
                                                 std::to_string(reached_));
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
  const Result<BlockPtr> block = sources.block(question.slot);
  CAIRN_RETURN_IF_ERROR(block.status());
  if (question.index >= block.value()->requests.size()) {
    return Status::Usage("the block has no such request");
  }
  StateChanges(machine, *block.value(), &statement_);
  return Status::Ok();
}

void StatementMaker::ScanBlock(const kv::StateMachine& machine, const StatementSources& sources) {
  const bool is_kept = scanned_ >= sources.base.slot && scanned_ < machine.applied();
  const Result<BlockPtr> block = is_kept ? sources.block(++scanned_) : Status::NotFound({});
  if (!block.ok()) {
    needs_index_ = true;
    return;
  }
  const kv::Changes changes(*block.value(), machine.EffectsOf(scanned_));
  // A restore or an import changes the revision without a change in any block.
  needs_index_ = changes.before() != reached_ || Touches(changes, from_, statement_.question.to);
  reached_ = changes.revision();
}

Result<StatementMaker::Progress> StatementMaker::ReadEntries(const kv::StateMachine& machine,
                                                             const StatementSources& sources) {
  const api::RangeCall present{.from = from_, .to = statement_.question.to};
  api::RangeCall past = present;
  past.view = api::View::kAt;
  past.revision = statement_.question.revision;
  past.goes_on = is_of_the_head_;  // A compaction after the head must not end the read.
  if (Status readable = kv::CheckReadable(machine, sources.base, past); !readable.ok()) {
    return is_of_the_head_ ? Status::Unavailable(readable.message()) : readable;
  }
  if (std::optional<api::RangePart> recent = sources.recent(past)) {
    return AddPart(*std::move(recent));
  }
  if (!needs_index_ && reached_ != machine.revision()) {
    ScanBlock(machine, sources);
    return Progress::kMore;
  }
  api::RangePart unchanged = needs_index_ ? api::RangePart() : kv::ReadRange(machine, present);
  // A long range may change before its later parts are read.
  if ((needs_index_ || !unchanged.next.empty()) &&
      sources.prefers_newer_head(past, is_of_the_head_)) {
    return Status::Unavailable("the store has changed since the head; ask again");
  }
  Result<api::RangePart> read = needs_index_ ? sources.past(past) : std::move(unchanged);
  if (read.status().code() == Code::kUnavailable) {
    delay_ = read.status().message();
    return Progress::kWaits;
  }
  CAIRN_RETURN_IF_ERROR(read.status());
  return AddPart(std::move(read).value());
}

StatementMaker::Progress StatementMaker::AddPart(api::RangePart part) {
  for (api::Entry& entry : part.entries) {
    if (!Add(std::move(entry))) {
      return Progress::kDone;
    }
  }
  from_ = std::move(part.next);
  return from_.empty() ? Progress::kDone : Progress::kMore;
}

bool StatementMaker::Add(api::Entry entry) {
  if (statement_.entries.size() == chain::kMaxStatedItems || !Fits(entry.key, entry.value)) {
    statement_.next = std::move(entry.key);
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
    if (statement_.events.size() == sources.max_events || !Fits(change.key, value)) {
      return false;
    }
    statement_.events.push_back({change.is_delete, std::string(change.key), change.revision, time,
                                 change.author, change.is_delete ? Hash{} : chain::Sha256(value)});
    if (values_) {
      values_->emplace_back(value);
    }
    return true;
  };
  CAIRN_RETURN_IF_ERROR(scan_->Step(machine, sources.base, sources.block, add));
  if (!scan_->is_done()) {
    return Progress::kMore;
  }
  statement_.next_position = scan_->next();
  return Progress::kDone;
}

bool StatementMaker::Fits(std::string_view key, std::string_view value) {
  const bool is_first = stated_bytes_ == 0;
  stated_bytes_ +=
      kBytesBesideEntry + key.size() + (statement_.question.hash_only ? 0 : value.size());
  hashed_bytes_ += value.size();
  return is_first || (stated_bytes_ <= kMaxStatedBytes && hashed_bytes_ <= kMaxHashedBytes);
}

chain::SignedStatement StatementMaker::Take() {
  return {chain::EncodeStatement(statement_), {}, std::move(values_)};
}

}  // namespace cairn::replica

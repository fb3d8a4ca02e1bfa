#include "core/kv/state_machine.h"

#include <algorithm>
#include <utility>

#include "api/compaction.h"
#include "api/operation.h"
#include "api/transaction_format.h"
#include "api/user_format.h"
#include "base/common/check.h"
#include "base/common/coding.h"
#include "base/common/roster.h"
#include "core/kv/table_rows.h"
#include "core/kv/user_rows.h"

namespace cairn::kv {
namespace {

constexpr std::string_view kIncarnationsKey = "c";
constexpr std::string_view kReplacedKey = "d";
constexpr std::string_view kCompactedKey = "f";
// Replaced incarnations that are remembered. Directories are rarely lost, so older incarnations
// than these are long gone.
constexpr std::size_t kMaxReplaced = 1000;

using Replaced = std::deque<std::pair<NodeId, Incarnation>>;

std::string Encode(const Replaced& replaced) {
  Writer w;
  for (const auto& [node, incarnation] : replaced) {
    w.U32(node).U64(incarnation);
  }
  return w.bytes();
}

std::optional<Replaced> DecodeReplaced(std::string_view bytes) {
  Replaced replaced;
  Reader r(bytes);
  while (r.ok() && !r.AtEnd()) {
    const NodeId node = r.U32();
    replaced.emplace_back(node, r.U64());
  }
  return r.ok() ? std::optional(std::move(replaced)) : std::nullopt;
}

}  // namespace

Result<Position> PositionOf(const Table& table) {
  const std::optional<std::string> record = table.Get(kPositionRow);
  if (!record) {
    return Position{};
  }
  Reader r(*record);
  if (const std::uint8_t version = r.U8();
      version < kTableVersion || version > kTableVersionWithSeparateValues) {
    return Status::Integrity("the key-value state has format version " + std::to_string(version) +
                             ", and this program reads version " +
                             std::to_string(kTableVersionWithSeparateValues));
  }
  Position position;
  position.applied = r.U64();
  position.hash = r.Digest();
  position.revision = r.U64();
  if (!r.AtEnd()) {
    return Status::Integrity(
        "the record of the key-value state that says where it stands is damaged");
  }
  return position;
}

std::optional<Members> MembersIn(const Table& table) {
  const std::optional<std::string> voters = table.Get(kIncarnationsKey);
  const std::optional<Incarnations> lives = voters ? DecodeIncarnations(*voters) : Incarnations{};
  if (!lives) {
    return std::nullopt;
  }
  const std::optional<std::string> members = table.Get(kMembersRow);
  return members ? DecodeMembers(*members) : MembersFromIncarnations(*lives);
}

Status CheckFormat(const Table& table) {
  if (const Result<Position> position = PositionOf(table); !position.ok()) {
    return position.status();
  }
  const std::optional<std::string> replaced = table.Get(kReplacedKey);
  const std::optional<std::string> signers = table.Get(kSignersRow);
  const std::optional<std::string> compacted = table.Get(kCompactedKey);
  if (compacted && !api::DecodeCompaction(*compacted)) {
    return Status::Integrity("the record of the key-value state of its compaction is damaged");
  }
  if (!Skips::IsValid(table)) {
    return Status::Integrity("the record of the key-value state of skipped revisions is damaged");
  }
  if (!LoadUsers(table)) {
    return Status::Integrity("the record of the key-value state of its users is damaged");
  }
  if (!LoadRetention(table)) {
    return Status::Integrity("the record of the key-value state of its checkpoints is damaged");
  }
  return MembersIn(table) && (!replaced || DecodeReplaced(*replaced)) &&
                 (!signers || DecodeSigners(*signers).ok())
             ? Status::Ok()
             : Status::Integrity(
                   "the record of the key-value state that says who is who is damaged");
}

StateMachine::StateMachine(Table* table, std::uint64_t max_sessions, Micros session_rest,
                           std::size_t piece_keys)
    : table_(table),
      store_(table),
      leases_(table, piece_keys),
      sessions_(table, max_sessions, session_rest),
      effects_(table, piece_keys) {
  Load();
  applied_revision_ = revision_;
  applied_compacted_ = compacted_;
}

void StateMachine::Load() {
  const Result<Position> position = PositionOf(*table_);
  CAIRN_CHECK(position.ok(), "the state is of this version's format, and says where it stands");
  applied_ = position->applied;
  applied_hash_ = position->hash;
  revision_ = position->revision;
  std::optional<Members> members = MembersIn(*table_);
  CAIRN_CHECK(members.has_value(), "the members and incarnations in the state are whole");
  members_ = *std::move(members);
  incarnations_ = members_.incarnations();
  if (const std::optional<std::string> bytes = table_->Get(kReplacedKey)) {
    std::optional<Replaced> replaced = DecodeReplaced(*bytes);
    CAIRN_CHECK(replaced.has_value(), "the replaced incarnations in the state are whole");
    replaced_ = std::move(*replaced);
  }
  if (const std::optional<std::string> bytes = table_->Get(kCompactedKey)) {
    compacted_ = api::DecodeCompaction(*bytes).value();
  }
  if (const std::optional<std::string> bytes = table_->Get(kSignersRow)) {
    signers_ = DecodeSigners(*bytes).value();
  }
  if (const std::optional<std::string> bytes = table_->Get(kVersionRow)) {
    version_ = Reader(*bytes).U32();
  }
  retention_ = LoadRetention(*table_).value();
  users_ = LoadUsers(*table_).value();
}

std::vector<Outcome> StateMachine::Apply(const Block& block) {
  CAIRN_CHECK(!paused(), "a block that has paused goes on with a budget");
  KeyBudget whole;
  BeginBlock(block);
  ApplyRequests(block, &whole);
  return EndBlock(block);
}

std::optional<std::vector<Outcome>> StateMachine::Apply(const BlockPtr& block, KeyBudget* budget) {
  if (paused()) {
    CAIRN_CHECK(block->hash == paused_->hash, "the block that has paused goes on");
  } else {
    BeginBlock(*block);
    paused_ = block;
  }
  if (!ApplyRequests(*paused_, budget)) {
    return std::nullopt;
  }
  return EndBlock(*std::exchange(paused_, nullptr));
}

void StateMachine::BeginBlock(const Block& block) {
  CAIRN_CHECK(block.slot() == applied_ + 1, "blocks are applied in order, without a gap");
  CAIRN_CHECK(applied_ == 0 || block.header.parent == applied_hash_,
              "a block is applied on its parent");
  outcomes_.reserve(block.requests.size());
  table_->BeginBlock();
  effects_.Begin(block.slot(), revision_);
  results_.Trim();
}

bool StateMachine::ApplyRequests(const Block& block, KeyBudget* budget) {
  for (std::size_t place = outcomes_.size(); place < block.requests.size(); ++place) {
    const Request& request = block.requests[place];
    store_.undo_log().BeginRevision(revision_ + 1);
    std::optional<Outcome> outcome =
        transaction_ || ending_ ? std::nullopt : ApplyRequest(request, place, block);
    if (!outcome) {
      outcome = Continue(request, block.slot(), budget);
    }
    if (!outcome) {
      return false;
    }
    outcomes_.push_back(*outcome);
  }
  return true;
}

std::vector<Outcome> StateMachine::EndBlock(const Block& block) {
  deletions_.Add(block.slot(), effects_.End());
  sessions_.EndBlock();
  applied_ = block.slot();
  applied_hash_ = block.hash;
  applied_revision_ = revision_;
  applied_compacted_ = compacted_;
  Writer w;
  w.U8(TableVersionAt(version_)).U64(applied_).Digest(applied_hash_).U64(revision_);
  table_->Put(kPositionRow, w.bytes());
  table_->EndBlock();
  return std::exchange(outcomes_, {});
}

std::optional<Outcome> StateMachine::ApplyRequest(const Request& request, std::size_t place,
                                                  const Block& block) {
  const Slot slot = block.slot();
  if (ChangesMembers(request)) {
    return ApplyMembers(block, place);
  }
  if (IsIdentifyRequest(request)) {
    return ApplySigners(request, slot);
  }
  if (request.op == Op::kVersion) {
    return ApplyVersion(request, slot);
  }
  if (request.op == Op::kSkip) {
    return ApplySkip(request, slot);
  }
  if (IsRetentionOp(request.op)) {
    return ApplyRetention(request, block);
  }
  const api::OperationInfo* row = api::FindOperation(request.op);
  if (row == nullptr || !row->is_client_op) {
    return Outcome{Code::kUsage, slot};
  }
  if (request.client == 0 && request.op == Op::kRevoke) {
    return ApplyLease(request, place, slot);
  }
  if (RequiredVersion(request) > version_) {
    effects_.RecordNoChange(place);
    return Outcome{Code::kUsage, slot, revision_};
  }
  if (std::optional<Outcome> known = sessions_.Begin(request, slot, block.header.time)) {
    effects_.RecordNoChange(place);
    return known;
  }
  const std::optional<Outcome> outcome = ApplyOperation(request, place, slot);
  if (outcome) {
    sessions_.Record(request, *outcome);
  }
  return outcome;
}

std::optional<Outcome> StateMachine::ApplyOperation(const Request& request, std::size_t place,
                                                    Slot slot) {
  if (api::IsTransaction(request.op)) {
    return ApplyTransaction(request, place, slot);
  }
  if (request.op == Op::kLease || request.op == Op::kRevoke) {
    return ApplyLease(request, place, slot);
  }
  if (request.op == Op::kCompact) {
    return ApplyCompaction(request, place, slot);
  }
  if (request.op == Op::kAuth) {
    return ApplyUsers(request, place, slot);
  }
  if (request.op == Op::kPut) {
    ++counts_.puts;
    store_.Put(request.key, request.value, 0, {slot, ++revision_});
    return Outcome{Code::kOk, slot, revision_};
  }
  ++counts_.deletes;
  const std::optional<KeyAge> age = store_.Delete(request.key);
  if (!age) {
    effects_.RecordNoChange(place);
    return Outcome{Code::kNotFound, slot, revision_};
  }
  effects_.RecordSingleDelete(*age);
  return Outcome{Code::kOk, slot, ++revision_};
}

std::optional<Outcome> StateMachine::ApplyTransaction(const Request& request, std::size_t place,
                                                      Slot slot) {
  Result<api::Transaction> transaction = api::DecodeTransaction(request.value);
  if (!transaction.ok()) {
    effects_.RecordNoChange(place);
    return Outcome{Code::kUsage, slot, revision_};
  }
  transaction_ = std::make_unique<TransactionRun>(std::move(transaction).value(),
                                                  TransactionRun::Context{&request,
                                                                          place,
                                                                          {slot, revision_ + 1},
                                                                          compacted_,
                                                                          version_ == kFirstVersion,
                                                                          &skips_,
                                                                          &store_,
                                                                          &leases_,
                                                                          &effects_});
  return std::nullopt;
}

TransactionOutcome StateMachine::Read(api::Transaction transaction, std::size_t max_result_bytes) {
  CAIRN_CHECK(!paused() && api::IsReadOnly(transaction),
              "a read changes nothing, and sees whole blocks");
  const Request request;
  MemoryTable scratch;
  EffectsRecorder discarded(&scratch);
  KeyBudget unlimited;
  TransactionRun run(std::move(transaction), {&request,
                                              0,
                                              {applied_, revision_ + 1},
                                              compacted_,
                                              version_ == kFirstVersion,
                                              &skips_,
                                              &store_,
                                              &leases_,
                                              &discarded,
                                              max_result_bytes});
  return run.Continue(&unlimited).value_or(TransactionOutcome{.code = Code::kOther});
}

std::optional<Outcome> StateMachine::ApplyLease(const Request& request, std::size_t place,
                                                Slot slot) {
  if (request.op == Op::kLease) {
    effects_.RecordNoChange(place);
    const bool full = !leases_.CanGrant(request.author);
    const bool granted =
        !full && leases_.Grant(api::DecodeGrant(request.value).value(), slot, request.author);
    return Outcome{granted ? Code::kOk
                   : full  ? Code::kTooLarge
                           : Code::kConditionFailed,
                   slot, revision_};
  }
  const auto [id, granted] = api::DecodeRevoke(request.value).value();
  if (!leases_.IsUsableBy(request, id) ||
      (granted != 0 && leases_.all().at(id).grant_slot != granted)) {
    effects_.RecordNoChange(place);
    return Outcome{Code::kNoLease, slot, revision_};
  }
  effects_.BeginRevoke(place, version_ == kFirstVersion);
  ending_ = id;
  return std::nullopt;
}

std::optional<Outcome> StateMachine::Continue(const Request& request, Slot slot,
                                              KeyBudget* budget) {
  Code code = Code::kOk;
  if (ending_) {
    if (!leases_.Revoke(*ending_, &store_, &effects_, budget)) {
      return std::nullopt;
    }
    ending_.reset();
    if (effects_.EndDelete() > 0) {
      ++revision_;
    } else {
      effects_.MarkUnchanged();
    }
  } else {
    const std::optional<TransactionOutcome> applied = transaction_->Continue(budget);
    if (!applied) {
      return std::nullopt;
    }
    transaction_.reset();
    ++counts_.transactions;
    counts_.puts += applied->puts;
    counts_.deletes += applied->deletes;
    revision_ += applied->changed ? 1 : 0;
    code = applied->code;
    if (code == Code::kOk || code == Code::kConditionFailed) {
      results_.Add(request.client, request.sequence, api::EncodeResult(applied->result));
    }
  }
  const Outcome outcome{code, slot, revision_};
  if (request.client != 0) {
    sessions_.Record(request, outcome);
  }
  return outcome;
}

Outcome StateMachine::ApplyCompaction(const Request& request, std::size_t place, Slot slot) {
  effects_.RecordNoChange(place);
  const Revision first = api::DecodeCompaction(request.value).value();
  if (first <= compacted_ || first > revision_) {
    return {first <= compacted_ ? Code::kCompacted : Code::kFutureRevision, slot, revision_};
  }
  compacted_ = first;
  table_->Put(kCompactedKey, request.value);
  return {Code::kOk, slot, revision_};
}

Outcome StateMachine::ApplyUsers(const Request& request, std::size_t place, Slot slot) {
  effects_.RecordNoChange(place);
  const Result<std::vector<api::UserEdit>> edits = api::DecodeUserEdits(request.value);
  const Result<api::EditedNames> edited =
      edits.ok() ? api::ApplyUserEdits(edits.value(), &users_) : edits.status();
  const Status& status = edited.status();
  if (status.ok()) {
    SaveUsers(users_, edited.value(), table_);
  } else {
    Writer error;
    error.U8(static_cast<std::uint8_t>(status.code()))
        .U8(static_cast<std::uint8_t>(status.reason()));
    results_.Add(request.client, request.sequence, error.String(status.message()).Take());
  }
  return {status.code(), slot, revision_};
}

Status StateMachine::UserErrorOf(ClientId client, Sequence sequence) const {
  const std::string error = results_.Find(client, sequence);
  Reader r(error);
  const auto code = static_cast<Code>(r.U8());
  const auto reason = static_cast<Reason>(r.U8());
  return {code, std::string(r.String()), reason};
}

Outcome StateMachine::ApplyMembers(const Block& block, std::size_t place) {
  const Slot slot = block.slot();
  if (!ApplyToMembers(block, place, &members_).ok()) {
    return {Code::kUsage, slot};
  }
  if (members_.changed_slot != 0) {
    table_->Put(kMembersRow, EncodeMembers(members_));
  }
  const std::size_t before = replaced_.size();
  const Incarnations earlier = std::exchange(incarnations_, members_.incarnations());
  for (const auto& [node, incarnation] : earlier) {
    if (incarnations_.contains(node) && incarnations_.at(node) != incarnation) {
      replaced_.emplace_back(node, incarnation);
    }
  }
  if (replaced_.size() > before) {
    while (replaced_.size() > kMaxReplaced) {
      replaced_.pop_front();
    }
    table_->Put(kReplacedKey, Encode(replaced_));
  }
  table_->Put(kIncarnationsKey, EncodeIncarnations(incarnations_));
  return {Code::kOk, slot};
}

Outcome StateMachine::ApplySigners(const Request& request, Slot slot) {
  Result<SignerList> signers = SignersAfter(signers_, slot, request.value);
  if (!signers.ok()) {
    return {Code::kUsage, slot};
  }
  signers_ = std::move(signers).value();
  table_->Put(kSignersRow, EncodeSigners(signers_));
  return {Code::kOk, slot};
}

Outcome StateMachine::ApplyVersion(const Request& request, Slot slot) {
  const std::optional<ClusterVersion> version = ParseVersionRequest(request);
  if (!version) {
    return {Code::kUsage, slot};
  }
  if (*version > version_) {
    if (version_ < kThirdVersion && *version >= kThirdVersion) {
      retention_.enabled_at = slot;
      table_->Put(kRetentionRow, EncodeRetention(retention_));
    }
    version_ = *version;
    table_->Put(kVersionRow, Writer().U32(version_).bytes());
  }
  return {Code::kOk, slot};
}

Outcome StateMachine::ApplySkip(const Request& request, Slot slot) {
  Slot doubted = 0;
  const std::optional<Revision> to = ParseSkipRequest(request, &doubted);
  // The effects of the block begin with the new revision, so no request of a client may come first.
  if (!to || doubted >= slot || version_ < kSecondVersion || !effects_.IsEmpty(revision_)) {
    return {Code::kUsage, slot};
  }
  // A replay from a base lacks the effects up to that base, so no base may lie among the doubted blocks.
  // A quorum has applied the agreed checkpoint, which is therefore not in doubt.
  const Slot first = std::max(slot - doubted, retention_.agreed.slot + 1);
  if (retention_.pending.slot >= first) {
    retention_.WithdrawPending();
    table_->Put(kRetentionRow, EncodeRetention(retention_));
  }
  const Revision sure = first == slot ? revision_ : Reader(EffectsOf(first)).Varint();
  skips_.Add({slot, sure, revision_, std::max(*to, revision_ + 1)});
  revision_ = skips_.all().back().to;
  effects_.Begin(slot, revision_);
  return {Code::kOk, slot, revision_};
}

Outcome StateMachine::ApplyRetention(const Request& request, const Block& block) {
  const Slot slot = block.slot();
  if (version_ < kThirdVersion) {
    return {Code::kUsage, slot};
  }
  if (const std::optional<RetentionPolicy> policy = ParseRetainRequest(request)) {
    retention_.SetPolicy(*policy);
  } else if (const std::optional<CheckpointRecord> record = ParseCheckpointRequest(request);
             record && block.requests.size() == 1) {
    retention_.pending = {slot, block.hash, block.header.time, revision_, version_};
    retention_.forced = record->forced;
  } else if (const std::optional<PruneRecord> prune = ParsePruneRequest(request);
             prune && retention_.ApplyPrune(*prune, slot)) {
    if (retention_.agreed.revision > compacted_) {
      compacted_ = retention_.agreed.revision;
      table_->Put(kCompactedKey, api::EncodeCompaction(compacted_));
    }
  } else {
    return {Code::kUsage, slot};
  }
  table_->Put(kRetentionRow, EncodeRetention(retention_));
  return {Code::kOk, slot};
}

bool StateMachine::IsReplaced(NodeId node, Incarnation incarnation) const {
  const auto known = incarnations_.find(node);
  return (known == incarnations_.end() || known->second != incarnation) &&
         std::ranges::find(replaced_, std::pair(node, incarnation)) != replaced_.end();
}

bool StateMachine::IsFromBeforeARecovery(NodeId node, Incarnation incarnation) const {
  bool replaced = false;
  std::size_t ascending = 0;  // nodes in a row
  NodeId before = 0;
  for (const auto& entry : replaced_) {
    replaced = replaced || entry == std::pair(node, incarnation);
    ascending = entry.first > before ? ascending + 1 : 1;
    before = entry.first;
    if (replaced && ascending == incarnations_.size()) {
      return true;
    }
  }
  return false;
}

std::string StateMachine::EffectsOf(Slot slot) const {
  std::optional<std::string> effects = table_->Get(EffectsRecorder::RowKey(slot));
  CAIRN_CHECK(effects.has_value(), "the effects of every applied block are recorded");
  return *std::move(effects);
}

std::optional<Outcome> StateMachine::Recall(ClientId client, Sequence sequence,
                                            const Author& author) const {
  return sessions_.Recall(client, sequence, author);
}

}  // namespace cairn::kv

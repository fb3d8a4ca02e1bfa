#include "node/service/service.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <utility>

#include "api/operation.h"
#include "chain/block_format.h"
#include "common/check.h"
#include "common/limits.h"
#include "kv/range.h"
#include "node/service/shares.h"
#include "system/clock.h"

namespace cairn::node {
namespace {

// Bytes of an answer without its value, rounded up.
constexpr std::size_t kAnswerBytes = 256;
// After a write that awaits its application, the leader tells this node at once what is decided, for so
// long. Without that a follower learns it from the next block or heartbeat.
constexpr Micros kExpectWritesFor = 60 * kSecond;

api::Answer ErrorAnswer(const Status& status) {
  return {status.code(), status.message(), 0, {}, 0};
}

Author AuthorOf(const door::InboundCall& call) {
  return call.caller == nullptr ? Author{} : call.caller->author;
}

bool ReadsTheStore(const api::CallBody& call) {
  return std::holds_alternative<api::Read>(call) || std::holds_alternative<api::StaleRead>(call) ||
         std::holds_alternative<api::RangeCall>(call);
}

/// Whether a node answers the call from its own data, which get old once it is removed. So does the slot
/// of a Welcome: a session that began there would count as forgotten at the members.
bool NeedsAMember(const api::CallBody& call) {
  return std::holds_alternative<api::Hello>(call) || std::holds_alternative<api::StaleRead>(call) ||
         std::holds_alternative<api::RangeCall>(call) ||
         std::holds_alternative<api::ReceiptCall>(call) ||
         std::holds_alternative<api::BackupCall>(call);
}

/// Whether the replica keeps the call until there is a leader, so that it could outlast the forming of a
/// cluster.
bool AwaitsALeader(const api::CallBody& call) {
  const auto* const range = std::get_if<api::RangeCall>(&call);
  return std::holds_alternative<api::Write>(call) || std::holds_alternative<api::Read>(call) ||
         std::holds_alternative<api::LeaseCall>(call) ||
         std::holds_alternative<api::ManageCall>(call) ||
         std::holds_alternative<api::HeadCall>(call) || (range != nullptr && !range->stale);
}

/// Whether the caller will probably read what the next changes replace: previous values, the result of a
/// transaction, or further pages of a list.
bool LeadsToRecentReads(const door::InboundCall& call) {
  if (const auto* const range = std::get_if<api::RangeCall>(&call.body)) {
    return range->with_previous || (call.is_etcd && range->limit > 1);
  }
  const auto* const write = std::get_if<api::Write>(&call.body);
  return call.is_etcd && write != nullptr && write->request.op == Op::kTxn;
}

/// Returns true if the block is applied, has only puts, deletes and transactions, and changed no key.
bool ChangedNoKey(const Block& block, const kv::StateMachine& machine) {
  const auto writes_keys = [](const Request& request) {
    const api::OperationRow* const row = api::FindOperation(request.op);
    return row != nullptr && (row->has_key || api::IsTransaction(request.op));
  };
  if (machine.paused() || block.slot() > machine.applied() || block.requests.empty() ||
      !std::ranges::all_of(block.requests, writes_keys)) {
    return false;
  }
  // A block's effects begin with the revision before the block. Pruning deletes them.
  const auto revision_before = [&machine](Slot slot) -> std::optional<Revision> {
    const auto effects = machine.store().table().Get(kv::Effects::RowKey(slot));
    return effects ? std::optional(Reader(*effects).Varint()) : std::nullopt;
  };
  const std::optional<Revision> before = revision_before(block.slot());
  return before &&
         before == (block.slot() == machine.applied() ? machine.revision()
                                                      : revision_before(block.slot() + 1));
}

/// Hides what the caller may not see of blocks.
void MaskFor(const api::Caller& caller, api::ReplyBody* reply) {
  if (auto* part = std::get_if<api::ChainPart>(reply)) {
    for (BlockPtr& block : part->blocks) {
      block = chain::Mask(
          block, [&caller](const Request& request) { return api::MaySee(caller, request); });
    }
  }
}

}  // namespace

Service::Service(door::Door* door, replica::Replica* replica, const DurableState* durable,
                 std::string cluster_name, Hooks hooks)
    : door_(door),
      replica_(replica),
      durable_(durable),
      cluster_name_(std::move(cluster_name)),
      hooks_(std::move(hooks)),
      facts_(replica, durable),
      held_(door),
      access_([](const std::string& line) { spdlog::warn(line); }),
      ranges_(door),
      snapshots_(durable),
      past_(
          door, durable,
          [replica](Slot slot) {
            const paxos::Log& log = replica->acceptor().log();
            return slot <= log.decided() ? log.At(slot) : nullptr;
          },
          [replica] { return replica->Learns(); }),
      proofs_(door, replica, durable, &past_),
      backups_(replica, durable),
      next_token_(system::RandomBits()) {}

void Service::TakeCallsWhilePaused(int most) {
  for (int i = 0; i < most; ++i) {
    std::optional<door::InboundCall> call = door_->Next();
    if (!call) {
      return;
    }
    const bool of_the_node = std::holds_alternative<api::Hello>(call->body) ||
                             std::holds_alternative<api::StatusCall>(call->body) ||
                             std::holds_alternative<api::FaultCall>(call->body);
    if (of_the_node) {
      Handle(*std::move(call));
    } else {
      kept_.push_back(*std::move(call));
    }
  }
}

void Service::DeliverLastTrace() {
  constexpr Micros kOnePoll = 150'000;  // The page and `cairn trace` poll more often.
  constexpr Micros kTimeToSend = 50'000;
  const Micros began = system::MonotonicNow();
  Micros until = began + kSecond;
  const auto is_over = [&] { return system::MonotonicNow() >= until; };
  const auto serve = [&](door::InboundCall& call) {
    const auto* const trace = std::get_if<api::TraceCall>(&call.body);
    if (trace != nullptr && access_.Admit(&call).ok()) {
      const api::TracePart part = hooks_.trace(*trace);
      door_->Reply(call.address, part);
      if (!part.crash.empty()) {
        until = std::min(until, std::max(began + kOnePoll, system::MonotonicNow()) + kTimeToSend);
      }
    }
    return kAnswerBytes;
  };
  while (!is_over()) {
    for (auto call = door_->Next(); call && !is_over(); call = door_->Next()) {
      door_->Owe(*std::move(call));
    }
    door_->Pay(serve, is_over);
    net::WaitFor(std::array<net::Port*, 1>{door_}, /*timeout_ms=*/10, {});
  }
}

void Service::TakeCalls(int most, const std::function<bool()>& time_is_up) {
  for (door::InboundCall& call : std::exchange(kept_, {})) {
    Handle(std::move(call));
  }
  for (int i = 0; i < most && !time_is_up(); ++i) {
    std::optional<door::InboundCall> call = door_->Next();
    if (!call) {
      return;
    }
    Handle(*std::move(call));
  }
}

void Service::Handle(door::InboundCall&& call) {
  if (const Status allowed = access_.Admit(&call); !allowed.ok()) {
    door_->Reply(call.address, ErrorAnswer(allowed));
    return;
  }
  if ((NeedsAMember(call.body) && replica_->removed() != 0) ||
      (call.may_be_astray && AwaitsALeader(call.body))) {
    door_->Reply(
        call.address,
        api::Answer{Code::kUnavailable, replica_->Report().words, 0, {}, replica_->LeaderHint()});
    return;
  }
  if (LeadsToRecentReads(call)) {
    snapshots_.ExpectRecentReads(system::MonotonicNow());
  }
  if (auto* write = std::get_if<api::Write>(&call.body)) {
    replica_->Submit(Begin(call, Asked::kWrite), std::move(write->request));
  } else if (std::holds_alternative<api::Read>(call.body) && door_->HasRoom(call.address) &&
             !machine().paused()) {
    BeginRead(call);
  } else {
    // Answered from durable data at the end of the turn, once there is room for a reply.
    door_->Owe(std::move(call));
  }
}

replica::Token Service::Begin(const door::InboundCall& call, Asked what) {
  const replica::Token token = next_token_++;
  const Micros now = system::MonotonicNow();
  const auto* const manage = std::get_if<api::ManageCall>(&call.body);
  const bool awaits_apply = call.awaits_apply && (what == Asked::kWrite ||
                                                  (manage != nullptr && manage->changes_members()));
  applies_until_ = awaits_apply ? now + kExpectWritesFor : applies_until_;
  calls_.emplace(token, Open{call.address, what, now, awaits_apply});
  return token;
}

void Service::TellFacts(Micros now) {
  if (facts_.Update(leaves_, now)) {
    door_->SetFacts(facts_.get());
  }
}

bool Service::HasOpenCalls() const {
  return !calls_.empty() || !held_.empty() || AwaitsTicks() || door_->OwesNow() ||
         door_->IsDraining() || !replica_->Queue().empty();
}

std::size_t Service::CountOpenWrites() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      calls_, [](const auto& call) { return call.second.what == Asked::kWrite; }));
}

void Service::BeginRead(door::InboundCall& call) {
  std::string& key = std::get<api::Read>(call.body).key;
  // The current value shows how much room the answer will need.
  door_->Await(&call.address, kAnswerBytes + machine().store().SizeOf(key));
  replica_->Read(Begin(call, Asked::kRead), std::move(key), AuthorOf(call));
}

void Service::AnswerQuestions() {
  const Micros now = system::MonotonicNow();
  TellFacts(now);
  if (now < applies_until_) {
    replica_->NoteWatched();
  }
  if (!held_.empty()) {
    const bool is_disk_full = facts_.get().leader != 0 && !replica_->Learns();
    held_.Release(is_disk_full ? ~Slot{0} : machine().applied(), now);
  }
  ranges_.Serve(machine().applied(), now);
  for (door::InboundCall& call : backup_pace_.TakeDue(now)) {
    door_->Owe(std::move(call));
  }
  snapshots_.Forget(now);
  if (!machine().paused()) {
    for (door::InboundCall& call : std::exchange(after_block_, {})) {
      door_->Owe(std::move(call));
    }
  }
  const auto time_limit = [](Micros limit) {
    return [work = system::WorkLimit(limit)]() mutable { return work.IsOver(); };
  };
  // The index may need minutes, and questions that need no index don't wait for it.
  past_.Work(now, time_limit(kQuestionsTime / 2));
  if (past_.watches() > 0) {
    std::vector<door::ReturnAddress> hurried;
    door_->ListHurried(&hurried);
    for (const door::ReturnAddress& call : hurried) {
      past_.Hurry(call);
    }
  }
  proofs_.Serve(now, time_limit(kQuestionsTime / 2));
  if (door_->OwesNow()) {
    const Past::TimeIsUp time_is_up = time_limit(kQuestionsTime / 2);
    door_->Pay([&](door::InboundCall& call) { return ServeOwed(call, time_is_up); }, time_is_up);
  }
  ranges_.Ask([this](const Author& author) {
    replica_->FindReadPoint(next_token_, author);
    return next_token_++;
  });
  door_->Flush();
}

void Service::WorkAhead() {
  const Micros began = system::MonotonicNow();
  if (ahead_.IsDue(began)) {
    past_.WorkAhead([work = system::WorkLimit(kAheadTime)]() mutable { return work.IsOver(); });
    ahead_.Took(began, system::MonotonicNow());
  }
}

std::size_t Service::ServeRange(door::InboundCall& call, const Past::TimeIsUp& time_is_up) {
  auto& range = std::get<api::RangeCall>(call.body);
  if (api::NeedsReadPoint(range, machine().revision())) {
    const Author author = AuthorOf(call);
    ranges_.Add(author, std::move(call));
    return kAnswerBytes;
  }
  const Micros now = system::MonotonicNow();
  if (!range.transaction.empty()) {
    bool is_cut = false;
    api::Answer answer = kv::ReadTransaction(durable_->machine.get(), range.transaction, &is_cut);
    answer.leader = replica_->LeaderHint();
    door_->Reply(call.address, std::move(answer));
    if (range.goes_on && is_cut) {
      // Keeps this state, from which the caller reads the missing entries.
      (void)snapshots_.ReadPresent({.from = "-", .to = "-", .goes_on = true}, now);
    }
    return kMaxTxnResultBytes;
  }
  // As long as nothing has changed, the revision of a range's first part is the present one.
  const bool is_present = range.view == api::View::kPresent ||
                          (range.view == api::View::kAt && range.revision == machine().revision());
  if (is_present && !kv::PrepareRange(machine(), range)) {
    door_->Owe(std::move(call));
    return kMaxRangeBytes;
  }
  const VisibleRange visible(call);
  const kv::PartLimits limits = LimitsFor(call);
  std::optional<api::RangePart> part;
  if (is_present) {
    part = snapshots_.ReadPresent(visible.range(), now, limits);
  } else if (range.view == api::View::kAt) {
    part = call.is_etcd ? snapshots_.ReadRecent(visible.range(), now, limits)
                        : snapshots_.ReadKept(visible.range(), now, limits);
  }
  if (!part) {
    return past_.Serve(call, now, time_is_up);
  }
  const std::size_t bytes = BytesOf(*part);
  door_->HandOver(call.address, visible.Continued(*std::move(part)));
  return bytes;
}

std::size_t Service::ServeBackup(door::InboundCall& call) {
  const Micros now = system::MonotonicNow();
  if (backup_pace_.Postpone(call, now)) {
    return 0;
  }
  const Micros began = system::ThreadTime();
  Result<api::BackupPart> part = backups_.Serve(std::get<api::BackupCall>(call.body), now);
  const api::ReplyBody reply =
      part.ok() ? api::ReplyBody(std::move(part).value()) : ErrorAnswer(part.status());
  door_->Reply(call.address, reply);
  backup_pace_.Took(system::ThreadTime() - began, machine().applied(), now);
  return kMaxCatchUpBytes;
}

std::size_t Service::ServeOwed(door::InboundCall& call, const Past::TimeIsUp& time_is_up) {
  if (machine().paused() && ReadsTheStore(call.body)) {
    after_block_.push_back(std::move(call));
    return 0;
  }
  return std::visit(
      [&](auto& body) -> std::size_t {
        using Body = std::decay_t<decltype(body)>;
        if constexpr (std::is_same_v<Body, api::Write>) {
          CAIRN_CHECK(false, "a write is the replica's to answer");
          return 0;
        } else if constexpr (std::is_same_v<Body, api::Read>) {
          BeginRead(call);
          return kAnswerBytes;
        } else if constexpr (std::is_same_v<Body, api::LeaseCall>) {
          replica_->AskLease(Begin(call, Asked::kLease), body, AuthorOf(call));
          return kAnswerBytes;
        } else if constexpr (std::is_same_v<Body, api::ManageCall>) {
          replica_->Manage(Begin(call, Asked::kRead), body, AuthorOf(call));
          return kAnswerBytes;
        } else if constexpr (std::is_same_v<Body, api::HeadCall>) {
          const replica::Token token = next_token_++;
          const std::size_t reserved = proofs_.BeginHead(token, call, system::MonotonicNow());
          replica_->FindReadPoint(token, AuthorOf(call));
          return reserved;
        } else if constexpr (std::is_same_v<Body, api::ReceiptCall>) {
          return proofs_.BeginReceipt(call, system::MonotonicNow());
        } else if constexpr (std::is_same_v<Body, api::BackupCall>) {
          return ServeBackup(call);
        } else if constexpr (std::is_same_v<Body, api::RangeCall>) {
          return ServeRange(call, time_is_up);
        } else {
          api::ReplyBody reply = Serve(body);
          if (auto* trace = std::get_if<api::TracePart>(&reply);
              trace != nullptr && call.address.speaks < kSecondVersion) {
            std::erase_if(trace->events, [](const api::TraceEvent& event) {
              return event.verb >= api::TraceVerb::kTakeOver;
            });
          }
          if (call.caller != nullptr) {
            MaskFor(*call.caller, &reply);
          }
          door_->Reply(call.address, reply);
          const auto* answer = std::get_if<api::Answer>(&reply);
          return answer == nullptr ? kMaxCatchUpBytes : kAnswerBytes + answer->value.size();
        }
      },
      call.body);
}

void Service::Answer(replica::LocalAnswer answer) {
  const Micros now = system::MonotonicNow();
  TellFacts(now);
  if (ranges_.Take(answer, now) || proofs_.Take(answer, now)) {
    return;
  }
  const auto call = calls_.find(answer.token);
  if (call == calls_.end()) {
    return;
  }
  const Open& open = call->second;
  access_.TranslateAnswer(open.from, &answer.answer);
  hooks_.answered(open.what, answer.answer.code, now - open.since);
  if (open.awaits_apply && answer.answer.slot > machine().applied()) {
    held_.Hold(open.from, std::move(answer.answer), now);
  } else {
    door_->Reply(open.from, std::move(answer.answer));
  }
  calls_.erase(call);
}

api::ReplyBody Service::Serve(const api::Hello& /*call*/) const {
  const api::ReplicaStatus status = replica_->Report();
  return api::Welcome{identity().node, cluster_name_, identity().cluster, status.decided,
                      status.leader,   status.speaks, status.version};
}

api::ReplyBody Service::Serve(const api::StaleRead& call) const {
  api::Answer answer;
  if (auto entry = machine().store().GetLatest(call.key)) {
    answer.value = std::move(entry->value);
  } else {
    answer = ErrorAnswer(
        Status::NotFound("there is no such key at node " + std::to_string(identity().node)));
  }
  answer.slot = machine().applied();
  answer.revision = machine().revision();
  answer.leader = replica_->LeaderHint();
  return answer;
}

api::ReplyBody Service::Serve(const api::StatusCall& /*call*/) const { return hooks_.report(); }

api::ReplyBody Service::Serve(const api::ChainCall& call) const {
  // An undecided block is shown only once it is on the disk. Decided blocks that a slow disk still lacks
  // come from memory, because the status report already counts them.
  const paxos::Log& log = replica_->acceptor().log();
  const Slot on_disk = replica_->DecidedOnDisk();
  const bool disk_lags = on_disk < log.decided() && on_disk + 1 >= log.first();
  const Slot tip = disk_lags ? log.decided() : ledger().head().tip;
  const Slot last = std::min(call.last, tip);
  api::ChainPart part{{}, tip, disk_lags ? tip : on_disk, ledger().base()};
  if (call.first < part.base && call.first <= call.last) {
    // The few blocks that are kept below the base are no chain, so each must be asked for alone.
    const Result<BlockPtr> kept =
        call.first == call.last ? ledger().Read(call.first) : Status(Code::kCompacted, {});
    if (kept.status().code() == Code::kCompacted) {
      return api::Answer{Code::kCompacted, WordsOfPrunedBlocks(*durable_), part.base, {}, 0};
    }
    if (!kept.ok()) {
      return ErrorAnswer(kept.status());
    }
    part.blocks = {kept.value()};
  } else if (call.first <= last && disk_lags && call.first > on_disk) {
    part.blocks = log.Part(call.first, last, kMaxCatchUpBlocks, kMaxCatchUpBytes);
  } else if (call.first <= last) {
    auto blocks = ledger().ReadRange(call.first, disk_lags ? std::min(last, on_disk) : last,
                                     kMaxCatchUpBlocks, kMaxCatchUpBytes);
    if (!blocks.ok()) {
      return ErrorAnswer(blocks.status());  // damage starts the repair (Ledger::damage)
    }
    part.blocks = std::move(blocks).value();
  }
  for (const BlockPtr& block : part.blocks) {
    if (call.with_unchanged && ChangedNoKey(*block, machine())) {
      part.unchanged.push_back(block->slot());
    }
  }
  return part;
}

api::ReplyBody Service::Serve(const api::FaultCall& call) const {
  const Result<std::string> done = hooks_.fault(call);
  return done.ok() ? api::ReplyBody(api::FaultDone{done.value()}) : ErrorAnswer(done.status());
}

api::ReplyBody Service::Serve(const api::ReloadCall& /*call*/) const {
  const Result<api::FaultDone> done = hooks_.reload();
  return done.ok() ? api::ReplyBody(done.value()) : ErrorAnswer(done.status());
}

api::ReplyBody Service::Serve(const api::TraceCall& call) const { return hooks_.trace(call); }

}  // namespace cairn::node

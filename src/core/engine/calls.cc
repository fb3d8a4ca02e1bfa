#include "core/engine/calls.h"

#include <algorithm>
#include <utility>

#include "api/user_format.h"
#include "base/common/limits.h"
#include "core/engine/authorize.h"

namespace cairn::engine {
namespace {

constexpr Micros kHeldAnswerTimeout = 2 * kSecond;
constexpr Micros kStartupRetryDelay = kSecond;

replica::Sender SenderOf(const InboundCall& call) {
  return {call.author(), call.caller == nullptr ? 0 : call.caller->users_revision};
}

bool ReadsStore(const api::CallBody& call) {
  return std::holds_alternative<api::Read>(call) || std::holds_alternative<api::StaleRead>(call) ||
         std::holds_alternative<api::RangeCall>(call);
}

/// Returns whether the call is answered from local data, which go stale on a removed node. That
/// includes the slot in a Welcome: the members would treat a session that began there as forgotten.
bool RequiresMembership(const api::CallBody& call) {
  return std::holds_alternative<api::Hello>(call) || std::holds_alternative<api::StaleRead>(call) ||
         std::holds_alternative<api::RangeCall>(call) ||
         std::holds_alternative<api::ReceiptCall>(call) ||
         std::holds_alternative<api::UsersCall>(call) ||
         std::holds_alternative<api::BackupCall>(call);
}

/// Returns whether the replica holds the call until there is a leader, which may be after the
/// cluster has formed.
bool WaitsForLeader(const api::CallBody& call) {
  const auto* const range = std::get_if<api::RangeCall>(&call);
  return std::holds_alternative<api::Write>(call) || std::holds_alternative<api::Read>(call) ||
         std::holds_alternative<api::LeaseCall>(call) ||
         std::holds_alternative<api::ManageCall>(call) ||
         std::holds_alternative<api::UsersCall>(call) ||
         std::holds_alternative<api::HeadCall>(call) || (range != nullptr && !range->stale);
}

/// Returns whether the caller relies on the answer being from the cluster's chain. Only a stale read
/// may show another chain, so that an operator can rescue its data.
bool NeedsTrueChain(const api::CallBody& call) {
  const auto* const range = std::get_if<api::RangeCall>(&call);
  return WaitsForLeader(call) || (range != nullptr && range->view == api::View::kChanges);
}

/// Returns whether the caller will probably read values that the next changes replace: previous
/// values, the rest of a transaction's result, or further pages of a list.
bool LeadsToRecentReads(const InboundCall& call) {
  if (const auto* const range = std::get_if<api::RangeCall>(&call.body)) {
    return range->with_previous || (!call.needs_authors && range->limit > 1);
  }
  const auto* const write = std::get_if<api::Write>(&call.body);
  return !call.needs_authors && write != nullptr && write->may_read_result;
}

/// Returns whether a call other than a range must be served with the cluster's current users. A user
/// may end a pause or a partition without them, because no read point could arrive otherwise.
bool NeedsCurrentUsers(const InboundCall& call) {
  using enum api::FaultCall::Kind;
  const auto* const fault = std::get_if<api::FaultCall>(&call.body);
  return std::holds_alternative<api::UsersCall>(call.body) ||
         (SenderOf(call).checked_at != 0 &&
          (std::holds_alternative<api::ReloadCall>(call.body) ||
           (fault != nullptr && fault->kind != kResume && fault->kind != kFixLink)));
}

/// Returns whether the reply may show a user blocks that the state has not applied. A port's own
/// calls feed the web page, whose viewers may be users.
bool ShowsLogToUser(const InboundCall& call) {
  return (std::holds_alternative<api::ChainCall>(call.body) ||
          std::holds_alternative<api::BackupCall>(call.body) ||
          std::holds_alternative<api::TraceCall>(call.body)) &&
         call.caller != nullptr &&
         (call.caller->users_revision != 0 ||
          call.caller->credential.kind == api::Credential::Kind::kNone);
}

/// Turns swapped bounds into an empty range. Calls share scans and caches, which combine their
/// bounds and rely on `from <= to`.
void NormalizeBounds(api::CallBody* call) {
  if (auto* const range = std::get_if<api::RangeCall>(call);
      range != nullptr && !range->to.empty() && range->to < range->from) {
    range->to = range->from;
  }
}

}  // namespace

void Calls::HandleCall(InboundCall&& call) {
  Clients& clients = *env_->clients;
  if ((RequiresMembership(call.body) && replica_->removed() != 0) ||
      (call.cluster_unconfirmed && WaitsForLeader(call.body)) ||
      (NeedsTrueChain(call.body) && replica_->IsForked())) {
    clients.Reply(
        call.address,
        api::Answer{Code::kUnavailable, replica_->Report().words, 0, {}, replica_->LeaderHint()});
    return;
  }
  NormalizeBounds(&call.body);
  if (LeadsToRecentReads(call)) {
    reads_.ExpectRecentReads();
  }
  if (auto* const write = std::get_if<api::Write>(&call.body)) {
    const replica::Token token = TrackRequest(call, RequestKind::kWrite);
    replica_->Submit(token, std::move(write->request), SenderOf(call).checked_at);
  } else if (std::holds_alternative<api::Read>(call.body) && clients.CanReply(call.address) &&
             !env_->machine->paused()) {
    BeginGet(call);
  } else {
    clients.Defer(std::move(call));
  }
}

replica::Token Calls::TrackRequest(const InboundCall& call, RequestKind kind) {
  const Micros now = env_->clock->Now();
  const auto* const manage = std::get_if<api::ManageCall>(&call.body);
  const bool awaits_apply = call.awaits_apply && (kind == RequestKind::kWrite ||
                                                  (manage != nullptr && manage->changes_members()));
  const auto* const write = std::get_if<api::Write>(&call.body);
  const bool awaits_peers = write != nullptr && write->request.op == Op::kAuth;
  return open_requests_
      .emplace(NewToken(), OpenRequest{call.address, kind, now, awaits_apply, awaits_peers})
      .first->first;
}

void Calls::BeginGet(InboundCall& call) {
  std::string& key = std::get<api::Read>(call.body).key;
  // The current value predicts the size of the reply.
  env_->clients->ReserveReply(&call.address,
                              kSmallReplyBytes + env_->machine->store().ApproximateSize(key));
  replica_->Read(TrackRequest(call, RequestKind::kRead), std::move(key), SenderOf(call));
}

bool Calls::HandleAnswer(replica::LocalAnswer answer) {
  if (answer.token == startup_token_) {
    startup_token_.reset();
    if (answer.answer.code == Code::kOk) {
      startup_read_point_ = answer.answer.slot;
    }
    return true;
  }
  const auto request = open_requests_.extract(answer.token);
  if (request.empty()) {
    return reads_.OnReadPoint(answer);
  }
  const OpenRequest& open = request.mapped();
  hooks_.on_answer(open, &answer.answer);
  const bool awaits_peers = open.awaits_peers && answer.answer.code == Code::kOk;
  if (awaits_peers || (open.awaits_apply && answer.answer.slot > env_->machine->applied())) {
    const Slot slot = answer.answer.slot;
    held_answers_.emplace(slot, HeldAnswer{open.address, std::move(answer.answer),
                                           env_->clock->Now() + kHeldAnswerTimeout, awaits_peers});
  } else {
    env_->clients->Reply(open.address, std::move(answer.answer));
  }
  return true;
}

void Calls::ReleaseHeld(Slot applied, Micros now) {
  std::erase_if(held_answers_, [&](const auto& entry) {
    const auto& [slot, held] = entry;
    const bool is_due =
        (slot <= applied && (!held.awaits_peers || replica_->HavePeersApplied(slot))) ||
        now >= held.deadline;
    if (is_due) {
      env_->clients->Reply(held.to, held.answer);
    }
    return is_due;
  });
}

void Calls::PollStartup(Micros now) {
  if (startup_read_point_ && replica_->ReadableSlot() >= *startup_read_point_) {
    replica_->AdmitUsers();
  } else if (!startup_read_point_ && !startup_token_ && now >= startup_retry_at_ &&
             replica_->LeaderHint() != 0 && env_->machine->applied() > 0) {
    startup_retry_at_ = now + kStartupRetryDelay;
    replica_->FindReadPoint(startup_token_.emplace(NewToken()));
  }
}

void Calls::EndTurn() {
  Clients& clients = *env_->clients;
  const Micros now = env_->clock->Now();
  if (const access::CallerTable& callers = *replica_->callers();
      callers.has_keys() && !callers.admits_users()) {
    PollStartup(now);
  }
  if (published_callers_ != replica_->callers()) {
    published_callers_ = replica_->callers();
    clients.SetCallers(published_callers_);
  }
  if (!held_answers_.empty() || watches_.size() > 0) {
    replica_->NoteWatched(watches_.size() > 0 ? kSecond : replica::kWatchedAfterWrite);
  }
  if (!held_answers_.empty()) {
    const bool is_disk_full = replica_->LeaderHint() != 0 && !replica_->Learns();
    ReleaseHeld(is_disk_full ? ~Slot{0} : env_->machine->applied(), now);
  }
  reads_.Poll(now, replica_->ReadableSlot());
  if (!env_->machine->paused()) {
    for (InboundCall& call : std::exchange(paused_reads_, {})) {
      clients.Defer(std::move(call));
    }
  }
  // Each kind of work has its own time limit, so that a long index build delays no other call.
  const TimeIsUp history_limit = env_->clock->StartTimeLimit(kQueryTimeBudget / 2);
  watches_.Poll(now, history_limit);
  index_.Poll(now, history_limit);
  if (watches_.HasWork()) {
    watches_.CatchUp(now, env_->clock->StartTimeLimit(kQueryTimeBudget / 2));
  }
  hooks_.advance_proofs(env_->clock->StartTimeLimit(kQueryTimeBudget / 2));
  if (clients.CanServeDeferred()) {
    const TimeIsUp time_is_up = env_->clock->StartTimeLimit(kQueryTimeBudget / 2);
    clients.ServeDeferred([&](InboundCall& call) { return Serve(call, time_is_up); }, time_is_up);
    reads_.RequestReadPoints([this](const Author& author) {
      replica_->FindReadPoint(next_token_, author);
      return NewToken();
    });
  }
  clients.Flush();
}

void Calls::RunBackgroundWork() {
  const Micros start = env_->clock->Now();
  // Also under load: a watch that lagged may lag again, and an outdated index wastes disk space.
  if (background_limiter_.IsDue(start) &&
      (replica_->IsIdle() || (watches_.size() > 0 && index_.IsNeeded()) || index_.IsSeeding())) {
    index_.BuildAhead(env_->clock->StartTimeLimit(kBackgroundTimeBudget));
    background_limiter_.RecordWork(start, env_->clock->Now());
  }
}

std::size_t Calls::Serve(InboundCall& call, const TimeIsUp& time_is_up) {
  if (env_->machine->paused() && ReadsStore(call.body)) {
    paused_reads_.push_back(std::move(call));
    return 0;
  }
  // The call may have waited, so it is checked against the state that answers it.
  const access::CallerTable& callers = *replica_->callers();
  Status allowed = callers.Recheck(&call.caller, call.body);
  if (allowed.ok() && ShowsLogToUser(call) && replica_->HasBlocksBeyondUsers()) {
    allowed = Status::Unavailable("this node is applying a change of users: try again");
  }
  if (!allowed.ok()) {
    env_->clients->Reply(call.address, api::AnswerFromStatus(allowed));
    return kSmallReplyBytes;
  }
  if (NeedsCurrentUsers(call) && !call.has_read_point) {
    return reads_.AwaitReadPoint(call);
  }
  if (std::holds_alternative<api::UsersCall>(call.body)) {
    return ServeUsers(call);
  }
  if (const auto* const range = std::get_if<api::RangeCall>(&call.body)) {
    return range->view == api::View::kChanges && range->transaction.empty()
               ? watches_.Serve(call, replica_->Learns(), time_is_up)
               : reads_.Serve(call, replica_->LeaderHint(), time_is_up);
  }
  if (std::holds_alternative<api::StaleRead>(call.body)) {
    return ServeStaleGet(call);
  }
  if (std::holds_alternative<api::Read>(call.body)) {
    BeginGet(call);
  } else if (auto* const lease = std::get_if<api::LeaseCall>(&call.body)) {
    lease->owner =
        call.caller != nullptr && call.caller->has_own_leases() ? call.author() : Author{};
    replica_->AskLease(TrackRequest(call, RequestKind::kLease), *lease, SenderOf(call));
  } else if (const auto* const manage = std::get_if<api::ManageCall>(&call.body)) {
    replica_->Manage(TrackRequest(call, RequestKind::kRead), *manage, SenderOf(call));
  } else {
    NarrowTrace(&call);
    return hooks_.serve(call);
  }
  return kSmallReplyBytes;
}

std::size_t Calls::ServeUsers(const InboundCall& call) {
  const Result<api::Users> list = replica_->callers()->List(std::get<api::UsersCall>(call.body));
  api::Answer answer = api::AnswerFromStatus(list.status());
  answer.value = list.ok() ? api::EncodeUsers(list.value()) : "";
  answer.slot = env_->machine->applied();
  answer.revision = env_->machine->revision();
  if (answer.value.size() > kMaxValueBytes && !call.takes_large_parts) {
    answer = api::AnswerFromStatus(
        {Code::kTooLarge, "the users and the file's clients are too many for one list; name one"});
  }
  const std::size_t bytes = kSmallReplyBytes + answer.value.size();
  env_->clients->Reply(call.address, std::move(answer));
  return bytes;
}

std::size_t Calls::ServeStaleGet(const InboundCall& call) {
  const kv::StateMachine& machine = *env_->machine;
  api::Answer answer{Code::kOk,         {}, machine.applied(), {}, replica_->LeaderHint(),
                     machine.revision()};
  if (auto entry = machine.store().GetLatest(std::get<api::StaleRead>(call.body).key)) {
    answer.value = std::move(entry->value);
  } else {
    answer.code = Code::kNotFound;
    answer.message = "there is no such key at node " + std::to_string(env_->node);
  }
  const std::size_t bytes = kSmallReplyBytes + answer.value.size();
  env_->clients->Reply(call.address, std::move(answer));
  return bytes;
}

std::size_t Calls::CountOpenWrites() const {
  return static_cast<std::size_t>(std::ranges::count_if(open_requests_, [](const auto& request) {
    return request.second.kind == RequestKind::kWrite;
  }));
}

}  // namespace cairn::engine

#include "core/replica/client_requests.h"

#include <algorithm>
#include <utility>

#include "api/operation.h"
#include "base/common/check.h"
#include "base/common/limits.h"
#include "core/replica/leases/lease_rights.h"
#include "core/replica/reserve_use.h"
#include "core/replica/upgrade.h"

namespace cairn::replica {
namespace {

// Limits the requests that one tick forwards or expires, to keep turns short.
constexpr std::size_t kMaxRequestsPerTick = 4096;
// The time between two polls of the leases, and how many leases and keys one poll may expire.
constexpr Micros kLeasePollInterval = kSecond / 10;
constexpr std::size_t kMaxExpiredPerPoll = 16'384;
// A revoke scans the state for the lease's keys. This cost limits a block to 256 revokes.
constexpr std::size_t kRevokeCostBytes = 4096;
// Every turn polls all open admin calls.
constexpr std::size_t kMaxAdminCalls = 64;

using api::AnswerFromStatus;

}  // namespace

// --- at the node to which the client is connected

void ClientRequests::Submit(Token token, Request request, api::UsersRevision checked_at) {
  Status status = api::CheckRequest(request);
  if (status.ok()) {
    // An older leader would drop a request that it can't read, without an answer.
    const paxos::Heartbeat* const leader =
        request.op == Op::kAuth ? core_.election.Last(known_leader_) : nullptr;
    status =
        CheckVersion(request, leader != nullptr ? leader->speaks : core_.options.supported_version);
  }
  Enqueue(token, std::move(status),
          {true, std::move(request), core_.now, core_.now, 0, 0, {}, {}, checked_at});
}

void ClientRequests::Read(Token token, std::string key, const Sender& sender) {
  const Status status = api::CheckKey(key);
  Enqueue(token, status,
          {false,
           {.key = std::move(key), .author = sender.author},
           core_.now,
           core_.now,
           0,
           0,
           {},
           {},
           sender.checked_at});
}

void ClientRequests::FindReadPoint(Token token, const Author& author) {
  // An empty key marks this request: no real key is empty.
  Enqueue(token, Status::Ok(), {false, {.author = author}, core_.now, core_.now, 0, 0});
}

void ClientRequests::AskLease(Token token, const api::LeaseCall& lease, const Sender& sender) {
  Enqueue(
      token, Status::Ok(),
      {false, {.author = sender.author}, core_.now, core_.now, 0, 0, lease, {}, sender.checked_at});
}

void ClientRequests::Manage(Token token, const api::ManageCall& call, const Sender& sender) {
  Enqueue(
      token, Status::Ok(),
      {false, {.author = sender.author}, core_.now, core_.now, 0, 0, {}, call, sender.checked_at});
}

void ClientRequests::Enqueue(Token token, Status status, WaitingRequest request) {
  if (status.ok()) {
    // A client that gets kUnavailable from a removed node tries another node.
    status = core_.RemovedAt() != 0 ? Status::Unavailable(api::Describe(condition_()))
                                    : CheckQueueCapacity(waiting_.load(), request.request.author);
  }
  waiting_.Add(token, std::move(request));
  if (!status.ok()) {
    AnswerLocal(token, AnswerFromStatus(status));
    return;
  }
  if (known_leader_ != 0) {
    Forward(token);
  }
}

void ClientRequests::FollowLeader(NodeId leader, const Ballot& ballot) {
  if (leader != known_leader_ || ballot != known_ballot_) {
    known_leader_ = leader;
    known_ballot_ = ballot;
    waiting_.ParkAll(core_.now);
  }
  if (leader != 0) {
    std::size_t bytes = 0;
    for (const Token token : waiting_.Parked(kMaxRequestsPerTick)) {
      const Request& request = waiting_.Find(token)->request;
      bytes += kBesideValue + request.key.size() + request.value.size();
      Forward(token);
      if (bytes >= kBytesATurn) {
        return;
      }
    }
  }
}

void ClientRequests::Forward(Token token) {
  const WaitingRequest& waiting = *waiting_.Find(token);
  waiting_.HandTo(token, known_leader_);
  if (known_leader_ != core_.options.self) {
    if (waiting.is_write) {
      if (!waiting_.JoinEqualWrite(token)) {
        core_.SendEarly(known_leader_, ForwardWrite{token, waiting.request, waiting.checked_at});
      }
    } else {
      core_.SendEarly(
          known_leader_,
          ForwardRead{token, waiting.request.key, waiting.lease, waiting.request.author,
                      waiting.manage, is_suspected_() ? Ballot{} : core_.acceptor.promised(),
                      waiting.checked_at});
    }
  } else if (!core_.leader) {
    Requeue({core_.options.self, token});  // this node stopped leading since the last tick
  } else if (waiting.is_write) {
    Propose({core_.options.self, token}, waiting.request, waiting.checked_at);
  } else {
    reads_.Add({{core_.options.self, token},
                waiting.request.key,
                core_.now,
                waiting.lease,
                waiting.request.author,
                waiting.manage,
                waiting.checked_at});
  }
}

void ClientRequests::Requeue(const Origin& origin) {
  if (origin.node != core_.options.self) {
    core_.Send(origin.node,
               ForwardAnswer{origin.token, AnswerFromStatus(Status::Unavailable(
                                               "node " + std::to_string(core_.options.self) +
                                               " does not lead"))});
    return;
  }
  if (waiting_.Find(origin.token) != nullptr) {
    waiting_.TakeBack(origin.token, core_.now);
  }
}

void ClientRequests::OnForwardAnswer(const ForwardAnswer& forward) {
  if (waiting_.Find(forward.token) == nullptr) {
    return;
  }
  const api::Answer& answer = forward.answer;
  if (answer.code == Code::kUnavailable && answer.leader == 0) {
    Requeue({core_.options.self, forward.token});  // It was certainly not applied, so retry.
  } else {
    for (const Token repeat : waiting_.RepeatsOf(forward.token)) {
      OnLeaderAnswer(repeat, forward.answer);
    }
    OnLeaderAnswer(forward.token, forward.answer);
  }
}

void ClientRequests::OnLeaderAnswer(Token token, api::Answer answer) {
  const WaitingRequest& waiting = *waiting_.Find(token);
  const bool did_nothing = answer.code == Code::kFull || answer.code == Code::kUnavailable ||
                           answer.code == Code::kUnknownOutcome || answer.code == Code::kDenied ||
                           (answer.code == Code::kUsage && answer.slot == 0);
  if (did_nothing && waiting.is_write && waiting.in_play > 1) {
    answer = UnavailableAnswer(true);  // another leader may still have it in a block
  }
  AnswerLocal(token, std::move(answer));
}

void ClientRequests::AnswerLocal(Token token, api::Answer answer) {
  waiting_.Remove(token, core_.now);
  answer.leader = core_.LeaderHint();
  core_.effects.answers.push_back({token, std::move(answer)});
}

void ClientRequests::ExpireWaiting() {
  const bool removed = core_.RemovedAt() != 0;
  std::vector<Token> tokens = waiting_.Overdue(core_.now, removed ? 0 : core_.options.timing.park,
                                               core_.options.timing.expire, kMaxRequestsPerTick);
  if (removed && tokens.empty()) {
    // A removed node would never receive the answer to the call that removed it.
    for (const auto& [token, waiting] : waiting_.all()) {
      if (waiting.manage && tokens.size() < kMaxRequestsPerTick) {
        tokens.push_back(token);
      }
    }
  }
  for (const Token token : tokens) {
    const WaitingRequest& waiting = *waiting_.Find(token);
    AnswerLocal(token, UnavailableAnswer(waiting.is_write && waiting.in_play > 0));
  }
}

api::Answer ClientRequests::UnavailableAnswer(bool maybe_applied) const {
  const std::string reason = api::Describe(condition_());
  return AnswerFromStatus(
      maybe_applied ? Status::Unknown(reason + "; the request was on its way and may be applied")
                    : Status::Unavailable(reason));
}

// --- at the leader

void ClientRequests::OnForwardWrite(NodeId from, const ForwardWrite& forward) {
  const Request& request = forward.request;
  if (core_.callers->has_keys() && !core_.callers->file().plain_links && request.author.IsNone()) {
    Reject({from, forward.token},
           Status::Denied("node " + std::to_string(from) +
                          " admits clients without a key, and the leader does not: use a key, and "
                          "give all nodes the same cluster file"));
  } else if (api::CheckRequest(request).ok()) {
    Propose({from, forward.token}, request, forward.checked_at);
  }
}

void ClientRequests::OnForwardRead(NodeId from, Incarnation incarnation,
                                   const ForwardRead& forward) {
  const Origin origin{from, forward.token};
  if (!core_.leader) {
    Requeue(origin);
  } else if (const Status capacity = CheckQueueCapacity(reads_.load(), forward.author);
             !capacity.ok()) {
    Reject(origin, capacity);
  } else if (!forward.lease && !forward.manage && core_.IsFormed() &&
             core_.leader->IsConfirmedBy(from, incarnation, forward.promised, core_.log())) {
    reads_.AddConfirmed(
        {origin, forward.key, core_.now, {}, forward.author, {}, forward.checked_at},
        core_.leader->ReadPoint(core_.log()));
  } else {
    reads_.Add({origin, forward.key, core_.now, forward.lease, forward.author, forward.manage,
                forward.checked_at});
  }
}

void ClientRequests::Propose(const Origin& origin, const Request& request,
                             api::UsersRevision checked_at) {
  if (!core_.leader) {
    Requeue(origin);
  } else if (const Status capacity = CheckQueueCapacity(proposals_.load(), request.author);
             !capacity.ok()) {
    // Reject rather than requeue, or all such requests would come back with the next tick.
    Reject(origin, capacity);
  } else if (request.session_base > core_.log().tip()) {
    // R10: the client knows a slot that this chain has not reached, or that a recovery of the
    // cluster has lost. With that slot, the eviction of its session would go undetected. The answer
    // names a slot with which the client may retry.
    api::Answer answer = AnswerFromStatus(
        Status::Unavailable("the client knows slot " + std::to_string(request.session_base) +
                            " as decided, and the chain of node " +
                            std::to_string(core_.options.self) + " ends before it"));
    answer.slot = core_.log().decided();
    Reply(origin, std::move(answer));
  } else if (const auto outcome =
                 core_.machine->Recall(request.client, request.sequence, request.author)) {
    Reply(origin, OutcomeAnswer(request, *outcome));  // R10: a retry gets the first answer
  } else if (const ClusterVersion needed = RequiredVersion(request);
             needed > core_.options.floor && !NextBlockHasVersion(core_, needed)) {
    Reject(origin, CheckVersion(request, core_.machine->version()));
  } else if (!disks_.HasSpaceForWrites() && !MayUseReserve(request)) {
    Reject(origin, FullDisksError());
  } else if (!core_.machine->HasRoomFor(request, core_.BlockTime())) {
    // Applying the request would refuse it too; refusing it here saves a block.
    Reject(origin, Status::Full(api::DescribeOutcome(Code::kFull)));
  } else {
    proposals_.Add(origin, request, checked_at);
  }
}

Status ClientRequests::Fence(const Sender& sender) const {
  return core_.callers->IsCheckCurrent(sender.author, sender.checked_at)
             ? Status::Ok()
             : Status::Unavailable("the rights of this user have just changed: try again");
}

std::vector<Request> ClientRequests::TakeBatch(Slot slot) {
  CAIRN_CHECK(HasQueuedWrites(), "a block has requests");
  batch_delay_.OnSeal(proposals_.queue_size());
  const auto load = [&leases = core_.machine->leases()](const Request& request) {
    const auto end = request.op == Op::kRevoke ? api::DecodeRevoke(request.value) : std::nullopt;
    return end && leases.Has(end->id)
               ? kRevokeCostBytes + leases.all().at(end->id).keys * kBesideValue
               : api::ApplyCost(request);
  };
  std::vector<Request> batch = proposals_.TakeBatch(slot, core_.options.max_block_requests,
                                                    core_.options.max_block_bytes, load);
  std::optional<LeaseRights> lease_rights;
  if (core_.callers->has_keys() && std::ranges::any_of(batch, LeaseRights::IsRestrictedRevoke)) {
    lease_rights.emplace(core_.log(), *core_.machine);
  }
  const auto is_refused = [&](const Request& request) {
    const api::UsersRevision checked_at = proposals_.CheckedAt(request);
    Status status = Fence({request.author, checked_at});
    if (status.ok() && lease_rights) {
      status = lease_rights->Admit(request, core_.callers->RightsOf(request.author, checked_at));
    }
    for (const Origin& origin : status.ok() ? std::vector<Origin>()
                                            : proposals_.Finish(request.client, request.sequence)) {
      Reject(origin, status);
    }
    return !status.ok();
  };
  if (lease_rights || core_.machine->users().revision != 0) {
    std::erase_if(batch, is_refused);
  }
  return batch;
}

void ClientRequests::OnApplied(const Block& block, const std::vector<kv::Outcome>& outcomes) {
  CAIRN_CHECK(outcomes.size() == block.requests.size(), "each request has an outcome");
  for (std::size_t i = 0; !core_.leader && i < outcomes.size(); ++i) {
    // A refusal may not be final, so it is left to the leader.
    const Code code = outcomes[i].code;
    if (const std::optional<Token> token = waiting_.FindForwarded(block.requests[i]);
        token && (code == Code::kOk || code == Code::kConditionFailed || code == Code::kNotFound)) {
      OnForwardAnswer({*token, OutcomeAnswer(block.requests[i], outcomes[i])});
    }
  }
  for (std::size_t i = 0; core_.leader && i < outcomes.size(); ++i) {
    const ClientId client = block.requests[i].client;
    const Sequence sequence = block.requests[i].sequence;
    // A request that this block refused may still be applied by a later block that holds it, too.
    for (const Origin& origin : outcomes[i].code == Code::kFull
                                    ? proposals_.Refuse(client, sequence, block.slot())
                                    : proposals_.Finish(client, sequence)) {
      Reply(origin, OutcomeAnswer(block.requests[i], outcomes[i]));
    }
  }
}

api::Answer ClientRequests::OutcomeAnswer(const Request& request,
                                          const kv::Outcome& outcome) const {
  if (request.op == Op::kAuth && outcome.code != Code::kOk) {
    if (const Status error = core_.machine->UserErrorOf(request.client, request.sequence);
        error.code() == outcome.code) {
      return {outcome.code, error.message(), outcome.slot, {}, 0, outcome.revision,
              {},           error.reason()};
    }
  }
  return {.code = outcome.code,
          .message = api::DescribeOutcome(outcome.code, request.op),
          .slot = outcome.slot,
          .value = api::IsTransaction(request.op)
                       ? core_.machine->ResultOf(request.client, request.sequence)
                       : std::string(),
          .revision = outcome.revision};
}

void ClientRequests::Reply(const Origin& origin, api::Answer answer) {
  if (origin.node != core_.options.self) {
    answer.leader = core_.options.self;
    core_.SendAheadOfBlocks(origin.node, ForwardAnswer{origin.token, std::move(answer)});
  } else if (waiting_.Find(origin.token) != nullptr) {
    OnLeaderAnswer(origin.token, std::move(answer));
  }
}

void ClientRequests::Reject(const Origin& origin, const Status& reason) {
  Reply(origin, AnswerFromStatus(reason));
}

Status ClientRequests::CheckQueueCapacity(const QueueLoad& load, const Author& author) const {
  return load.HasCapacityFor(author)
             ? Status::Ok()
             : Status::Unavailable("node " + std::to_string(core_.options.self) +
                                   " has too many requests " +
                                   (load.IsFull() ? "" : "of this client's key ") +
                                   "waiting: try again in a moment");
}

bool ClientRequests::MayUseReserve(const Request& request) const {
  // A partly applied state can't be read, so admit the request for now. No block is sealed during
  // the pause, and the queue is checked again before sealing.
  return disks_.MayUseReserve() && (request.op == Op::kAuth || core_.machine->paused() ||
                                    FreesSpace(request, *core_.machine));
}

Status ClientRequests::FullDisksError() const {
  const api::FullDisks full = condition_().full;
  const bool can_free_space =
      disks_.MayUseReserve() && full.effect != api::FullDisks::Effect::kStuck;
  return Status::Full(api::Describe(full) +
                      (can_free_space ? ". To free space, delete keys and run `cairn prune`" : ""));
}

void ClientRequests::BeginRound() {
  reads_.BeginRound(core_.log().decided());
  renewed_.clear();
  const auto& leases = core_.machine->leases().all();
  for (Reads::Pending& read : reads_.in_round()) {
    if (!read.lease || !read.lease->renew || read.lease->id == 0 ||
        !Fence({read.author, read.checked_at}).ok()) {
      continue;
    }
    const auto lease = leases.find(read.lease->id);
    if (lease == leases.end() || read.lease->owner.IsNone() ||
        read.lease->owner == lease->second.owner) {
      renewed_.push_back(read.lease->id);
    } else {
      read.lease.reset();  // The lease is another client's, so the answer lists no lease.
    }
  }
  lease_times_.Vouch(renewed_);
}

void ClientRequests::PollLeases() {
  if (core_.now < next_lease_poll_at_) {
    return;
  }
  next_lease_poll_at_ = core_.now + kLeasePollInterval;
  // Client writes wait behind these revokes, so a long queue lowers the budget, but never to 0.
  const std::size_t budget =
      kMaxExpiredPerPoll - std::min(proposals_.queue_size(), kMaxExpiredPerPoll - 64);
  const bool may_seal = disks_.HasSpaceForWrites() || disks_.MayUseReserve();
  for (const api::LeaseRevoke& end :
       lease_times_.CollectExpired(may_seal && !core_.machine->paused() ? budget : 0)) {
    // Nobody waits for an answer: no client has the token 0 at this node.
    proposals_.Add({core_.options.self, 0},
                   {0, end.id, 0, 0, Op::kRevoke, {}, api::EncodeRevoke(end)});
  }
}

void ClientRequests::OnStopLeading() {
  lease_times_.OnStopLeading();
  reads_.AdmitLeases(false);
  for (const Origin& origin : proposals_.Clear()) {
    Requeue(origin);
  }
  for (const Origin& origin : reads_.Clear()) {
    Requeue(origin);
  }
  for (const Reads::Pending& call : std::exchange(admin_calls_, {})) {
    Requeue(call.origin);
  }
}

void ClientRequests::RefuseWritesOnFullDisks() {
  const auto should_keep = [this](const Request& request) { return MayUseReserve(request); };
  for (const Origin& origin : proposals_.ClearQueue(should_keep)) {
    Reject(origin, FullDisksError());
  }
  lease_times_.WithdrawRevokes([this](api::LeaseId id) { return proposals_.IsOpen(0, id); });
}

void ClientRequests::RefuseReadsOnFullDisks() {
  for (const Origin& origin : reads_.Clear()) {
    Reject(origin, FullDisksError());
  }
}

bool ClientRequests::HasAnswerCapacity(NodeId node) const {
  const auto capacity = answer_capacity_.find(node);
  return capacity == answer_capacity_.end() || capacity->second > 0;
}

void ClientRequests::ServeReads() {
  const auto has_capacity = [this](NodeId node) { return HasAnswerCapacity(node); };
  for (std::size_t answer_bytes = 0; answer_bytes < kBytesATurn && !core_.machine->paused();) {
    const std::optional<Reads::Pending> read =
        reads_.TakeReady(core_.machine->applied(), has_capacity);
    if (!read) {
      return;
    }
    if (const Status current = Fence({read->author, read->checked_at}); !current.ok()) {
      answer_bytes += kBesideValue;
      Reject(read->origin, current);
      continue;
    }
    if (read->manage) {
      answer_bytes += kBesideValue;
      if (admin_calls_.size() < kMaxAdminCalls) {
        admin_calls_.push_back(*read);
      } else {
        Reject(read->origin,
               Status::Unavailable("too many admin commands are open: try again in a moment"));
      }
      continue;
    }
    api::Answer answer;
    if (read->lease) {
      answer.value = api::EncodeLeases(lease_times_.Answer(*read->lease));
    } else if (auto entry = core_.machine->store().GetLatest(read->key)) {
      answer.value = std::move(entry->value);
    } else if (!read->key.empty()) {
      answer.code = Code::kNotFound;
      answer.message = api::DescribeOutcome(Code::kNotFound);
    }
    answer.slot = core_.machine->applied();
    answer.revision = core_.machine->revision();
    const std::size_t bytes = kBesideValue + answer.value.size();
    answer_bytes += bytes;
    if (const auto capacity = answer_capacity_.find(read->origin.node);
        capacity != answer_capacity_.end()) {
      capacity->second -= std::min(capacity->second, bytes);
    }
    Reply(read->origin, std::move(answer));
  }
}

void ClientRequests::ServeAdminCalls(
    const std::function<std::optional<api::Answer>(const Reads::Pending&)>& handler) {
  std::erase_if(admin_calls_, [&](const Reads::Pending& call) {
    if (core_.now - call.since >= core_.options.timing.expire) {
      return true;  // The client's node has already expired the call.
    }
    const Status current = Fence({call.author, call.checked_at});
    std::optional<api::Answer> answer = current.ok() ? handler(call) : AnswerFromStatus(current);
    if (answer) {
      Reply(call.origin, *answer);
    }
    return answer.has_value();
  });
}

bool ClientRequests::HasReadyRead() const {
  return reads_.HasReady(core_.machine->applied(),
                         [this](NodeId node) { return HasAnswerCapacity(node); });
}

std::vector<api::QueueEntry> ClientRequests::DescribeQueue() const {
  std::vector<api::QueueEntry> entries = proposals_.Describe();
  for (const auto& [token, waiting] : waiting_.all()) {
    if (waiting.handed_to == core_.options.self && waiting.is_write) {
      continue;  // listed among the proposals
    }
    const std::string what =
        (waiting.is_write ? api::NameOf(waiting.request.op) : "get") + " " + waiting.request.key;
    const std::string waits_for =
        waiting.handed_to == 0 ? "a leader"
        : waiting.handed_to == core_.options.self
            ? "a majority to confirm that this node still leads"
            : "the answer of the leader, node " + std::to_string(waiting.handed_to);
    entries.push_back({what, waits_for});
  }
  return entries;
}

}  // namespace cairn::replica

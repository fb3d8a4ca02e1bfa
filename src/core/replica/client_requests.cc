#include "core/replica/client_requests.h"

#include <algorithm>
#include <utility>

#include "api/operation.h"
#include "base/common/check.h"
#include "base/common/limits.h"
#include "core/replica/reserve_use.h"
#include "core/replica/upgrade.h"

namespace cairn::replica {
namespace {

// Limits the requests that one tick forwards or expires, to keep turns short.
constexpr std::size_t kMostATick = 4096;
// The time between two polls of the leases, and how many leases and keys one poll may expire.
constexpr Micros kLeaseLook = kSecond / 10;
constexpr std::size_t kMostEnded = 16'384;
// A revoke scans the state for the lease's keys. This cost limits a block to 256 revokes.
constexpr std::size_t kEndLoad = 4096;
// Every turn polls all open admin calls.
constexpr std::size_t kMostOfAdmins = 64;

using api::AnswerOf;

}  // namespace

// --- at the node to which the client is connected

void ClientRequests::Submit(Token token, Request request) {
  Status status = api::CheckRequest(request);
  if (status.ok()) {
    status = CheckVersion(request, core_.options.speaks);
  }
  Enqueue(token, std::move(status), {true, std::move(request), core_.now, core_.now, 0, 0});
}

void ClientRequests::Read(Token token, std::string key, const Author& author) {
  const Status status = api::CheckKey(key);
  Enqueue(token, status,
          {false, {.key = std::move(key), .author = author}, core_.now, core_.now, 0, 0});
}

void ClientRequests::FindReadPoint(Token token, const Author& author) {
  // An empty key marks this request: no real key is empty.
  Enqueue(token, Status::Ok(), {false, {.author = author}, core_.now, core_.now, 0, 0});
}

void ClientRequests::AskLease(Token token, const api::LeaseCall& lease, const Author& author) {
  Enqueue(token, Status::Ok(), {false, {.author = author}, core_.now, core_.now, 0, 0, lease});
}

void ClientRequests::Manage(Token token, const api::ManageCall& call, const Author& author) {
  Enqueue(token, Status::Ok(), {false, {.author = author}, core_.now, core_.now, 0, 0, {}, call});
}

void ClientRequests::Enqueue(Token token, Status status, WaitingRequest request) {
  if (status.ok()) {
    // A client that gets kUnavailable from a removed node tries another node.
    status = core_.RemovedAt() != 0 ? Status::Unavailable(api::Describe(situation_()))
                                    : CheckRoom(waiting_.load(), request.request.author);
  }
  waiting_.Add(token, std::move(request));
  if (!status.ok()) {
    AnswerLocal(token, AnswerOf(status));
    return;
  }
  if (known_leader_ != 0) {
    Forward(token);
  }
}

void ClientRequests::Follow(NodeId leader, const Ballot& ballot) {
  if (leader != known_leader_ || ballot != known_ballot_) {
    known_leader_ = leader;
    known_ballot_ = ballot;
    waiting_.ParkAll(core_.now);
  }
  if (leader != 0) {
    std::size_t bytes = 0;
    for (const Token token : waiting_.Parked(kMostATick)) {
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
    last_asked_ = known_leader_;
    if (waiting.is_write) {
      if (!waiting_.JoinEqualWrite(token)) {
        core_.SendEarly(known_leader_, ForwardWrite{token, waiting.request});
      }
    } else {
      core_.SendEarly(
          known_leader_,
          ForwardRead{token, waiting.request.key, waiting.lease, waiting.request.author,
                      waiting.manage, is_doubted_() ? Ballot{} : core_.acceptor.promised()});
    }
  } else if (!core_.leader) {
    Requeue({core_.options.self, token});  // this node stopped leading since the last tick
  } else if (waiting.is_write) {
    Propose({core_.options.self, token}, waiting.request);
  } else {
    reads_.Add({{core_.options.self, token},
                waiting.request.key,
                core_.now,
                waiting.lease,
                waiting.request.author,
                waiting.manage});
  }
}

void ClientRequests::Requeue(const Origin& origin) {
  if (origin.node != core_.options.self) {
    core_.Send(
        origin.node,
        ForwardAnswer{origin.token,
                      AnswerOf(Status::Unavailable("node " + std::to_string(core_.options.self) +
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
      Settle(repeat, forward.answer);
    }
    Settle(forward.token, forward.answer);
  }
}

void ClientRequests::Settle(Token token, api::Answer answer) {
  const WaitingRequest& waiting = *waiting_.Find(token);
  const bool did_nothing = answer.code == Code::kFull || answer.code == Code::kUnavailable ||
                           answer.code == Code::kUnknownOutcome || answer.code == Code::kDenied ||
                           (answer.code == Code::kUsage && answer.slot == 0);
  if (did_nothing && waiting.is_write && waiting.in_play > 1) {
    answer = Refusal(true);  // another leader may still have it in a block
  }
  AnswerLocal(token, std::move(answer));
}

void ClientRequests::AnswerLocal(Token token, api::Answer answer) {
  waiting_.Remove(token, core_.now);
  answer.leader = core_.LeaderHint();
  core_.effects.answers.push_back({token, std::move(answer)});
}

NodeId ClientRequests::GiveUpWaiting() {
  const bool removed = core_.RemovedAt() != 0;
  std::vector<Token> tokens = waiting_.Overdue(core_.now, removed ? 0 : core_.options.timing.park,
                                               core_.options.timing.expire, kMostATick);
  if (removed && tokens.empty()) {
    // A removed node would never receive the answer to the call that removed it.
    for (const auto& [token, waiting] : waiting_.all()) {
      if (waiting.manage && tokens.size() < kMostATick) {
        tokens.push_back(token);
      }
    }
  }
  NodeId silent = 0;
  for (const Token token : tokens) {
    const WaitingRequest& waiting = *waiting_.Find(token);
    silent = waiting.in_play > 0 && waiting.handed_to != core_.options.self ? last_asked_ : silent;
    AnswerLocal(token, Refusal(waiting.is_write && waiting.in_play > 0));
  }
  return silent;
}

api::Answer ClientRequests::Refusal(bool maybe_applied) const {
  const std::string why = api::Describe(situation_());
  return AnswerOf(maybe_applied
                      ? Status::Unknown(why + "; the request was on its way and may be applied")
                      : Status::Unavailable(why));
}

// --- at the leader

void ClientRequests::OnForwardWrite(NodeId from, const ForwardWrite& forward) {
  const Request& request = forward.request;
  if (requires_authors_ && request.author.IsNone()) {
    Reject({from, forward.token},
           Status::Denied("node " + std::to_string(from) +
                          " admits clients without a key, and the leader does not: use a key, and "
                          "give all nodes the same cluster file"));
  } else if (api::CheckRequest(request).ok()) {
    Propose({from, forward.token}, request);
  }
}

void ClientRequests::OnForwardRead(NodeId from, Incarnation incarnation,
                                   const ForwardRead& forward) {
  const Origin origin{from, forward.token};
  if (!core_.leader) {
    Requeue(origin);
  } else if (const Status room = CheckRoom(reads_.load(), forward.author); !room.ok()) {
    Reject(origin, room);
  } else if (!forward.lease && !forward.manage && core_.Formed() &&
             core_.leader->IsConfirmedBy(from, incarnation, forward.promised, core_.log())) {
    reads_.AddConfirmed({origin, forward.key, core_.now, {}, forward.author},
                        core_.log().decided());
  } else {
    reads_.Add({origin, forward.key, core_.now, forward.lease, forward.author, forward.manage});
  }
}

void ClientRequests::Propose(const Origin& origin, const Request& request) {
  if (!core_.leader) {
    Requeue(origin);
  } else if (const Status room = CheckRoom(proposals_.load(), request.author); !room.ok()) {
    // Reject rather than requeue, or all such requests would come back with the next tick.
    Reject(origin, room);
  } else if (request.session_base > core_.log().tip()) {
    // R10: the client knows a slot that this chain has not reached, or that a recovery of the
    // cluster has lost. With that slot, the eviction of its session would go undetected. The answer
    // names a slot with which the client may retry.
    api::Answer answer = AnswerOf(
        Status::Unavailable("the client knows slot " + std::to_string(request.session_base) +
                            " as decided, and the chain of node " +
                            std::to_string(core_.options.self) + " ends before it"));
    answer.slot = core_.log().decided();
    Reply(origin, std::move(answer));
  } else if (const auto outcome =
                 core_.machine->Recall(request.client, request.sequence, request.author)) {
    Reply(origin, OutcomeAnswer(request, *outcome));  // R10: a retry gets the first answer
  } else if (const ClusterVersion needed = VersionNeeded(request);
             needed > core_.options.floor && !NextBlockHas(core_, needed)) {
    Reject(origin, CheckVersion(request, core_.machine->version()));
  } else if (!disks_.RoomForWrites() && !MayUseReserve(request)) {
    Reject(origin, FullDisks());
  } else if (!core_.machine->HasRoomFor(request, core_.BlockTime())) {
    // Applying the request would refuse it too; refusing it here saves a block.
    Reject(origin, Status::Full(api::DescribeOutcome(Code::kFull)));
  } else {
    proposals_.Add(origin, request);
  }
}

std::vector<Request> ClientRequests::TakeBatch(Slot slot) {
  CAIRN_CHECK(queued(), "a block has requests");
  batch_delay_.Seal(proposals_.queue_size());
  const auto load = [&leases = core_.machine->leases()](const Request& request) {
    const auto end = request.op == Op::kRevoke ? api::DecodeRevoke(request.value) : std::nullopt;
    return end && leases.Has(end->id) ? kEndLoad + leases.all().at(end->id).keys * kBesideValue
                                      : api::LoadOf(request);
  };
  std::vector<Request> batch = proposals_.TakeBatch(slot, core_.options.max_block_requests,
                                                    core_.options.max_block_bytes, load);
  for (const auto& [request, why] : lease_rights_.Sift(&batch, core_.log(), *core_.machine)) {
    for (const Origin& origin : proposals_.Finish(request.client, request.sequence)) {
      Reject(origin, why);
    }
  }
  return batch;
}

void ClientRequests::OnApplied(const Block& block, const std::vector<kv::Outcome>& outcomes) {
  CAIRN_CHECK(outcomes.size() == block.requests.size(), "each request has an outcome");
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
    core_.SendPastBlocks(origin.node, ForwardAnswer{origin.token, std::move(answer)});
  } else if (waiting_.Find(origin.token) != nullptr) {
    Settle(origin.token, std::move(answer));
  }
}

void ClientRequests::Reject(const Origin& origin, const Status& why) {
  Reply(origin, AnswerOf(why));
}

Status ClientRequests::CheckRoom(const QueueLoad& load, const Author& author) const {
  return load.HasRoomFor(author)
             ? Status::Ok()
             : Status::Unavailable("node " + std::to_string(core_.options.self) +
                                   " has too many requests " +
                                   (load.IsFull() ? "" : "of this client's key ") +
                                   "waiting: try again in a moment");
}

bool ClientRequests::MayUseReserve(const Request& request) const {
  // A partly applied state can't be read, so admit the request for now. No block is sealed during
  // the pause, and the queue is checked again before sealing.
  return disks_.MayUseReserve() && (core_.machine->paused() || FreesSpace(request, *core_.machine));
}

Status ClientRequests::FullDisks() const {
  const api::FullDisks full = situation_().full;
  const bool has_way_out = disks_.MayUseReserve() && full.effect != api::FullDisks::Effect::kStuck;
  return Status::Full(api::Describe(full) +
                      (has_way_out ? ". To free space, delete keys and run `cairn prune`" : ""));
}

void ClientRequests::BeginRound() {
  reads_.BeginRound(core_.log().decided());
  renewed_.clear();
  const auto& leases = core_.machine->leases().all();
  for (Reads::Pending& read : reads_.in_round()) {
    if (!read.lease || !read.lease->renew || read.lease->id == 0) {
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

void ClientRequests::LookAtLeases() {
  if (core_.now < next_lease_look_) {
    return;
  }
  next_lease_look_ = core_.now + kLeaseLook;
  // Client writes wait behind these revokes, so a long queue lowers the budget, but never to 0.
  const std::size_t most = kMostEnded - std::min(proposals_.queue_size(), kMostEnded - 64);
  const bool may_seal = disks_.RoomForWrites() || disks_.MayUseReserve();
  for (const api::LeaseEnd& end :
       lease_times_.Look(may_seal && !core_.machine->paused() ? most : 0)) {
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
  for (const Reads::Pending& call : std::exchange(of_admins_, {})) {
    Requeue(call.origin);
  }
}

void ClientRequests::RefuseWritesForWantOfRoom() {
  const auto stays = [this](const Request& request) { return MayUseReserve(request); };
  for (const Origin& origin : proposals_.ClearQueue(stays)) {
    Reject(origin, FullDisks());
  }
  lease_times_.Withdraw([this](api::LeaseId id) { return proposals_.IsOpen(0, id); });
}

void ClientRequests::RefuseReadsForWantOfRoom() {
  for (const Origin& origin : reads_.Clear()) {
    Reject(origin, FullDisks());
  }
}

bool ClientRequests::TakesAnswers(NodeId node) const {
  const auto room = answer_room_.find(node);
  return room == answer_room_.end() || room->second > 0;
}

void ClientRequests::ServeReads() {
  const auto takes = [this](NodeId node) { return TakesAnswers(node); };
  for (std::size_t made = 0; made < kBytesATurn && !core_.machine->paused();) {
    const std::optional<Reads::Pending> read = reads_.TakeReady(core_.machine->applied(), takes);
    if (!read) {
      return;
    }
    if (read->manage) {
      made += kBesideValue;
      if (of_admins_.size() < kMostOfAdmins) {
        of_admins_.push_back(*read);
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
    made += bytes;
    if (const auto room = answer_room_.find(read->origin.node); room != answer_room_.end()) {
      room->second -= std::min(room->second, bytes);
    }
    Reply(read->origin, std::move(answer));
  }
}

void ClientRequests::ServeAdmins(
    const std::function<std::optional<api::Answer>(const Reads::Pending&)>& pursue) {
  std::erase_if(of_admins_, [&](const Reads::Pending& call) {
    if (core_.now - call.since >= core_.options.timing.expire) {
      return true;  // The client's node has already expired the call.
    }
    std::optional<api::Answer> answer = pursue(call);
    if (answer) {
      Reply(call.origin, *answer);
    }
    return answer.has_value();
  });
}

bool ClientRequests::HasReadyRead() const {
  return reads_.HasReady(core_.machine->applied(),
                         [this](NodeId node) { return TakesAnswers(node); });
}

std::vector<api::QueueEntry> ClientRequests::Queue() const {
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

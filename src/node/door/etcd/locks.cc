#include "node/door/etcd/locks.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "api/lease.h"
#include "api/ops/observer.h"
#include "api/ops/queue.h"
#include "base/common/limits.h"
#include "base/system/clock.h"
#include "node/door/etcd/keys.h"

namespace cairn::door::etcd {
namespace {

// As in etcd, a request without a lease gets a lease of this length, which nobody renews.
constexpr std::uint32_t kOwnLeaseSeconds = 60;
// A queue's key is the name, followed by a slash, a sign and 16 digits.
constexpr std::size_t kMostQueueNameBytes = kMaxKeyBytes - 18;

// In etcd these errors come from the client library, so they are kUnknown and lack "etcdserver:".
Refusal NotLeader() { return {GrpcCode::kUnknown, "election: not leader"}; }
Refusal NoLeaderKey() { return {GrpcCode::kUnknown, "\"leader\" field must be provided"}; }

Waiters::Handle SeatFor(Job* job, const Message& request) {
  const Channel::Context& context = job->context();
  std::array handles = {
      job->port().streams.Open(context),
      job->port().waiters.Seat(context.caller, context.connection,
                               std::max(context.body_bytes, request.ByteSizeLong()))};
  return handles[0] && handles[1] ? std::make_shared<decltype(handles)>(std::move(handles))
                                  : nullptr;
}

bool MissesALeader(Job* job) { return job->context().needs_leader && job->port().IsStalled(); }

ops::Candidacy CandidacyOf(const std::string& name, std::int64_t lease, const std::string& value) {
  return {.name = name,
          .value = value,
          .lease = lease != 0 ? static_cast<api::LeaseId>(lease)
                              : api::LeaseIdFrom(system::RandomBits()),
          .grant_seconds = lease != 0 ? 0 : kOwnLeaseSeconds};
}

/// Calls `on_first` to fill the response, or fails with `if_lost` if the key is gone by its turn.
Refusal WaitInQueue(Job* job, const Message& request, ops::Candidacy candidacy, Refusal lost,
                    Waiters::Then first) {
  if (candidacy.name.size() > kMostQueueNameBytes || request.ByteSizeLong() > kEtcdRequestBytes) {
    return TooLarge();
  }
  Waiters::Handle seat = SeatFor(job, request);
  if (seat == nullptr) {
    return TooBusy();
  }
  auto then = [job, lost = std::move(lost), first = std::move(first)](const ops::Queue& op) {
    if (op.ended() && op.status().ok()) {
      first(op);
      job->Resolve({});
    } else if (op.ended()) {
      job->Resolve(op.status().code() == Code::kNotFound ? lost : RefusalOf(op.status()));
    } else if (MissesALeader(job)) {
      job->Resolve(NoLeaderRefusal());
    }
  };
  Port& port = job->port();
  return job->Await(port.waiters.Enter(std::move(seat), port.runner, job->caller(),
                                       std::move(candidacy), std::move(then)));
}

/// Runs `operation` if the key's create revision equals `created`, and otherwise responds with
/// `otherwise`. Without `created`, the operation always runs.
Refusal ChangeKey(Job* job, const std::string& key, std::optional<std::int64_t> created,
                  api::TxnOperation operation, etcdserverpb::ResponseHeader* header,
                  Refusal otherwise = {}) {
  api::KeySpan span;
  if (Refusal refusal = SpanOf(key, {}, &span); !refusal.ok()) {
    return refusal;
  }
  api::Transaction transaction;
  if (created) {
    transaction.compares.push_back({.keys = std::move(span),
                                    .field = api::Compare::Field::kCreated,
                                    .number = static_cast<std::uint64_t>(*created)});
  }
  transaction.then.push_back(std::move(operation));
  auto* const op = job->Make<ops::Transact>(job->session(), std::move(transaction));
  return job->Run([] {},
                  [job, op, header, otherwise = std::move(otherwise)] {
                    job->Head(op->answer().revision, header);
                    return op->status().ok() && !op->succeeded() ? otherwise
                                                                 : RefusalOf(op->status());
                  });
}

}  // namespace

Refusal Serve(Job* job, const etcdserverpb::LockRequest& request,
              etcdserverpb::LockResponse* response) {
  return WaitInQueue(job, request, CandidacyOf(request.name(), request.lease(), {}),
                     {GrpcCode::kUnknown, "mutex: session is expired"},
                     [job, response](const ops::Queue& op) {
                       job->Head(op.revision(), response->mutable_header());
                       response->set_key(op.key());
                     });
}

Refusal Serve(Job* job, const etcdserverpb::CampaignRequest& request,
              etcdserverpb::CampaignResponse* response) {
  ops::Candidacy candidacy = CandidacyOf(request.name(), request.lease(), request.value());
  response->mutable_leader()->set_name(request.name());
  response->mutable_leader()->set_lease(static_cast<std::int64_t>(candidacy.lease));
  return WaitInQueue(job, request, std::move(candidacy), NotLeader(),
                     [job, response](const ops::Queue& op) {
                       job->Head(op.revision(), response->mutable_header());
                       response->mutable_leader()->set_key(op.key());
                       response->mutable_leader()->set_rev(static_cast<std::int64_t>(op.created()));
                     });
}

Refusal Serve(Job* job, const etcdserverpb::UnlockRequest& request,
              etcdserverpb::UnlockResponse* response) {
  return ChangeKey(job, request.key(), std::nullopt, api::TxnDelete{.keys = {request.key()}},
                   response->mutable_header());
}

Refusal Serve(Job* job, const etcdserverpb::ProclaimRequest& request,
              etcdserverpb::ProclaimResponse* response) {
  const etcdserverpb::LeaderKey& leader = request.leader();
  if (!request.has_leader()) {
    return NoLeaderKey();
  }
  if (request.ByteSizeLong() > kEtcdRequestBytes) {
    return TooLarge();
  }
  if (leader.rev() == 0) {  // A key that does not exist would pass the comparison.
    return NotLeader();
  }
  return ChangeKey(job, leader.key(), leader.rev(),
                   api::TxnPut{.key = leader.key(),
                               .value = request.value(),
                               .lease = static_cast<api::LeaseId>(leader.lease()),
                               .keep_lease = leader.lease() == 0},
                   response->mutable_header(), NotLeader());
}

Refusal Serve(Job* job, const etcdserverpb::ResignRequest& request,
              etcdserverpb::ResignResponse* response) {
  const etcdserverpb::LeaderKey& leader = request.leader();
  return request.has_leader()
             ? ChangeKey(job, leader.key(), leader.rev(), api::TxnDelete{.keys = {leader.key()}},
                         response->mutable_header())
             : NoLeaderKey();
}

Refusal Serve(Job* job, const etcdserverpb::LeaderRequest& request,
              etcdserverpb::LeaderResponse* response) {
  if (request.name().size() > kMostQueueNameBytes) {
    return TooLarge();
  }
  auto* const scan = job->Make<ops::Scan>(ops::FirstInQueue(request.name()));
  return job->Run([=] { Fill(std::move(scan->entries().front()), response->mutable_kv()); },
                  [=] {
                    job->Head(scan->summary().revision, response->mutable_header());
                    return scan->status().ok() && !response->has_kv()
                               ? Refusal{GrpcCode::kUnknown, "election: no leader"}
                               : RefusalOf(scan->status());
                  });
}

Refusal Serve(Job* job, const etcdserverpb::ObserveRequest& request,
              etcdserverpb::LeaderResponse* /*response*/) {
  if (request.name().size() > kMostQueueNameBytes) {
    return TooLarge();
  }
  Waiters::Handle seat = SeatFor(job, request);
  if (seat == nullptr) {
    return TooBusy();
  }
  auto* const op = job->Make<ops::Observer>(request.name());
  auto tell = [job, op, seat = std::move(seat)] {
    for (api::Entry& entry : op->entries()) {
      etcdserverpb::LeaderResponse message;
      job->port().Head(std::max(op->revision(), entry.revision), message.mutable_header());
      Fill(std::move(entry), message.mutable_kv());
      job->Send(message, 0);
    }
    if (MissesALeader(job)) {
      op->Cancel();
    }
  };
  return job->Run(std::move(tell), [op] { return RefusalOf(op->status()); });
}

}  // namespace cairn::door::etcd

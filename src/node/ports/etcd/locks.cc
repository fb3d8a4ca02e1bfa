#include "node/ports/etcd/locks.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "api/lease.h"
#include "api/ops/leader_observer.h"
#include "api/ops/wait_in_queue.h"
#include "base/common/limits.h"
#include "base/system/clock.h"
#include "node/ports/etcd/key_value.h"
#include "node/ports/etcd/ranges.h"

namespace cairn::ports::etcd {
namespace {

// As in etcd, a request without a lease gets a lease of this length, which nobody renews.
constexpr std::uint32_t kImplicitLeaseSeconds = 60;
// A queue's key is the name, followed by a slash, a sign and 16 digits.
constexpr std::size_t kMaxQueueNameBytes = kMaxKeyBytes - 18;

// In etcd these errors come from the client library, so they are kUnknown and lack "etcdserver:".
RpcStatus NotElectedError() { return {GrpcCode::kUnknown, "election: not leader"}; }
RpcStatus MissingLeaderKeyError() {
  return {GrpcCode::kUnknown, "\"leader\" field must be provided"};
}

LockWaiters::Handle ReserveWaiter(Job* job, const Message& request) {
  const Channel::Context& context = job->context();
  std::array handles = {
      job->port().stream_limiter.Acquire(context),
      job->port().waiters.Reserve(context.caller, context.connection,
                                  std::max(context.body_bytes, request.ByteSizeLong()))};
  return handles[0] && handles[1] ? std::make_shared<decltype(handles)>(std::move(handles))
                                  : nullptr;
}

bool LacksRequiredLeader(Job* job) {
  return job->context().needs_leader && job->port().IsStalled();
}

ops::QueueOptions MakeCandidacy(const std::string& name, std::int64_t lease,
                                const std::string& value) {
  return {.name = name,
          .value = value,
          .lease = lease != 0 ? static_cast<api::LeaseId>(lease)
                              : api::LeaseIdFromRandom(system::RandomBits()),
          .grant_seconds = lease != 0 ? 0 : kImplicitLeaseSeconds};
}

/// Calls `on_first` to fill the response, or fails with `if_lost` if the key is gone by its turn.
RpcStatus WaitInQueue(Job* job, const Message& request, ops::QueueOptions candidacy,
                      RpcStatus if_lost, LockWaiters::Callback on_first) {
  if (candidacy.name.size() > kMaxQueueNameBytes || request.ByteSizeLong() > kEtcdMaxRequestBytes) {
    return TooLargeError();
  }
  LockWaiters::Handle reservation = ReserveWaiter(job, request);
  if (reservation == nullptr) {
    return TooBusyError();
  }
  auto callback = [job, if_lost = std::move(if_lost),
                   on_first = std::move(on_first)](const ops::WaitInQueue& op) {
    if (op.ended() && op.status().ok()) {
      on_first(op);
      job->Resolve({});
    } else if (op.ended()) {
      job->Resolve(op.status().code() == Code::kNotFound ? if_lost : ToRpcStatus(op.status()));
    } else if (LacksRequiredLeader(job)) {
      job->Resolve(NoLeaderError());
    }
  };
  PortState& port = job->port();
  return job->Await(port.waiters.Enqueue(std::move(reservation), port.runner, job->caller(),
                                         job->context().connection, std::move(candidacy),
                                         std::move(callback)));
}

/// Runs `operation` if the key's create revision equals `created`, and otherwise responds with
/// `otherwise`. Without `created`, the operation always runs.
RpcStatus ChangeKey(Job* job, const std::string& key, std::optional<std::int64_t> created,
                    api::TxnOperation operation, etcdserverpb::ResponseHeader* header,
                    RpcStatus otherwise = {}) {
  api::KeySpan span;
  if (RpcStatus status = ToKeySpan(key, {}, &span); !status.ok()) {
    return status;
  }
  api::Transaction transaction;
  if (created) {
    transaction.compares.push_back({.keys = std::move(span),
                                    .field = api::Compare::Field::kCreated,
                                    .number = static_cast<std::uint64_t>(*created)});
  }
  transaction.then.push_back(std::move(operation));
  auto* const op = job->MakeOp<ops::Transact>(job->session(), std::move(transaction));
  return job->RunOp([] {},
                    [job, op, header, otherwise = std::move(otherwise)] {
                      job->FillHeader(op->answer().revision, header);
                      return op->status().ok() && !op->succeeded() ? otherwise
                                                                   : ToRpcStatus(op->status());
                    });
}

}  // namespace

RpcStatus Serve(Job* job, const etcdserverpb::LockRequest& request,
                etcdserverpb::LockResponse* response) {
  return WaitInQueue(job, request, MakeCandidacy(request.name(), request.lease(), {}),
                     {GrpcCode::kUnknown, "mutex: session is expired"},
                     [job, response](const ops::WaitInQueue& op) {
                       job->FillHeader(op.revision(), response->mutable_header());
                       response->set_key(op.key());
                     });
}

RpcStatus Serve(Job* job, const etcdserverpb::CampaignRequest& request,
                etcdserverpb::CampaignResponse* response) {
  ops::QueueOptions candidacy = MakeCandidacy(request.name(), request.lease(), request.value());
  response->mutable_leader()->set_name(request.name());
  response->mutable_leader()->set_lease(static_cast<std::int64_t>(candidacy.lease));
  return WaitInQueue(job, request, std::move(candidacy), NotElectedError(),
                     [job, response](const ops::WaitInQueue& op) {
                       job->FillHeader(op.revision(), response->mutable_header());
                       response->mutable_leader()->set_key(op.key());
                       response->mutable_leader()->set_rev(static_cast<std::int64_t>(op.created()));
                     });
}

RpcStatus Serve(Job* job, const etcdserverpb::UnlockRequest& request,
                etcdserverpb::UnlockResponse* response) {
  return ChangeKey(job, request.key(), std::nullopt, api::TxnDelete{.keys = {request.key()}},
                   response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::ProclaimRequest& request,
                etcdserverpb::ProclaimResponse* response) {
  const etcdserverpb::LeaderKey& leader = request.leader();
  if (!request.has_leader()) {
    return MissingLeaderKeyError();
  }
  if (request.ByteSizeLong() > kEtcdMaxRequestBytes) {
    return TooLargeError();
  }
  if (leader.rev() == 0) {  // A key that does not exist would pass the comparison.
    return NotElectedError();
  }
  return ChangeKey(job, leader.key(), leader.rev(),
                   api::TxnPut{.key = leader.key(),
                               .value = request.value(),
                               .lease = static_cast<api::LeaseId>(leader.lease()),
                               .keep_lease = leader.lease() == 0},
                   response->mutable_header(), NotElectedError());
}

RpcStatus Serve(Job* job, const etcdserverpb::ResignRequest& request,
                etcdserverpb::ResignResponse* response) {
  const etcdserverpb::LeaderKey& leader = request.leader();
  return request.has_leader()
             ? ChangeKey(job, leader.key(), leader.rev(), api::TxnDelete{.keys = {leader.key()}},
                         response->mutable_header())
             : MissingLeaderKeyError();
}

RpcStatus Serve(Job* job, const etcdserverpb::LeaderRequest& request,
                etcdserverpb::LeaderResponse* response) {
  if (request.name().size() > kMaxQueueNameBytes) {
    return TooLargeError();
  }
  auto* const scan = job->MakeOp<ops::Scan>(ops::FirstInQueueQuery(request.name()));
  return job->RunOp(
      [=] { FillKeyValue(std::move(scan->entries().front()), response->mutable_kv()); },
      [=] {
        job->FillHeader(scan->summary().revision, response->mutable_header());
        return scan->status().ok() && !response->has_kv()
                   ? RpcStatus{GrpcCode::kUnknown, "election: no leader"}
                   : ToRpcStatus(scan->status());
      });
}

RpcStatus Serve(Job* job, const etcdserverpb::ObserveRequest& request,
                etcdserverpb::LeaderResponse* /*response*/) {
  if (request.name().size() > kMaxQueueNameBytes) {
    return TooLargeError();
  }
  LockWaiters::Handle reservation = ReserveWaiter(job, request);
  if (reservation == nullptr) {
    return TooBusyError();
  }
  auto* const op = job->MakeOp<ops::LeaderObserver>(request.name());
  auto send_updates = [job, op, reservation = std::move(reservation)] {
    for (api::Entry& entry : op->entries()) {
      etcdserverpb::LeaderResponse message;
      job->port().FillHeader(std::max(op->revision(), entry.revision), message.mutable_header());
      FillKeyValue(std::move(entry), message.mutable_kv());
      job->Send(message, 0);
    }
    if (LacksRequiredLeader(job)) {
      op->Cancel();
    }
  };
  return job->RunOp(std::move(send_updates), [op] { return ToRpcStatus(op->status()); });
}

}  // namespace cairn::ports::etcd

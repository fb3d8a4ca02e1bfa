#include <memory>

#include "api/compaction.h"
#include "api/ops/scan.h"
#include "api/ops/scan_query.h"
#include "api/ops/write.h"
#include "base/common/coding.h"
#include "core/chain/sha256.h"
#include "node/ports/etcd/handlers.h"
#include "node/ports/etcd/members.h"
#include "node/ports/etcd/ranges.h"
#include "node/ports/full_compaction.h"

namespace cairn::ports::etcd {
namespace {

/// Fills the header and the hash of all keys at `revision`, where 0 means the current revision.
template <typename Response>
RpcStatus HashKeys(Job* job, Revision revision, Response* response) {
  auto* const scan = job->MakeOp<ops::Scan>(ops::ScanQuery{.revision = revision, .stale = true});
  const auto digest = std::make_shared<Hash>();
  const auto add = [scan, digest] {
    for (const api::Entry& entry : scan->entries()) {
      Writer w;
      w.String(entry.key).String(entry.value).U64(entry.revision).U64(entry.created);
      w.U64(entry.version).U64(entry.lease);
      *digest = chain::Sha256({ViewOf(digest->bytes), w.bytes()});
    }
  };
  return job->RunOp(add, [=] {
    response->set_hash(Reader(ViewOf(digest->bytes)).U32());
    if constexpr (requires { response->hash_revision(); }) {
      response->set_hash_revision(static_cast<std::int64_t>(scan->summary().revision));
    }
    job->FillHeader(
        revision == 0 ? scan->summary().revision : job->port().bridge().facts().revision,
        response->mutable_header());
    return ToRpcStatus(scan->status());
  });
}

/// Warns at most once a day that compacting or defragmenting frees no space by default.
void WarnAboutRetention(PortState* port) {
  constexpr Micros kDay = 86'400 * kSecond;
  const Micros now = net::http::Loop::now();
  if (port->bridge().facts().retains_all &&
      (!port->last_retention_warning || now - *port->last_retention_warning >= kDay)) {
    port->last_retention_warning = now;
    port->warn(
        "a client of etcd compacts or defragments, but this cluster keeps all blocks, so no disk "
        "space comes back. `cairn retain compacted` deletes what clients have compacted");
  }
}

/// Finds out why a compaction to `first` failed with kFull. Reports kFull if that read fails too.
RpcStatus DiagnoseFullCompaction(Job* job, Revision first) {
  auto* const read = job->MakeOp<ops::Call>(ops::RevisionCall("compact"));
  return job->RunOp(nullptr, [read, first] {
    const auto* const now =
        read->status().ok() ? std::get_if<api::RangePart>(&read->reply()) : nullptr;
    return ToRpcStatus(
        Status(now != nullptr ? CauseOfFullCompaction(first, *now) : Code::kFull, {}));
  });
}

}  // namespace

RpcStatus Serve(Job* job, const etcdserverpb::CompactionRequest& request,
                etcdserverpb::CompactionResponse* response) {
  WarnAboutRetention(&job->port());
  const Revision first = ClampToZero(request.revision());
  auto* const write = job->MakeOp<ops::Write>(
      job->session(), Request{.op = Op::kCompact, .value = api::EncodeCompaction(first)});
  return job->RunOp(nullptr, [job, write, first, response] {
    if (write->status().code() == Code::kFull) {
      return DiagnoseFullCompaction(job, first);
    }
    job->FillHeader(write->answer().revision, response->mutable_header());
    return ToRpcStatus(write->status());
  });
}

RpcStatus Serve(Job* job, const etcdserverpb::AlarmRequest& request,
                etcdserverpb::AlarmResponse* response) {
  if (request.action() == etcdserverpb::AlarmRequest::ACTIVATE) {
    return EtcdError(GrpcCode::kUnimplemented, "an alarm on request is not served by cairn");
  }
  const bool should_list = request.action() == etcdserverpb::AlarmRequest::GET &&
                           request.alarm() != etcdserverpb::CORRUPT;
  return job->CallNode<api::StatusReport>(api::StatusCall{}, [=](const api::StatusReport& report) {
    job->FillHeader(job->port().bridge().facts().revision, response->mutable_header());
    for (const NodeId node : should_list ? report.replica.out_of_space : std::vector<NodeId>()) {
      etcdserverpb::AlarmMember* const alarm = response->add_alarms();
      alarm->set_memberid(LookUpMemberId(job->port(), report.members.table, node));
      alarm->set_alarm(etcdserverpb::NOSPACE);
    }
    return RpcStatus();
  });
}

RpcStatus Serve(Job* job, const etcdserverpb::DefragmentRequest& /*request*/,
                etcdserverpb::DefragmentResponse* /*response*/) {
  WarnAboutRetention(&job->port());
  return {};
}

RpcStatus Serve(Job* job, const etcdserverpb::HashRequest& /*request*/,
                etcdserverpb::HashResponse* response) {
  return HashKeys(job, 0, response);
}

RpcStatus Serve(Job* job, const etcdserverpb::HashKVRequest& request,
                etcdserverpb::HashKVResponse* response) {
  // Like etcd, report -1 before the first compaction.
  const Revision compacted = job->port().bridge().facts().compacted;
  response->set_compact_revision(compacted == 0 ? -1 : static_cast<std::int64_t>(compacted));
  return HashKeys(job, ClampToZero(request.revision()), response);
}

}  // namespace cairn::ports::etcd

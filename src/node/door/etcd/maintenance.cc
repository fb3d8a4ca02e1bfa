#include "node/door/etcd/maintenance.h"

#include <memory>

#include "api/compaction.h"
#include "api/ops/query.h"
#include "api/ops/scan.h"
#include "api/ops/write.h"
#include "base/common/coding.h"
#include "core/chain/sha256.h"
#include "node/door/etcd/keys.h"
#include "node/door/etcd/members.h"
#include "node/door/full_compaction.h"

namespace cairn::door::etcd {
namespace {

/// Fills the header and the hash of all keys at `revision`, where 0 means the current revision.
template <typename Response>
Refusal HashKeys(Job* job, Revision revision, Response* response) {
  auto* const scan = job->Make<ops::Scan>(ops::Query{.revision = revision, .stale = true});
  const auto all = std::make_shared<Hash>();
  const auto add = [scan, all] {
    for (const api::Entry& entry : scan->entries()) {
      Writer w;
      w.String(entry.key).String(entry.value).U64(entry.revision).U64(entry.created);
      w.U64(entry.version).U64(entry.lease);
      *all = chain::Sha256({ViewOf(all->bytes), w.bytes()});
    }
  };
  return job->Run(add, [=] {
    response->set_hash(Reader(ViewOf(all->bytes)).U32());
    if constexpr (requires { response->hash_revision(); }) {
      response->set_hash_revision(static_cast<std::int64_t>(scan->summary().revision));
    }
    job->Head(revision == 0 ? scan->summary().revision : job->port().bridge().facts().revision,
              response->mutable_header());
    return RefusalOf(scan->status());
  });
}

/// Warns at most once a day that compacting or defragmenting frees no space by default.
void AdviseOnRetention(Port* port) {
  constexpr Micros kDay = 86'400 * kSecond;
  const Micros now = net::http::Loop::now();
  if (port->bridge().facts().retains_all && (!port->advised || now - *port->advised >= kDay)) {
    port->advised = now;
    port->warn(
        "a client of etcd compacts or defragments, but this cluster keeps all blocks, so no disk "
        "space comes back. `cairn retain compacted` deletes what clients have compacted");
  }
}

/// Finds out why a compaction to `first` failed with kFull. Reports kFull if that read fails too.
Refusal RefuseFullCompaction(Job* job, Revision first) {
  auto* const read = job->Make<ops::Call>(ops::RevisionCall("compact"));
  return job->Run(nullptr, [read, first] {
    const auto* const now =
        read->status().ok() ? std::get_if<api::RangePart>(&read->reply()) : nullptr;
    return RefusalOf(Status(now != nullptr ? CauseOfFullCompaction(first, *now) : Code::kFull, {}));
  });
}

}  // namespace

Refusal Serve(Job* job, const etcdserverpb::CompactionRequest& request,
              etcdserverpb::CompactionResponse* response) {
  AdviseOnRetention(&job->port());
  const Revision first = NotNegative(request.revision());
  auto* const write = job->Make<ops::Write>(
      job->session(), Request{.op = Op::kCompact, .value = api::EncodeCompaction(first)});
  return job->Run(nullptr, [job, write, first, response] {
    if (write->status().code() == Code::kFull) {
      return RefuseFullCompaction(job, first);
    }
    job->Head(write->answer().revision, response->mutable_header());
    return RefusalOf(write->status());
  });
}

Refusal Serve(Job* job, const etcdserverpb::AlarmRequest& request,
              etcdserverpb::AlarmResponse* response) {
  if (request.action() == etcdserverpb::AlarmRequest::ACTIVATE) {
    return Refuse(GrpcCode::kUnimplemented, "an alarm on request is not served by cairn");
  }
  const bool lists = request.action() == etcdserverpb::AlarmRequest::GET &&
                     request.alarm() != etcdserverpb::CORRUPT;
  return job->Ask<api::StatusReport>(api::StatusCall{}, [=](const api::StatusReport& report) {
    job->Head(job->port().bridge().facts().revision, response->mutable_header());
    for (const NodeId node : lists ? report.replica.out_of_space : std::vector<NodeId>()) {
      etcdserverpb::AlarmMember* const alarm = response->add_alarms();
      alarm->set_memberid(MemberIdByTable(job->port(), report.members.table, node));
      alarm->set_alarm(etcdserverpb::NOSPACE);
    }
    return Refusal();
  });
}

Refusal Serve(Job* job, const etcdserverpb::DefragmentRequest& /*request*/,
              etcdserverpb::DefragmentResponse* /*response*/) {
  AdviseOnRetention(&job->port());
  return {};
}

Refusal Serve(Job* job, const etcdserverpb::HashRequest& /*request*/,
              etcdserverpb::HashResponse* response) {
  return HashKeys(job, 0, response);
}

Refusal Serve(Job* job, const etcdserverpb::HashKVRequest& request,
              etcdserverpb::HashKVResponse* response) {
  // Like etcd, report -1 before the first compaction.
  const Revision compacted = job->port().bridge().facts().compacted;
  response->set_compact_revision(compacted == 0 ? -1 : static_cast<std::int64_t>(compacted));
  return HashKeys(job, NotNegative(request.revision()), response);
}

}  // namespace cairn::door::etcd

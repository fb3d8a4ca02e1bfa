#include "door/etcd/members.h"

#include <algorithm>
#include <string>

namespace cairn::door::etcd {
namespace {

/// etcd counts the present keys and the revisions that are not compacted as in use. This estimate takes
/// all revisions in the ledger to be of one size.
std::uint64_t SizeInUse(const api::DiskUse& disk, const NodeFacts& facts) {
  const Revision kept = facts.revision - std::min(facts.revision, facts.pruned);
  const Revision readable =
      facts.revision - std::min(facts.revision, std::max(facts.pruned, facts.compacted));
  const double share = kept == 0 ? 0 : static_cast<double>(readable) / static_cast<double>(kept);
  const auto past = static_cast<std::uint64_t>(share * static_cast<double>(disk.ledger));
  return std::min(disk.total, disk.live + past);
}

}  // namespace

Refusal Serve(Job* job, const etcdserverpb::MemberListRequest& /*request*/,
              etcdserverpb::MemberListResponse* response) {
  for (const Member& member : job->port().facts.members) {
    etcdserverpb::Member* const one = response->add_members();
    one->set_id(job->port().MemberIdOf(member.id));
    one->set_name("node" + std::to_string(member.id));
    one->add_peerurls(member.peer_url);
    if (!member.client_url.empty()) {
      one->add_clienturls(member.client_url);
    }
  }
  return job->HeadNow(response->mutable_header());
}

Refusal Serve(Job* job, const etcdserverpb::StatusRequest& /*request*/,
              etcdserverpb::StatusResponse* response) {
  return job->Ask<api::StatusReport>(api::StatusCall{}, [=](const api::StatusReport& report) {
    const Port& port = job->port();
    job->Head(port.bridge().facts().revision, response->mutable_header());
    response->set_version(kVersion);
    response->set_leader(port.MemberIdOf(report.replica.leader));
    response->set_raftindex(report.replica.decided);
    response->set_raftterm(response->header().raft_term());
    response->set_raftappliedindex(report.replica.applied);
    response->set_dbsize(static_cast<std::int64_t>(report.disk.total));
    response->set_dbsizeinuse(
        static_cast<std::int64_t>(SizeInUse(report.disk, port.bridge().facts())));
    if (!report.replica.quorum) {
      response->add_errors("etcdserver: no leader");
    }
    return Refusal();
  });
}

Refusal Serve(Job* job, const etcdserverpb::MoveLeaderRequest& request,
              etcdserverpb::MoveLeaderResponse* response) {
  const Port& port = job->port();
  const auto target = std::ranges::find_if(port.facts.members, [&](const Member& member) {
    return port.MemberIdOf(member.id) == request.targetid();
  });
  if (target == port.facts.members.end()) {
    return Refuse(GrpcCode::kFailedPrecondition, "bad leader transferee");
  }
  auto* const call = job->Make<ops::Call>(
      api::ManageCall{.kind = api::ManageCall::Kind::kLead, .node = target->id});
  return job->Run(nullptr, [=] {
    const Status& status = call->status();
    // The usual text, "no leader", would hide why the target can't lead.
    return status.ok()                           ? job->HeadNow(response->mutable_header())
           : status.code() == Code::kUnavailable ? Refuse(GrpcCode::kUnavailable, status.message())
                                                 : RefusalOf(status);
  });
}

Refusal Serve(Job* job, const etcdserverpb::AuthenticateRequest& request,
              etcdserverpb::AuthenticateResponse* response) {
  const Bridge& bridge = job->port().bridge();
  if (!bridge.has_keys()) {
    return Refuse(GrpcCode::kFailedPrecondition, "authentication is not enabled");
  }
  const CallerPtr caller = bridge.WhoHas(request.password());
  if (caller == nullptr || caller->name != request.name()) {
    return Refuse(GrpcCode::kInvalidArgument, "authentication failed, invalid user ID or password");
  }
  response->set_token(request.password());
  return job->HeadNow(response->mutable_header());
}

}  // namespace cairn::door::etcd

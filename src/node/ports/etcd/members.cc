#include "node/ports/etcd/members.h"

#include <algorithm>
#include <string>

#include "api/ops/scan_query.h"
#include "base/text/text.h"

namespace cairn::ports::etcd {
namespace {

/// Estimates etcd's "size in use": the current keys plus the uncompacted revisions. Assumes that
/// all revisions in the ledger have the same size.
std::uint64_t EstimateSizeInUse(const api::DiskUse& disk, const NodeFacts& facts) {
  const Revision kept = facts.revision - std::min(facts.revision, facts.pruned_revision);
  const Revision readable =
      facts.revision - std::min(facts.revision, std::max(facts.pruned_revision, facts.compacted));
  const double share = kept == 0 ? 0 : static_cast<double>(readable) / static_cast<double>(kept);
  const auto past = static_cast<std::uint64_t>(share * static_cast<double>(disk.ledger));
  return std::min(disk.total, disk.live + past);
}

std::string FormatMemberUrl(const std::string& host, std::uint16_t port, bool tls) {
  const std::string name = text::Lower(host);
  return (tls ? "https://" : "http://") +
         (name.find(':') == std::string::npos ? name : "[" + name + "]") + ":" +
         std::to_string(port);
}

bool IsLearner(const Member* member) {
  return member != nullptr && member->role == MemberRole::kLearner;
}

}  // namespace

const Member* FindMember(const PortState& port, const Members& table, std::uint64_t id) {
  const auto found = std::ranges::find_if(table.entries, [&](const Member& member) {
    return port.MemberId(member.id, member.added_slot) == id;
  });
  return found == table.entries.end() ? nullptr : &*found;
}

std::uint64_t LookUpMemberId(const PortState& port, const Members& table, NodeId node) {
  const Member* const entry = table.Find(node);
  return port.MemberId(node, entry == nullptr ? 0 : entry->added_slot);
}

void FillMember(const PortState& port, const api::StatusReport& report, const Member& member,
                etcdserverpb::Member* message) {
  const MemberAddress& address = member.address;
  message->set_id(port.MemberId(member.id, member.added_slot));
  message->set_islearner(IsLearner(&member));
  if (!address.host.empty()) {
    message->add_peerurls(FormatMemberUrl(address.host, address.peer_port, false));
  }
  // As in etcd, a member has no name or client URL until it starts, so that clients avoid it.
  if (member.is_voter() || member.id == port.config.self ||
      std::ranges::count(report.members.linked, member.id, &api::PeerProgress::node) > 0) {
    message->set_name(member.name());
    if (address.etcd_port != 0) {
      message->add_clienturls(FormatMemberUrl(address.host, address.etcd_port,
                                              port.config.tls_nodes.contains(member.id)));
    }
    for (const std::uint16_t extra_port : port.config.extra_ports) {
      message->add_clienturls(FormatMemberUrl(address.host, extra_port, false));
    }
  }
}

RpcStatus Serve(Job* job, const etcdserverpb::MemberListRequest& request,
                etcdserverpb::MemberListResponse* response) {
  const auto list = [=](const api::StatusReport& report) {
    return FillMemberList(job, report, response);
  };
  if (!request.linearizable()) {
    return FetchMembers(job, list);
  }
  // After a linearizable read, the node's table includes every earlier change.
  return FetchMembers(job, [=](const api::StatusReport& /*of a member*/) {
    job->ActAs(InternalCaller());  // The client may have no right to read any key.
    return job->CallNode<api::RangePart>(
        ops::RevisionCall(""),
        [=](const api::RangePart& /*part*/) { return FetchMembers(job, list); });
  });
}

RpcStatus Serve(Job* job, const etcdserverpb::StatusRequest& /*request*/,
                etcdserverpb::StatusResponse* response) {
  return job->CallNode<api::StatusReport>(api::StatusCall{}, [=](const api::StatusReport& report) {
    const PortState& port = job->port();
    job->FillHeader(port.bridge().facts().revision, response->mutable_header());
    response->set_version(kEtcdVersion);
    const Members& table = report.members.table;
    if (const NodeId leader = report.replica.leader; leader != 0) {
      response->set_leader(LookUpMemberId(port, table, leader));
    }
    response->set_islearner(IsLearner(table.Find(port.config.self)));
    response->set_raftindex(report.replica.decided);
    response->set_raftterm(response->header().raft_term());
    response->set_raftappliedindex(report.replica.applied);
    // etcdctl 3.6 divides by the size, which is 0 until the node has measured it.
    response->set_dbsize(std::max<std::int64_t>(static_cast<std::int64_t>(report.disk.total), 1));
    response->set_dbsizequota(static_cast<std::int64_t>(port.config.quota()));
    response->set_storageversion(kEtcdClusterVersion);
    response->mutable_downgradeinfo()->set_enabled(false);
    response->set_dbsizeinuse(
        static_cast<std::int64_t>(EstimateSizeInUse(report.disk, port.bridge().facts())));
    if (!report.replica.quorum) {
      response->add_errors("etcdserver: no leader");
    }
    for (const NodeId node : report.replica.out_of_space) {
      response->add_errors("memberID:" + std::to_string(LookUpMemberId(port, table, node)) +
                           " alarm:NOSPACE ");
    }
    return RpcStatus();
  });
}

RpcStatus Serve(Job* job, const etcdserverpb::MoveLeaderRequest& request,
                etcdserverpb::MoveLeaderResponse* response) {
  return FetchMembers(
      job, [job, response, id = request.targetid()](const api::StatusReport& report) {
        const Member* const target = FindMember(job->port(), report.members.table, id);
        if (target == nullptr || !target->is_voter()) {
          return EtcdError(GrpcCode::kFailedPrecondition, "bad leader transferee");
        }
        const api::ManageCall lead{.kind = api::ManageCall::Kind::kLead, .node = target->id};
        auto* const call = job->MakeOp<ops::Call>(lead);
        return job->RunOp(nullptr, [=] {
          const Status& status = call->status();
          // The usual message, "no leader", would hide why the target can't lead.
          return status.ok() ? job->FillCurrentHeader(response->mutable_header())
                 : status.code() == Code::kUnavailable
                     ? EtcdError(GrpcCode::kUnavailable, status.message())
                     : ToRpcStatus(status);
        });
      });
}

}  // namespace cairn::ports::etcd

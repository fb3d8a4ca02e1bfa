#include "node/door/etcd/members.h"

#include <algorithm>
#include <string>

#include "api/ops/query.h"
#include "base/keys/login_token.h"
#include "base/text/text.h"

namespace cairn::door::etcd {
namespace {

/// Estimates etcd's "size in use": the current keys plus the uncompacted revisions. Assumes that
/// all revisions in the ledger have the same size.
std::uint64_t SizeInUse(const api::DiskUse& disk, const NodeFacts& facts) {
  const Revision kept = facts.revision - std::min(facts.revision, facts.pruned);
  const Revision readable =
      facts.revision - std::min(facts.revision, std::max(facts.pruned, facts.compacted));
  const double share = kept == 0 ? 0 : static_cast<double>(readable) / static_cast<double>(kept);
  const auto past = static_cast<std::uint64_t>(share * static_cast<double>(disk.ledger));
  return std::min(disk.total, disk.live + past);
}

std::string UrlOfMember(const std::string& host, std::uint16_t port, bool tls) {
  const std::string name = text::Lower(host);
  return (tls ? "https://" : "http://") +
         (name.find(':') == std::string::npos ? name : "[" + name + "]") + ":" +
         std::to_string(port);
}

bool IsLearner(const Member* member) {
  return member != nullptr && member->role == MemberRole::kLearner;
}

}  // namespace

const Member* FindMember(const Port& port, const Members& table, std::uint64_t id) {
  const auto found = std::ranges::find_if(table.all, [&](const Member& member) {
    return port.MemberIdOf(member.id, member.admitted) == id;
  });
  return found == table.all.end() ? nullptr : &*found;
}

std::uint64_t MemberIdByTable(const Port& port, const Members& table, NodeId node) {
  const Member* const entry = table.Find(node);
  return port.MemberIdOf(node, entry == nullptr ? 0 : entry->admitted);
}

void DescribeMember(const Port& port, const api::StatusReport& report, const Member& member,
                    etcdserverpb::Member* message) {
  const MemberAddress& address = member.address;
  message->set_id(port.MemberIdOf(member.id, member.admitted));
  message->set_islearner(IsLearner(&member));
  if (!address.host.empty()) {
    message->add_peerurls(UrlOfMember(address.host, address.peer_port, false));
  }
  // As in etcd, a member has no name or client URL until it starts, so that clients avoid it.
  if (member.votes() || member.id == port.facts.self ||
      std::ranges::count(report.members.linked, member.id, &api::PeerProgress::node) > 0) {
    message->set_name("node" + std::to_string(member.id));
    if (address.etcd_port != 0) {
      message->add_clienturls(
          UrlOfMember(address.host, address.etcd_port, port.facts.tls.contains(member.id)));
    }
    for (const std::uint16_t more : port.facts.more_ports) {
      message->add_clienturls(UrlOfMember(address.host, more, false));
    }
  }
}

Refusal Serve(Job* job, const etcdserverpb::MemberListRequest& request,
              etcdserverpb::MemberListResponse* response) {
  const auto list = [=](const api::StatusReport& report) {
    return ListMembers(job, report, response);
  };
  if (!request.linearizable()) {
    return AskForMembers(job, list);
  }
  // After a linearizable read, the node's table includes every earlier change.
  return AskForMembers(job, [=](const api::StatusReport& /*of a member*/) {
    const CallerPtr& caller = job->caller();
    const bool reads_all = caller == nullptr || !caller->is_limited();
    return job->Ask<api::RangePart>(
        ops::RevisionCall(reads_all ? "" : caller->ReadablePrefixes().front()),
        [=](const api::RangePart& /*part*/) { return AskForMembers(job, list); });
  });
}

Refusal Serve(Job* job, const etcdserverpb::StatusRequest& /*request*/,
              etcdserverpb::StatusResponse* response) {
  return job->Ask<api::StatusReport>(api::StatusCall{}, [=](const api::StatusReport& report) {
    const Port& port = job->port();
    job->Head(port.bridge().facts().revision, response->mutable_header());
    response->set_version(kVersion);
    const Members& table = report.members.table;
    if (const NodeId leader = report.replica.leader; leader != 0) {
      response->set_leader(MemberIdByTable(port, table, leader));
    }
    response->set_islearner(IsLearner(table.Find(port.facts.self)));
    response->set_raftindex(report.replica.decided);
    response->set_raftterm(response->header().raft_term());
    response->set_raftappliedindex(report.replica.applied);
    // etcdctl 3.6 divides by the size, which is 0 until the node has measured it.
    response->set_dbsize(std::max<std::int64_t>(static_cast<std::int64_t>(report.disk.total), 1));
    response->set_dbsizequota(static_cast<std::int64_t>(port.facts.quota()));
    response->set_storageversion(kClusterVersion);
    response->mutable_downgradeinfo()->set_enabled(false);
    response->set_dbsizeinuse(
        static_cast<std::int64_t>(SizeInUse(report.disk, port.bridge().facts())));
    if (!report.replica.quorum) {
      response->add_errors("etcdserver: no leader");
    }
    for (const NodeId node : report.replica.out_of_space) {
      response->add_errors("memberID:" + std::to_string(MemberIdByTable(port, table, node)) +
                           " alarm:NOSPACE ");
    }
    return Refusal();
  });
}

Refusal Serve(Job* job, const etcdserverpb::MoveLeaderRequest& request,
              etcdserverpb::MoveLeaderResponse* response) {
  return AskForMembers(
      job, [job, response, id = request.targetid()](const api::StatusReport& report) {
        const Member* const target = FindMember(job->port(), report.members.table, id);
        if (target == nullptr || !target->votes()) {
          return Refuse(GrpcCode::kFailedPrecondition, "bad leader transferee");
        }
        const api::ManageCall lead{.kind = api::ManageCall::Kind::kLead, .node = target->id};
        auto* const call = job->Make<ops::Call>(lead);
        return job->Run(nullptr, [=] {
          const Status& status = call->status();
          // The usual message, "no leader", would hide why the target can't lead.
          return status.ok() ? job->HeadNow(response->mutable_header())
                 : status.code() == Code::kUnavailable
                     ? Refuse(GrpcCode::kUnavailable, status.message())
                     : RefusalOf(status);
        });
      });
}

Refusal Serve(Job* job, const etcdserverpb::AuthStatusRequest& /*request*/,
              etcdserverpb::AuthStatusResponse* response) {
  response->set_enabled(job->port().bridge().has_keys());
  return job->HeadNow(response->mutable_header());
}

Refusal Serve(Job* job, const etcdserverpb::AuthListRequest& /*request*/,
              etcdserverpb::AuthListResponse* response) {
  return job->port().bridge().has_keys()
             ? Refuse(GrpcCode::kUnimplemented,
                      std::string("this list is not served by cairn") + kUsersAdvice)
             : job->HeadNow(response->mutable_header());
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
  response->set_token(keys::MakeLoginToken(caller->name, request.password(), caller->token));
  return job->HeadNow(response->mutable_header());
}

}  // namespace cairn::door::etcd

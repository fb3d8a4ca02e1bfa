#include "node/door/etcd/member_changes.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "api/permission.h"
#include "base/text/text.h"
#include "node/door/etcd/members.h"
#include "node/door/etcd/peer_url.h"

namespace cairn::door::etcd {
namespace {

using ChangeKind = api::ManageCall::Kind;
/// Fills the response from the node's status after the change.
using AfterChange = std::function<Refusal(const api::StatusReport& report)>;

/// A change may still take effect after this timeout. The task extends it while the node is busy.
constexpr Micros kChangePatience = 15 * kSecond;

Refusal NoSuchMember() { return Refuse(GrpcCode::kNotFound, "member not found"); }
Refusal BadPeerUrls() {
  return Refuse(GrpcCode::kInvalidArgument, "given member URLs are invalid");
}
Refusal PeerUrlInUse() { return Refuse(GrpcCode::kFailedPrecondition, "Peer URLs already exists"); }

Refusal RefusalOfChange(const api::Answer& answer) {
  using Why = api::ChangeRefusal;
  switch (answer.refusal) {
    case Why::kNoSuchMember:
      return NoSuchMember();
    case Why::kIdInUse:
      return Refuse(GrpcCode::kFailedPrecondition, "member ID already exist");
    case Why::kAddressInUse:
      return PeerUrlInUse();
    case Why::kBadAddress:
      return BadPeerUrls();
    case Why::kTooMany:
    case Why::kNoClusterKey:
      return Refuse(GrpcCode::kFailedPrecondition, answer.message);
    case Why::kLastVoter:
      return Refuse(GrpcCode::kFailedPrecondition,
                    "re-configuration failed due to not enough started members");
    case Why::kChangeOpen:
    case Why::kNoQuorumLeft:
    case Why::kReadmissionDue:
      return Refuse(GrpcCode::kUnavailable, "unhealthy cluster");
    case Why::kBehind:
      return Refuse(GrpcCode::kFailedPrecondition,
                    "can only promote a learner member which is in sync with leader");
    case Why::kNone:
      break;
  }
  return answer.code == Code::kUnavailable ? Doubtful()
                                           : RefusalOf(Status(answer.code, answer.message));
}

Refusal OrderChange(Job* job, const api::ManageCall& call, const AfterChange& then,
                    Micros until = net::http::Loop::now() + kChangePatience) {
  // A node gets no reply to its own removal, so it checks its status between attempts.
  const bool is_own = call.kind == ChangeKind::kRemove && call.node == job->port().facts.self;
  auto* const sent =
      job->Make<ops::Call>(call, is_own ? ops::Terms{.deadline = until, .patience = kSecond}
                                        : ops::Terms{.patience = kChangePatience});
  return job->Run(nullptr, [=] {
    if (sent->status().ok()) {
      return job->Ask<api::StatusReport>(api::StatusCall{}, then);
    }
    const api::Answer& answer = std::get<api::Answer>(sent->reply());
    const bool is_open =
        answer.code == Code::kUnavailable && answer.refusal == api::ChangeRefusal::kNone;
    if (!is_own || !is_open || net::http::Loop::now() >= until) {
      return RefusalOfChange(answer);
    }
    return job->Ask<api::StatusReport>(api::StatusCall{}, [=](const api::StatusReport& report) {
      if (report.replica.removed == 0 || report.members.table.open) {
        return OrderChange(job, call, then, until);
      }
      // If the node learned of its removal only from another member, its table still lists it.
      api::StatusReport after = report;
      std::erase_if(after.members.table.all,
                    [&call](const Member& member) { return member.id == call.node; });
      return then(after);
    });
  });
}

template <typename Response>
AfterChange ListingMembers(Job* job, Response* response) {
  return [=](const api::StatusReport& report) { return ListMembers(job, report, response); };
}

/// Calls `callback` with the member that has this etcd id, and with the node's status.
template <typename Then>
Refusal WithMember(Job* job, std::uint64_t id, const Then& then) {
  return AskForMembers(job, [=](const api::StatusReport& report) {
    const Member* const member = FindMember(job->port(), report.members.table, id);
    return member == nullptr ? NoSuchMember() : then(*member, report);
  });
}

/// The node would deny the change too, but only an admin may make it read its cluster file.
Refusal CheckAdmin(const Job& job) {
  return job.caller() == nullptr
             ? Refusal()
             : RefusalOf(api::CheckPermission(*job.caller(), api::ManageCall{}));
}

/// Sets `listed` to the result of ServerConfig::find_node for the request's single peer URL.
Refusal LookUpPeer(const Job& job, const google::protobuf::RepeatedPtrField<std::string>& urls,
                   Member* listed) {
  if (Refusal denied = CheckAdmin(job); !denied.ok()) {
    return denied;
  }
  const std::optional<PeerUrl> url = urls.size() == 1 ? ParsePeerUrl(urls.Get(0)) : std::nullopt;
  if (!url) {
    return BadPeerUrls();
  }
  const Result<Member> found = job.port().facts.look_up(url->host, url->port);
  if (found.ok()) {
    *listed = found.value();
  }
  return RefusalOf(found.status());
}

bool IsPeerPortInUse(const Members& table, const MemberAddress& address) {
  return std::ranges::any_of(table.all, [&](const Member& member) {
    return member.address.peer_port == address.peer_port &&
           text::Lower(member.address.host) == text::Lower(address.host);
  });
}

/// Completes a node of which only the host and peer port are known. It gets the lowest free id, and
/// the same offset between its peer and client ports as the serving node.
Refusal CompleteEntry(const Port& port, const api::StatusReport& report, Member* node) {
  if (port.bridge().has_keys()) {
    return Refuse(GrpcCode::kFailedPrecondition,
                  "a new node needs a key: write its [[node]] table, with this host and peer_port, "
                  "into the cluster file of node " +
                      std::to_string(port.facts.self));
  }
  node->id = 1;
  while (report.members.table.Find(node->id) != nullptr) {
    ++node->id;
  }
  if (node->id > kMaxNodes) {
    return Refuse(GrpcCode::kFailedPrecondition, "a cluster has at most 9 nodes: remove one first");
  }
  const MemberAddress& own = report.listens;
  MemberAddress& address = node->address;
  const int client_port = address.peer_port - own.peer_port + own.client_port;
  // An out-of-range port becomes 0, which the leader rejects.
  address.client_port = std::in_range<std::uint16_t>(client_port)
                            ? static_cast<std::uint16_t>(client_port)
                            : std::uint16_t{0};
  if (address.peer_port == own.peer_port) {  // Assume another machine with the same setup.
    address.http_port = own.http_port;
    address.etcd_port = own.etcd_port;
  }
  return {};
}

}  // namespace

Refusal Serve(Job* job, const etcdserverpb::MemberAddRequest& request,
              etcdserverpb::MemberAddResponse* response) {
  Member listed;
  if (Refusal refusal = LookUpPeer(*job, request.peerurls(), &listed); !refusal.ok()) {
    return refusal;
  }
  return AskForMembers(
      job, [job, response, listed, learner = request.islearner()](const api::StatusReport& before) {
        if (IsPeerPortInUse(before.members.table, listed.address)) {
          return PeerUrlInUse();
        }
        Member node = listed;
        if (Refusal refusal = node.id == 0 ? CompleteEntry(job->port(), before, &node) : Refusal();
            !refusal.ok()) {
          return refusal;
        }
        const api::ManageCall add{.kind = ChangeKind::kAdd,
                                  .node = node.id,
                                  .slot = before.replica.decided,
                                  .address = node.address,
                                  .learner = learner};
        return OrderChange(job, add, [job, response, id = node.id](const api::StatusReport& after) {
          const Member* const added = after.members.table.Find(id);
          if (added == nullptr) {
            return Doubtful();  // This node has not applied the change yet.
          }
          DescribeMember(job->port(), after, *added, response->mutable_member());
          return ListMembers(job, after, response);
        });
      });
}

Refusal Serve(Job* job, const etcdserverpb::MemberPromoteRequest& request,
              etcdserverpb::MemberPromoteResponse* response) {
  return WithMember(
      job, request.id(), [=](const Member& member, const api::StatusReport& /*report*/) {
        return member.votes()
                   ? Refuse(GrpcCode::kFailedPrecondition, "can only promote a learner member")
                   : OrderChange(
                         job, {.kind = ChangeKind::kPromote, .node = member.id, .if_ready = true},
                         ListingMembers(job, response));
      });
}

Refusal Serve(Job* job, const etcdserverpb::MemberUpdateRequest& request,
              etcdserverpb::MemberUpdateResponse* response) {
  Member listed;
  if (Refusal refusal = LookUpPeer(*job, request.peerurls(), &listed); !refusal.ok()) {
    return refusal;
  }
  return WithMember(
      job, request.id(), [=](const Member& member, const api::StatusReport& /*report*/) {
        MemberAddress address = listed.id == member.id ? listed.address : member.address;
        address.host = listed.address.host;
        address.peer_port = listed.address.peer_port;
        return OrderChange(job,
                           {.kind = ChangeKind::kUpdate, .node = member.id, .address = address},
                           ListingMembers(job, response));
      });
}

Refusal Serve(Job* job, const etcdserverpb::MemberRemoveRequest& request,
              etcdserverpb::MemberRemoveResponse* response) {
  return WithMember(job, request.id(), [=](const Member& member, const api::StatusReport& report) {
    return OrderChange(
        job, {.kind = ChangeKind::kRemove, .node = member.id, .slot = report.replica.decided},
        ListingMembers(job, response));
  });
}

}  // namespace cairn::door::etcd

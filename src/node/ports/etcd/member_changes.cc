#include "node/ports/etcd/member_changes.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "api/permission.h"
#include "base/common/members.h"
#include "base/text/text.h"
#include "node/ports/etcd/members.h"

namespace cairn::ports::etcd {
namespace {

using ChangeKind = api::ManageCall::Kind;
/// Fills the response from the node's status after the change.
using ChangeCallback = std::function<RpcStatus(const api::StatusReport& report)>;

/// A change may still take effect after this timeout. The task extends it while the node is busy.
constexpr Micros kMemberChangeTimeout = 15 * kSecond;

RpcStatus MemberNotFoundError() { return EtcdError(GrpcCode::kNotFound, "member not found"); }
RpcStatus InvalidPeerUrlsError() {
  return EtcdError(GrpcCode::kInvalidArgument, "given member URLs are invalid");
}
RpcStatus PeerUrlInUseError() {
  return EtcdError(GrpcCode::kFailedPrecondition, "Peer URLs already exists");
}

RpcStatus ChangeToRpcStatus(const api::Answer& answer) {
  using Cause = api::ChangeRefusal;
  switch (answer.refusal) {
    case Cause::kNoSuchMember:
      return MemberNotFoundError();
    case Cause::kIdInUse:
      return EtcdError(GrpcCode::kFailedPrecondition, "member ID already exist");
    case Cause::kAddressInUse:
      return PeerUrlInUseError();
    case Cause::kBadAddress:
      return InvalidPeerUrlsError();
    case Cause::kTooManyMembers:
    case Cause::kNoClusterKey:
      return EtcdError(GrpcCode::kFailedPrecondition, answer.message);
    case Cause::kLastVoter:
      return EtcdError(GrpcCode::kFailedPrecondition,
                       "re-configuration failed due to not enough started members");
    case Cause::kChangeInProgress:
    case Cause::kNoQuorumLeft:
    case Cause::kReadmissionPending:
      return EtcdError(GrpcCode::kUnavailable, "unhealthy cluster");
    case Cause::kBehind:
      return EtcdError(GrpcCode::kFailedPrecondition,
                       "can only promote a learner member which is in sync with leader");
    case Cause::kNone:
      break;
  }
  return answer.code == Code::kUnavailable ? TimeoutError()
                                           : ToRpcStatus(Status(answer.code, answer.message));
}

RpcStatus SubmitChange(Job* job, const api::ManageCall& call, const ChangeCallback& callback,
                       Micros deadline = net::http::Loop::now() + kMemberChangeTimeout) {
  // A node gets no reply to its own removal, so it checks its status between attempts.
  const bool is_self_removal =
      call.kind == ChangeKind::kRemove && call.node == job->port().config.self;
  auto* const op = job->MakeOp<ops::Call>(
      call, is_self_removal ? ops::Timeouts{.deadline = deadline, .timeout = kSecond}
                            : ops::Timeouts{.timeout = kMemberChangeTimeout});
  return job->RunOp(nullptr, [=] {
    if (op->status().ok()) {
      return job->CallNode<api::StatusReport>(api::StatusCall{}, callback);
    }
    const api::Answer& answer = std::get<api::Answer>(op->reply());
    const bool is_outcome_unknown =
        answer.code == Code::kUnavailable && answer.refusal == api::ChangeRefusal::kNone;
    if (!is_self_removal || !is_outcome_unknown || net::http::Loop::now() >= deadline) {
      return ChangeToRpcStatus(answer);
    }
    return job->CallNode<api::StatusReport>(
        api::StatusCall{}, [=](const api::StatusReport& report) {
          if (report.replica.removed == 0 || report.members.table.change_pending) {
            return SubmitChange(job, call, callback, deadline);
          }
          // If the node learned of its removal only from another member, its table still lists it.
          api::StatusReport after = report;
          std::erase_if(after.members.table.entries,
                        [&call](const Member& member) { return member.id == call.node; });
          return callback(after);
        });
  });
}

template <typename Response>
ChangeCallback MakeListMembersCallback(Job* job, Response* response) {
  return [=](const api::StatusReport& report) { return FillMemberList(job, report, response); };
}

/// Calls `callback` with the member that has this etcd id, and with the node's status.
template <typename Callback>
RpcStatus WithMember(Job* job, std::uint64_t id, const Callback& callback) {
  return FetchMembers(job, [=](const api::StatusReport& report) {
    const Member* const member = FindMember(job->port(), report.members.table, id);
    return member == nullptr ? MemberNotFoundError() : callback(*member, report);
  });
}

/// The node would deny the change too, but only an admin may make it read its cluster file.
RpcStatus CheckAdmin(const Job& job) {
  return job.port().bridge().IsAllowed(job.caller(), api::ManageCall{})
             ? RpcStatus()
             : ToRpcStatus(Status::Denied({}));
}

/// Sets `listed` to the result of ServerConfig::find_node for the request's single peer URL.
RpcStatus LookUpPeer(const Job& job, const google::protobuf::RepeatedPtrField<std::string>& urls,
                     Member* listed) {
  if (RpcStatus denied = CheckAdmin(job); !denied.ok()) {
    return denied;
  }
  const std::optional<PeerUrl> url = urls.size() == 1 ? ParsePeerUrl(urls.Get(0)) : std::nullopt;
  if (!url) {
    return InvalidPeerUrlsError();
  }
  const Result<Member> found = job.port().config.find_node(url->host, url->port);
  if (found.ok()) {
    *listed = found.value();
  }
  return ToRpcStatus(found.status());
}

bool IsPeerPortInUse(const Members& table, const MemberAddress& address) {
  return std::ranges::any_of(table.entries, [&](const Member& member) {
    return member.address.peer_port == address.peer_port &&
           text::Lower(member.address.host) == text::Lower(address.host);
  });
}

/// Lowers the client port until it is free on its host, and disables optional ports that are in use.
void AvoidPortsInUse(const Members& table, MemberAddress* address) {
  std::set<std::uint16_t> used = {0, address->peer_port};
  for (const Member& member : table.entries) {
    if (const MemberAddress& other = member.address;
        text::Lower(other.host) == text::Lower(address->host)) {
      used.insert({other.client_port, other.peer_port, other.http_port, other.etcd_port});
    }
  }
  for (std::uint16_t* const port : {&address->http_port, &address->etcd_port}) {
    *port = used.insert(*port).second ? *port : 0;
  }
  while (used.contains(address->client_port)) {
    --address->client_port;
  }
}

/// Completes a node of which only the host and peer port are known. It gets the lowest free id, and
/// the same offset between its peer and client ports as the serving node, if that is possible.
RpcStatus CompleteNewMember(const api::StatusReport& report, bool has_keys, Member* node) {
  const Members& table = report.members.table;
  const auto is_taken = [&](NodeId id) { return table.Find(id) != nullptr; };
  // Cluster files and key files may still describe a removed node, so other ids come first.
  const auto is_stale = [&](NodeId id) { return has_keys && table.FindRemoval(id) != nullptr; };
  node->id = kMaxNodes + 1;
  for (NodeId id = kMaxNodes; id >= 1; --id) {
    if (!is_taken(id) && (node->id > kMaxNodes || !is_stale(id) || is_stale(node->id))) {
      node->id = id;
    }
  }
  if (node->id > kMaxNodes) {
    return EtcdError(GrpcCode::kFailedPrecondition,
                     "a cluster has at most 9 nodes: remove one first");
  }
  const MemberAddress& own = report.listens;
  MemberAddress& address = node->address;
  const int client_port = address.peer_port - own.peer_port + own.client_port;
  address.client_port = client_port > 0 && std::in_range<std::uint16_t>(client_port)
                            ? static_cast<std::uint16_t>(client_port)
                            : address.peer_port;
  if (address.peer_port == own.peer_port) {  // Assume another machine with the same setup.
    address.http_port = own.http_port;
    address.etcd_port = own.etcd_port;
  }
  AvoidPortsInUse(table, &address);
  return {};
}

}  // namespace

std::optional<PeerUrl> ParsePeerUrl(std::string_view url) {
  if (!url.starts_with("http://") && !url.starts_with("https://")) {
    return std::nullopt;
  }
  url.remove_prefix(url.find('/') + 2);
  const std::size_t colon = url.rfind(':');
  if (colon == std::string_view::npos) {
    return std::nullopt;
  }
  std::string_view host = url.substr(0, colon);
  const bool has_brackets = host.starts_with('[') && host.ends_with(']');
  host = has_brackets ? host.substr(1, host.size() - 2) : host;
  std::uint16_t port = 0;
  const char* const end = url.data() + url.size();
  const auto parsed = std::from_chars(url.data() + colon + 1, end, port);
  const bool is_valid =
      parsed.ec == std::errc() && parsed.ptr == end && port != 0 && !host.empty() &&
      host.size() <= kMaxHostBytes &&
      host.find_first_of(has_brackets ? "/@[]" : "/@[]:") == std::string_view::npos;
  return is_valid ? std::optional(PeerUrl{text::Lower(host), port}) : std::nullopt;
}

RpcStatus Serve(Job* job, const etcdserverpb::MemberAddRequest& request,
                etcdserverpb::MemberAddResponse* response) {
  Member listed;
  if (RpcStatus status = LookUpPeer(*job, request.peerurls(), &listed); !status.ok()) {
    return status;
  }
  return FetchMembers(job, [job, response, listed,
                            learner = request.islearner()](const api::StatusReport& before) {
    if (IsPeerPortInUse(before.members.table, listed.address)) {
      return PeerUrlInUseError();
    }
    Member node = listed;
    if (RpcStatus status = node.id == 0
                               ? CompleteNewMember(before, job->port().bridge().has_keys(), &node)
                               : RpcStatus();
        !status.ok()) {
      return status;
    }
    const api::ManageCall add{.kind = ChangeKind::kAdd,
                              .node = node.id,
                              .slot = before.replica.decided,
                              .address = node.address,
                              .learner = learner,
                              .reserves = listed.id == 0 && job->port().bridge().has_keys()};
    return SubmitChange(job, add, [job, response, id = node.id](const api::StatusReport& after) {
      const Member* const added = after.members.table.Find(id);
      if (added == nullptr) {
        return TimeoutError();  // This node has not applied the change yet.
      }
      FillMember(job->port(), after, *added, response->mutable_member());
      return FillMemberList(job, after, response);
    });
  });
}

RpcStatus Serve(Job* job, const etcdserverpb::MemberPromoteRequest& request,
                etcdserverpb::MemberPromoteResponse* response) {
  return WithMember(
      job, request.id(), [=](const Member& member, const api::StatusReport& /*report*/) {
        return member.is_voter()
                   ? EtcdError(GrpcCode::kFailedPrecondition, "can only promote a learner member")
                   : SubmitChange(
                         job, {.kind = ChangeKind::kPromote, .node = member.id, .if_ready = true},
                         MakeListMembersCallback(job, response));
      });
}

RpcStatus Serve(Job* job, const etcdserverpb::MemberUpdateRequest& request,
                etcdserverpb::MemberUpdateResponse* response) {
  Member listed;
  if (RpcStatus status = LookUpPeer(*job, request.peerurls(), &listed); !status.ok()) {
    return status;
  }
  return WithMember(
      job, request.id(), [=](const Member& member, const api::StatusReport& /*report*/) {
        MemberAddress address = listed.id == member.id ? listed.address : member.address;
        address.host = listed.address.host;
        address.peer_port = listed.address.peer_port;
        return SubmitChange(job,
                            {.kind = ChangeKind::kUpdate, .node = member.id, .address = address},
                            MakeListMembersCallback(job, response));
      });
}

RpcStatus Serve(Job* job, const etcdserverpb::MemberRemoveRequest& request,
                etcdserverpb::MemberRemoveResponse* response) {
  return WithMember(job, request.id(), [=](const Member& member, const api::StatusReport& report) {
    return SubmitChange(
        job, {.kind = ChangeKind::kRemove, .node = member.id, .slot = report.replica.decided},
        MakeListMembersCallback(job, response));
  });
}

}  // namespace cairn::ports::etcd

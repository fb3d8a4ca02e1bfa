#include "client/library/types.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "api/operation.h"
#include "base/keys/key.h"

namespace cairn {
namespace {

using Outcome = Client::Outcome;

Outcome ToPublicOutcome(Code code) {
  switch (code) {
    case Code::kOk:
      return Outcome::kOk;
    case Code::kNotFound:
      return Outcome::kNotFound;
    case Code::kNoLease:
      return Outcome::kNoLease;
    case Code::kCompacted:
      return Outcome::kCompacted;
    case Code::kFutureRevision:
      return Outcome::kFutureRevision;
    case Code::kTooLarge:
      return Outcome::kTooLarge;
    case Code::kConditionFailed:
      return Outcome::kConditionFailed;
    case Code::kUsage:
      return Outcome::kUsage;
    case Code::kUnavailable:
      return Outcome::kUnavailable;
    case Code::kFull:
      return Outcome::kFull;
    case Code::kUnknownOutcome:
      return Outcome::kUnknown;
    case Code::kDenied:
      return Outcome::kDenied;
    case Code::kIntegrity:
      return Outcome::kIntegrity;
    default:
      return Outcome::kOther;
  }
}

api::Compare ToInternalCompare(const Client::Compare& compare) {
  return {.keys = {compare.keys.key, compare.keys.end},
          .field = static_cast<api::Compare::Field>(compare.field),
          .relation = static_cast<api::Compare::Relation>(compare.relation),
          .value = compare.value,
          .number = compare.number};
}

std::vector<api::TxnOperation> ToInternalSteps(const std::vector<Client::Step>& steps) {
  using Kind = Client::Operation::Kind;
  std::vector<api::TxnOperation> operations;
  for (const Client::Step& step : steps) {
    const api::KeySpan keys{step.keys.key, step.keys.end};
    if (step.kind == Kind::kPut) {
      operations.emplace_back(api::TxnPut{.key = keys.from,
                                          .value = step.keep_value ? "" : step.value,
                                          .lease = step.lease,
                                          .previous = step.previous,
                                          .keep_value = step.keep_value,
                                          .keep_lease = step.keep_lease});
    } else if (step.kind == Kind::kDel) {
      operations.emplace_back(api::TxnDelete{.keys = keys, .previous = step.previous});
    } else {
      operations.emplace_back(
          api::TxnGet{.keys = keys, .limit = step.limit, .keys_only = step.keys_only});
    }
  }
  return operations;
}

}  // namespace

Code ToInternalCode(Client::Outcome outcome) {
  auto code = Code::kOk;
  while (code != Code::kLast && ToPublicOutcome(code) != outcome) {
    code = static_cast<Code>(static_cast<int>(code) + 1);
  }
  return code;
}

Client::Reply ToPublicReply(client::OperationResult result) {
  return {ToPublicOutcome(result.code),
          std::move(result.message),
          std::move(result.value),
          result.slot,
          result.leader,
          result.revision};
}

Client::Reply ToPublicReply(const cairn::Status& status) {
  return {ToPublicOutcome(status.code()), status.message(), {}, 0, 0};
}

client::Operation ToInternalOperation(Client::Operation operation) {
  using From = Client::Operation::Kind;
  return {operation.kind == From::kPut   ? std::optional(Op::kPut)
          : operation.kind == From::kDel ? std::optional(Op::kDel)
                                         : std::nullopt,
          std::move(operation.key), std::move(operation.value)};
}

Client::Entry ToPublicEntry(const api::Entry& entry) {
  return {entry.key,     entry.value,   entry.slot,  entry.revision,
          entry.created, entry.version, entry.lease, entry.time};
}

api::Transaction ToInternalTransaction(const Client::Transaction& transaction) {
  api::Transaction inner{.compares = {},
                         .then = ToInternalSteps(transaction.then),
                         .otherwise = ToInternalSteps(transaction.otherwise)};
  for (const Client::Compare& compare : transaction.compares) {
    inner.compares.push_back(ToInternalCompare(compare));
  }
  return inner;
}

Client::NodeStatus ToPublicStatus(const client::NodeReport& report) {
  Client::NodeStatus status;
  status.node = report.node;
  status.message = report.reason;
  if (report.report) {
    const api::ReplicaStatus& replica = report.report->replica;
    status.reachable = true;
    status.role = api::NameOf(replica.role);
    status.quorum = replica.quorum;
    status.decided = replica.decided;
    status.leader = replica.leader;
    status.message = replica.words;
  }
  return status;
}

Client::Membership ToPublicMembership(const client::MembershipView& view) {
  Client::Membership membership{.bears = static_cast<unsigned>(view.CountTolerableFailures()),
                                .change_open = view.table.change_pending,
                                .waits = view.waiting_for};
  for (const client::MemberState& state : view.members) {
    const MemberAddress& at = state.member.address;
    membership.members.push_back(
        {.node = state.member.id,
         .role = std::string(MemberRoleName(state.member.role)),
         .address = {at.host, at.client_port, at.peer_port, at.http_port, at.etcd_port,
                     at.key == LinkKey{} ? "" : keys::PublicKey{at.key}.ToBase64()},
         .connected = state.connected,
         .behind = state.behind});
  }
  return membership;
}

Result<MemberAddress> ToInternalAddress(const Client::NodeAddress& address) {
  const std::optional<keys::PublicKey> key = keys::ParsePublicKey(address.key);
  if (!key && !address.key.empty()) {
    return Status::Usage(
        "invalid node key: use the line that `cairn keys show` prints; nothing was sent");
  }
  if (address.host.size() > kMaxHostBytes) {
    return Status::Usage("the host name is longer than 255 bytes; nothing was sent");
  }
  return MemberAddress{address.host,      address.client_port, address.peer_port,
                       address.http_port, address.etcd_port,   key ? key->bytes : LinkKey{}};
}

Client::Block::Request ToPublicRequest(const Request& request) {
  return {api::NameOf(request.op), request.key, request.value, request.client, request.sequence};
}

Client::Block ToPublicBlock(const cairn::Block& block, Slot decided) {
  Client::Block result;
  result.slot = block.slot();
  result.hash = block.hash.Hex();
  result.previous = block.header.parent.Hex();
  result.time = block.header.time;
  result.decided = block.slot() <= decided;
  std::ranges::transform(block.requests, std::back_inserter(result.requests), ToPublicRequest);
  return result;
}

}  // namespace cairn

#include "node/ports/etcd/port_state.h"

#include <algorithm>

namespace cairn::ports::etcd {
namespace {

std::uint64_t ReadU64At(const Hash& hash, std::size_t offset) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < sizeof number; ++i) {
    number = number << 8U | hash.bytes.at(offset + i);
  }
  return number;
}

bool HasElapsed(Micros since, Micros duration) {
  return since != 0 && net::http::Loop::now() >= since + duration;
}

}  // namespace

bool PortState::IsLeaderless() const {
  return HasElapsed(bridge().facts().leaderless_since, kSecond);
}

bool PortState::IsStalled() const {
  return HasElapsed(bridge().facts().stalled_since, 3 * kSecond);
}

RpcStatus PortState::RejectWithoutLeader(std::string_view call) const {
  struct IgnoredReply final : Bridge::Receiver {
    void Receive(api::ReplyBody&& /*reply*/, std::size_t /*bytes*/) override {}
  };
  static IgnoredReply ignored;
  if (bridge().facts().is_intercepted) {
    const api::FaultCall report{.kind = api::FaultCall::Kind::kIntercept,
                                .interception = std::string(call)};
    (void)bridge().Send(InternalCaller(), nullptr, report, /*has_reservation=*/true, &ignored);
  }
  return NoLeaderError();
}

std::uint64_t ComputeMemberId(const Hash& cluster, NodeId node, Slot admitted) {
  // Every node id fits in the lowest four bits.
  return ((ReadU64At(cluster, 8) ^ (admitted << 4U)) & ~std::uint64_t{0xF}) | node;
}

std::uint64_t PortState::MemberId(NodeId node, Slot admitted) const {
  return ComputeMemberId(config.cluster, node, admitted);
}

void PortState::FillHeader(Revision revision, etcdserverpb::ResponseHeader* header) const {
  const NodeFacts node = bridge().facts();
  header->set_cluster_id(ReadU64At(config.cluster, 0) | 1U);
  header->set_member_id(MemberId(config.self, node.admitted));
  header->set_revision(static_cast<std::int64_t>(revision));
  header->set_raft_term(std::max<std::uint64_t>(node.term, 1));
}

}  // namespace cairn::ports::etcd

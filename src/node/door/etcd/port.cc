#include "node/door/etcd/port.h"

#include <algorithm>

namespace cairn::door::etcd {
namespace {

std::uint64_t NumberAt(const Hash& hash, std::size_t place) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < sizeof number; ++i) {
    number = number << 8U | hash.bytes.at(place + i);
  }
  return number;
}

bool HasLasted(Micros since, Micros span) {
  return since != 0 && net::http::Loop::now() >= since + span;
}

}  // namespace

bool Port::IsLeaderless() const { return HasLasted(bridge().facts().leaderless_since, kSecond); }

bool Port::IsStalled() const { return HasLasted(bridge().facts().stalled_since, 3 * kSecond); }

Refusal Port::RefuseWithoutLeader(std::string_view call) const {
  struct IgnoredReply final : Bridge::Receiver {
    void Receive(api::ReplyBody&& /*reply*/, std::size_t /*bytes*/) override {}
  };
  static IgnoredReply ignored;
  if (bridge().facts().is_intercepted) {
    const api::FaultCall report{.kind = api::FaultCall::Kind::kIntercept,
                                .interception = std::string(call)};
    (void)bridge().Send(ThisProgram(), nullptr, report, /*has_room=*/true, &ignored);
  }
  return NoLeaderRefusal();
}

std::uint64_t MemberIdIn(const Hash& cluster, NodeId node, Slot admitted) {
  // Every node id fits in the lowest four bits.
  return ((NumberAt(cluster, 8) ^ (admitted << 4U)) & ~std::uint64_t{0xF}) | node;
}

std::uint64_t Port::MemberIdOf(NodeId node, Slot admitted) const {
  return MemberIdIn(facts.cluster, node, admitted);
}

void Port::Head(Revision revision, etcdserverpb::ResponseHeader* header) const {
  const NodeFacts node = bridge().facts();
  header->set_cluster_id(NumberAt(facts.cluster, 0) | 1U);
  header->set_member_id(MemberIdOf(facts.self, node.admitted));
  header->set_revision(static_cast<std::int64_t>(revision));
  header->set_raft_term(std::max<std::uint64_t>(node.term, 1));
}

}  // namespace cairn::door::etcd

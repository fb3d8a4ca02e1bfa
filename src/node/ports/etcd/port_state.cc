#include "node/ports/etcd/port_state.h"

#include <algorithm>

#include "net/http/server_options.h"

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

StreamLimiter::StreamLimiter(std::size_t max_connections) {
  const net::http::ServerOptions server;
  // The server lets large bodies use only half of its request memory.
  budgets_ = std::make_shared<Budgets>(
      Budgets{.connections = engine::Budget(max_connections),
              .streams = engine::Budget(server.max_streams),
              .body_bytes = engine::Budget(server.max_request_bytes / 2)});
}

std::shared_ptr<void> StreamLimiter::Acquire(const Channel::Context& call) {
  const api::Caller* const client = call.caller.get();
  if (client == nullptr) {
    return budgets_;
  }
  const std::pair key(client->name, call.connection);
  const std::size_t connections = budgets_->calls.contains(key) ? 0 : 1;
  if ((connections > 0 && !budgets_->connections.Allows(client)) ||
      !budgets_->streams.Allows(client) ||
      (call.body_bytes > 0 && !budgets_->body_bytes.Allows(client, call.body_bytes))) {
    return nullptr;
  }
  ++budgets_->calls[key];
  budgets_->connections.Acquire(client, connections);
  budgets_->streams.Acquire(client);
  budgets_->body_bytes.Acquire(client, call.body_bytes);
  return {this, [budgets = budgets_, caller = call.caller, key, bytes = call.body_bytes](void*) {
            budgets->body_bytes.Release(caller.get(), bytes);
            budgets->streams.Release(caller.get());
            if (--budgets->calls.at(key) == 0) {
              budgets->calls.erase(key);
              budgets->connections.Release(caller.get());
            }
          }};
}

std::shared_ptr<void> PortState::AcquireLargeResult() const {
  constexpr int kMaxLargeResults = 4;
  return large_results.use_count() <= kMaxLargeResults ? large_results : nullptr;
}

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

std::uint64_t ComputeMemberId(const Hash& cluster, NodeId node, Slot added_slot) {
  // Every node id fits in the lowest four bits.
  return ((ReadU64At(cluster, 8) ^ (added_slot << 4U)) & ~std::uint64_t{0xF}) | node;
}

std::uint64_t PortState::MemberId(NodeId node, Slot added_slot) const {
  return ComputeMemberId(config.cluster, node, added_slot);
}

void PortState::FillHeader(Revision revision, etcdserverpb::ResponseHeader* header) const {
  const NodeFacts node = bridge().facts();
  header->set_cluster_id(ReadU64At(config.cluster, 0) | 1U);
  header->set_member_id(MemberId(config.self, node.added_slot));
  header->set_revision(static_cast<std::int64_t>(revision));
  header->set_raft_term(std::max<std::uint64_t>(node.term, 1));
}

}  // namespace cairn::ports::etcd

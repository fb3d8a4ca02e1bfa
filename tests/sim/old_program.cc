#include "sim/old_program.h"

#include <algorithm>
#include <variant>

namespace cairn::sim {
namespace {

constexpr std::size_t kOldKindsOfMessages = 20;
constexpr std::size_t kOldValueBytes = std::size_t{1} << 20;

}  // namespace

bool IsNewBlock(const Block& block) {
  return std::ranges::any_of(block.requests, [](const Request& request) {
    return request.op > Op::kIdentify || request.value.size() > kOldValueBytes;
  });
}

bool IsNewMessage(const replica::Message& message) {
  return message.index() >= kOldKindsOfMessages;
}

bool PassOldCodec(replica::Message* message) {
  if (auto* beat = std::get_if<paxos::Heartbeat>(message)) {
    beat->speaks = beat->version = kFirstVersion;
    beat->leaving = false;
    beat->base = 0;
  } else if (auto* read = std::get_if<replica::ForwardRead>(message)) {
    read->manage.reset();
  } else if (auto* probe = std::get_if<paxos::Probe>(message)) {
    probe->renewed.clear();
  } else if (const auto* write = std::get_if<replica::ForwardWrite>(message)) {
    return write->request.value.size() <= kOldValueBytes;
  } else if (const auto* accept = std::get_if<paxos::Accept>(message)) {
    return !IsNewBlock(*accept->block);
  }
  if (auto* promise = std::get_if<paxos::Promise>(message)) {
    promise->base = 0;
  }
  const auto has_new_block = [](const auto& body) {
    if constexpr (requires { body.blocks.begin(); }) {
      return std::ranges::any_of(body.blocks, [](const BlockPtr& one) { return IsNewBlock(*one); });
    } else {
      return false;
    }
  };
  return !IsNewMessage(*message) && !std::visit(has_new_block, *message);
}

}  // namespace cairn::sim

#include "sim/old_program.h"

#include <algorithm>
#include <variant>

namespace cairn::sim {
namespace {

constexpr std::size_t kOldKindsOfMessages = 20;
constexpr std::size_t kOldValueBytes = std::size_t{1} << 20;

bool PassFirstCodec(replica::Message* message) {
  if (auto* beat = std::get_if<paxos::Heartbeat>(message)) {
    beat->speaks = beat->version = kFirstVersion;
    beat->leaving = false;
  } else if (auto* read = std::get_if<replica::ForwardRead>(message)) {
    read->manage.reset();
    read->promised = {};
  } else if (auto* probe = std::get_if<paxos::Probe>(message)) {
    probe->renewed.clear();
  } else if (const auto* write = std::get_if<replica::ForwardWrite>(message)) {
    return write->request.value.size() <= kOldValueBytes;
  }
  return true;
}

void DropFieldsOfPruning(replica::Message* message) {
  if (auto* beat = std::get_if<paxos::Heartbeat>(message)) {
    beat->base = beat->checkpoint = 0;
    beat->digest = {};
    beat->taking = beat->reserve = false;
  } else if (auto* promise = std::get_if<paxos::Promise>(message)) {
    promise->base = 0;
  }
}

}  // namespace

ClusterVersion FirstToRead(const Block& block) {
  ClusterVersion first = kFirstVersion;
  for (const Request& request : block.requests) {
    if (request.op == Op::kMembers ||
        (request.op == Op::kIdentify && request.value.starts_with('\3'))) {
      first = std::max(first, kFourthVersion);
    } else if (request.op == Op::kRetain || request.op == Op::kCheckpoint ||
               request.op == Op::kPrune) {
      first = std::max(first, kThirdVersion);
    } else if (request.op > Op::kIdentify || request.value.size() > kOldValueBytes) {
      first = std::max({first, kSecondVersion, VersionOf(request).value_or(0)});
    }
  }
  return first;
}

ClusterVersion FirstToKnow(const api::ManageCall& call) {
  if (call.kind > api::ManageCall::Kind::kPrune) {
    return kFourthVersion;
  }
  return call.kind > api::ManageCall::Kind::kUpgrade ? kThirdVersion : kSecondVersion;
}

ClusterVersion FirstToKnow(const replica::Message& message) {
  if (const auto* read = std::get_if<replica::ForwardRead>(&message); read && read->manage) {
    return FirstToKnow(*read->manage);
  }
  if (std::holds_alternative<replica::AskStatement>(message)) {
    return kFourthVersion;
  }
  if (std::holds_alternative<replica::StatementReply>(message)) {
    return kFirstVersion;  // It reaches an old program only if that node was downgraded meanwhile.
  }
  if (std::holds_alternative<replica::Base>(message) ||
      std::holds_alternative<replica::FetchPart>(message) ||
      std::holds_alternative<replica::Part>(message)) {
    return kThirdVersion;
  }
  return message.index() >= kOldKindsOfMessages ? kSecondVersion : kFirstVersion;
}

bool PassCodecOf(ClusterVersion speaks, replica::Message* message) {
  if (speaks == kNewestVersion) {
    return true;
  }
  if (auto* beat = std::get_if<paxos::Heartbeat>(message)) {
    beat->digests = {};
  }
  if (speaks == kFirstVersion && !PassFirstCodec(message)) {
    return false;
  }
  if (speaks < kThirdVersion) {
    DropFieldsOfPruning(message);
  }
  if (auto* beat = std::get_if<paxos::Heartbeat>(message); beat && speaks < kFourthVersion) {
    beat->kept = beat->wall = 0;
    beat->signs_statements = beat->signs_changes = false;
  }
  if (auto* beat = std::get_if<paxos::Heartbeat>(message)) {
    beat->tests_links = beat->was_stuck = beat->is_test = false;
    beat->stuck = 0;
    beat->wanted_test = 0;
  }
  const auto is_read = [speaks](const BlockPtr& block) { return FirstToRead(*block) <= speaks; };
  const auto has_known_blocks = [&is_read](const auto& body) {
    if constexpr (requires { body.blocks.begin(); }) {
      return std::ranges::all_of(body.blocks, is_read);
    } else if constexpr (requires { body.block; }) {
      return is_read(body.block);
    } else {
      return true;
    }
  };
  return FirstToKnow(*message) <= speaks && std::visit(has_known_blocks, *message);
}

}  // namespace cairn::sim

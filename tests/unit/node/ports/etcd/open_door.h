#pragma once
// An etcd door on a free port, and a node in memory behind it.

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "node/ports/etcd/etcd_port.h"
#include "tests/unit/net/ports.h"
#include "tests/unit/node/ports/etcd/memory_node.h"
#include "tests/unit/node/ports/node_loop.h"

namespace cairn::ports::etcd::testing {

inline std::optional<api::ReplyBody> NoLeader() {
  return api::Answer{.code = Code::kUnavailable, .message = "no leader", .value = {}};
}

class OpenDoor {
 public:
  OpenDoor() {
    const auto held = loop_.Hold();
    door_.SetFacts(node_.Standing());
  }

  [[nodiscard]] std::uint16_t port() const { return port_; }
  /// The function sees each call first. If it returns nothing, the node answers.
  void Intercept(ports::testing::NodeLoop::Answer intercept) {
    const auto held = loop_.Hold();
    intercept_ = std::move(intercept);
  }
  /// A call stays open while the function returns true for it.
  void Withhold(std::function<bool(const InboundCall&)> withholds) {
    const auto held = loop_.Hold();
    withholds_ = std::move(withholds);
  }
  /// A write of another client.
  void Put(std::string key, std::string value) {
    const auto held = loop_.Hold();
    ++sequence_;
    (void)Answer({.address = {},
                  .body = api::Write{{.client = 1,
                                      .sequence = sequence_,
                                      .first_open = sequence_,
                                      .op = Op::kPut,
                                      .key = std::move(key),
                                      .value = std::move(value)}}});
  }

 private:
  std::optional<api::ReplyBody> Answer(const InboundCall& call) {
    if (withholds_ && withholds_(call)) {
      return std::nullopt;
    }
    std::optional<api::ReplyBody> reply = intercept_ ? intercept_(call) : std::nullopt;
    if (reply) {
      return reply;
    }
    reply = node_.Answer(call.body);
    door_.SetFacts(node_.Standing());
    const auto* const range = std::get_if<api::RangeCall>(&call.body);
    const auto* const part = std::get_if<api::RangePart>(&*reply);
    const bool waits = part != nullptr && range->wait_ms > 0 && part->entries.empty() &&
                       !(range->reports_progress && part->revision > range->revision);
    return waits ? std::nullopt : std::move(reply);
  }

  const std::uint16_t port_ = net::testing::FreePort();
  MemoryNode node_;
  Sequence sequence_ = 0;
  ports::testing::NodeLoop::Answer intercept_;
  std::function<bool(const InboundCall&)> withholds_;
  EtcdPort door_{MemoryNode::FactsForTests(), {"127.0.0.1", port_}, [](const std::string& line) {
                   ADD_FAILURE() << line;
                 }};
  ports::testing::NodeLoop loop_{&door_, [this](const InboundCall& call) { return Answer(call); }};
};

}  // namespace cairn::ports::etcd::testing

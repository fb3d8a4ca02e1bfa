#pragma once
// Connections of a load generator, which takes replies as they come.

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <stdexcept>
#include <utility>
#include <variant>
#include <vector>

#include "base/system/clock.h"
#include "client/link/client_link.h"
#include "config/cluster.h"
#include "core/chain/block_format.h"

namespace cairn::bench {

/// Calls and replies by number, over connections to one node or to all.
class Wire {
 public:
  /// `node`: to which all connections go; 0: to all nodes. `leader`: see SendToLeader.
  Wire(const config::Cluster& cluster, NodeId node, NodeId leader = 0) {
    const Hash genesis = chain::MakeGenesis(config::ParametersOf(cluster))->hash;
    const std::shared_ptr<client::ClientContext> context = client::ClientContext::Open().value();
    for (std::size_t i = 0; i < kConnections; ++i) {
      const config::NodeAddress& to =
          node != 0 ? *cluster.Find(node) : cluster.nodes[i % cluster.nodes.size()];
      owned_.push_back(
          client::ClientLink::Open(to.host, to.client_port, genesis, cluster.name, context)
              .value());
      links_.push_back(owned_.back().get());
      if (to.id == leader) {
        to_leader_.push_back(owned_.back().get());
      }
    }
  }

  void Send(std::size_t number, api::CallBody body) { Send(links_, number, std::move(body)); }
  /// Requires: the constructor knew the leader.
  void SendToLeader(std::size_t number, api::CallBody body) {
    Send(to_leader_, number, std::move(body));
  }
  /// Takes replies until that time.
  template <typename Take>
  void Receive(Micros until, const Take& take) {
    for (Micros now = system::MonotonicNow(); now < until; now = system::MonotonicNow()) {
      bool any = false;
      for (client::ClientLink* link : links_) {
        while (const std::optional<api::ClientReply> reply = link->Receive(0)) {
          any = true;
          if (reply->id == 0) {
            throw std::runtime_error(std::get<api::Answer>(reply->body).message);
          }
          take(reply->id - 1, reply->body);
        }
      }
      if (!any) {
        client::ClientLink::WaitForAny(
            links_, std::chrono::microseconds(std::min<Micros>(until - now, 10'000)));
      }
    }
  }

 private:
  static constexpr std::size_t kConnections = 10;

  static void Send(const std::vector<client::ClientLink*>& links, std::size_t number,
                   api::CallBody body) {
    if (!links.at(number % links.size())->Send({number + 1, std::move(body)}).ok()) {
      throw std::runtime_error("a call can't be sent");
    }
  }

  std::vector<std::unique_ptr<client::ClientLink>> owned_;
  std::vector<client::ClientLink*> links_;
  std::vector<client::ClientLink*> to_leader_;
};

}  // namespace cairn::bench

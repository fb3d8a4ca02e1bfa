#pragma once
// Scripted nodes behind fake transports, on a clock that advances only by waiting: tests of
// timeouts take no time.

#include <algorithm>
#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/common/check.h"
#include "client/library/library.h"

namespace cairn::client {

/// A time that both a test and the library's thread may read and advance.
class FakeTime {
 public:
  explicit FakeTime(Micros time) : time_(time) {}
  FakeTime(const FakeTime& other) : time_(other) {}
  operator Micros() const { return time_; }  // NOLINT(google-explicit-constructor)
  FakeTime& operator=(Micros time) {
    time_ = time;
    return *this;
  }
  void operator+=(Micros pause) { time_ += pause; }

 private:
  std::atomic<Micros> time_;
};

struct FakeNode {
  bool up = true;     ///< False: there is no connection, and sent calls wait forever.
  bool mute = false;  ///< Connected, but sends nothing.
  Micros delay = 0;   ///< Before each answer except a Welcome.
  api::Welcome welcome;
  /// The answer to Hello in place of the Welcome, and to all other calls.
  std::optional<api::Answer> refuses;
  NodeId speaks_as = 0;        ///< The node id in its replies; 0: its own.
  std::optional<Hash> formed;  ///< Block 1 of its cluster.
  /// The node's answer to any call except Hello; nothing: no answer.
  std::function<std::optional<api::ReplyBody>(const api::CallBody& body)> answer;

  /// The calls except Hello that reached the node, with the time.
  std::vector<std::pair<Micros, api::CallBody>> calls;
  int hellos = 0;
  std::weak_ptr<int> transport;  ///< Expires when the client closes its last transport to the node.

  [[nodiscard]] const Request& WriteAt(std::size_t i) const {
    return std::get<api::Write>(calls.at(i).second).request;
  }
};

class FakeCluster {
 public:
  explicit FakeCluster(NodeId count) {
    cluster.path = "/etc/cairn/cluster.toml";
    cluster.name = "test";
    for (NodeId id = 1; id <= count; ++id) {
      cluster.nodes.push_back({id, "127.0.0.1", static_cast<std::uint16_t>(5000 + id),
                               static_cast<std::uint16_t>(5100 + id)});
      nodes[id].welcome = {id, "test", {}, 10, 0, kNewestVersion};
      nodes[id].answer = [](const api::CallBody&) { return Ok(11); };
    }
  }

  static api::ReplyBody Ok(Slot slot, const std::string& value = "", NodeId leader = 1) {
    return api::Answer{Code::kOk, "", slot, value, leader};
  }
  static api::ReplyBody Failed(Code code, const std::string& message, Slot slot = 0,
                               NodeId leader = 0) {
    return api::Answer{code, message, slot, "", leader};
  }
  static api::ReplyBody NoMajority() {
    return Failed(Code::kUnavailable, "no majority: 2 of 5 nodes answer");
  }

  /// Nobody listens at the client port 6000 + id.
  Environment MakeEnvironment() {
    Environment environment;
    environment.connect =
        [this](const config::NodeAddress& address) -> Result<std::unique_ptr<Transport>> {
      return std::unique_ptr<Transport>(std::make_unique<FakeTransport>(
          this, address.id, address.client_port != 6000 + address.id));
    };
    environment.now = [this] { return Micros{now}; };
    environment.sleep = [this](Micros pause) { now += pause; };
    environment.random = [this] { return ++random; };
    environment.wait = [this](const std::vector<Transport*>& transports, Micros until,
                              int /*wakeup*/) {
      for (const Transport* transport : transports) {
        until = std::min(until, static_cast<const FakeTransport*>(transport)->NextReplyAt());
      }
      now = std::max<Micros>(now, until);
    };
    return environment;
  }

  void SetAnswers(std::function<std::optional<api::ReplyBody>(const api::CallBody&)> answer) {
    for (auto& [id, node] : nodes) {
      node.answer = answer;
    }
  }

  config::Cluster cluster;
  std::map<NodeId, FakeNode> nodes;
  FakeTime now{1'000'000};
  std::uint64_t random = 0xabc0;
  Slot members_at = 0;            ///< In all replies.
  std::optional<Hash> meant_for;  ///< The cluster that a client named last.
  std::vector<NodeId> order;      ///< Nodes in the order in which calls except Hello reached them.

 private:
  class FakeTransport final : public Transport {
   public:
    FakeTransport(FakeCluster* cluster, NodeId id, bool reaches)
        : cluster_(cluster), id_(id), reaches_(reaches) {
      cluster_->nodes.at(id_).transport = open_;
    }

    Status Send(std::uint64_t id, const api::CallBody& body) override {
      FakeNode& node = cluster_->nodes.at(id_);
      if (!Connected()) {
        return Status::Ok();
      }
      std::optional<api::ReplyBody> reply;
      const bool hello = std::holds_alternative<api::Hello>(body);
      if (hello) {
        ++node.hellos;
        reply = node.refuses ? api::ReplyBody(*node.refuses) : node.welcome;
      } else if (node.refuses) {
        reply = *node.refuses;
      } else {
        cluster_->order.push_back(id_);
        node.calls.emplace_back(cluster_->now, body);
        reply = node.answer(body);
      }
      if (reply && !node.mute) {
        replies_.push_back({cluster_->now + (hello ? 0 : node.delay),
                            {id,
                             *std::move(reply),
                             node.speaks_as == 0 ? id_ : node.speaks_as,
                             node.formed,
                             {},
                             cluster_->members_at}});
      }
      return Status::Ok();
    }
    std::optional<api::ClientReply> Receive(int timeout_ms) override {
      const Micros until = cluster_->now + static_cast<Micros>(timeout_ms) * 1000;
      if (replies_.empty() || replies_.front().first > until) {
        cluster_->now = until;
        return std::nullopt;
      }
      cluster_->now = std::max<Micros>(cluster_->now, replies_.front().first);
      api::ClientReply reply = std::move(replies_.front().second);
      replies_.pop_front();
      return reply;
    }
    [[nodiscard]] Micros NextReplyAt() const {
      return replies_.empty() ? Loop::kNoTime : replies_.front().first;
    }
    bool Connected() override { return reaches_ && cluster_->nodes.at(id_).up; }
    void MeantFor(const Hash& formed) override { cluster_->meant_for = formed; }

   private:
    FakeCluster* cluster_;
    NodeId id_;
    bool reaches_;
    std::shared_ptr<int> open_ = std::make_shared<int>();
    std::deque<std::pair<Micros, api::ClientReply>> replies_;
  };
};

/// Returns the argument for the constructor of cairn::Client.
inline std::unique_ptr<cairn::Client::Impl> MakeLibraryClient(FakeCluster* fake,
                                                              bool spread_ranges = false) {
  Client client(fake->cluster, {}, fake->MakeEnvironment());
  CAIRN_CHECK(client.loop().StartThread().ok(), "a test has descriptors to spare");
  return std::make_unique<cairn::Client::Impl>(std::move(client), spread_ranges);
}

}  // namespace cairn::client

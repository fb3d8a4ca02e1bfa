#pragma once
// Nodes for tests, in the test's own thread: a temporary directory, a cluster file with free
// loopback ports, and a client that is polled while the nodes' loops run. Nothing sleeps: tests
// wait for events, and a deadline far beyond any healthy run ends a broken one.

#include <gtest/gtest.h>
#include <spdlog/spdlog.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/common/roster.h"
#include "client/link/client_link.h"
#include "config/cluster.h"
#include "config/init_keys.h"
#include "config/own_key.h"
#include "core/chain/block_format.h"
#include "node/node.h"
#include "node/start/start_up.h"
#include "tests/unit/net/ports.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::node::testing {

/// Occupies a loopback port for as long as this object lives.
class TakenPort {
 public:
  TakenPort() : fd_(::socket(AF_INET, SOCK_STREAM, 0)), port_(net::testing::BindToAny(fd_)) {
    EXPECT_EQ(::listen(fd_, 1), 0);
  }
  ~TakenPort() { ::close(fd_); }
  TakenPort(const TakenPort&) = delete;
  TakenPort& operator=(const TakenPort&) = delete;

  [[nodiscard]] std::uint16_t port() const { return port_; }

 private:
  int fd_;
  std::uint16_t port_;
};

using net::testing::FreePorts;

/// The text of a cluster file: two ports for each node, one for clients and one for nodes.
inline std::string ClusterText(const std::vector<std::uint16_t>& ports, bool allow_faults = true) {
  std::string text = "[cluster]\nname = \"test\"\nallow_faults = ";
  text += allow_faults ? "true\n" : "false\n";
  for (std::size_t i = 0; i + 1 < ports.size(); i += 2) {
    text += "\n[[node]]\nid = " + std::to_string(i / 2 + 1) + "\nhost = \"127.0.0.1\"\n";
    text += "client_port = " + std::to_string(ports[i]) + "\n";
    text += "peer_port = " + std::to_string(ports[i + 1]) + "\n";
  }
  return text;
}

/// Whether the links of a test's cluster have keys.
enum class Keys : std::uint8_t { kNone, kAll };

/// Writes the cluster file into the directory and loads it.
inline config::Cluster MakeCluster(const storage::TempDirectory& dir, NodeId nodes,
                                   bool allow_faults = true, Keys keys = Keys::kNone) {
  const std::string path = dir.Sub("cluster.toml");
  storage::WriteFile(path, ClusterText(FreePorts(std::size_t{2} * nodes), allow_faults));
  if (keys == Keys::kAll) {
    std::filesystem::remove_all(dir.Sub("keys"));
    std::filesystem::remove(dir.Sub("cluster.toml.without-keys"));
    const auto given = config::InitKeys(path);
    EXPECT_TRUE(given.ok()) << given.status().message();
  }
  auto cluster = config::LoadCluster(path);
  EXPECT_TRUE(cluster.ok()) << cluster.status().message();
  return std::move(cluster).value();
}

inline BlockPtr GenesisOf(const config::Cluster& cluster) {
  return chain::MakeGenesis(config::ParametersOf(cluster));
}

inline Request PutRequest(Sequence sequence, const std::string& key, const std::string& value) {
  Request request;
  request.client = 7;
  request.sequence = sequence;
  request.first_open = sequence;
  request.key = key;
  request.value = value;
  return request;
}

/// Calls `turn` until `done`; returns false after a timeout that no healthy run reaches.
[[nodiscard]] inline bool Until(const std::function<bool()>& done,
                                const std::function<void()>& turn) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!done()) {
    if (std::chrono::steady_clock::now() > deadline) {
      return false;
    }
    turn();
  }
  return true;
}

/// Collects the output of StartUp. It must outlive the result, whose threads also log to it.
struct Said {
  static inline std::mutex mutex;
  std::vector<std::string> lines;
  std::vector<std::string> restarts;  ///< Why the process would have restarted.
  Slot progress = 0;

  start::StartUpCallbacks Talk() {
    return {[this](const std::string& line) {
              const std::lock_guard lock(mutex);
              lines.push_back(line);
            },
            [this](Slot done, Slot /*all*/) { progress = done; },
            [this](const std::string& why) {
              const std::lock_guard lock(mutex);
              restarts.push_back(why);
            }};
  }
  [[nodiscard]] bool Has(const std::string& text) const {
    const std::lock_guard lock(mutex);
    for (const std::string& line : lines) {
      if (line.find(text) != std::string::npos) {
        return true;
      }
    }
    return false;
  }
};

/// Starts up the node's memory, which must succeed.
inline std::optional<node::DurableState> Recall(const std::string& directory,
                                                const config::Cluster& cluster, NodeId node = 1,
                                                Said* said = nullptr) {
  const auto ignore = [](const auto&...) {};
  auto memory = start::StartUp(
      directory, cluster, node,
      said != nullptr ? said->Talk() : start::StartUpCallbacks{ignore, ignore, ignore});
  EXPECT_TRUE(memory.ok()) << memory.status().message();
  if (!memory.ok()) {
    return std::nullopt;
  }
  return std::move(memory).value();
}

/// Builds chains of a one-node cluster and writes them to a directory, as a node would.
class ChainMaker {
 public:
  /// `founders`: the voters beside node 1.
  ChainMaker(const std::string& directory, const config::Cluster& cluster,
             Incarnations founders = {}) {
    auto memory = Recall(directory, cluster);
    incarnation_ = memory->directory.identity().incarnation;
    ledger_ = std::move(memory->ledger);
    directory_.emplace(std::move(memory->directory));
    chain_ = {GenesisOf(cluster)};
    founders[1] = incarnation_;
    Add({MakeFormRequest(founders)});
  }

  [[nodiscard]] const std::vector<BlockPtr>& chain() const { return chain_; }
  [[nodiscard]] Slot tip() const { return chain_.back()->slot(); }

  void Add(std::vector<Request> requests) {
    chain_.push_back(chain::Seal(tip() + 1, chain_.back()->hash, 1000, std::move(requests)));
  }
  /// Adds blocks with one put each, up to the slot: key5 = value, in block 5.
  void PutUpTo(Slot slot, const std::string& value = "value") {
    while (tip() < slot) {
      Add({PutRequest(tip() + 1, "key" + std::to_string(tip() + 1), value)});
    }
  }
  /// Adds a block without a parent: no block has its parent hash.
  void AddUnlinked() {
    Hash nowhere;
    nowhere.bytes.fill(0x55);
    chain_.push_back(chain::Seal(tip() + 1, nowhere, 1000, {PutRequest(tip() + 1, "k", "v")}));
  }
  /// Adds a block whose bytes differ from what was sealed, as if the disk had rotted.
  void AddDamaged() {
    BlockPtr good =
        chain::Seal(tip() + 1, chain_.back()->hash, 1000, {PutRequest(tip() + 1, "key", "value")});
    Block bad = *good;
    bad.encoded.back() = static_cast<char>(bad.encoded.back() ^ 1);
    chain_.push_back(std::make_shared<const Block>(std::move(bad)));
  }

  /// Commits all blocks and closes the directory.
  void Write(Slot decided) {
    replica::LedgerWrite write;
    write.needed = true;
    write.promise = true;
    write.head.promised = {1, 1, incarnation_};
    write.head.accepted = write.head.promised;
    write.head.tip = tip();
    write.head.decided = decided;
    write.blocks.assign(chain_.begin() + 1, chain_.end());
    ledger_->Commit(write);
    ledger_.reset();
    directory_.reset();
  }

 private:
  Incarnation incarnation_ = 0;
  std::optional<storage::DataDirectory> directory_;
  std::unique_ptr<storage::Ledger> ledger_;
  std::vector<BlockPtr> chain_;
};

/// The nodes of a cluster, and a client of one node at a time.
class Nodes {
 public:
  explicit Nodes(NodeId count = 1, bool allow_faults = true, Keys keys = Keys::kNone)
      : count_(count),
        allow_faults_(allow_faults),
        keys_(keys),
        cluster_(MakeCluster(dir_, count, allow_faults, keys)) {
    spdlog::set_level(spdlog::level::off);
  }

  /// Starts all nodes that are down. A free port may be taken a moment later: then all nodes get
  /// new ports, which are not part of the cluster's identity.
  void Start() {
    for (int attempt = 0; attempt < 20; ++attempt) {
      if (TryStart()) {
        return;
      }
    }
    FAIL() << "no free ports";
  }
  /// Stops the node; it loses everything that it had not written.
  void Crash(NodeId id) { up_.erase(id); }

  Node& operator[](NodeId id) { return *up_.at(id).node; }
  node::DurableState& memory(NodeId id) { return *up_.at(id).memory; }
  [[nodiscard]] std::string DirectoryOf(NodeId id) const {
    return config::DefaultDataDirectory(cluster_, id);
  }
  [[nodiscard]] const config::Cluster& cluster() const { return cluster_; }

  [[nodiscard]] bool RunUntil(const std::function<bool()>& done) {
    return Until(done, [this] { RunOnce(); });
  }
  void RunOnce() {
    for (auto& [id, running] : up_) {
      running.node->RunOnce({});
    }
  }
  /// Runs until all running nodes follow one leader with a majority and know of a decided block. If
  /// all nodes run, the chain names their keys by then. Returns the leader, or 0.
  NodeId AwaitLeader() {
    NodeId leader = 0;
    EXPECT_TRUE(RunUntil([&] {
      leader = up_.begin()->second.node->Report().replica.leader;
      for (auto& [id, running] : up_) {
        const api::StatusReport report = running.node->Report();
        const api::ReplicaStatus& status = report.replica;
        const bool named = up_.size() < cluster_.nodes.size() || !report.cluster_key.empty();
        const bool agrees =
            status.quorum && status.leader == leader && status.decided >= 1 && named;
        leader = agrees ? leader : 0;
      }
      return leader != 0;
    }));
    return leader;
  }

  /// Calls node `id` and runs the nodes until it has answered.
  api::ReplyBody Call(NodeId id, api::CallBody body,
                      const std::optional<net::DialKeys>& keys = std::nullopt) {
    const config::NodeAddress& address = *cluster_.Find(id);
    auto link = client::ClientLink::Open(address.host, address.client_port,
                                         GenesisOf(cluster_)->hash, cluster_.name, nullptr, keys);
    EXPECT_TRUE(link.ok()) << link.status().message();
    const Status sent = (*link.operator->())->Send({1, std::move(body)});
    EXPECT_TRUE(sent.ok()) << sent.message();
    std::optional<api::ClientReply> reply;
    EXPECT_TRUE(RunUntil([&] {
      reply = (*link.operator->())->Receive(0);
      return reply.has_value();
    }));
    return reply ? std::move(reply->body) : api::ReplyBody();
  }
  api::Answer Put(NodeId id, const std::string& key, const std::string& value) {
    return std::get<api::Answer>(Call(id, api::Write{PutRequest(++sequence_, key, value)}));
  }
  api::Answer Get(NodeId id, const std::string& key) {
    return std::get<api::Answer>(Call(id, api::Read{key}));
  }
  /// Orders all blocks so far pruned, and runs until node `id` has moved its base. Returns that.
  Slot Prune(NodeId id) {
    const api::ManageCall order{.kind = api::ManageCall::Kind::kPrune,
                                .slot = (*this)[id].machine().applied()};
    api::Answer answer;
    EXPECT_TRUE(RunUntil([&] {
      answer = std::get<api::Answer>(Call(id, order));
      return answer.code == Code::kOk;
    }));
    EXPECT_TRUE(RunUntil([&] { return memory(id).ledger->base() == answer.slot; }));
    return answer.slot;
  }

 private:
  struct Running {
    std::unique_ptr<node::DurableState> memory;  // declared first: must outlive the node
    std::unique_ptr<Node> node;
  };

  bool TryStart() {
    if (up_.empty()) {
      cluster_ = MakeCluster(dir_, count_, allow_faults_, keys_);
    }
    for (NodeId id = 1; id <= count_; ++id) {
      if (up_.contains(id)) {
        continue;
      }
      const auto own = config::WithNodeKey(cluster_, id, "");
      EXPECT_TRUE(own.ok()) << own.status().message();
      auto recalled = Recall(DirectoryOf(id), own.value(), id);
      if (!recalled) {
        return false;
      }
      Running running{std::make_unique<node::DurableState>(*std::move(recalled)), nullptr};
      auto node = Node::Open(own.value(), id, running.memory.get());
      if (!node.ok()) {
        up_.clear();
        return false;
      }
      running.node = std::move(node).value();
      up_.emplace(id, std::move(running));
    }
    return true;
  }

  storage::TempDirectory dir_;
  NodeId count_;
  bool allow_faults_;
  Keys keys_;
  config::Cluster cluster_;
  std::map<NodeId, Running> up_;
  Sequence sequence_ = 0;
};

}  // namespace cairn::node::testing

#pragma once
// The cluster file: who the nodes are and where they listen. TOML:
//
//   [cluster]
//   name = "cairn"          # part of the genesis block: another name is another cluster
//   allow_faults = true     # failLink, fixLink, failProcess and `cairn fault` work
//   insecure = false        # true: without keys, allow other users and addresses other than loopback
//   plain_links = false     # true: accept links without keys, too, while a cluster is given keys
//   key = "cairn/…"         # what `cairn key` prints: proofs are checked against it, and a node with an
//                           # empty directory joins that cluster and never forms one
//   etcd_progress_seconds = 600  # optional: the interval of `progress_notify` at etcd_port
//   http_cert = "http.pem"  # optional: HTTP with TLS; files beside this one, or absolute paths. A node's
//   http_key = "http.key"   # table can have its own
//
//   [[node]]
//   id = 1                  # 1 .. 9
//   host = "127.0.0.1"
//   client_port = 5001
//   peer_port = 5101
//   http_port = 8001        # optional: health, metrics and the page
//   http_urls = ["https://db1.example.org"]  # optional: where proxies serve the same
//   etcd_port = 2379        # optional: for clients of etcd
//   key = "…"               # the public half of its key: all nodes have one, or none
//
//   [[client]]              # who may connect, besides the nodes (clients.h)
//   name = "billing"
//   key = "…"
//   role = "writer"         # reader, writer or admin
//   prefixes = ["billing/"] # the keys that it may read or write; left out: all
//   token_sha256 = "…"      # optional: of its token for HTTP, in hexadecimal digits
//
// An unknown key is an error that suggests the nearest known one.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "base/keys/key_file.h"
#include "base/keys/tls_files.h"
#include "config/client.h"
#include "core/chain/block_format.h"

namespace cairn::config {

struct NodeAddress {
  NodeId id = 0;
  std::string host;
  std::uint16_t client_port = 0;
  std::uint16_t peer_port = 0;
  std::uint16_t http_port = 0;  ///< 0: the node serves no HTTP.
  std::uint16_t etcd_port = 0;  ///< 0: it does not serve the API of etcd.
  std::optional<keys::PublicKey> key = std::nullopt;
  keys::TlsFiles tls = {};  ///< Absolute paths.
  std::vector<std::string> http_urls = {};
  std::string name = {};  ///< See MemberAddress::name.
};

struct Cluster {
  std::string path;  ///< Absolute path of the file.
  std::string name;
  bool allow_faults = false;
  bool insecure = false;
  bool plain_links = false;
  std::string cluster_key =
      {};  ///< core/chain/head.h; empty: clients trust the first one they meet.
  std::vector<NodeAddress> nodes;  ///< Ascending by id.
  std::vector<Client> clients = {};
  /// This process's own key (own_key.h); null if the cluster has no keys.
  std::shared_ptr<const keys::KeyFile> own = nullptr;
  /// Where this process listens instead of at its node's host (listen.h); empty: there.
  std::string listen = {};
  /// How often a quiet watch of etcd's API with `progress_notify` is told its revision.
  std::optional<std::uint32_t> etcd_progress_seconds = std::nullopt;
  bool require_client_certificate = false;
  /// The TLS files of [cluster], which apply to each node that has none of its own.
  keys::TlsFiles default_tls = {};

  [[nodiscard]] bool has_keys() const;

  /// Null if there is no such node.
  [[nodiscard]] const NodeAddress* Find(NodeId id) const;
};

/// Reads and checks a cluster file: name not empty and at most 64 bytes; 1 to 9 nodes with distinct
/// ids and addresses; ports 1..65535; keys, or every host a loopback address, or `insecure = true`.
/// Usage if a check fails; the message names the file, the line if known, the problem, and what to
/// write instead.
[[nodiscard]] Result<Cluster> LoadCluster(const std::string& path);
/// The same, but any host may be without a key.
[[nodiscard]] Result<Cluster> LoadClusterToGiveKeys(const std::string& path);

/// "node 2 (127.0.0.1:5002)": the address for clients.
[[nodiscard]] std::string NodeText(const NodeAddress& node);

/// Who has this author's key by the cluster file: "billing", "node2". If nobody has it any more, the
/// first characters of the key. Empty: there is no author.
[[nodiscard]] std::string AuthorText(const Cluster& cluster, const Author& author);

/// The cluster file to use: `flag` if not empty, otherwise $CAIRN_CONFIG, otherwise the first one
/// that exists of those that find_cluster_file.h lists.
/// Usage, naming the places, if there is none.
[[nodiscard]] Result<std::string> FindClusterFile(const std::string& flag);

/// The default data directory of node `id`: node<ID> beside the cluster file.
[[nodiscard]] std::string DefaultDataDirectory(const Cluster& cluster, NodeId id);

/// The genesis of a cluster that forms with this file (name, node ids, kMaxSessions). Once members have
/// come or gone, the file's nodes are no longer those of the genesis.
[[nodiscard]] chain::GenesisParameters ParametersOf(const Cluster& cluster);
/// The genesis blocks that a cluster of this name can have: one for each set of node ids.
[[nodiscard]] std::vector<BlockPtr> PossibleGenesisBlocks(const Cluster& cluster);

}  // namespace cairn::config

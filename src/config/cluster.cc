#include "config/cluster.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <optional>
#include <system_error>
#include <utility>

#include "base/common/limits.h"
#include "base/system/file.h"
#include "config/clients.h"
#include "config/host.h"
#include "config/http_settings.h"
#include "config/table_reader.h"
#include "config/toml.h"
#include "core/chain/head.h"

namespace cairn::config {
namespace {

struct PortKey {
  const char* name;
  std::uint16_t NodeAddress::* place;
  bool needed;
  const char* example;
};
constexpr std::array kPorts = {
    PortKey{"client_port", &NodeAddress::client_port, true, "5001"},
    PortKey{"peer_port", &NodeAddress::peer_port, true, "5101"},
    PortKey{"http_port", &NodeAddress::http_port, false, "8001"},
    PortKey{"etcd_port", &NodeAddress::etcd_port, false, "2379"},
};

namespace fs = std::filesystem;

constexpr std::size_t kMaxNameBytes = 64;
constexpr std::size_t kMaxFileBytes = 1024 * 1024;

std::string Absolute(const std::string& path) {
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  return error ? path : absolute.lexically_normal().string();
}

/// Reads the parsed file into a Cluster. It stops at the first error.
class FileReader : private TableReader {
 public:
  FileReader(const toml::table& root, const std::string& path, const std::string& bytes,
             bool lenient)
      : TableReader(path, bytes), root_(root), lenient_(lenient) {
    cluster_.path = path;
  }

  Result<Cluster> Read() {
    for (const auto step : {&FileReader::ReadTop, &FileReader::ReadCluster, &FileReader::ReadNodes,
                            &FileReader::CheckAddresses, &FileReader::ReadKeys,
                            &FileReader::CheckHttp, &FileReader::CheckAuthority}) {
      if (Status status = (this->*step)(); !status.ok()) {
        return status;
      }
    }
    return std::move(cluster_);
  }

 private:
  Status ReadTop() {
    if (Status status = CheckKeys(root_, "the file", {"cluster", "node", "client"}); !status.ok()) {
      return status;
    }
    const toml::node* cluster = root_.get("cluster");
    if (cluster == nullptr || !cluster->is_table()) {
      return ErrorAt(cluster == nullptr ? 0 : cluster->source().begin.line,
                     "there is no table [cluster]; write [cluster] and below it name = \"cairn\"");
    }
    const toml::node* nodes = root_.get("node");
    if (nodes == nullptr || !nodes->is_array() || nodes->as_array()->empty()) {
      return ErrorAt(
          nodes == nullptr ? 0 : nodes->source().begin.line,
          "there are no nodes; write a table [[node]] (in double brackets) for each, with "
          "id, host, client_port and peer_port");
    }
    return Status::Ok();
  }

  Status ReadFlag(const toml::table& table, const char* key, bool* flag) const {
    if (table.get(key) == nullptr) {
      return Status::Ok();
    }
    const Result<bool> value = Require<bool>(table, "[cluster]", key, "true or false");
    if (value.ok()) {
      *flag = value.value();
    }
    return value.status();
  }

  Status ReadProgress(const toml::table& table) {
    constexpr const char* kName = "etcd_progress_seconds";
    constexpr std::int64_t kDay = 86'400;
    if (!table.contains(kName)) {
      return Status::Ok();
    }
    const Result<std::int64_t> seconds = Require<std::int64_t>(table, "[cluster]", kName, "600");
    if (!seconds.ok()) {
      return seconds.status();
    }
    if (seconds.value() < 1 || seconds.value() > kDay) {
      return ErrorAt(*table.get(kName), std::string(kName) + " is " +
                                            std::to_string(seconds.value()) +
                                            "; write a number of 1 to " + std::to_string(kDay));
    }
    cluster_.etcd_progress_seconds = static_cast<std::uint32_t>(seconds.value());
    return Status::Ok();
  }

  Status ReadCluster() {
    const toml::table& table = *root_.get("cluster")->as_table();
    if (Status status = CheckKeys(
            table, "[cluster]",
            {"name", "allow_faults", "insecure", "plain_links", "etcd_progress_seconds", "key",
             "http_cert", "http_key", "http_client_ca", "require_client_certificate"});
        !status.ok()) {
      return status;
    }
    Result<keys::TlsFiles> tls = ReadTlsFiles(table, "[cluster]", *this, Folder());
    if (!tls.ok()) {
      return tls.status();
    }
    cluster_.default_tls = std::move(tls).value();
    const Result<std::string> authority = ReadClientCaPath(table, *this, Folder());
    if (!authority.ok()) {
      return authority.status();
    }
    cluster_.default_tls.client_ca = authority.value();
    const Result<std::string> name =
        Require<std::string>(table, "[cluster]", "name", "\"a name for this cluster\"");
    if (!name.ok()) {
      return name.status();
    }
    if (name.value().empty() || name.value().size() > kMaxNameBytes) {
      return ErrorAt(*table.get("name"),
                     "the name of the cluster has " + std::to_string(name.value().size()) +
                         " bytes; write one of 1 to " + std::to_string(kMaxNameBytes));
    }
    cluster_.name = name.value();
    if (table.contains("key")) {
      const Result<std::string> key =
          Require<std::string>(table, "[cluster]", "key", "\"cairn/…\", which `cairn key` prints");
      if (!key.ok() || !chain::IsOrigin(key.value())) {
        return key.ok()
                   ? ErrorAt(*table.get("key"),
                             Quoted(key.value()) + " is not a cluster key; `cairn key` prints it")
                   : key.status();
      }
      cluster_.cluster_key = key.value();
    }
    if (Status status = ReadFlag(table, "allow_faults", &cluster_.allow_faults); !status.ok()) {
      return status;
    }
    if (Status status = ReadFlag(table, "plain_links", &cluster_.plain_links); !status.ok()) {
      return status;
    }
    if (Status status =
            ReadFlag(table, "require_client_certificate", &cluster_.require_client_certificate);
        !status.ok()) {
      return status;
    }
    if (cluster_.require_client_certificate && cluster_.default_tls.client_ca.empty() &&
        !lenient_) {
      return ErrorAt(*table.get("require_client_certificate"),
                     "require_client_certificate needs the authority of these certificates; write "
                     "http_client_ca, or run `cairn keys certs`");
    }
    if (Status status = ReadProgress(table); !status.ok()) {
      return status;
    }
    return ReadFlag(table, "insecure", &cluster_.insecure);
  }

  Status ReadNodes() {
    const toml::array& nodes = *root_.get("node")->as_array();
    if (nodes.size() > kMaxNodes) {
      return ErrorAt(nodes[kMaxNodes], "there are " + std::to_string(nodes.size()) +
                                           " nodes; a cluster has 1 to " +
                                           std::to_string(kMaxNodes) + ", so remove the others");
    }
    for (const toml::node& node : nodes) {
      if (!node.is_table()) {
        return ErrorAt(node,
                       "a node is " + DescribeType(node) +
                           "; write a table [[node]] with id, host, client_port and peer_port");
      }
      if (Status status = ReadNode(*node.as_table()); !status.ok()) {
        return status;
      }
    }
    std::sort(cluster_.nodes.begin(), cluster_.nodes.end(),
              [](const NodeAddress& a, const NodeAddress& b) { return a.id < b.id; });
    return Status::Ok();
  }

  Result<std::int64_t> NeedNumber(const toml::table& table, const char* key, std::int64_t last,
                                  const std::string& example) const {
    const std::string range = "1 to " + std::to_string(last);
    Result<std::int64_t> number = Require<std::int64_t>(
        table, "a [[node]]", key, example + " (a whole number, " + range + ")");
    if (number.ok() && (number.value() < 1 || number.value() > last)) {
      return ErrorAt(*table.get(key), Quoted(key) + " is " + std::to_string(number.value()) +
                                          "; write a whole number from " + range);
    }
    return number;
  }

  Status ReadNode(const toml::table& table) {
    const std::vector<std::string> known = {"id",        "host",      "client_port", "peer_port",
                                            "http_port", "etcd_port", "key",         "http_cert",
                                            "http_key",  "http_urls", "name"};
    if (Status status = CheckKeys(table, "a [[node]]", known); !status.ok()) {
      return status;
    }
    const auto id = NeedNumber(table, "id", kMaxNodes, "1");
    const auto host = Require<std::string>(table, "a [[node]]", "host", "\"127.0.0.1\"");
    for (const Status& status : {id.status(), host.status()}) {
      if (!status.ok()) {
        return status;
      }
    }
    NodeAddress node{.id = static_cast<NodeId>(id.value()), .host = host.value()};
    for (const PortKey& port : kPorts) {
      if (port.needed || table.contains(port.name)) {
        const auto number = NeedNumber(table, port.name, 65535, port.example);
        if (!number.ok()) {
          return number.status();
        }
        node.*port.place = static_cast<std::uint16_t>(number.value());
      }
    }
    if (cluster_.Find(node.id) != nullptr) {
      return ErrorAt(*table.get("id"), "there are two nodes with id " + std::to_string(node.id) +
                                           "; give each node a unique id");
    }
    if (Status status = CheckHost(*table.get("host"), node.host); !status.ok()) {
      return status;
    }
    const Result<std::optional<keys::PublicKey>> key = ReadKey(table, "a [[node]]");
    if (!key.ok()) {
      return key.status();
    }
    node.key = key.value();
    const Result<keys::TlsFiles> tls = ReadTlsFiles(table, "a [[node]]", *this, Folder());
    if (!tls.ok()) {
      return tls.status();
    }
    node.tls = tls->enabled() ? tls.value() : cluster_.default_tls;
    node.tls.client_ca = cluster_.default_tls.client_ca;
    Result<std::vector<std::string>> urls = ReadHttpUrls(table, *this);
    if (!urls.ok()) {
      return urls.status();
    }
    node.http_urls = std::move(urls).value();
    if (Status status = ReadNodeName(table, &node); !status.ok()) {
      return status;
    }
    lines_[node.id] = table.source().begin.line;
    cluster_.nodes.push_back(std::move(node));
    return Status::Ok();
  }

  Status ReadNodeName(const toml::table& table, NodeAddress* node) const {
    if (!table.contains("name")) {
      return Status::Ok();
    }
    const Result<std::string> name = Require<std::string>(table, "a [[node]]", "name", "\"db1\"");
    if (!name.ok()) {
      return name.status();
    }
    node->name = name.value();
    const Status valid = std::ranges::count(cluster_.nodes, node->name, &NodeAddress::name) > 0 &&
                                 !node->name.empty()
                             ? Status::Usage("two nodes have this name; give each its own")
                             : CheckMemberName(node->name, node->id);
    return valid.ok() ? valid : ErrorAt(*table.get("name"), valid.message());
  }

  Status CheckHost(const toml::node& where, const std::string& host) const {
    if (const std::string plain = SuggestBareHost(host); IsValidHost(plain)) {
      return ErrorAt(where, "the host " + Quoted(host) +
                                " is not a plain host name; write host = " + Quoted(plain) +
                                ", without brackets, and the ports in client_port and peer_port");
    }
    if (!IsValidHost(host)) {
      return ErrorAt(where,
                     "the host " + Quoted(host) +
                         " is not an address; write the name or IP address by which the other "
                         "nodes and the clients reach this node");
    }
    return Status::Ok();
  }

  Status ReadKeys() {
    const auto keyless = [](const NodeAddress& node) { return !node.key; };
    const auto without = std::ranges::find_if(cluster_.nodes, keyless);
    if (!cluster_.has_keys()) {
      return CheckWithoutKeys();
    }
    if (without != cluster_.nodes.end()) {
      return ErrorAt(lines_[without->id],
                     "node " + std::to_string(without->id) +
                         " has no key, but other nodes have one; write key = \"…\", "
                         "which `cairn keys show FILE` prints for its key file");
    }
    std::vector<keys::PublicKey> taken;
    for (const NodeAddress& node : cluster_.nodes) {
      if (std::ranges::find(taken, *node.key) != taken.end()) {
        return ErrorAt(lines_[node.id],
                       "node " + std::to_string(node.id) +
                           " has the same key as another node; each needs its own");
      }
      taken.push_back(*node.key);
    }
    if (cluster_.plain_links) {
      if (Status status = CheckOpenHosts(); !status.ok()) {
        return status;
      }
    }
    Result<std::vector<Client>> clients =
        ReadClients(root_, *this, taken, lenient_ || !cluster_.default_tls.client_ca.empty());
    if (!clients.ok()) {
      return clients.status();
    }
    cluster_.clients = std::move(clients).value();
    return Status::Ok();
  }

  Status CheckWithoutKeys() {
    if (const toml::node* clients = root_.get("client"); clients != nullptr) {
      return ErrorAt(*clients,
                     "there are [[client]] tables, but the nodes have no keys; `cairn keys init` "
                     "creates them");
    }
    return CheckOpenHosts();
  }

  /// Links without keys belong on loopback.
  Status CheckOpenHosts() {
    for (const NodeAddress& node : cluster_.nodes) {
      if (!lenient_ && !cluster_.insecure && !IsLoopback(node.host)) {
        return ErrorAt(
            lines_[node.id],
            "the host " + Quoted(node.host) +
                " is not a loopback address, and links without keys are accepted; run `cairn keys "
                "init --config " +
                cluster_.path +
                "`, or write insecure = true in [cluster] if the network is trusted");
      }
    }
    return Status::Ok();
  }

  [[nodiscard]] std::string Folder() const { return fs::path(cluster_.path).parent_path(); }

  /// Over a network HTTP needs keys, because else everybody could read and write, and TLS, because else
  /// tokens could be read on the way.
  Status CheckHttp() {
    for (const NodeAddress& node : cluster_.nodes) {
      const bool open = node.http_port != 0 || (node.etcd_port != 0 && !cluster_.insecure);
      if (open && !lenient_ && !IsLoopback(node.host) && !(node.key && node.tls.enabled())) {
        return ErrorAt(lines_[node.id], DescribeUnprotectedPort(node.id, node.http_port != 0));
      }
    }
    return Status::Ok();
  }

  /// Who asks for clients' certificates must not get ports that serve everybody.
  Status CheckAuthority() {
    if (lenient_ || cluster_.default_tls.client_ca.empty()) {
      return Status::Ok();
    }
    const toml::node& where = *root_["cluster"]["http_client_ca"].node();
    if (!cluster_.has_keys()) {
      return ErrorAt(where,
                     "http_client_ca needs a cluster with keys, because only that has clients; run "
                     "`cairn keys init`, or take the line out");
    }
    for (const NodeAddress& node : cluster_.nodes) {
      if ((node.http_port != 0 || node.etcd_port != 0) && !node.tls.enabled()) {
        return ErrorAt(where,
                       "http_client_ca needs TLS, and node " + std::to_string(node.id) +
                           " has no certificate; write http_cert and http_key, or run `cairn "
                           "keys certs`");
      }
    }
    return Status::Ok();
  }

  Status CheckAddresses() {
    std::map<std::pair<std::string, std::uint16_t>, NodeId> taken;
    for (const NodeAddress& node : cluster_.nodes) {
      for (const PortKey& key : kPorts) {
        const std::uint16_t port = node.*key.place;
        if (port == 0) {
          continue;
        }
        const auto [place, is_new] = taken.insert({{node.host, port}, node.id});
        if (!is_new) {
          const std::string whom = place->second == node.id
                                       ? "node " + std::to_string(node.id) + " uses "
                                       : "nodes " + std::to_string(place->second) + " and " +
                                             std::to_string(node.id) + " both use ";
          return ErrorAt(lines_[node.id], whom + node.host + ":" + std::to_string(port) +
                                              (place->second == node.id ? " twice" : "") +
                                              "; the ports on one host must all differ");
        }
      }
    }
    return Status::Ok();
  }

  const toml::table& root_;
  const bool lenient_;
  Cluster cluster_;
  std::map<NodeId, std::size_t> lines_;
};

Result<std::string> ReadFile(const std::string& path) {
  const system::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  Result<std::string> text = file.valid() ? system::ReadAll(file.get(), kMaxFileBytes + 1)
                                          : Status::Other(std::strerror(errno));
  if (!text.ok()) {
    return Status::Usage("can't read the cluster file " + path + ": " + text.status().message() +
                         "; name another one with --config FILE");
  }
  if (text->size() > kMaxFileBytes) {
    return Status::Usage("the cluster file " + path +
                         " is larger than the limit of 1 MiB; name another one with --config FILE");
  }
  return text;
}

Result<Cluster> Load(const std::string& path, bool lenient) {
  const std::string absolute = Absolute(path);
  const Result<std::string> text = ReadFile(absolute);
  if (!text.ok()) {
    return text.status();
  }
  const Result<toml::table> root = ParseToml(text.value(), absolute);
  if (!root.ok()) {
    return root.status();
  }
  return FileReader(root.value(), absolute, text.value(), lenient).Read();
}

}  // namespace

Result<Cluster> LoadCluster(const std::string& path) { return Load(path, false); }
Result<Cluster> LoadClusterToGiveKeys(const std::string& path) { return Load(path, true); }

}  // namespace cairn::config

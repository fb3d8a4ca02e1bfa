#include "config/add_entry.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>

#include "base/common/return_if_error.h"
#include "base/keys/key.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "config/clients.h"
#include "config/cluster_editor.h"
#include "config/host.h"
#include "config/init_keys.h"
#include "config/members_file.h"
#include "config/table_reader.h"

namespace cairn::config {
namespace {

Result<std::string> PlanNodeKey(const Cluster& file, const std::string& name,
                                const std::string& setting, const std::string& value,
                                ClusterEditor* editor) {
  const auto id = static_cast<NodeId>(name.back() - '0');
  if (setting != "key") {
    return Status::Usage(name + " is the name of a node; choose another name for the client");
  }
  if (file.Find(id) == nullptr) {
    return Status::Usage(file.path + " has no node " + std::to_string(id) + "; `cairn member add " +
                         std::to_string(id) + " --host HOST` adds the node and creates its key");
  }
  const Status status = editor->SetInNode(id, setting, value);
  return status.ok() ? Result<std::string>("Replaced the key of node " + std::to_string(id))
                     : status;
}

Result<std::string> PlanClientCredential(const Cluster& file, const std::string& name,
                                         const std::string& role, const std::string& prefix_lines,
                                         const std::string& setting, const std::string& value,
                                         ClusterEditor* editor) {
  const auto client =
      std::ranges::find(file.clients, name, [](const Client& each) { return each.caller.name; });
  if (client == file.clients.end()) {
    editor->Append("\n" + FormatNewClient(name, role, prefix_lines + TomlLine(setting, value)));
    return "Added the new " + (role.empty() ? "writer" : role) + " " + Quoted(name);
  }
  const std::string current_role(api::NameOf(client->caller.role));
  CAIRN_RETURN_IF_ERROR(CheckSameRights(file, client->caller, role, prefix_lines));
  if (setting == "key" && client->key != PlaceholderKey(name)) {
    return Status::Usage("client " + Quoted(name) + " already has a key in " + file.path +
                         "; choose another name, or delete its table first");
  }
  const Status status = editor->SetInClient(name, setting, value);
  const char* const change = setting == "key"                     ? "Added a key for "
                             : client->caller.token_hash.IsZero() ? "Added a token for "
                                                                  : "Replaced the token of ";
  return status.ok() ? Result<std::string>(change + ("the " + current_role) + " " + Quoted(name))
                     : status;
}

/// Increments each port of the node until no other node on the same host uses it.
void AvoidPortsInUse(const Cluster& file, NodeAddress* node) {
  std::set<std::uint16_t> used;
  for (const NodeAddress& other : file.nodes) {
    if (text::Lower(other.host) == text::Lower(node->host)) {
      used.insert({other.client_port, other.peer_port, other.http_port, other.etcd_port});
    }
  }
  for (std::uint16_t* const port :
       {&node->client_port, &node->peer_port, &node->http_port, &node->etcd_port}) {
    while (*port != 0 && !used.insert(*port).second) {
      ++*port;
    }
  }
}

Result<PlannedEntry> LoadOrCreateNodeKey(const Cluster& file, NodeAddress node) {
  const std::filesystem::path path = NodeKeyPath(file, node.id);
  std::error_code error;
  if (std::filesystem::exists(std::filesystem::symlink_status(path, error))) {
    const Result<keys::KeyFile> key = keys::LoadKeyFile(path);
    CAIRN_RETURN_IF_ERROR(key.status());
    if (file.Find(node.id) != nullptr && node.key != key->link.public_key) {
      return Status::Usage(path.string() + " is not the key that " + file.path +
                           " has for this node; put the node's present key there, or delete that "
                           "key file to create a new key");
    }
    node.key = key->link.public_key;
    return PlannedEntry{std::move(node), false};
  }
  (void)::mkdir(path.parent_path().c_str(), 0700);  // SaveKeyFile reports a failure.
  system::SyncParentDirectory(path.parent_path());
  const keys::KeyFile key = keys::NewKeyFile("node" + std::to_string(node.id));
  node.key = key.link.public_key;
  const Status saved = keys::SaveKeyFile(path, key);
  return saved.ok() ? Result<PlannedEntry>({std::move(node), true}) : saved;
}

}  // namespace

Result<std::string> WriteCredential(const std::string& cluster_file, const std::string& name,
                                    const std::string& role, const std::string& prefix_lines,
                                    const std::string& setting, const std::string& value) {
  const system::FileDescriptor lock = LockClusterFile(cluster_file);
  const Result<Cluster> file = LoadClusterWithKeys(cluster_file);
  ClusterEditor editor;
  CAIRN_RETURN_IF_ERROR(file.ok() ? editor.Open(file->path) : file.status());
  const Result<std::string> change =
      IsNodeName(name)
          ? PlanNodeKey(file.value(), name, setting, value, &editor)
          : PlanClientCredential(file.value(), name, role, prefix_lines, setting, value, &editor);
  const Status status = change.ok() ? editor.Save() : change.status();
  return status.ok() ? Result<std::string>(change.value() + " in " + file->path + ".") : status;
}

Status CheckClientTable(const std::string& table) {
  const std::string source = "the new [[client]] table";
  const Result<toml::table> root = ParseToml(table, source);
  CAIRN_RETURN_IF_ERROR(root.status());
  return ReadClients(root.value(), TableReader(source, table), {}, /*has_authority=*/false)
      .status();
}

std::string NodeKeyPath(const Cluster& file, NodeId id) {
  return std::filesystem::path(file.path).parent_path() / "keys" /
         ("node" + std::to_string(id) + ".key");
}

Result<PlannedEntry> PlanNodeEntry(const Cluster& file, NodeId id, const WantedEntry& wanted) {
  const std::string& host = wanted.host;
  if (!IsValidHost(host) || host.starts_with('-') || !SuggestBareHost(host).empty()) {
    return Status::Usage(text::Quote(host) +
                         " is not a host; write the name or IP address by which the other nodes "
                         "reach it, without brackets or port");
  }
  if (!file.has_keys() && !file.insecure && !IsLoopback(host)) {
    return Status::Usage(
        "a cluster without keys runs only on loopback addresses; run `cairn keys "
        "init` before you add " +
        text::Quote(host));
  }
  const NodeAddress* const listed = file.Find(id);
  NodeAddress node = listed != nullptr ? *listed : file.nodes.front();
  node.id = id;
  node.host = host;
  if (listed == nullptr) {
    node.tls = {};
    node.http_urls = {};
    node.name = {};
    if (const MemberAddress* const reserved = wanted.reserved) {
      node.client_port = reserved->client_port;
      node.peer_port = reserved->peer_port;
    }
    AvoidPortsInUse(file, &node);
  }
  if (!wanted.name.empty()) {
    CAIRN_RETURN_IF_ERROR(CheckMemberName(wanted.name, id));
    node.name = wanted.name;
  }
  for (const NodeAddress& other : file.nodes) {
    if (other.id != id && IsLoopback(other.host) != IsLoopback(host) && !file.insecure) {
      return Status::Usage("node " + std::to_string(other.id) + " at " + other.host +
                           " and a node at " + host +
                           " can't reach each other, because only one is a loopback address");
    }
  }
  if (wanted.key) {
    node.key = wanted.key;
    return file.has_keys() ? Result<PlannedEntry>({std::move(node), false})
                           : Status::Usage("the cluster has no keys; leave --public-key out");
  }
  return file.has_keys() ? LoadOrCreateNodeKey(file, std::move(node))
                         : PlannedEntry{std::move(node), false};
}

Status WriteNodeEntry(const std::string& cluster_file, const NodeAddress& node,
                      const std::string& cluster_key) {
  const system::FileDescriptor lock = LockClusterFile(cluster_file);
  const Result<Cluster> file = LoadClusterToGiveKeys(cluster_file);
  CAIRN_RETURN_IF_ERROR(file.status());
  ClusterEditor editor;
  CAIRN_RETURN_IF_ERROR(editor.Open(file->path));
  CAIRN_RETURN_IF_ERROR(editor.SetInCluster("key", cluster_key));
  if (file->Find(node.id) == nullptr) {
    editor.Append(FormatNode(node, file.value()));
  } else {
    CAIRN_RETURN_IF_ERROR(editor.SetInNode(node.id, "host", node.host));
    if (!node.name.empty()) {
      CAIRN_RETURN_IF_ERROR(editor.SetInNode(node.id, "name", node.name));
    }
    if (node.key) {
      CAIRN_RETURN_IF_ERROR(editor.SetInNode(node.id, "key", node.key->ToBase64()));
    }
  }
  return editor.Save();
}

}  // namespace cairn::config

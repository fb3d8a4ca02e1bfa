#include "config/init_keys.h"

#include <unistd.h>

#include <filesystem>
#include <regex>
#include <system_error>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/keys/key_file.h"
#include "base/system/file.h"
#include "base/text/lines.h"
#include "config/cluster.h"
#include "config/file_edit.h"
#include "config/members_file.h"

namespace cairn::config {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxRegexLineBytes = 200;

/// Inserts `key = "…"` below each node's id. Returns an empty string if an id is not found.
std::string InsertNodeKeys(const std::string& text, const std::map<NodeId, keys::PublicKey>& keys) {
  static const std::regex table(R"(^\s*\[.*)");
  static const std::regex node_table(R"(^\s*\[\[\s*node\s*\]\].*)");
  static const std::regex id_line(R"(^\s*id\s*=\s*["']?\s*(\d+)\s*["']?\s*(#.*)?$)");
  text::LineReader reader(text);
  std::string result;
  std::size_t inserted = 0;
  bool in_node = false;
  while (const std::optional<text::Line> next = reader.Next()) {
    result.append(next->text).push_back('\n');
    // Truncate the line, because std::regex uses stack space for each character.
    const std::string line(text::Trim(next->text).substr(0, kMaxRegexLineBytes));
    if (std::regex_match(line, table)) {
      in_node = std::regex_match(line, node_table);
    }
    std::smatch id;
    if (in_node && std::regex_match(line, id, id_line)) {
      const auto key = keys.find(static_cast<NodeId>(std::stoul(id[1].str())));
      if (key != keys.end()) {
        result += "key = \"" + key->second.ToBase64() + "\"\n";
        ++inserted;
      }
    }
  }
  return inserted == keys.size() ? result : "";
}

}  // namespace

Result<Cluster> LoadClusterWithKeys(const std::string& cluster_file) {
  Result<Cluster> cluster = LoadClusterToGiveKeys(cluster_file);
  if (cluster.ok() && !cluster->has_keys()) {
    return Status::Usage(cluster->path +
                         " has no keys, and without them a cluster knows no clients; run `cairn "
                         "keys init` first");
  }
  return cluster;
}

Result<CreatedKeyFiles> InitKeys(const std::string& cluster_file) {
  std::error_code error;
  const fs::path target = fs::canonical(cluster_file, error);  // Preserves a symbolic link.
  const Result<Cluster> cluster = LoadClusterToGiveKeys(error ? cluster_file : target.string());
  CAIRN_RETURN_IF_ERROR(cluster.status());
  if (cluster->has_keys()) {
    return Status::Usage(cluster->path +
                         " has keys already; `cairn keys new NAME` makes one for another client");
  }
  const fs::path folder = fs::path(cluster->path).parent_path() / "keys";
  CreatedKeyFiles created;
  created.old_file = cluster->path + ".without-keys";
  std::map<NodeId, keys::PublicKey> public_keys;
  std::vector<std::pair<std::string, keys::KeyFile>> files;
  for (const NodeAddress& node : cluster->nodes) {
    const std::string name = "node" + std::to_string(node.id);
    files.emplace_back((folder / (name + ".key")).string(), keys::NewKeyFile(name));
    created.nodes[node.id] = files.back().first;
    public_keys[node.id] = files.back().second.link.public_key;
  }
  created.client = (folder / "client.key").string();
  files.emplace_back(created.client, keys::NewKeyFile("admin"));

  for (const std::string& path : {created.old_file, created.client}) {
    if (fs::exists(path, error)) {
      return Status::Usage(path + " is left over from an earlier run; move it away first");
    }
  }
  const Result<std::string> text = ReadTextFile(cluster->path);
  CAIRN_RETURN_IF_ERROR(text.status());
  const std::string with_keys = InsertNodeKeys(text.value(), public_keys);
  if (with_keys.empty()) {
    return Status::Usage(cluster->path +
                         " must have a table [[node]] for each node, with id = N on a line of its "
                         "own");
  }
  fs::create_directory(folder, error);
  fs::permissions(folder, fs::perms::owner_all, error);
  system::SyncParentDirectory(folder);
  std::size_t saved = 0;
  Status status = Status::Ok();
  for (; saved < files.size() && status.ok(); ++saved) {
    status = keys::SaveKeyFile(files[saved].first, files[saved].second);
  }
  if (status.ok()) {
    status = ReplaceClusterFile(
        cluster->path,
        with_keys + "\n# Who may connect, besides the nodes.\n" +
            FormatNewClient("admin", "admin",
                            TomlLine("key", files.back().second.link.public_key.ToBase64())),
        created.old_file);
  } else {
    --saved;  // The last file was not written.
  }
  if (!status.ok()) {
    for (std::size_t i = 0; i < saved; ++i) {
      ::unlink(files[i].first.c_str());
    }
    return status;
  }
  return created;
}

}  // namespace cairn::config

#include "config/own_key.h"

#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/keys/credential.h"
#include "base/system/home.h"
#include "base/system/setting.h"

namespace cairn::config {
namespace {

namespace fs = std::filesystem;

std::string GetEnvOrEmpty(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string DefaultKeyPath(const Cluster& cluster, const std::string& name) {
  return (fs::path(cluster.path).parent_path() / "keys" / name).string();
}

Result<Cluster> WithKeyFile(Cluster cluster, const std::string& path) {
  const Result<std::string> expanded = system::ExpandHome(path);
  CAIRN_RETURN_IF_ERROR(expanded.status());
  Result<keys::KeyFile> keys = keys::LoadKeyFile(expanded.value());
  CAIRN_RETURN_IF_ERROR(keys.status());
  cluster.own = std::make_shared<const keys::KeyFile>(std::move(keys).value());
  return cluster;
}

std::string UserKeyPath() {
  const std::string config = GetEnvOrEmpty("XDG_CONFIG_HOME");
  if (!config.empty() && config.front() == '/') {
    return config + "/cairn/client.key";
  }
  const std::string home = GetEnvOrEmpty("HOME");
  return home.empty() ? "" : home + "/.config/cairn/client.key";
}

}  // namespace

Result<Cluster> WithNodeKey(Cluster cluster, NodeId node, const std::string& flag) {
  const Result<std::string> chosen = system::ReadSetting(flag, "CAIRN_KEY");
  CAIRN_RETURN_IF_ERROR(chosen.status());
  if (!cluster.has_keys()) {
    return cluster;
  }
  const Result<std::string> readable = keys::PathOrCredential(
      chosen->empty() ? DefaultKeyPath(cluster, "node" + std::to_string(node) + ".key")
                      : chosen.value(),
      keys::kNodeCredential);
  CAIRN_RETURN_IF_ERROR(readable.status());
  const std::string& path = readable.value();
  Result<Cluster> loaded = WithKeyFile(std::move(cluster), path);
  CAIRN_RETURN_IF_ERROR(loaded.status());
  const NodeAddress* address = loaded->Find(node);
  const keys::PublicKey& key = loaded->own->link.public_key;
  return address != nullptr && address->key == key
             ? std::move(loaded)
             : Status::Usage("the key in " + path + " is not that of node " + std::to_string(node) +
                             " in " + loaded->path +
                             "; name its key file with --key, or write key = \"" + key.ToBase64() +
                             "\" there, on every machine");
}

Result<Cluster> WithClientKey(Cluster cluster, const std::string& flag) {
  const Result<std::string> chosen = system::ReadSetting(flag, "CAIRN_KEY");
  CAIRN_RETURN_IF_ERROR(chosen.status());
  if (!cluster.has_keys()) {
    return cluster;
  }
  if (!chosen->empty()) {
    const Result<std::string> readable =
        keys::PathOrCredential(chosen.value(), keys::kClientCredential);
    return readable.ok() ? WithKeyFile(std::move(cluster), readable.value()) : readable.status();
  }
  const std::string beside = DefaultKeyPath(cluster, "client.key");
  for (const std::string& path : {beside, UserKeyPath()}) {
    std::error_code error;
    if (!path.empty() && fs::exists(fs::symlink_status(path, error))) {
      return WithKeyFile(std::move(cluster), path);
    }
  }
  return Status::Usage("this cluster requires a key, and this client has none: there is no " +
                       beside + " and no " + UserKeyPath() +
                       "; `cairn keys new NAME` creates a key, and --key FILE names another file");
}

}  // namespace cairn::config

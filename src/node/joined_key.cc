#include "node/joined_key.h"

#include <fmt/format.h>

#include "base/common/printable.h"
#include "storage/files/files.h"

namespace cairn::node {
namespace {

constexpr const char* kJoinedKeyFile = "joined-key";
constexpr std::size_t kMaxJoinedKeyFileBytes = 4096;

}  // namespace

Status SaveJoinedKey(const storage::DataDirectory& directory, const std::string& key) {
  return storage::ReplaceFile(directory.Sub(kJoinedKeyFile), key + "\n");
}

Status DeleteJoinedKey(const storage::DataDirectory& directory) {
  return storage::DeleteDurably(directory.Sub(kJoinedKeyFile));
}

Status ConfirmJoinedKey(const storage::DataDirectory& directory, const std::string& chain_key) {
  if (chain_key.empty()) {
    return Status::Ok();
  }
  const Result<std::string> text =
      storage::ReadSmallFile(directory.Sub(kJoinedKeyFile), kMaxJoinedKeyFileBytes);
  if (!text.ok()) {
    return text.status().code() == Code::kNotFound ? Status::Ok() : text.status();
  }
  const std::string saved = text.value().substr(0, text.value().find('\n'));
  if (saved == chain_key) {
    return DeleteJoinedKey(directory);
  }
  return Status::Integrity(fmt::format(
      "node {0} joined by the cluster key {1}, and the chain that it got has the key {2}: it does "
      "not serve or vote on that chain. Nothing was deleted. Compare the key and the addresses in "
      "the cluster file with those of your cluster, move the directory away with `mv -T {3} "
      "{3}.unused`, and start this node again",
      directory.identity().node, Printable(saved, 80), chain_key, directory.path()));
}

}  // namespace cairn::node

#include "node/joined_key.h"

#include <fmt/format.h>

#include "base/common/printable.h"
#include "storage/files/files.h"

namespace cairn::node {
namespace {

constexpr const char* kJoinedKeyFile = "joined-key";
constexpr std::size_t kLongestJoinedKeyFile = 4096;

}  // namespace

Status NoteJoinedKey(const storage::DataDirectory& directory, const std::string& key) {
  return storage::ReplaceFile(directory.Sub(kJoinedKeyFile), key + "\n");
}

Status ForgetJoinedKey(const storage::DataDirectory& directory) {
  return storage::DeleteDurably(directory.Sub(kJoinedKeyFile));
}

Status ConfirmJoinedKey(const storage::DataDirectory& directory, const std::string& of_chain) {
  if (of_chain.empty()) {
    return Status::Ok();
  }
  const Result<std::string> text =
      storage::ReadSmallFile(directory.Sub(kJoinedKeyFile), kLongestJoinedKeyFile);
  if (!text.ok()) {
    return text.status().code() == Code::kNotFound ? Status::Ok() : text.status();
  }
  const std::string noted = text.value().substr(0, text.value().find('\n'));
  if (noted == of_chain) {
    return ForgetJoinedKey(directory);
  }
  return Status::Integrity(fmt::format(
      "node {0} joined by the cluster key {1}, and the chain that it got has the key {2}: it does "
      "not serve or vote on that chain. Nothing was deleted. Compare the key and the addresses in "
      "the cluster file with those of your cluster, move the directory away with `mv -T {3} "
      "{3}.unused`, and start this node again",
      directory.identity().node, Printable(noted, 80), of_chain, directory.path()));
}

}  // namespace cairn::node

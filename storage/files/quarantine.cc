#include "storage/files/quarantine.h"

#include "base/common/return_if_error.h"
#include "storage/files/files.h"

namespace cairn::storage {
namespace {

Result<std::string> NextQuarantinePath(const std::string& directory, const std::string& name) {
  const std::string quarantine = directory + "/quarantine";
  CAIRN_RETURN_IF_ERROR(MakeDirectories(quarantine));
  for (int number = 1;; ++number) {
    std::string path = quarantine + "/" + name + "-" + std::to_string(number);
    const Result<bool> taken = Exists(path);
    CAIRN_RETURN_IF_ERROR(taken.status());
    if (!taken.value()) {
      return path;
    }
  }
}

}  // namespace

Result<std::string> MoveToQuarantine(const std::string& directory, const std::string& name,
                                     const std::string& new_name) {
  const std::string absolute = AbsolutePath(directory);
  const Result<std::string> to = NextQuarantinePath(absolute, new_name.empty() ? name : new_name);
  CAIRN_RETURN_IF_ERROR(to.status());
  const Status moved = MoveDurably(absolute + "/" + name, to.value());
  return moved.ok() ? to : Result<std::string>(moved);
}

Result<std::string> WriteToQuarantine(const std::string& directory, const std::string& name,
                                      const std::string& bytes) {
  const Result<std::string> to = NextQuarantinePath(AbsolutePath(directory), name);
  CAIRN_RETURN_IF_ERROR(to.status());
  const Status written = ReplaceFile(to.value(), bytes);
  return written.ok() ? to : Result<std::string>(written);
}

}  // namespace cairn::storage

#include "cli/offline/verify_files.h"

#include <utility>

#include "base/common/return_if_error.h"
#include "storage/directory/signing_seed.h"
#include "storage/files/files.h"
#include "storage/ledger/ledger_fragments.h"
#include "storage/ledger/salvage_mark.h"

namespace cairn::offline {

Result<std::unique_ptr<storage::State>> OpenDerived(const storage::DataDirectory& directory,
                                                    const std::string& name) {
  auto table = storage::State::Open(directory.path(), {.read_only = true, .name = name});
  if (table.status().code() == Code::kNotFound) {
    const auto tables = storage::ListFiles(directory.Sub(name), ".sst");
    if (tables.ok() && !tables->empty()) {
      return Status::Integrity(
          "the file " + directory.Sub(name) +
          "/CURRENT is missing. Move its directory away and start the node, which "
          "rebuilds it from the chain.");
    }
  }
  const Status verified = table.ok() ? table.value()->VerifyFiles() : table.status();
  return verified.ok() ? std::move(table) : verified;
}

Status VerifyOtherFiles(const storage::DataDirectory& directory) {
  CAIRN_RETURN_IF_ERROR(storage::CheckSigningSeed(directory));
  CAIRN_RETURN_IF_ERROR(storage::VerifyTables(directory.Sub("ledger")));
  if (Status index = OpenDerived(directory, "versions").status();
      !index.ok() && index.code() != Code::kNotFound) {
    return index;
  }
  const std::string path = directory.Sub(storage::kSalvageMark);
  const auto mark = storage::ReadSmallFile(path, storage::kMaxSalvageReasonBytes);
  if (mark.ok()) {
    return Status::Integrity("its node has found damage, which " + path +
                             " names. Start the node, which salvages its ledger.");
  }
  return mark.status().code() == Code::kNotFound ? Status::Ok() : mark.status();
}

}  // namespace cairn::offline

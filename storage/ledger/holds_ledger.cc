// Implements HoldsLedger (ledger.h), which looks only at file names.

#include <algorithm>

#include "storage/files/files.h"
#include "storage/ledger/ledger.h"

namespace cairn::storage {

Result<bool> HoldsLedger(const std::string& directory) {
  for (const char* const name : {"/guard", "/ledger.salvaged"}) {
    Result<bool> exists = Exists(directory + name);
    if (!exists.ok() || exists.value()) {
      return exists;
    }
  }
  // RocksDB's first files, up to CURRENT, hold no data. If there is no log and no table, the ledger
  // either never held data or was deleted.
  const Result<std::vector<std::string>> names = ListNames(directory + "/ledger");
  if (!names.ok()) {
    return names.status().code() == Code::kNotFound ? Result<bool>(false) : names.status();
  }
  return std::ranges::any_of(names.value(), [](const std::string& name) {
    return name.ends_with(".log") || name.ends_with(".sst");
  });
}

}  // namespace cairn::storage

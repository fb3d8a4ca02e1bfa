// Whether a directory holds a ledger (ledger.h), told by the names of its files alone.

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
  // RocksDB's first files, up to CURRENT, hold no data. Without a log or a table besides them, the
  // ledger never held data, or it was deleted.
  const Result<std::vector<std::string>> names = ListNames(directory + "/ledger");
  if (!names.ok()) {
    return names.status().code() == Code::kNotFound ? Result<bool>(false) : names.status();
  }
  return std::ranges::any_of(names.value(), [](const std::string& name) {
    return name.ends_with(".log") || name.ends_with(".sst");
  });
}

}  // namespace cairn::storage

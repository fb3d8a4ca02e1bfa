#pragma once
// Merged reads over the state's three layers (state.h): active overlay, frozen overlay, RocksDB.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rocksdb/db.h"
#include "storage/state/state_overlay.h"
#include "storage/state/tallies.h"

namespace cairn::storage {

struct StateLayers {
  const Overlay* active = nullptr;
  const Overlay* frozen = nullptr;                ///< May be null.
  Overlay::Mark mark = Overlay::Cursor::kLatest;  ///< The active overlay is read at this mark.
  const rocksdb::Snapshot* snapshot = nullptr;    ///< Null means RocksDB's current data.
  /// The tallies of `snapshot`, or null. They may include the frozen overlay or not, because a scan
  /// ignores each tally whose range contains a key of an overlay.
  const Tallies* tallies = nullptr;
  /// The results of Overlay::Sorted. A scan on another thread than the state's must set them.
  const std::vector<const Overlay::Entry*>* sorted_active = nullptr;
  const std::vector<const Overlay::Entry*>* sorted_frozen = nullptr;
};

[[nodiscard]] std::optional<std::string> CopyOptionalValue(std::optional<std::string_view> value);
/// Returns a key's value, given its record in RocksDB and its overlay entries, which may be null.
[[nodiscard]] std::optional<std::string> MergeLayers(std::optional<std::string_view> stored,
                                                     const Overlay::Entry* frozen,
                                                     const Overlay::Entry* active);
/// Implements kv::TableView::ScanSome, and sets `resume_key` if the scan stops early. Calls
/// `how.take` only if `layers` has tallies. Returns RocksDB's error, if any.
[[nodiscard]] rocksdb::Status ScanLayers(rocksdb::DB* db, const StateLayers& layers,
                                         std::string_view from, std::string_view to,
                                         const kv::TableView::Visit& visit,
                                         const kv::TableView::Some& how, std::string* resume_key);

}  // namespace cairn::storage

#pragma once
// The three layers of the state (state.h), read as one.

#include <optional>
#include <string>
#include <string_view>

#include "rocksdb/db.h"
#include "storage/state/state_overlay.h"
#include "storage/state/tallies.h"

namespace cairn::storage {

struct StateLayers {
  const Overlay* active = nullptr;
  const Overlay* frozen = nullptr;                 ///< Null: there is none.
  Overlay::Mark mark = Overlay::Cursor::kPresent;  ///< Of the active overlay.
  const rocksdb::Snapshot* written = nullptr;      ///< Null: what RocksDB has now.
  /// Of `written`, with or without the frozen overlay: no tally is used across a key of an overlay.
  const Tallies* tallies = nullptr;
};

[[nodiscard]] std::optional<std::string> TextOf(std::optional<std::string_view> value);
/// What a key has when the entries of the overlays (null: none) lie on top of its record in RocksDB.
[[nodiscard]] std::optional<std::string> Merged(std::optional<std::string_view> written,
                                                const Overlay::Entry* frozen,
                                                const Overlay::Entry* active);
/// As kv::TableView::ScanSome, of heads; `take` gets nothing without tallies. Sets `rest` if it gives up. Returns an
/// error of RocksDB.
[[nodiscard]] rocksdb::Status ScanLayers(rocksdb::DB* db, const StateLayers& layers,
                                         std::string_view from, std::string_view to,
                                         const kv::TableView::Visit& visit,
                                         const kv::TableView::Some& how, std::string* rest);

}  // namespace cairn::storage

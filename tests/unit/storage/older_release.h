#pragma once
// Rewrites the directory of a stopped node as an older release would have left it. tests/upgrade has a
// directory that the real release wrote.

#include <xxhash.h>

#include <map>
#include <string>
#include <vector>

#include "core/chain/block_format.h"
#include "core/kv/store.h"
#include "core/kv/table_rows.h"
#include "storage/ledger/block_files.h"
#include "storage/state/state.h"
#include "tests/unit/storage/ledger_editor.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {

/// Moves the blocks of these slots from RocksDB to a new block file.
inline void MoveToBlockFile(const std::string& directory, std::uint32_t file,
                            const std::vector<Slot>& slots) {
  LedgerEditor editor(directory);
  std::string content;
  for (const Slot slot : slots) {
    const std::string encoded = editor.Get(BlockKey(slot)).substr(1);
    Writer location;
    location.U8(kLocationVersion).Raw(encoded.substr(0, chain::kHeaderBytes));
    location.U32(file).U64(content.size()).U32(static_cast<std::uint32_t>(encoded.size()));
    editor.Put(BlockKey(slot), location.bytes());
    content += encoded;
  }
  editor.Compact();
  WriteFile(BlockFilePath(directory + "/ledger", file), content);
}

/// Gives the state format 5, and replaces each value of `least_bytes` or more by its location.
inline void PlaceValues(const std::string& directory, std::size_t least_bytes) {
  const std::unique_ptr<State> state = State::Open(directory, {}).value();
  std::map<std::string, std::string> rows = {{"a", state->Get("a").value()}};
  rows["a"].front() = kv::kTableVersionWithPlacedValues;
  kv::ScanEntries(*state, "", "", [&](const kv::EntryView& entry) {
    std::string_view value;
    kv::RecordHead head = kv::DecodeRecord(entry.record, &value);
    if (value.size() >= least_bytes) {
      head.placed = true;
      Writer location;
      location.U32(static_cast<std::uint32_t>(value.size())).U32(0);
      location.U64(XXH3_64bits(value.data(), value.size()));
      kv::EncodeRecord(head, location.bytes(), &rows[kv::kEntryPrefix + std::string(entry.key)]);
    }
    return true;
  });
  for (const auto& [key, row] : rows) {
    state->Put(key, row);
  }
  CAIRN_CHECK(state->Flush().ok(), "the test can write its state");
}

}  // namespace cairn::storage

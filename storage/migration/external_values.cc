#include "storage/migration/external_values.h"

#include "base/common/coding.h"
#include "core/kv/record.h"
#include "core/kv/store.h"
#include "core/kv/table_rows.h"
#include "storage/state/separate_values.h"

namespace cairn::storage {

std::uint64_t ExternalValueBytes(const kv::Table& state, const std::function<void()>& on_record) {
  std::uint64_t bytes = 0;
  if (state.Get(kv::kPositionRow).value_or("").starts_with(kv::kTableVersionWithPlacedValues)) {
    kv::ScanEntries(state, "", "", [&](const kv::EntryView& entry) {
      std::string_view location;
      bytes += kv::DecodeRecord(entry.record, &location).placed ? Reader(location).U32() : 0;
      on_record();
      return true;
    });
  }
  return bytes;
}

bool IsExternalFormOf(std::string_view stored, std::string_view inline_record) {
  std::string_view value;
  kv::RecordHead head = kv::DecodeRecord(inline_record, &value);
  head.placed = true;
  const kv::EncodedRecordHead expected(head);
  if (!stored.starts_with(expected.view())) {
    return false;
  }
  Reader location(stored.substr(expected.view().size()));
  const std::uint32_t length = location.U32();
  location.U32();  // offset
  return length == value.size() && location.U64() == ValueChecksum(value) && location.AtEnd();
}

}  // namespace cairn::storage

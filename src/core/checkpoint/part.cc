#include "core/checkpoint/part.h"

#include <string>

#include "base/common/limits.h"
#include "core/chain/sha256.h"

namespace cairn::checkpoint {

// A row has at most 45 bytes of lengths, flag and digest, and at least one byte of payload.
static_assert(kMaxPartBytes >= kFullPartBytes * 46 + kMaxRowBytes);
static_assert(kMaxRowBytes >= kMaxRowKeyBytes + kMaxEncodedBlockBytes);
static_assert(kMaxRowKeyBytes > kMaxKeyBytes + 9);

bool IsWellFormed(const Row& row) {
  return !row.key.empty() && row.key.size() <= kMaxRowKeyBytes && row.bytes() <= kMaxRowBytes &&
         (!row.erased ||
          (!row.value.empty() && row.value.find_first_not_of('\0') == std::string_view::npos));
}

void AppendRow(const Row& row, Writer* part) {
  part->String(row.key).String(row.head).String(row.value).U8(row.erased ? 1 : 0);
  if (row.erased) {
    part->Digest(*row.erased);
  }
}

void AppendHashInput(const Row& row, Writer* hash_input) {
  hash_input->String(row.key).String(row.head).U32(static_cast<std::uint32_t>(row.value.size()));
  if (!row.value.empty()) {
    hash_input->Digest(row.erased ? *row.erased : chain::Sha256(row.value));
  }
}

std::optional<Row> DecodeRow(Reader* part) {
  Row row;
  row.key = part->String();
  row.head = part->String();
  row.value = part->String();
  const std::uint8_t erased = part->U8();
  if (erased == 1) {
    row.erased = part->Digest();
  }
  if (!part->ok() || erased > 1 || !IsWellFormed(row)) {
    return std::nullopt;
  }
  return row;
}

Result<std::vector<Row>> ParsePart(std::string_view part) {
  std::vector<Row> rows;
  const auto corrupt = [&rows](std::string_view how) {
    return Status::Integrity("row " + std::to_string(rows.size()) + " " + std::string(how));
  };
  Reader r(part);
  std::size_t payload_bytes = 0;
  do {
    if (payload_bytes >= kFullPartBytes) {
      return corrupt("follows the row that fills the part");
    }
    const std::optional<Row> row = DecodeRow(&r);
    if (!row) {
      return corrupt("is cut off or malformed");
    }
    if (!rows.empty() && row->key <= rows.back().key) {
      return corrupt("is out of order");
    }
    payload_bytes += row->bytes();
    rows.push_back(*row);
  } while (!r.AtEnd());
  return rows;
}

Hash ComputePartHash(const std::vector<Row>& rows) {
  Writer hash_input;
  for (const Row& row : rows) {
    AppendHashInput(row, &hash_input);
  }
  return chain::Sha256(hash_input.bytes());
}

}  // namespace cairn::checkpoint

#pragma once
// Encodes sorted rows as a checkpoint file (index.h), buffering only one part and the index.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/common/coding.h"
#include "base/common/status.h"
#include "core/checkpoint/index.h"
#include "core/checkpoint/part.h"

namespace cairn::checkpoint {

/// Receives the next bytes of a file. An error aborts the write and is passed on unchanged.
using Sink = std::function<Status(std::string_view bytes)>;

class FileWriter {
 public:
  FileWriter(ClusterVersion version, Slot slot, Sink sink);

  /// Appends a row. Returns kOther if it is malformed or its key is not above the previous key.
  /// After an error, every call returns that error.
  Status Add(const Row& row);
  /// Writes the last part, index and footer. Returns kOther if there are no rows. Call only once.
  Result<IndexPtr> Finish();

 private:
  Status FlushPart();

  ClusterVersion version_;
  Slot slot_;
  Sink sink_;
  Status status_;
  std::string last_key_;
  Writer part_;
  Writer hash_input_;
  std::size_t payload_bytes_ = 0;  // keys, heads and values of part_
  std::uint32_t part_count_ = 0;
  Writer index_entries_;
  Writer lengths_;
};

}  // namespace cairn::checkpoint

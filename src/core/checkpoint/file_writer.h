#pragma once
// Turns rows into the bytes of a checkpoint file (index.h). It keeps one part and the index in memory.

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

/// Takes the next bytes of a file. An error ends the writing, and is returned as it is.
using Sink = std::function<Status(std::string_view bytes)>;

class FileWriter {
 public:
  FileWriter(ClusterVersion version, Slot slot, Sink sink);

  /// Other if the row is not well-formed, or its key is not above the last one. After an error every
  /// call returns that error.
  Status Add(const Row& row);
  /// Writes the last part and the index. Other if there is no row. Requires: it is called once.
  Result<IndexPtr> Finish();

 private:
  Status EndPart();

  ClusterVersion version_;
  Slot slot_;
  Sink sink_;
  Status status_;
  std::string last_key_;
  Writer part_;
  Writer hashed_;
  std::size_t filled_ = 0;  // keys, heads and values of part_
  std::uint32_t parts_ = 0;
  Writer entries_;
  Writer lengths_;
};

}  // namespace cairn::checkpoint

#pragma once
// Lets `cairn batch` read the lines of `cairn export`: each key becomes a put with its value and lease.

#include <cstdint>

#include "common/status.h"
#include "text/json.h"

namespace cairn::cli {

class ExportReader {
 public:
  enum class Kind : std::uint8_t {
    kOther,    ///< The line is not from an export.
    kKey,      ///< The line was a key, and is now a put as `cairn txn` takes it.
    kSkipped,  ///< The first line, a lease, or the last line.
  };

  /// Classifies a line, and rewrites it if it is a key. Returns kUsage if the line begins an export
  /// of a newer format, or if the previous export has not ended.
  [[nodiscard]] Result<Kind> Translate(text::Json* line);
  /// Returns kUsage if an export has begun and its last line is missing.
  [[nodiscard]] Status CheckComplete() const;

 private:
  bool is_open_ = false;
};

}  // namespace cairn::cli

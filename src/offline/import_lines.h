#pragma once
// An import source for the JSON lines that `cairn export` prints (docs/operate/import.md). It
// holds one line in memory at a time, and skips empty lines and comments.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/text/json.h"
#include "base/text/lines.h"
#include "formats/backup/format.h"
#include "offline/import_source.h"

namespace cairn::offline {

/// Reports malformed input as kUsage with the line number. Passes on read errors.
class JsonLinesSource final : public ImportSource {
 public:
  /// JSON escapes a byte as at most six bytes, so the largest entry fits.
  static constexpr std::size_t kMaxLineBytes = std::size_t{16} << 20;

  /// `bytes` is the file size, or 0 if unknown.
  JsonLinesSource(backup::Source file, std::uint64_t bytes);

  [[nodiscard]] Result<Revision> Begin() override;
  [[nodiscard]] Result<Item> Next() override;
  [[nodiscard]] std::string Location() const override;
  [[nodiscard]] std::uint64_t bytes() const override { return bytes_; }
  [[nodiscard]] std::uint64_t read_bytes() const override { return read_bytes_; }

 private:
  /// Moves line_ to the next line with content. Returns false at the end of the file.
  Result<bool> NextLine();
  Status ReadChunk();
  /// Parses line_ as a JSON object. After an error, line_ may have moved to a later line.
  Result<text::Json> Parse();
  Result<Item> ParseEnd(const text::Json& line);
  [[nodiscard]] Status LineError(const std::string& reason) const;

  backup::Source file_;
  std::uint64_t bytes_;
  std::uint64_t read_bytes_ = 0;
  std::string chunk_;
  text::LineReader reader_;
  text::Line line_;
  std::uint64_t keys_ = 0;
};

}  // namespace cairn::offline

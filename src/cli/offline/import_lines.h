#pragma once
// The JSON lines that `cairn export` prints (docs/reference/backups.md), as the source of an import. It holds
// one line in memory. Empty lines and comments are skipped.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/text/json.h"
#include "base/text/lines.h"
#include "cli/offline/import_source.h"
#include "formats/backup/format.h"

namespace cairn::offline {

/// Its errors are Usage, and name the line; those of the file are passed on.
class ImportLines final : public ImportSource {
 public:
  /// JSON writes a byte as six at most, so the largest entry fits.
  static constexpr std::size_t kLineBytes = std::size_t{16} << 20;

  /// `bytes`: of the file; 0: not known.
  ImportLines(backup::Source file, std::uint64_t bytes);

  [[nodiscard]] Result<Revision> Begin() override;
  [[nodiscard]] Result<Item> Next() override;
  [[nodiscard]] std::string Where() const override;
  [[nodiscard]] std::uint64_t bytes() const override { return bytes_; }
  [[nodiscard]] std::uint64_t read_bytes() const override { return read_bytes_; }

 private:
  /// Moves line_ to the next line that says something. False at the end of the file.
  Result<bool> Advance();
  Status ReadPiece();
  /// The object in line_. After an error, line_ may be a later line.
  Result<text::Json> Parse();
  Result<Item> EndWith(const text::Json& line);
  [[nodiscard]] Status Wrong(const std::string& why) const;

  backup::Source file_;
  std::uint64_t bytes_;
  std::uint64_t read_bytes_ = 0;
  std::string piece_;
  text::LineReader reader_;
  text::Line line_;
  std::uint64_t keys_ = 0;
};

}  // namespace cairn::offline

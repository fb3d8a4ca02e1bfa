#pragma once
// The line reader for all text that people type or save: commands, the cluster file, key files and
// proofs. Text is UTF-8 with an optional byte order mark. Lines end with LF or CR LF, which the
// last line may omit. A NUL, as in UTF-16, or a CR within a line is an error; other bytes pass
// unchanged even if they are not UTF-8. Values given as files are binary and bypass this reader.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/status.h"

namespace cairn::text {

/// The default line limit. It fits the largest value with every byte escaped.
inline constexpr std::size_t kMaxLineBytes = std::size_t{8} << 20;

struct Line {
  std::string_view text;   ///< Without the line ending.
  std::size_t number = 0;  ///< Starts at 1; 0 for a line typed at a prompt.
};

/// Splits input that arrives in chunks of any size. Buffers at most one chunk and one line.
class LineReader {
 public:
  LineReader() = default;
  /// Reads from a complete input.
  explicit LineReader(std::string_view bytes);

  /// Overrides kMaxLineBytes. Requires: a multiple of 1 MiB.
  void SetLimit(std::size_t line_bytes) { limit_ = line_bytes; }

  /// Appends input. An empty chunk marks the end of the input.
  void Add(std::string_view chunk);
  /// Returns the next line, valid until the next Add, or nullopt if ended() or out of input.
  std::optional<Line> Next();

  /// Returns true if no more lines will follow. Meaningful once Next has returned nullopt.
  [[nodiscard]] bool ended() const { return at_end_ || !error_.ok(); }
  /// Returns kUsage if reading has stopped at a line that is too long or is not text.
  [[nodiscard]] const Status& error() const { return error_; }
  [[nodiscard]] bool is_too_long() const { return searched_ - begin_ > limit_; }

 private:
  std::size_t limit_ = kMaxLineBytes;
  std::string text_;
  std::size_t begin_ = 0;     // The offset of the next line in text_.
  std::size_t searched_ = 0;  // No line ends between begin_ and this offset.
  std::size_t number_ = 0;
  bool at_end_ = false;
  Status error_;
};

/// Strips leading and trailing spaces, tabs and line endings.
[[nodiscard]] std::string_view Trim(std::string_view text);
/// Returns true if the first character other than whitespace is #.
[[nodiscard]] bool IsComment(std::string_view line);

/// Returns the text with every line ending in LF, or the error of LineReader.
[[nodiscard]] Result<std::string> NormalizeLines(std::string_view bytes);
/// Like NormalizeLines, but also trims each line and drops leading and trailing blank lines. For
/// formats without such whitespace, such as proofs, which pass unchanged. Verify signatures on the
/// result, and show or store only the result.
[[nodiscard]] Result<std::string> TrimLines(std::string_view bytes);

}  // namespace cairn::text

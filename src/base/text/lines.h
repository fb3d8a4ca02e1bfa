#pragma once
// The one reader of text that people type and save: commands, the cluster file, key files, proofs.
// Text is UTF-8, with or without a byte order mark, and lines end with LF or CR LF. The last line needs
// no end. A NUL, as in UTF-16, and a CR within a line are errors; other bytes stay as they are, even if
// they are not UTF-8. Values that are given as files are bytes, and do not pass here.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/status.h"

namespace cairn::text {

/// Bytes of a line: room for the largest value with an escape for each byte.
inline constexpr std::size_t kMaxLineBytes = std::size_t{8} << 20;

struct Line {
  std::string_view text;   ///< Without its end.
  std::size_t number = 0;  ///< From 1; 0 for a line that was typed at a prompt.
};

/// Takes bytes in pieces of any size, and holds no more than a piece and a line.
class LineReader {
 public:
  LineReader() = default;
  /// Of a text that is there as a whole.
  explicit LineReader(std::string_view bytes);

  /// Replaces kMaxLineBytes. Requires: whole MiB.
  void SetLimit(std::size_t line_bytes) { limit_ = line_bytes; }

  /// An empty piece is the end of the input.
  void Add(std::string_view piece);
  /// Valid until the next Add. Nothing if another piece is needed, or if ended().
  std::optional<Line> Next();

  /// After Next has returned nothing: no line will follow.
  [[nodiscard]] bool ended() const { return at_end_ || !error_.ok(); }
  /// Returns kUsage if reading has stopped at a line that is too long or is not text.
  [[nodiscard]] const Status& error() const { return error_; }
  [[nodiscard]] bool is_too_long() const { return searched_ - begin_ > limit_; }

 private:
  std::size_t limit_ = kMaxLineBytes;
  std::string text_;
  std::size_t begin_ = 0;     // of the next line in text_
  std::size_t searched_ = 0;  // no line ends between begin_ and this offset
  std::size_t number_ = 0;
  bool at_end_ = false;
  Status error_;
};

/// Without spaces, tabs and ends of lines around it.
[[nodiscard]] std::string_view Trim(std::string_view text);
/// The first character that is no space is #.
[[nodiscard]] bool IsComment(std::string_view line);

/// The lines, each with LF at its end.
[[nodiscard]] Result<std::string> PlainText(std::string_view bytes);
/// The same without spaces around each line, and without empty lines before the first and behind
/// the last: for forms that have neither, such as proofs. Such a form comes out unchanged, so
/// signatures are checked on the result, and nothing but the result may be shown or kept.
[[nodiscard]] Result<std::string> BareText(std::string_view bytes);

}  // namespace cairn::text

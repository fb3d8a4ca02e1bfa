#include "base/text/lines.h"

#include <algorithm>

namespace cairn::text {
namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
constexpr std::string_view kSpaces = " \t\r\n";

Result<std::string> RejoinLines(std::string_view bytes, bool trim) {
  LineReader reader(bytes);
  std::string text;
  while (const std::optional<Line> line = reader.Next()) {
    text.append(trim ? Trim(line->text) : line->text).push_back('\n');
  }
  if (trim) {
    text = std::string(Trim(text));
    text += text.empty() ? "" : "\n";
  }
  return reader.error().ok() ? Result<std::string>(std::move(text)) : reader.error();
}

}  // namespace

LineReader::LineReader(std::string_view bytes) {
  Add(bytes);
  Add({});
}

void LineReader::Add(std::string_view chunk) {
  at_end_ = chunk.empty();
  text_.erase(0, begin_);
  searched_ -= begin_;
  begin_ = 0;
  text_ += chunk;
}

std::optional<Line> LineReader::Next() {
  if (!error_.ok()) {
    return std::nullopt;
  }
  const auto refuse = [this](const std::string& why) {
    error_ = Status::Usage("line " + std::to_string(number_ + 1) + " " + why);
    return std::nullopt;
  };
  searched_ = std::min(text_.find('\n', searched_), text_.size());
  if (is_too_long()) {
    return refuse("is longer than any operation: the limit is " + std::to_string(limit_ >> 20) +
                  " MiB");
  }
  if (searched_ == text_.size() && (!at_end_ || begin_ == searched_)) {
    return std::nullopt;
  }
  std::string_view line = std::string_view(text_).substr(begin_, searched_ - begin_);
  // An empty first line of UTF-16 has only its byte order mark.
  if (line.find('\0') != std::string_view::npos || line == "\xff\xfe") {
    return refuse(
        "is not UTF-8 text; convert UTF-16 with `iconv -f UTF-16 -t UTF-8`, and unpack a "
        "compressed file");
  }
  // Otherwise a comment would hide all the lines that follow it.
  if (Trim(line).find('\r') != std::string_view::npos) {
    return refuse("has a CR without LF; convert the line ends with `tr '\\r' '\\n'`");
  }
  begin_ = searched_ = std::min(searched_ + 1, text_.size());
  // Concatenated files can have a byte order mark on any line.
  line.remove_prefix(line.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
  return Line{line.substr(0, line.find_last_not_of('\r') + 1), ++number_};
}

std::string_view Trim(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kSpaces), text.size()));
  return text.substr(0, text.find_last_not_of(kSpaces) + 1);
}

bool IsComment(std::string_view line) { return Trim(line).starts_with('#'); }

Result<std::string> NormalizeLines(std::string_view bytes) { return RejoinLines(bytes, false); }

Result<std::string> TrimLines(std::string_view bytes) { return RejoinLines(bytes, true); }

}  // namespace cairn::text

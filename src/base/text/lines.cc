#include "base/text/lines.h"

#include <algorithm>
#include <cstdint>

namespace cairn::text {
namespace {

constexpr std::string_view kMark = "\xef\xbb\xbf";
constexpr std::string_view kSpaces = " \t\r\n";

void AppendUtf8(std::uint32_t code, std::string* text) {
  const int more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  const std::uint32_t lead = more == 0 ? 0 : 0xFF80U >> more;
  text->push_back(static_cast<char>(lead | (code >> (6 * more))));
  for (int shift = 6 * (more - 1); shift >= 0; shift -= 6) {
    text->push_back(static_cast<char>(0x80 | ((code >> shift) & 0x3F)));
  }
}

Result<std::string> Join(std::string_view bytes, bool bare) {
  LineReader reader(bytes);
  std::string text;
  while (const std::optional<Line> line = reader.Next()) {
    text.append(bare ? Trim(line->text) : line->text).push_back('\n');
  }
  if (bare) {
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

void LineReader::Add(std::string_view piece) {
  at_end_ = piece.empty();
  text_.erase(0, begin_);
  searched_ -= begin_;
  begin_ = 0;
  raw_ += piece;
  if (encoding_ == Encoding::kUnknown) {
    Detect();
  }
  if (encoding_ == Encoding::kBytes) {
    text_ += raw_;
    raw_.clear();
  } else if (encoding_ != Encoding::kUnknown && flaw_.empty()) {
    DecodeUtf16();
  }
}

// Every form begins with ASCII or with the long dash of a signature, so the first two bytes show
// UTF-16 also without a mark.
void LineReader::Detect() {
  const bool is_short = raw_.size() < 2 ? raw_ != "\n" : raw_.size() < 4 && raw_[0] == '\xff';
  if (is_short && !at_end_) {
    return;
  }
  encoding_ = Encoding::kBytes;
  if (raw_.starts_with(std::string_view("\xff\xfe\0\0", 4)) ||
      raw_.starts_with(std::string_view("\0\0\xfe\xff", 4))) {
    encoding_ = Encoding::kUtf16Little;
    flaw_ = "is UTF-32";
  } else if (raw_.size() >= 2 && (raw_[0] == '\0') != (raw_[1] == '\0') &&
             ((raw_[0] | raw_[1]) & 0x80) == 0) {
    encoding_ = raw_[0] == '\0' ? Encoding::kUtf16Big : Encoding::kUtf16Little;
  } else if (raw_.starts_with("\xff\xfe") || raw_.starts_with("\x14\x20")) {
    encoding_ = Encoding::kUtf16Little;
  } else if (raw_.starts_with("\xfe\xff") || raw_.starts_with("\x20\x14")) {
    encoding_ = Encoding::kUtf16Big;
  }
}

void LineReader::DecodeUtf16() {
  const std::size_t high = encoding_ == Encoding::kUtf16Big ? 0 : 1;
  const auto unit = [&](std::size_t at) {
    return std::uint32_t{static_cast<std::uint8_t>(raw_[at + high])} << 8 |
           static_cast<std::uint8_t>(raw_[at + 1 - high]);
  };
  std::size_t at = 0;
  bool broken = false;
  while (at + 2 <= raw_.size()) {
    const std::uint32_t first = unit(at);
    const bool is_pair = (first & 0xF800) == 0xD800;
    if (is_pair && at + 4 > raw_.size()) {
      break;
    }
    broken = is_pair && (first >= 0xDC00 || (unit(at + 2) & 0xFC00) != 0xDC00);
    if (broken) {
      break;
    }
    AppendUtf8(is_pair ? 0x10000 + ((first & 0x3FF) << 10) + (unit(at + 2) & 0x3FF) : first,
               &text_);
    at += is_pair ? 4 : 2;
  }
  raw_.erase(0, at);
  if (broken || (at_end_ && !raw_.empty())) {
    flaw_ = "is not valid UTF-16, although the text begins as UTF-16";
  }
}

std::optional<Line> LineReader::Next() {
  if (!error_.ok()) {
    return std::nullopt;
  }
  const bool is_whole = at_end_ && flaw_.empty();
  if (!has_lf_) {
    has_lf_ = text_.find('\n', searched_) != std::string::npos;
  }
  const bool by_cr = is_whole && !has_lf_;
  const std::size_t end =
      std::min(by_cr ? text_.find('\r', begin_) : text_.find('\n', searched_), text_.size());
  const auto refuse = [this](const std::string& why) {
    error_ = Status::Usage("line " + std::to_string(number_ + 1) + " " + why);
    return std::nullopt;
  };
  if (end - begin_ > limit_) {
    return refuse("is longer than any operation: the limit is " + std::to_string(limit_ >> 20) +
                  " MiB");
  }
  if (end == text_.size() && (!is_whole || begin_ == end)) {
    searched_ = end;
    return flaw_.empty() ? std::nullopt : refuse(flaw_ + "; save the text as UTF-8");
  }
  std::string_view line = std::string_view(text_).substr(begin_, end - begin_);
  begin_ = std::min(end + 1, text_.size());
  searched_ = by_cr ? text_.size() : begin_;
  // Files that were put together have a mark in a later line, too.
  line.remove_prefix(line.starts_with(kMark) ? kMark.size() : 0);
  return Line{line.substr(0, line.find_last_not_of('\r') + 1), ++number_};
}

std::string_view Trim(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kSpaces), text.size()));
  return text.substr(0, text.find_last_not_of(kSpaces) + 1);
}

bool IsComment(std::string_view line) { return Trim(line).starts_with('#'); }

Result<std::string> PlainText(std::string_view bytes) { return Join(bytes, false); }

Result<std::string> BareText(std::string_view bytes) { return Join(bytes, true); }

}  // namespace cairn::text

#include "base/text/input_error.h"

#include <algorithm>
#include <array>

#include "base/common/printable.h"
#include "base/text/text.h"

namespace cairn::text {
namespace {

/// Bytes that an excerpt shows on each side of the error.
constexpr std::size_t kExcerptContextBytes = 60;

/// The last four are the first four in Windows-1252.
constexpr std::array<std::string_view, 12> kCurlyQuotes = {
    "“", "”", "‘", "’", "„", "‚", "«", "»", "\x93", "\x94", "\x91", "\x92"};
/// Two no-break spaces and three zero-width characters.
constexpr std::array<std::string_view, 5> kSpaceLookalikes = {"\u00a0", "\u202f", "\u200b",
                                                              "\u2060", "\ufeff"};
/// The first and last character of each range. UTF-8 sorts as code points do.
constexpr std::array<std::pair<std::string_view, std::string_view>, 22> kInvisible = {{
    {"\u00a0", "\u00a0"},         {"\u00ad", "\u00ad"},         {"\u034f", "\u034f"},
    {"\u061c", "\u061c"},         {"\u115f", "\u1160"},         {"\u1680", "\u1680"},
    {"\u17b4", "\u17b5"},         {"\u180b", "\u180f"},         {"\u2000", "\u200f"},
    {"\u2028", "\u202f"},         {"\u205f", "\u206f"},         {"\u2800", "\u2800"},
    {"\u3000", "\u3000"},         {"\u3164", "\u3164"},         {"\ufe00", "\ufe0f"},
    {"\ufeff", "\ufeff"},         {"\uffa0", "\uffa0"},         {"\ufff0", "\ufffc"},
    {"\U00013430", "\U0001343f"}, {"\U0001bca0", "\U0001bca3"}, {"\U0001d173", "\U0001d17a"},
    {"\U000e0000", "\U000e0fff"},
}};

bool IsContinuationByte(char byte) { return (static_cast<unsigned char>(byte) & 0xC0) == 0x80; }

template <typename Characters>
std::string_view MatchPrefix(std::string_view text, const Characters& characters) {
  const auto found = std::ranges::find_if(
      characters, [text](std::string_view character) { return text.starts_with(character); });
  return found == characters.end() ? std::string_view() : *found;
}

std::string EscapeBytes(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) {
    const std::string quoted = Quote({&byte, 1});
    text += quoted.substr(1, quoted.size() - 2);
  }
  return text;
}

}  // namespace

std::string EscapeInvisible(std::string_view text) {
  std::string shown;
  while (!text.empty()) {
    const auto begins_with = [text](const auto& range) {
      const std::string_view character = text.substr(0, range.first.size());
      return range.first <= character && character <= range.second;
    };
    const auto* range =
        (text[0] & 0x80) == 0 ? kInvisible.end() : std::ranges::find_if(kInvisible, begins_with);
    const std::string_view character =
        text.substr(0, range == kInvisible.end() ? 1 : range->first.size());
    shown += range == kInvisible.end() ? std::string(character) : EscapeBytes(character);
    text.remove_prefix(character.size());
  }
  return shown;
}

std::string EscapeForTerminal(std::string_view text) {
  std::string shown;
  while (!text.empty()) {
    std::size_t length = 1;
    while (length < text.size() && (text[0] & 0x80) != 0 && IsContinuationByte(text[length])) {
      ++length;
    }
    const std::string_view character = text.substr(0, length);
    const bool is_plain =
        character == "\"" || character == "\\" ||
        (Quote(character).size() == length + 2 && EscapeInvisible(character) == character);
    shown += character == "\t" ? " " : is_plain ? std::string(character) : EscapeBytes(character);
    text.remove_prefix(length);
  }
  return shown;
}

std::string QuoteUnlessSecret(std::string_view word, std::size_t limit) {
  return MayBeSecret(word) ? kHiddenSecret : Quote(word, limit);
}

std::size_t ColumnOf(std::string_view line, std::size_t offset) {
  const std::string_view before = line.substr(0, offset);
  return 1 + before.size() -
         static_cast<std::size_t>(std::ranges::count_if(before, IsContinuationByte));
}

std::string FormatExcerpt(std::string_view line, std::size_t offset) {
  if (MayBeSecret(line)) {
    return "";
  }
  offset = std::min(offset, line.size());
  std::size_t begin = offset - std::min(offset, kExcerptContextBytes);
  std::size_t end = std::min(line.size(), offset + kExcerptContextBytes);
  while (begin > 0 && begin < offset && IsContinuationByte(line[begin])) {
    ++begin;
  }
  while (end < line.size() && end > offset && IsContinuationByte(line[end])) {
    --end;
  }
  const std::string before =
      (begin > 0 ? "    ..." : "    ") + EscapeForTerminal(line.substr(begin, offset - begin));
  return "\n" + before + EscapeForTerminal(line.substr(offset, end - offset)) +
         (end < line.size() ? "..." : "") + "\n" +
         std::string(ColumnOf(before, before.size()) - 1, ' ') + "^";
}

std::string FormatLineError(const Line& line, std::size_t offset, const std::string& reason) {
  return (line.number == 0 ? "" : "line " + std::to_string(line.number) + ", ") + "column " +
         std::to_string(ColumnOf(line.text, offset)) + ": " + reason +
         FormatExcerpt(line.text, offset);
}

std::string FormatTextError(std::string_view text, std::size_t offset, const std::string& reason) {
  const std::string_view before = text.substr(0, offset);
  const std::size_t begin = before.rfind('\n') + 1;
  const auto number = 1 + static_cast<std::size_t>(std::ranges::count(before, '\n'));
  return FormatLineError({text.substr(begin, text.find('\n', begin) - begin), number},
                         before.size() - begin, reason);
}

Status AppendClause(const Status& status, std::string_view clause) {
  std::string message = status.message();
  message.insert(std::min(message.find('\n'), message.size()), "; " + std::string(clause));
  return {status.code(), std::move(message)};
}

std::string DescribeLookalike(std::string_view text) {
  if (const std::string_view quote = MatchPrefix(text, kCurlyQuotes); !quote.empty()) {
    return EscapeForTerminal(quote) +
           " is a curly quote; write straight quotes (\"), which may contain curly ones as data";
  }
  const std::string_view unseen = MatchPrefix(text, kSpaceLookalikes);
  return unseen.empty() ? ""
                        : EscapeBytes(unseen) +
                              " is a no-break space or has no width; write a plain space, or "
                              "straight quotes (\") around it if it is data";
}

std::size_t FindLookalike(std::string_view word) {
  if (word.empty() || ((word.front() | word.back()) & 0x80) == 0) {
    return std::string_view::npos;
  }
  if (!DescribeLookalike(word).empty()) {
    return 0;
  }
  const auto* const last = std::ranges::find_if(
      kSpaceLookalikes, [word](std::string_view character) { return word.ends_with(character); });
  return last == kSpaceLookalikes.end() ? std::string_view::npos : word.size() - last->size();
}

}  // namespace cairn::text

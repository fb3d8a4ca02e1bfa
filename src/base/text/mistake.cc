#include "base/text/mistake.h"

#include <algorithm>
#include <array>

#include "base/common/printable.h"
#include "base/text/text.h"

namespace cairn::text {
namespace {

/// Bytes that an excerpt shows on each side of the error.
constexpr std::size_t kAround = 60;

/// The last four are the first four in Windows-1252.
constexpr std::array<std::string_view, 12> kCurlyQuotes = {
    "“", "”", "‘", "’", "„", "‚", "«", "»", "\x93", "\x94", "\x91", "\x92"};
/// Two no-break spaces and three zero-width characters.
constexpr std::array<std::string_view, 5> kUnseen = {"\u00a0", "\u202f", "\u200b", "\u2060",
                                                     "\ufeff"};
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

bool Continues(char byte) { return (static_cast<unsigned char>(byte) & 0xC0) == 0x80; }

template <typename Characters>
std::string_view FirstOf(std::string_view text, const Characters& characters) {
  const auto found = std::ranges::find_if(
      characters, [text](std::string_view character) { return text.starts_with(character); });
  return found == characters.end() ? std::string_view() : *found;
}

std::string Escaped(std::string_view bytes) {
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
      const std::string_view one = text.substr(0, range.first.size());
      return range.first <= one && one <= range.second;
    };
    const auto* range =
        (text[0] & 0x80) == 0 ? kInvisible.end() : std::ranges::find_if(kInvisible, begins_with);
    const std::string_view one =
        text.substr(0, range == kInvisible.end() ? 1 : range->first.size());
    shown += range == kInvisible.end() ? std::string(one) : Escaped(one);
    text.remove_prefix(one.size());
  }
  return shown;
}

std::string Printable(std::string_view text) {
  std::string shown;
  while (!text.empty()) {
    std::size_t length = 1;
    while (length < text.size() && (text[0] & 0x80) != 0 && Continues(text[length])) {
      ++length;
    }
    const std::string_view one = text.substr(0, length);
    const bool is_plain = one == "\"" || one == "\\" ||
                          (Quote(one).size() == length + 2 && EscapeInvisible(one) == one);
    shown += one == "\t" ? " " : is_plain ? std::string(one) : Escaped(one);
    text.remove_prefix(length);
  }
  return shown;
}

std::string QuoteUnlessSecret(std::string_view word, std::size_t limit) {
  return MayBeSecret(word) ? kHiddenSecret : Quote(word, limit);
}

std::size_t ColumnOf(std::string_view line, std::size_t at) {
  const std::string_view before = line.substr(0, at);
  return 1 + before.size() - static_cast<std::size_t>(std::ranges::count_if(before, Continues));
}

std::string Excerpt(std::string_view line, std::size_t at) {
  if (MayBeSecret(line)) {
    return "";
  }
  at = std::min(at, line.size());
  std::size_t begin = at - std::min(at, kAround);
  std::size_t end = std::min(line.size(), at + kAround);
  while (begin > 0 && begin < at && Continues(line[begin])) {
    ++begin;
  }
  while (end < line.size() && end > at && Continues(line[end])) {
    --end;
  }
  const std::string before =
      (begin > 0 ? "    ..." : "    ") + Printable(line.substr(begin, at - begin));
  return "\n" + before + Printable(line.substr(at, end - at)) + (end < line.size() ? "..." : "") +
         "\n" + std::string(ColumnOf(before, before.size()) - 1, ' ') + "^";
}

std::string Mistake(const Line& line, std::size_t at, const std::string& why) {
  return (line.number == 0 ? "" : "line " + std::to_string(line.number) + ", ") + "column " +
         std::to_string(ColumnOf(line.text, at)) + ": " + why + Excerpt(line.text, at);
}

std::string MistakeIn(std::string_view text, std::size_t at, const std::string& why) {
  const std::string_view before = text.substr(0, at);
  const std::size_t begin = before.rfind('\n') + 1;
  const auto number = 1 + static_cast<std::size_t>(std::ranges::count(before, '\n'));
  return Mistake({text.substr(begin, text.find('\n', begin) - begin), number},
                 before.size() - begin, why);
}

Status WithClause(const Status& status, std::string_view clause) {
  std::string message = status.message();
  message.insert(std::min(message.find('\n'), message.size()), "; " + std::string(clause));
  return {status.code(), std::move(message)};
}

std::string Lookalike(std::string_view text) {
  if (const std::string_view quote = FirstOf(text, kCurlyQuotes); !quote.empty()) {
    return Printable(quote) +
           " is a curly quote; write straight quotes (\"), which may contain curly ones as data";
  }
  const std::string_view unseen = FirstOf(text, kUnseen);
  return unseen.empty() ? ""
                        : Escaped(unseen) +
                              " is a no-break space or has no width; write a plain space, or "
                              "straight quotes (\") around it if it is data";
}

std::size_t FindLookalike(std::string_view word) {
  if (word.empty() || ((word.front() | word.back()) & 0x80) == 0) {
    return std::string_view::npos;
  }
  if (!Lookalike(word).empty()) {
    return 0;
  }
  const auto* const last = std::ranges::find_if(
      kUnseen, [word](std::string_view character) { return word.ends_with(character); });
  return last == kUnseen.end() ? std::string_view::npos : word.size() - last->size();
}

}  // namespace cairn::text

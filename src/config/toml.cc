#include "config/toml.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/common/printable.h"
#include "base/text/input_error.h"
#include "base/text/lines.h"
#include "base/text/text.h"

namespace cairn::config {
namespace {

bool IsNonAscii(char byte) { return static_cast<unsigned char>(byte) > 0x7f; }

/// Returns the offset of a non-ASCII character that starts a backslash-continued line, or npos.
std::size_t FindNonAsciiContinuation(std::string_view text) {
  for (std::size_t at = text.find('\\'); at != text.npos; at = text.find('\\', at + 1)) {
    const std::size_t next = text.find_first_not_of(" \t\r\n", at + 1);
    if (next != text.npos && IsNonAscii(text[next]) &&
        text.substr(at, next - at).find('\n') != text.npos) {
      return next;
    }
  }
  return text.npos;
}

std::string_view NthLine(std::string_view bytes, std::size_t number) {
  for (; number > 1 && !bytes.empty(); --number) {
    bytes.remove_prefix(std::min(bytes.find('\n'), bytes.size() - 1) + 1);
  }
  return bytes.substr(0, bytes.find('\n'));
}

std::string LineExcerpt(std::string_view line, std::size_t at) {
  const std::string name = text::Lower(line.substr(0, line.find('=')));
  const bool names_secret =
      std::ranges::any_of(std::array{"token", "passw", "secret"},
                          [&](const char* word) { return name.find(word) != name.npos; });
  return names_secret || MayHoldSecret(line) ? ""
                                             : text::FormatExcerpt(line, at) + " column " +
                                                   std::to_string(text::ColumnOf(line, at));
}

}  // namespace

bool MayHoldSecret(std::string_view text) {
  return MayBeSecret(text) || text.find('@', text.find("://")) != text.npos;
}

std::size_t OffsetOfColumn(std::string_view line, std::size_t column) {
  std::size_t at = 0;
  for (; at < line.size(); ++at) {
    const bool begins = (static_cast<unsigned char>(line[at]) & 0xC0) != 0x80;
    if (begins && column-- <= 1) {
      break;
    }
  }
  return at;
}

std::string FileExcerpt(const std::string& bytes, std::size_t line, std::size_t column) {
  const Result<std::string> plain = text::NormalizeLines(bytes);
  const std::string_view shown = plain.ok() && line != 0 ? NthLine(plain.value(), line) : "";
  return shown.empty() ? "" : LineExcerpt(shown, OffsetOfColumn(shown, column));
}

// toml++ tests for whitespace outside strings and comments, after a backslash, and at the start of
// a continued line. A question mark is an error in the first two cases. So if the text parses with
// every non-ASCII byte replaced by '?', only the third case remains to be checked.
Result<toml::table> ParseToml(const std::string& bytes, const std::string& path) {
  const Result<std::string> plain = text::NormalizeLines(bytes);
  if (!plain.ok()) {
    return Status::Usage(path + ": " + plain.status().message());
  }
  const std::string& text = plain.value();
  std::string ascii = text;
  bool in_ascii = true;  // While true, error columns count bytes.
  std::ranges::replace_if(ascii, IsNonAscii, '?');
  try {
    (void)toml::parse(ascii, path);
    if (const std::size_t at = FindNonAsciiContinuation(text); at != std::string::npos) {
      const auto line = 1 + std::ranges::count(std::string_view(text).substr(0, at), '\n');
      return Status::Usage(path + ":" + std::to_string(line) +
                           ": a line after a backslash must begin with an ASCII character; join "
                           "the two lines");
    }
    in_ascii = false;
    return toml::parse(text, path);
  } catch (const toml::parse_error& error) {
    const toml::source_position where = error.source().begin;
    const std::string_view line = NthLine(text, where.line);
    const std::size_t at = in_ascii ? std::min<std::size_t>(where.column - 1, line.size())
                                    : OffsetOfColumn(line, where.column);
    std::string why = text::EscapeForTerminal(error.description());
    const bool replaced = why.find('?') != std::string::npos && text.find('?') == std::string::npos;
    why += replaced ? " (? stands for a non-ASCII character)" : "";
    return Status::Usage(path + ":" + std::to_string(where.line) + ": invalid TOML: " + why +
                         "; correct the line (`cairn init` writes an example)" +
                         LineExcerpt(line, at));
  }
}

}  // namespace cairn::config

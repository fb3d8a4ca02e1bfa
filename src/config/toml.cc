#include "config/toml.h"

#include <algorithm>
#include <string_view>

namespace cairn::config {
namespace {

bool IsBeyondAscii(char byte) { return static_cast<unsigned char>(byte) > 0x7f; }

/// Where a line that continues one with a backslash begins beyond ASCII, or npos.
std::size_t ContinuedBeyondAscii(std::string_view text) {
  for (std::size_t at = text.find('\\'); at != text.npos; at = text.find('\\', at + 1)) {
    const std::size_t next = text.find_first_not_of(" \t\r\n", at + 1);
    if (next != text.npos && IsBeyondAscii(text[next]) &&
        text.substr(at, next - at).find('\n') != text.npos) {
      return next;
    }
  }
  return text.npos;
}

}  // namespace

// toml++ asks whether a character is space outside of strings and comments, after a backslash, and at
// the start of a continued line. A question mark is an error in the first two places. So if the text
// parses with one for each byte beyond ASCII, only the third place is left.
Result<toml::table> ParseToml(const std::string& text, const std::string& path) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  std::string ascii = text.substr(text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
  std::ranges::replace_if(ascii, IsBeyondAscii, '?');
  try {
    (void)toml::parse(ascii, path);
    if (const std::size_t at = ContinuedBeyondAscii(text); at != std::string::npos) {
      const auto line = 1 + std::ranges::count(std::string_view(text).substr(0, at), '\n');
      return Status::Usage(path + ":" + std::to_string(line) +
                           ": a line after a backslash must begin with an ASCII character; join "
                           "the two lines");
    }
    return toml::parse(text, path);
  } catch (const toml::parse_error& error) {
    const std::string why(error.description());
    const bool replaced = why.find('?') != std::string::npos && text.find('?') == std::string::npos;
    return Status::Usage(path + ":" + std::to_string(error.source().begin.line) +
                         ": this is not TOML: " + why +
                         (replaced ? " (? stands for a character beyond ASCII)" : "") +
                         "; correct the line (data/cluster.toml of the project is an example)");
  }
}

}  // namespace cairn::config

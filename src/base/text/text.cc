#include "base/text/text.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <ctime>

#include "base/text/controls.h"

namespace cairn::text {
namespace {

std::uint8_t ByteAt(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint8_t>(bytes[at]);
}

/// Length in bytes of the UTF-8 character at `at`; 0 if there is none.
std::size_t CharacterLength(std::string_view bytes, std::size_t at) {
  const std::uint8_t first = ByteAt(bytes, at);
  if (first < 0x80) {
    return 1;
  }
  const std::size_t length = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2;
  if (first < 0xC2 || first > 0xF4 || bytes.size() - at < length) {
    return 0;
  }
  for (std::size_t i = 1; i < length; ++i) {
    if ((ByteAt(bytes, at + i) & 0xC0) != 0x80) {
      return 0;
    }
  }
  const std::uint8_t second = ByteAt(bytes, at + 1);
  const bool overlong = (first == 0xE0 && second < 0xA0) || (first == 0xF0 && second < 0x90);
  const bool surrogate = first == 0xED && second > 0x9F;
  const bool too_large = first == 0xF4 && second > 0x8F;
  return overlong || surrogate || too_large ? 0 : length;
}

/// Returns the code point of a valid character of up to three bytes; 0xFFFF for a longer one.
unsigned CodePoint(std::string_view character) {
  unsigned point = ByteAt(character, 0) & (character.size() == 1 ? 0x7FU : 0x1FU);
  for (std::size_t i = 1; i < character.size(); ++i) {
    point = point << 6U | (ByteAt(character, i) & 0x3FU);
  }
  return character.size() > 3 ? 0xFFFF : point;
}

/// Includes the C1 controls, because terminals obey some of them, and the characters that override
/// the direction of the text after them.
bool IsControl(std::string_view character) {
  const unsigned point = CodePoint(character);
  return point < 0x20 || (point >= 0x7F && point < 0xA0) || (point >= 0x202A && point <= 0x202E) ||
         (point >= 0x2066 && point <= 0x2069);
}

void AppendEscape(std::uint8_t byte, std::string* text) {
  switch (byte) {
    case '\n':
      *text += "\\n";
      return;
    case '\r':
      *text += "\\r";
      return;
    case '\t':
      *text += "\\t";
      return;
    default:
      break;
  }
  std::array<char, 8> escape{};
  std::snprintf(escape.data(), escape.size(), "\\x%02x", byte);
  *text += escape.data();
}

}  // namespace

bool IsUtf8(std::string_view bytes) {
  for (std::size_t at = 0; at < bytes.size();) {
    const std::size_t length = CharacterLength(bytes, at);
    if (length == 0) {
      return false;
    }
    at += length;
  }
  return true;
}

std::string Lower(std::string_view bytes) {
  std::string lower(bytes);
  for (char& c : lower) {
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  }
  return lower;
}

std::string Base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return text;
}

std::optional<std::string> FromBase64(std::string_view text) {
  std::string bytes(text.size() / 4 * 3, '\0');
  if (text.empty()) {
    return bytes;
  }
  if (text.size() % 4 != 0 || EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                              reinterpret_cast<const unsigned char*>(text.data()),
                                              static_cast<int>(text.size())) < 0) {
    return std::nullopt;
  }
  bytes.resize(bytes.size() - (text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0));
  // OpenSSL tolerates white space and misplaced padding, so only the canonical form is accepted here.
  return Base64(bytes) == text ? std::optional(std::move(bytes)) : std::nullopt;
}

std::string Quote(std::string_view bytes, std::size_t limit) {
  std::string text = "\"";
  std::size_t at = 0;
  while (at < bytes.size() && at < limit) {
    const std::size_t length = CharacterLength(bytes, at);
    const std::uint8_t first = ByteAt(bytes, at);
    if (first == '"' || first == '\\') {
      text.push_back('\\');
      text.push_back(static_cast<char>(first));
    } else if (length == 0 || IsControl(bytes.substr(at, length))) {
      for (std::size_t i = 0; i < std::max<std::size_t>(length, 1); ++i) {
        AppendEscape(ByteAt(bytes, at + i), &text);
      }
    } else {
      text += bytes.substr(at, length);
    }
    at += std::max<std::size_t>(length, 1);
  }
  text += "\"";
  if (at < bytes.size()) {
    text += "... (" + std::to_string(bytes.size()) + " bytes)";
  }
  return text;
}

std::string EscapeControls(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const std::string_view character = bytes.substr(0, CharacterLength(bytes, 0));
    if (character.empty()) {
      AppendEscape(ByteAt(bytes, 0), &text);
    } else if (IsControl(character) && character != "\n" && character != "\t") {
      std::array<char, 12> escape{};
      std::snprintf(escape.data(), escape.size(), "\\u%04x", CodePoint(character));
      text += escape.data();
    } else {
      text += character;
    }
    bytes.remove_prefix(std::max<std::size_t>(character.size(), 1));
  }
  return text;
}

std::string ClientText(ClientId client) {
  std::array<char, 17> text{};
  std::snprintf(text.data(), text.size(), "%016llx", static_cast<unsigned long long>(client));
  return text.data();
}

std::string TimeText(Micros wall) {
  const auto seconds = static_cast<std::time_t>(wall / 1'000'000);
  std::tm parts{};
  std::array<char, 32> day{};
  if (gmtime_r(&seconds, &parts) == nullptr ||
      std::strftime(day.data(), day.size(), "%Y-%m-%d %H:%M:%S", &parts) == 0) {
    return std::to_string(wall) + " us after 1970";
  }
  std::array<char, 16> fraction{};
  std::snprintf(fraction.data(), fraction.size(), ".%06u UTC",
                static_cast<unsigned>(wall % 1'000'000));
  return std::string(day.data()) + fraction.data();
}

std::string SecondsText(Micros time) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1f s", static_cast<double>(time) / 1e6);
  return text.data();
}

std::string MillisText(Micros time) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1f ms", static_cast<double>(time) / 1e3);
  return text.data();
}

std::string SizeText(std::uint64_t bytes) {
  if (bytes < 1024) {
    return std::to_string(bytes) + " bytes";
  }
  std::string_view units = "KMGTPE";
  for (; bytes >> 20 != 0; bytes >>= 10) {
    units.remove_prefix(1);
  }
  const std::uint64_t tenths = (bytes * 10 + 512) >> 10;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " " + units.front() +
         "iB";
}

std::string CountText(std::uint64_t count) {
  std::string text = std::to_string(count);
  for (std::size_t place = text.size(); place > 3;) {
    place -= 3;
    text.insert(place, ",");
  }
  return text;
}

}  // namespace cairn::text

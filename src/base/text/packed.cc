#include "base/text/packed.h"

#include <array>

namespace cairn::text {
namespace {

struct PackedFormat {
  std::size_t offset;
  std::string_view signature;
  const char* what;
  const char* command;
};

constexpr std::array kPackedFormats = {
    PackedFormat{0, "\x1f\x8b", "compressed", "gzip -dc"},
    PackedFormat{0, "\x28\xb5\x2f\xfd", "compressed", "zstd -dc"},
    PackedFormat{0, "\xfd\x37zXZ", "compressed", "xz -dc"},
    PackedFormat{0, "\x04\x22\x4d\x18", "compressed", "lz4 -dc"},
    PackedFormat{0, "PK\x03\x04", "compressed", "unzip -p"},
    PackedFormat{0, "7z\xbc\xaf\x27\x1c", "compressed", "7z x -so"},
    PackedFormat{0, "BZh", "compressed", "bzip2 -dc"},
    PackedFormat{257, std::string_view("ustar\0", 6), "a tar file", "tar -xOf"},
    PackedFormat{257, std::string_view("ustar  \0", 8), "a tar file", "tar -xOf"},
};

}  // namespace

std::string AdviceIfPacked(std::string_view start) {
  for (const PackedFormat& format : kPackedFormats) {
    if (start.size() > format.offset && start.substr(format.offset).starts_with(format.signature)) {
      return std::string("is ") + format.what + ": unpack it with `" + format.command + "`";
    }
  }
  return {};
}

}  // namespace cairn::text

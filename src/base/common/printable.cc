#include "base/common/printable.h"

namespace cairn {

std::string Printable(std::string_view bytes, std::size_t most) {
  std::string shown(bytes.substr(0, most));
  for (std::size_t i = 0; i < shown.size(); ++i) {
    const auto octet = static_cast<unsigned char>(shown[i]);
    const bool second_block =
        octet == 0xc2 && (i + 1 == shown.size() || static_cast<unsigned char>(shown[i + 1]) < 0xa0);
    if (octet < 0x20 || octet == 0x7f || second_block) {
      shown[i] = '?';
    }
    if (second_block && i + 1 < shown.size()) {
      shown[++i] = '?';
    }
  }
  return shown;
}

}  // namespace cairn

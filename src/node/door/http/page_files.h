#pragma once
// All files of page/. embed.cmake writes the source of this function when the program is built.

#include <span>
#include <string_view>

namespace cairn::door {

struct PageFile {
  std::string_view path;  ///< "/", "/page.js".
  std::string_view type;
  std::string_view content;
};

[[nodiscard]] std::span<const PageFile> PageFiles();

}  // namespace cairn::door

#pragma once
// Serves the files of the web page (page/), which are embedded in the binary.

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/message.h"

namespace cairn::ports {

struct PageFile {
  std::string_view path;  ///< Such as "/index.html".
  std::string_view type;
  std::string_view content;
};

/// Returns all files. embed.cmake generates this function at build time.
[[nodiscard]] std::span<const PageFile> PageFiles();
/// Returns null if there is no such file. The path "/" means "/index.html".
[[nodiscard]] const PageFile* FindPageFile(std::string_view path);
/// Returns the file with a Content-Security-Policy under which a browser runs only the page's own
/// files, and lets them connect only to this server and `origins`.
[[nodiscard]] net::http::Reply PageReply(const PageFile& file,
                                         const std::vector<std::string>& origins);

}  // namespace cairn::ports

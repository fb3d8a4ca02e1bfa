#include "node/ports/http/page.h"

#include <algorithm>

namespace cairn::ports {

const PageFile* FindPageFile(std::string_view path) {
  const auto files = PageFiles();
  const auto file = std::ranges::find(files, path == "/" ? "/index.html" : path, &PageFile::path);
  return file == files.end() ? nullptr : &*file;
}

net::http::Reply PageReply(const PageFile& file, const std::vector<std::string>& origins) {
  std::string policy =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
      "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; connect-src 'self'";
  for (const std::string& origin : origins) {
    // A policy can't name an IPv6 address (CSP Level 3, host-source); the page does not use one.
    policy += origin.find('[') == std::string::npos ? " " + origin : "";
  }
  // With "no-referrer", some browsers send `Origin: null` in the page's own POST.
  return {.type = std::string(file.type),
          .body = std::string(file.content),
          .headers = {{"Content-Security-Policy", std::move(policy)},
                      {"Referrer-Policy", "same-origin"},
                      {"Cache-Control", "no-cache"}}};
}

}  // namespace cairn::ports

#include "node/ports/etcd/peer_url.h"

#include <charconv>

#include "base/common/members.h"
#include "base/text/text.h"

namespace cairn::ports::etcd {

std::optional<PeerUrl> ParsePeerUrl(std::string_view url) {
  if (!url.starts_with("http://") && !url.starts_with("https://")) {
    return std::nullopt;
  }
  url.remove_prefix(url.find('/') + 2);
  const std::size_t colon = url.rfind(':');
  if (colon == std::string_view::npos) {
    return std::nullopt;
  }
  std::string_view host = url.substr(0, colon);
  const bool has_brackets = host.starts_with('[') && host.ends_with(']');
  host = has_brackets ? host.substr(1, host.size() - 2) : host;
  std::uint16_t port = 0;
  const char* const end = url.data() + url.size();
  const auto parsed = std::from_chars(url.data() + colon + 1, end, port);
  const bool is_valid =
      parsed.ec == std::errc() && parsed.ptr == end && port != 0 && !host.empty() &&
      host.size() <= kMaxHostBytes &&
      host.find_first_of(has_brackets ? "/@[]" : "/@[]:") == std::string_view::npos;
  return is_valid ? std::optional(PeerUrl{text::Lower(host), port}) : std::nullopt;
}

}  // namespace cairn::ports::etcd

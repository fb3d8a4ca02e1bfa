#include "node/ports/certified_name.h"

#include "base/keys/key.h"
#include "base/text/text.h"

namespace cairn::ports {

Result<std::string> CertifiedName(const net::http::Request& request) {
  const net::http::Peer& peer = *request.peer;
  if (peer.name_count != 1) {
    return Status::Denied(peer.name_count == 0
                              ? "it has no common name, which must be that of a [[client]] table"
                              : "it has several common names, and must have one");
  }
  if (keys::IsNodeName(peer.name)) {
    return Status::Denied("that is the name of a node; a client needs one of its own");
  }
  const auto origin = request.Header("origin");
  const std::string_view site = request.Header("sec-fetch-site").value_or("none");
  if ((origin && text::Lower(*origin) != "https://" + text::Lower(request.host)) ||
      (site != "none" && site != "same-origin")) {
    return Status::Denied("a page of another origin has caused the request, so it needs a token");
  }
  return peer.name;
}

}  // namespace cairn::ports

#pragma once
// Who asks over HTTP, and whether that one may ask: the one place where this is decided.
//
// Without keys in the cluster file, HTTP is served on loopback addresses only, and everybody on this
// machine may ask. But a browser on this machine also runs the pages of strangers. So the name by
// which the server was called must be its own (a foreign name that was made to lead here, DNS
// rebinding, is refused), and a page that asks must come from a node of this cluster. Health and metrics
// answer to any name, because load balancers call a node as they like.
//
// With keys in the cluster file, a request needs the token of a client, too: its [[client]] table has the
// hash. Only what machines need that watch (health and metrics) and the files of the page are open.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "api/permission.h"
#include "common/status.h"
#include "door/http/http_message.h"

namespace cairn::door {

/// An address where pages of this cluster are served.
struct HttpAddress {
  std::string host;
  std::uint16_t port = 0;
  bool tls = false;
  /// Where a proxy serves the same, in lower case and without a last slash: "https://example.org/db1".
  std::vector<std::string> urls = {};
};

/// What a server knows of its cluster.
struct HttpRealm {
  std::vector<HttpAddress> sites;  ///< All addresses of the cluster.
  std::uint16_t port = 0;          ///< That of this server.
};

/// How requests are asked for their tokens.
struct TokenRule {
  std::function<std::shared_ptr<const api::Caller>(const std::string& token)> who_has;
  std::function<bool(const HttpRequest&)> is_open;  ///< It needs no token.
  /// The body of the refusal, status 401.
  std::function<HttpReply(const std::string& why)> refuse;
};
/// A function that serves a request for the client whose token it has (asker.h).
[[nodiscard]] std::function<HttpReply(const HttpRequest&)> AskForToken(
    TokenRule rule, std::function<HttpReply(const HttpRequest&)> serve);

/// Whether the request is for /livez, /readyz or /metrics.
[[nodiscard]] bool IsForMachines(const HttpRequest& request);
/// Denied, with a sentence, if the request must not be served.
[[nodiscard]] Status MayAsk(const HttpRequest& request, const HttpRealm& realm);
/// A function that serves a request if MayAsk allows it, and lets the cluster's pages read the
/// reply (CORS). It also tells browsers that these pages may send tokens.
[[nodiscard]] std::function<HttpReply(const HttpRequest&)> GuardHttp(
    HttpRealm realm, std::function<HttpReply(const HttpRequest&)> serve);
/// The origins of the pages of this cluster, as a browser names them: "http://127.0.0.1:8001".
[[nodiscard]] std::vector<std::string> OriginsOf(const std::vector<HttpAddress>& sites);

}  // namespace cairn::door

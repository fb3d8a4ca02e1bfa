#pragma once
// Who asks over HTTP, and whether that one may ask: the one place where this is decided.
//
// Without keys in the cluster file, HTTP is served on loopback addresses only, to the node's user and
// root. But a browser on this machine also runs the pages of strangers. So the name by
// which the server was called must be its own (a foreign name that was made to lead here, DNS
// rebinding, is refused), and a page that asks must come from a node of this cluster. Health and metrics
// answer to any name and any user, because load balancers call a node as they like.
//
// A tunnel can bring the port of `cairn dev` to any port of another machine, where the nodes' port numbers
// belong to other applications. So that port accepts a loopback name with any number, but only its own page.
//
// With keys in the cluster file, a request needs the token of a client, too: its [[client]] table has the
// hash. Without a token, the client's certificate counts (node/door/certified_name.h). Only what machines need
// that watch (health and metrics) and the files of the page are open.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/permission.h"
#include "base/common/status.h"
#include "net/http/message.h"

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
  bool is_dev = false;             ///< The server is `cairn dev`, which needs neither of these.
};

/// How requests are asked for their tokens.
struct TokenRule {
  /// Null: the cluster has no keys.
  std::function<std::shared_ptr<const api::Caller>(const std::string& token)> who_has = nullptr;
  std::function<bool(const net::http::Request&)> is_open = nullptr;  ///< It needs no token.
  /// For a request with a certificate and no token; null: certificates count for nothing.
  std::function<Result<std::shared_ptr<const api::Caller>>(const net::http::Request&)> who_shows =
      nullptr;
};

/// `{"error": "usage", "message": why}`, as a reply.
[[nodiscard]] net::http::Reply JsonError(int status, std::string_view error,
                                         const std::string& why);
/// For ServerOptions::refusal.
[[nodiscard]] net::http::Reply UsageError(const net::http::Request& request, int status,
                                          const std::string& why);

/// Whether the request is for /livez, /readyz or /metrics.
[[nodiscard]] bool IsForMachines(const net::http::Request& request);
/// Denied, with a sentence, if the request names a foreign host, or comes from a foreign page or from a
/// local user who is refused.
[[nodiscard]] Status MayAsk(const net::http::Request& request, const HttpRealm& realm);
/// Returns the whole reply to a request that is not to be served: 403 by MayAsk, 401 for its token, or 204
/// for a browser's preflight. Otherwise sets `caller` to the owner of the token or certificate, if there is one.
[[nodiscard]] std::optional<net::http::Reply> Intercept(const net::http::Request& request,
                                                        const HttpRealm& realm,
                                                        const TokenRule& tokens,
                                                        std::shared_ptr<const api::Caller>* caller);
/// Lets the page that asked read the reply, and send tokens (CORS). Requires: MayAsk allows the request.
[[nodiscard]] net::http::Reply WithCors(const net::http::Request& request, net::http::Reply reply);
/// The origins of the pages of this cluster, as a browser names them: "http://127.0.0.1:8001".
[[nodiscard]] std::vector<std::string> OriginsOf(const std::vector<HttpAddress>& sites);

}  // namespace cairn::door

#pragma once
// Authenticates HTTP requests and decides whether they may be served.
//
// If the cluster file has no keys, HTTP is served only on loopback addresses, to the node's user
// and root. But a local browser also runs untrusted pages. So the Host header must name this
// server, which defeats DNS rebinding, and a requesting page must come from a node of this cluster.
// Health checks and metrics accept any host and user, because load balancers use arbitrary names.
//
// A tunnel can forward the port of `cairn dev` to any port of another machine, where the nodes'
// port numbers belong to other applications. So that port accepts a loopback name with any port
// number, but only its own page as the origin.
//
// If the cluster file has keys, a request also needs a token or a client certificate
// (node/ports/authenticate.h). Only health checks, metrics and the
// files of the page are public.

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

namespace cairn::ports {

/// A site: an address at which this cluster serves its web page.
struct HttpAddress {
  std::string host;
  std::uint16_t port = 0;
  bool tls = false;
  /// The URLs of its proxies, in lower case and without a final slash: "https://example.org/db1".
  std::vector<std::string> urls = {};
};

/// Determines the hosts and origins that a server accepts.
struct OriginPolicy {
  std::vector<HttpAddress> sites;  ///< All addresses of the cluster.
  std::uint16_t port = 0;          ///< The port of this server.
  bool is_dev = false;             ///< The server is `cairn dev`, which ignores the other fields.
};

/// The callbacks that map a request to its client.
struct Authenticator {
  /// Returns kDenied or kUnavailable if the request has no caller. Null if the cluster has no keys.
  std::function<Result<api::CallerPtr>(const net::http::Request&)> find_caller = nullptr;
  std::function<bool(const net::http::Request&)> is_public = nullptr;  ///< Needs no credentials.
};

/// Returns a reply with the body `{"error": error, "message": message}`.
[[nodiscard]] net::http::Reply JsonError(int status, std::string_view error,
                                         const std::string& message);
/// Returns a JsonError of type "usage", for ServerOptions::refusal_reply.
[[nodiscard]] net::http::Reply UsageError(const net::http::Request& request, int status,
                                          const std::string& message);

/// Returns whether the request is for /livez, /readyz or /metrics.
[[nodiscard]] bool IsMonitoringRequest(const net::http::Request& request);
/// Returns kDenied if the request names a foreign host, or comes from a foreign page or a rejected
/// local user.
[[nodiscard]] Status CheckRequestSource(const net::http::Request& request,
                                        const OriginPolicy& policy);
/// Returns the reply to a request that must not reach its route: 403 if CheckRequestSource fails,
/// 401 for missing or bad credentials, 503 if they can't be judged yet, or 204 for a CORS preflight. Otherwise sets `*caller` to the
/// owner of the token or certificate, if any, and returns nullopt.
[[nodiscard]] std::optional<net::http::Reply> ScreenRequest(
    const net::http::Request& request, const OriginPolicy& policy, const Authenticator& auth,
    std::shared_ptr<const api::Caller>* caller);
/// Adds the CORS headers that let the requesting page read the reply and send tokens. Requires: the
/// request has passed CheckRequestSource.
[[nodiscard]] net::http::Reply WithCors(const net::http::Request& request, net::http::Reply reply);
/// Returns the origins of the sites as a browser spells them: "http://127.0.0.1:8001".
[[nodiscard]] std::vector<std::string> OriginsOf(const std::vector<HttpAddress>& sites);

}  // namespace cairn::ports

#include "node/ports/http/access_control.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/text/json.h"
#include "base/text/text.h"

namespace cairn::ports {
namespace {

constexpr int kNoContent = 204;
constexpr int kUnauthorized = 401;
constexpr int kForbidden = 403;
constexpr int kServiceUnavailable = 503;
constexpr std::uint16_t kHttpPort = 80;
constexpr std::uint16_t kHttpsPort = 443;

/// Returns "example.org:8443" for "https://example.org:8443".
std::string HostOfOrigin(const std::string& origin) { return origin.substr(origin.find("//") + 2); }

/// The site's own origin comes first.
std::vector<std::string> OriginsOfSite(const HttpAddress& site) {
  std::vector<std::string> origins;
  const auto add = [&origins](const std::string& origin) {
    if (std::ranges::find(origins, origin) == origins.end()) {
      origins.push_back(origin);
    }
  };
  const std::string host = site.host.find(':') == std::string::npos
                               ? text::Lower(site.host)
                               : "[" + text::Lower(site.host) + "]";
  // People use the loopback names interchangeably.
  for (const std::string& name :
       {host, std::string("127.0.0.1"), std::string("localhost"), std::string("[::1]")}) {
    const std::string origin = (site.tls ? "https://" : "http://") + name;
    add(origin + ":" + std::to_string(site.port));
    if (site.port == (site.tls ? kHttpsPort : kHttpPort)) {
      add(origin);  // Browsers omit the default port.
    }
  }
  for (const std::string& url : site.urls) {
    add(url.substr(0, url.find('/', url.find("//") + 2)));
  }
  return origins;
}

Status CheckDevRequestSource(const net::http::Request& request) {
  const std::string host = text::Lower(request.host);
  const std::string name =
      host.substr(0, host.find(':', host.starts_with('[') ? host.find(']') : 0));
  if (!host.empty() && name != "localhost" && name != "127.0.0.1" && name != "[::1]") {
    return Status::Denied("this server is not \"" + request.host +
                          "\": call it localhost or 127.0.0.1; from another machine, forward its "
                          "port with `ssh -L`");
  }
  const auto origin = request.Header("origin");
  return !origin || text::Lower(*origin) == "http://" + host
             ? Status::Ok()
             : Status::Denied("`cairn dev` answers only its own page: open http://" + host + "/");
}

}  // namespace

std::vector<std::string> OriginsOf(const std::vector<HttpAddress>& sites) {
  std::vector<std::string> origins;
  for (const HttpAddress& site : sites) {
    if (site.port != 0) {
      std::ranges::move(OriginsOfSite(site), std::back_inserter(origins));
    }
  }
  return origins;
}

bool IsMonitoringRequest(const net::http::Request& request) {
  return request.path == "/livez" || request.path == "/readyz" || request.path == "/metrics";
}

Status CheckRequestSource(const net::http::Request& request, const OriginPolicy& policy) {
  if (!request.denial.empty() && (!IsMonitoringRequest(request) || request.method == "POST")) {
    return Status::Denied(request.denial);
  }
  if (policy.is_dev) {
    return CheckDevRequestSource(request);
  }
  const bool is_own_host = std::ranges::any_of(policy.sites, [&](const HttpAddress& site) {
    const std::vector<std::string> origins = OriginsOfSite(site);
    return site.port == policy.port &&
           std::ranges::find(origins, text::Lower(request.host), HostOfOrigin) != origins.end();
  });
  if (!is_own_host && !request.host.empty() && !IsMonitoringRequest(request)) {
    return Status::Denied("this server is not \"" + request.host +
                          "\": call it by the address of the cluster file, or add this one to "
                          "http_urls in its [[node]] table");
  }
  if (const auto origin = request.Header("origin")) {
    const std::vector<std::string> origins = OriginsOf(policy.sites);
    if (std::ranges::find(origins, text::Lower(*origin)) == origins.end()) {
      return Status::Denied("a page of " + std::string(*origin) +
                            " may not ask this cluster; if that is a proxy of a node, add it to "
                            "http_urls in the node's [[node]] table");
    }
  }
  return Status::Ok();
}

net::http::Reply JsonError(int status, std::string_view error, const std::string& message) {
  return {.status = status,
          .body = text::Dump({{"error", std::string(error)}, {"message", message}}) + "\n"};
}

net::http::Reply UsageError(const net::http::Request& /*request*/, int status,
                            const std::string& message) {
  return JsonError(status, "usage", message);
}

std::optional<net::http::Reply> ScreenRequest(const net::http::Request& request,
                                              const OriginPolicy& policy, const Authenticator& auth,
                                              std::shared_ptr<const api::Caller>* caller) {
  if (const Status allowed = CheckRequestSource(request, policy); !allowed.ok()) {
    return JsonError(kForbidden, CodeName(allowed.code()), allowed.message());
  }
  // OPTIONS is a preflight if a browser sends it, but HAProxy uses it for health checks.
  if (request.method == "OPTIONS" && (request.Header("origin") || !IsMonitoringRequest(request))) {
    return WithCors(request, {.status = kNoContent});
  }
  if (!auth.find_caller || auth.is_public(request)) {
    return std::nullopt;
  }
  const Result<api::CallerPtr> found = auth.find_caller(request);
  if (found.ok()) {
    *caller = found.value();
    return std::nullopt;
  }
  const Code code = found.status().code();
  net::http::Reply reply =
      JsonError(code == Code::kUnavailable ? kServiceUnavailable : kUnauthorized, CodeName(code),
                found.status().message());
  reply.headers.emplace_back("WWW-Authenticate", "Bearer");
  return WithCors(request, std::move(reply));
}

net::http::Reply WithCors(const net::http::Request& request, net::http::Reply reply) {
  if (const auto origin = request.Header("origin")) {
    reply.headers.emplace_back("Access-Control-Allow-Headers", "Authorization");
    reply.headers.emplace_back("Access-Control-Allow-Origin", *origin);
    reply.headers.emplace_back("Vary", "Origin");
  }
  return reply;
}

}  // namespace cairn::ports

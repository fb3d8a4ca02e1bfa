#include "node/ports/etcd/gateway.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <utility>

#include "base/text/json.h"
#include "node/ports/etcd/admission.h"
#include "node/ports/etcd/json_channel.h"
#include "node/ports/etcd/members.h"
#include "node/ports/etcd/methods.h"
#include "node/ports/etcd/probes.h"
#include "node/ports/etcd/watch_stream.h"
#include "node/ports/http/routes.h"

namespace cairn::ports::etcd {
namespace {

using net::http::ExchangePtr;

constexpr char kPlainText[] = "text/plain; charset=utf-8";

/// Returns the path without its version prefix, or an empty string if it is not an API path.
std::string StripApiVersion(const std::string& path) {
  for (const std::string_view version : {"/v3/", "/v3beta/", "/v3alpha/"}) {
    if (path.starts_with(version)) {
      return path.substr(version.size());
    }
  }
  return {};
}

/// Returns kUnimplemented for a path within one of etcd's services, and otherwise 404.
net::http::Reply UnknownPathReply(const std::string& api_path) {
  constexpr std::array<std::string_view, 7> kServices = {
      "kv/", "lease/", "cluster/", "maintenance/", "auth/", "lock/", "election/"};
  if (std::ranges::any_of(kServices, [&](auto service) { return api_path.starts_with(service); })) {
    return ErrorReply(EtcdError(GrpcCode::kUnimplemented, api_path + " is not served by cairn"));
  }
  return {.status = 404, .type = kPlainText, .body = "Not Found\n"};
}

/// Returns the series that only the port knows, in Prometheus' text format.
std::string FormatPortMetrics(const PortState& port) {
  const std::string version = kEtcdVersion;
  const std::uint64_t ranges = port.call_metrics.Find("KV/Range")->started +
                               port.call_metrics.Find("KV/RangeStream")->started;
  text::PrometheusWriter exposition;
  exposition.Add("etcd_server_version", "The version of etcd's API.", text::kGauge, 1,
                 {{"server_version", version}});
  exposition.Add("etcd_cluster_version", "The minor version of etcd's API.", text::kGauge, 1,
                 {{"cluster_version", version.substr(0, version.rfind('.'))}});
  exposition.Add("etcd_mvcc_range_total", "Range calls at this port.", text::kCounter,
                 static_cast<double>(ranges));
  return exposition.Take();
}

/// Browsers send no Origin with a GET, so a web page could read proofs after DNS rebinding. That
/// attack needs a domain name as the host and a port without credentials, so this case is rejected.
void ServeProofs(PortState* port, const ExchangePtr& exchange, const CallerPtr& caller) {
  const std::string& host = exchange->request().host;
  const bool is_domain = host.find('.') != std::string::npos && !host.starts_with('[') &&
                         host.find_first_not_of("0123456789.:") != std::string::npos;
  if (is_domain && !port->bridge().has_keys()) {
    return exchange->Send(ErrorReply(
        {GrpcCode::kPermissionDenied,
         "a cluster without keys serves no proofs under a domain name at this port: use the "
         "node's IP address, or its http_port"}));
  }
  ServeRoute(*std::make_shared<RequestContext>(exchange, caller, nullptr, port->runner, nullptr));
}

RpcStatus ValidateWatchBody(std::string_view body) {
  etcdserverpb::WatchRequest request;
  RpcStatus status = FromJson(ConsumeDocument(&body), &request);
  return !status.ok() || (request.has_create_request() && body.empty())
             ? status
             : EtcdError(GrpcCode::kUnimplemented,
                         "over HTTP, cairn serves one watch a connection: send one create_request");
}

/// `method` is null for a watch.
void StartJsonCall(PortState* port, const ExchangePtr& exchange, const Method* method,
                   Channel::Context context) {
  const bool is_stream = method == nullptr || method->kind == Method::Kind::kBidiStream;
  std::string_view body = exchange->request().body;
  RpcStatus status = method == nullptr ? ValidateWatchBody(body) : RpcStatus();
  context.body_bytes = body.size();
  context.has_deadline = exchange->request().Header("grpc-timeout").has_value();
  if (status.ok()) {
    status = AdmitStream(method, port, &context);
  }
  if (!status.ok()) {
    return exchange->Send(ErrorReply(status));
  }
  const auto channel =
      std::make_shared<JsonChannel>(std::move(context), &port->bridge().loop(), exchange,
                                    is_stream || method->kind == Method::Kind::kServerStream,
                                    port->call_metrics.Find(RpcName(method)));
  if (method == nullptr) {
    channel->Flush();
  }
  channel->Serve(method != nullptr ? BeginCall(method, port, channel)
                                   : std::make_shared<WatchStream>(port, channel),
                 is_stream ? body : ConsumeDocument(&body));
}

}  // namespace

void ServeJson(PortState* port, const ExchangePtr& exchange) {
  const net::http::Request& request = exchange->request();
  const std::string& path = request.path;
  const std::string api_path = StripApiVersion(path);
  if (path.starts_with("/v2/")) {
    // etcd without API v2 answers 404 too.
    return exchange->Send(
        ErrorReply(EtcdError(GrpcCode::kNotFound, "API v2 is not served by cairn: use API v3")));
  }
  if (request.Header("sec-websocket-key")) {
    return exchange->Send(
        ErrorReply(EtcdError(GrpcCode::kUnimplemented,
                             "WebSockets are not served by cairn: watch with POST /v3/watch")));
  }
  const Method* const method = FindMethodByPath(api_path);
  const bool is_public = method != nullptr
                             ? method->kind == Method::Kind::kPublic
                             : path == "/version" || IsProbe(path) || path == "/metrics";
  Channel::Context context{.is_gateway = true};
  if (const RpcStatus status = AdmitRequest(port->bridge(), request, is_public, &context);
      !status.ok()) {
    if (method != nullptr) {
      CallTracker(port->call_metrics.Find(RpcName(method))).End(static_cast<int>(status.code));
    }
    exchange->Send(ErrorReply(status));
  } else if (path == "/version") {
    exchange->Send({.body = text::Dump({{"etcdserver", kEtcdVersion},
                                        {"etcdcluster", kEtcdClusterVersion},
                                        {"storage", kEtcdClusterVersion}})});
  } else if (IsProbe(path)) {
    ServeProbe(port, exchange);
  } else if (path == "/metrics") {
    exchange->Send(
        {.type = "text/plain; version=0.0.4; charset=utf-8",
         .body = port->config.metrics() + port->call_metrics.Format() + FormatPortMetrics(*port)});
  } else if (path == "/receipt" || path == "/proof" || path == "/head") {
    ServeProofs(port, exchange, context.caller);
  } else if (!api_path.empty() && request.method != "POST") {
    exchange->Send({.status = 405,
                    .type = kPlainText,
                    .body = "Method Not Allowed\n",
                    .headers = {{"Allow", "POST"}}});
  } else if (method == nullptr && api_path != "watch") {
    exchange->Send(UnknownPathReply(api_path));
  } else {
    StartJsonCall(port, exchange, method, std::move(context));
  }
}

}  // namespace cairn::ports::etcd

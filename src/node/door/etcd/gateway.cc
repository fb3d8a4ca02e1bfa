#include "node/door/etcd/gateway.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <utility>

#include "base/text/json.h"
#include "node/door/etcd/admission.h"
#include "node/door/etcd/json_channel.h"
#include "node/door/etcd/members.h"
#include "node/door/etcd/methods.h"
#include "node/door/etcd/probes.h"
#include "node/door/etcd/watch_stream.h"
#include "node/door/http/routes.h"

namespace cairn::door::etcd {
namespace {

using net::http::ExchangePtr;

constexpr char kPlainText[] = "text/plain; charset=utf-8";

/// Returns the path without its version prefix, or an empty string if it is not an API path.
std::string ProcedureOf(const std::string& path) {
  for (const std::string_view version : {"/v3/", "/v3beta/", "/v3alpha/"}) {
    if (path.starts_with(version)) {
      return path.substr(version.size());
    }
  }
  return {};
}

/// Returns kUnimplemented for a path within one of etcd's services, and otherwise 404.
net::http::Reply MissingReply(const std::string& procedure) {
  constexpr std::array<std::string_view, 7> kServices = {
      "kv/", "lease/", "cluster/", "maintenance/", "auth/", "lock/", "election/"};
  if (std::ranges::any_of(kServices,
                          [&](auto service) { return procedure.starts_with(service); })) {
    return ErrorReply(
        Refuse(GrpcCode::kUnimplemented, procedure + " is not served by cairn" +
                                             (procedure.starts_with("auth/") ? kUsersAdvice : "")));
  }
  return {.status = 404, .type = kPlainText, .body = "Not Found\n"};
}

/// Returns the series that only the port knows, in Prometheus' text format.
std::string PortMetrics(const Port& port) {
  const std::string version = kVersion;
  const std::uint64_t ranges =
      port.calls.Of("KV/Range")->started + port.calls.Of("KV/RangeStream")->started;
  text::Exposition all;
  all.Add("etcd_server_version", "The version of etcd's API.", text::kGauge, 1,
          {{"server_version", version}});
  all.Add("etcd_cluster_version", "The minor version of etcd's API.", text::kGauge, 1,
          {{"cluster_version", version.substr(0, version.rfind('.'))}});
  all.Add("etcd_mvcc_range_total", "Range calls at this port.", text::kCounter,
          static_cast<double>(ranges));
  return all.Take();
}

/// Browsers send no Origin with a GET, so a web page could read proofs after DNS rebinding. That
/// attack needs a domain name as the host and a port without credentials, so this case is rejected.
void ServeProofs(Port* port, const ExchangePtr& exchange, const CallerPtr& caller) {
  const std::string& host = exchange->request().host;
  const bool is_domain = host.find('.') != std::string::npos && !host.starts_with('[') &&
                         host.find_first_not_of("0123456789.:") != std::string::npos;
  if (is_domain && !port->bridge().has_keys()) {
    return exchange->Send(ErrorReply(
        {GrpcCode::kPermissionDenied,
         "a cluster without keys serves no proofs under a domain name at this port: use the "
         "node's IP address, or its http_port"}));
  }
  ServeRoute(*std::make_shared<Errand>(exchange, caller, nullptr, port->runner, nullptr));
}

Refusal CheckWatch(std::string_view body) {
  etcdserverpb::WatchRequest request;
  Refusal refusal = FromJson(TakeDocument(&body), &request);
  return !refusal.ok() || (request.has_create_request() && body.empty())
             ? refusal
             : Refuse(GrpcCode::kUnimplemented,
                      "over HTTP, cairn serves one watch a connection: send one create_request");
}

/// `method` is null for a watch.
void CallByJson(Port* port, const ExchangePtr& exchange, const Method* method,
                Channel::Context context) {
  const bool is_stream = method == nullptr || method->kind == Method::Kind::kStream;
  std::string_view body = exchange->request().body;
  Refusal refusal = method == nullptr ? CheckWatch(body) : Refusal();
  context.body_bytes = body.size();
  context.has_deadline = exchange->request().Header("grpc-timeout").has_value();
  if (refusal.ok()) {
    refusal = AdmitStream(method, port, &context);
  }
  if (!refusal.ok()) {
    return exchange->Send(ErrorReply(refusal));
  }
  const auto channel = std::make_shared<JsonChannel>(
      std::move(context), &port->bridge().loop(), exchange,
      is_stream || method->kind == Method::Kind::kFeed, port->calls.Of(CountedName(method)));
  if (method == nullptr) {
    channel->Flush();
  }
  channel->Serve(method != nullptr ? BeginCall(method, port, channel)
                                   : std::make_shared<WatchStream>(port, channel),
                 is_stream ? body : TakeDocument(&body));
}

}  // namespace

void ServeJson(Port* port, const ExchangePtr& exchange) {
  const net::http::Request& request = exchange->request();
  const std::string& path = request.path;
  const std::string procedure = ProcedureOf(path);
  const Method* const method = FindMethod(procedure);
  const bool is_open = method != nullptr
                           ? method->kind == Method::Kind::kOpen
                           : path == "/version" || IsProbe(path) || path == "/metrics";
  Channel::Context context{.is_gateway = true};
  if (const Refusal refusal = Admit(port->bridge(), request, is_open, &context); !refusal.ok()) {
    if (method != nullptr) {
      CountedCall(port->calls.Of(CountedName(method))).End(static_cast<int>(refusal.code));
    }
    exchange->Send(ErrorReply(refusal));
  } else if (path == "/version") {
    exchange->Send({.body = text::Dump({{"etcdserver", kVersion},
                                        {"etcdcluster", kClusterVersion},
                                        {"storage", kClusterVersion}})});
  } else if (IsProbe(path)) {
    ServeProbe(port, exchange);
  } else if (path == "/metrics") {
    exchange->Send({.type = "text/plain; version=0.0.4; charset=utf-8",
                    .body = port->facts.metrics() + port->calls.Text() + PortMetrics(*port)});
  } else if (path == "/receipt" || path == "/proof" || path == "/head") {
    ServeProofs(port, exchange, context.caller);
  } else if (!procedure.empty() && request.method != "POST") {
    exchange->Send({.status = 405,
                    .type = kPlainText,
                    .body = "Method Not Allowed\n",
                    .headers = {{"Allow", "POST"}}});
  } else if (method == nullptr && procedure != "watch") {
    exchange->Send(MissingReply(procedure));
  } else {
    CallByJson(port, exchange, method, std::move(context));
  }
}

}  // namespace cairn::door::etcd

#include "door/etcd/etcd_door.h"

#include <string_view>
#include <utility>

#include "door/etcd/message_json.h"
#include "door/http/caller.h"

namespace cairn::door {
namespace {

// Each watch keeps a connection, and each connection a thread. A session has room for so many writes.
constexpr std::size_t kMostClients = 1000;
// The largest transaction, as base64 and with what stands around it.
constexpr std::size_t kMostRequestBytes = std::size_t{2} << 20;

constexpr std::string_view kLogIn = "auth/authenticate";

HttpReply RefusalByServer(int status, const std::string& why) {
  constexpr int kTooLarge = 413;
  constexpr int kBusy = 503;
  return etcd::ErrorReply(status == kTooLarge ? etcd::TooLarge()
                          : status == kBusy
                              ? etcd::Doubtful()  // perhaps only the reply has no room
                              : etcd::Refuse(etcd::GrpcCode::kInvalidArgument, why));
}

}  // namespace

EtcdDoor::EtcdDoor(const etcd::Facts& facts, const Place& place,
                   const std::function<void(const std::string&)>& warn)
    : ThreadDoor(place.has_keys),
      has_keys_(place.has_keys),
      backend_(
          facts, [this](api::CallBody call, Micros within) { return Ask(std::move(call), within); },
          [this](api::CallBody call, Then then) { AskLater(std::move(call), std::move(then)); }),
      gateway_(&backend_),
      grpc_({.api = [this](const auto& request,
                           const auto& call) { return remote_.Begin(request, call); },
             .most_connections = kMostClients,
             .most_message_bytes = kMostRequestBytes}),
      remote_(
          &backend_,
          [this](api::CallBody call, Then then) { AskLater(std::move(call), std::move(then)); },
          [this](Micros delay, std::function<void()> job) { grpc_.Post(delay, std::move(job)); },
          {.has_keys = place.has_keys,
           .who_has = [this](const std::string& token) { return WhoHas(token); },
           .log_in = [this](const auto& name,
                            const auto& password) { return LogIn(name, password); }}),
      server_({.host = place.host,
               .port = place.port,
               .serve = Served(place.has_keys),
               .warn = warn,
               .most_connections = kMostClients,
               .most_body_bytes = kMostRequestBytes,
               .serve_http2 = [this](const auto& connection) { grpc_.Take(connection); },
               .tls = place.tls,
               .setting = "etcd_port",
               .service = "etcd API",
               .waits_for_start = place.has_keys,
               .refusal = RefusalByServer}) {}

EtcdDoor::~EtcdDoor() {
  Close();
  grpc_.Stop();  // its calls use what is destroyed next
}

std::function<HttpReply(const HttpRequest&)> EtcdDoor::Served(bool has_keys) {
  const auto serve = [this](const HttpRequest& request) { return gateway_.Serve(request); };
  if (!has_keys) {
    return serve;
  }
  return AskForToken({.who_has = [this](const std::string& token) { return WhoHas(token); },
                      .is_open =
                          [](const HttpRequest& request) {
                            return request.path == "/version" || request.path == "/health" ||
                                   request.path == "/metrics" || request.path.ends_with(kLogIn);
                          },
                      .refuse =
                          [](const std::string& /*why*/) {
                            return etcd::ErrorReply(etcd::Refuse(etcd::GrpcCode::kUnauthenticated,
                                                                 "invalid auth token"));
                          }},
                     [this, serve](const HttpRequest& request) {
                       return request.path.ends_with(kLogIn) ? LogInByJson(request.body)
                                                             : serve(request);
                     });
}

etcd::Refusal EtcdDoor::LogIn(const std::string& name, const std::string& password) const {
  if (!has_keys_) {
    return etcd::Refuse(etcd::GrpcCode::kFailedPrecondition, "authentication is not enabled");
  }
  const auto caller = WhoHas(password);
  return caller != nullptr && caller->name == name
             ? etcd::Refusal{}
             : etcd::Refuse(etcd::GrpcCode::kInvalidArgument,
                            "authentication failed, invalid user ID or password");
}

HttpReply EtcdDoor::LogInByJson(const std::string& body) const {
  etcdserverpb::AuthenticateRequest request;
  etcd::Refusal refusal = etcd::FromJson(body, &request);
  refusal = refusal.ok() ? LogIn(request.name(), request.password()) : refusal;
  etcdserverpb::AuthenticateResponse response;
  response.set_token(request.password());
  return refusal.ok() ? HttpReply{.body = etcd::ToJson(response)} : etcd::ErrorReply(refusal);
}

void EtcdDoor::SetCallers(Callers callers, bool plain_links) {
  ThreadDoor::SetCallers(std::move(callers), plain_links);
  server_.Start();
}

}  // namespace cairn::door

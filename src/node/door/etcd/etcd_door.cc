#include "node/door/etcd/etcd_door.h"

#include "net/grpc/call.h"
#include "node/door/etcd/gateway.h"
#include "node/door/etcd/json_channel.h"
#include "node/door/etcd/methods.h"
#include "node/door/etcd/remote_api.h"

namespace cairn::door {
namespace {

net::http::Reply RefusalByServer(const net::http::Request& request, int status,
                                 const std::string& why) {
  constexpr int kTooLarge = 413;
  constexpr int kBusy = 503;
  const etcd::Refusal refusal = status == kTooLarge ? etcd::TooLarge()
                                : status == kBusy
                                    ? etcd::TooBusy()
                                    : etcd::Refuse(etcd::GrpcCode::kInvalidArgument, why);
  return net::grpc::IsCall(request) ? etcd::GrpcErrorReply(refusal) : etcd::ErrorReply(refusal);
}

}  // namespace

EtcdDoor::EtcdDoor(const etcd::Facts& facts, const Place& place,
                   const std::function<void(const std::string&)>& warn)
    : ServerDoor({.has_keys = place.has_keys,
                  .awaits_apply = true,
                  .needs_authors = false,
                  .takes_large_parts = true,
                  .warn = warn}),
      port_{.runner = runner(),
            .facts = facts,
            .warn = warn,
            .waiters = etcd::Waiters(place.most_connections / 2),
            .streams = etcd::OpenStreams(place.most_connections)} {
  etcd::AddMethodsTo(&port_.calls);
  Listen({.host = place.host,
          .port = place.port,
          .serve =
              [this](const net::http::ExchangePtr& exchange) {
                net::grpc::IsCall(exchange->request()) ? etcd::ServeGrpc(&port_, exchange)
                                                       : etcd::ServeJson(&port_, exchange);
              },
          .streams = net::grpc::IsCall,
          .refusal = RefusalByServer,
          .warn = warn,
          .tls = place.tls,
          .setting = "etcd_port",
          .service = "etcd API",
          .checks_users = place.checks_users,
          .most_connections = place.most_connections,
          .most_body_bytes = etcd::kMostRequestBytes + net::grpc::kPrefixBytes});
}

}  // namespace cairn::door

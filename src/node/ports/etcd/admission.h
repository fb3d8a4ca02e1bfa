#pragma once
// Decides who may call the etcd port, for both gRPC and the JSON gateway.

#include "net/http/message.h"
#include "node/ports/bridge.h"
#include "node/ports/etcd/channel.h"
#include "node/ports/etcd/rpc_status.h"

namespace cairn::ports::etcd {

/// Authenticates a request and fills `context` from its headers, or returns why it is rejected. If
/// `is_public`, anybody may send the request, even without credentials. A token takes precedence
/// over a certificate.
RpcStatus AdmitRequest(const Bridge& bridge, const net::http::Request& request, bool is_public,
                       Channel::Context* context);

}  // namespace cairn::ports::etcd

#pragma once
// Decides who may call the etcd port, for both gRPC and the JSON gateway.

#include "net/http/message.h"
#include "node/door/bridge.h"
#include "node/door/etcd/channel.h"
#include "node/door/etcd/refusal.h"

namespace cairn::door::etcd {

/// Authenticates a request and fills `context` from its headers, or returns why it is rejected. If
/// `is_public`, anybody may send the request, even without credentials. A token takes precedence
/// over a certificate.
Refusal Admit(const Bridge& bridge, const net::http::Request& request, bool is_open,
              Channel::Context* context);

}  // namespace cairn::door::etcd

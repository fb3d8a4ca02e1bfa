#pragma once
// Who may call at the etcd port. Both transports ask here.

#include "net/http/message.h"
#include "node/door/bridge.h"
#include "node/door/etcd/channel.h"
#include "node/door/etcd/refusal.h"

namespace cairn::door::etcd {

/// Fills the context from the headers of a request, or refuses the request. `is_open`: any local user may send
/// it, without a token or certificate. If a request has both, the token counts.
Refusal Admit(const Bridge& bridge, const net::http::Request& request, bool is_open,
              Channel::Context* context);

}  // namespace cairn::door::etcd

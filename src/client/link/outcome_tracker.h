#pragma once
// What a client makes of the answers to a request: its outcome (api/transmissions.h), in words, and whether
// the intended node sent them.

#include <string>

#include "api/call.h"
#include "api/transmissions.h"
#include "client/link/cluster_view.h"
#include "client/operation.h"
#include "config/cluster.h"

namespace cairn::client {

/// The outcome of a request when its time is over: `verb` names it, `why` says what was tried.
[[nodiscard]] OperationResult TimedOut(const api::Transmissions& sent, bool write,
                                       const std::string& verb, const std::string& why);

/// Not ok if the reply does not come from the node that was asked. Usage if another node answers
/// there, or the reply can't be accepted. Integrity if the reply belongs to another cluster than
/// the known one.
[[nodiscard]] Status CheckSender(const config::NodeAddress& asked, const ClusterView& view,
                                 const api::ClientReply& reply);
/// Usage if another node than the one that was asked sends the Welcome.
[[nodiscard]] Status CheckWelcome(const config::NodeAddress& asked, const api::Welcome& welcome);
/// Why the node refused a call. Requires: success would have had another type of reply.
[[nodiscard]] Status RefusalOf(const api::Answer& answer);
/// The refusal is permanent: a later retry won't succeed.
[[nodiscard]] bool IsLasting(const Status& refusal);

}  // namespace cairn::client

#pragma once
// Interprets replies and timeouts: checks that a reply comes from the intended node and cluster,
// and turns refusals and timeouts (api/transmissions.h) into errors for the user.

#include <string>

#include "api/call.h"
#include "api/transmissions.h"
#include "client/link/cluster_view.h"
#include "client/operation.h"
#include "config/cluster.h"

namespace cairn::client {

/// Returns the result of a request that timed out: kUnknownOutcome if it may still be applied, or
/// else kUnavailable. For the message, `name` names the request and `why` describes the attempts.
[[nodiscard]] OperationResult TimeoutResult(const api::Transmissions& sent, bool write,
                                            const std::string& name, const std::string& why);

/// Returns kUsage if the reply comes from another node than `asked`, kIntegrity if it comes from
/// another cluster than the known one, and the reply's own error if the call was not accepted.
[[nodiscard]] Status CheckSender(const config::NodeAddress& asked, const ClusterView& view,
                                 const api::ClientReply& reply);
/// Returns kUsage if the Welcome comes from another node than `asked`.
[[nodiscard]] Status CheckWelcome(const config::NodeAddress& asked, const api::Welcome& welcome);
/// Returns the error in the answer to a call whose success has a different type of reply.
[[nodiscard]] Status RefusalStatus(const api::Answer& answer);
/// Returns true if `refusal` is an error that a later retry won't fix.
[[nodiscard]] bool IsPermanentRefusal(const Status& refusal);

}  // namespace cairn::client

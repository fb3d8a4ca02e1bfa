#pragma once
// Maps the token or the client certificate of an HTTP request to its caller, for both HTTP ports.
//
// A browser sends its certificate with every request, whichever page caused it. So the certificate
// counts only if the browser reports that its user or a page of this server made the request.

#include <string>

#include "base/common/status.h"
#include "core/access/caller_table.h"
#include "net/http/message.h"

namespace cairn::ports {

inline constexpr char kNoCredentialsMessage[] =
    "this cluster has keys: send a client's token in the header Authorization; `cairn user add "
    "NAME --with token` makes one";

/// Returns the caller for the calls that a port makes for itself. It may read everything.
[[nodiscard]] const api::CallerPtr& InternalCaller();

/// Returns kDenied if the cluster requires a client certificate, and the request has none.
[[nodiscard]] Status CheckHasCertificate(const access::CallerTable& callers, bool has_certificate);
/// Returns the token for which etcd's API has issued this login token, or else `token` itself.
[[nodiscard]] std::string SecretOfToken(const access::CallerTable& callers,
                                        const std::string& token);
/// Accepts a token, or a login token of etcd's API. Returns CallerTable::UnknownCallerError if no
/// caller has it.
[[nodiscard]] Result<api::CallerPtr> CallerForToken(const access::CallerTable& callers,
                                                    const std::string& token);
/// Returns kDenied, with the reason, if the certificate does not count for this request, and else
/// CallerTable::UnknownCallerError if no caller accepts it. Requires: `request.peer` is not null.
[[nodiscard]] Result<api::CallerPtr> CallerForCertificate(const access::CallerTable& callers,
                                                          const net::http::Request& request);

}  // namespace cairn::ports

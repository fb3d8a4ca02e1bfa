#include "node/ports/authenticate.h"

#include <functional>

#include "base/keys/login_token.h"
#include "base/text/text.h"
#include "core/chain/sha256.h"

namespace cairn::ports {

const api::CallerPtr& InternalCaller() {
  static const api::CallerPtr caller = api::MakeCaller({.name = "this node"});
  return caller;
}

Status CheckHasCertificate(const access::CallerTable& callers, bool has_certificate) {
  return has_certificate || !callers.file().requires_certificate
             ? Status::Ok()
             : Status::Denied(
                   "this cluster requires a client certificate, also with a password or token");
}

std::string SecretOfToken(const access::CallerTable& callers, const std::string& token) {
  return keys::DecryptLoginToken(token,
                                 std::bind_front(&access::CallerTable::TokenHashOf, &callers))
      .value_or(token);
}

Result<api::CallerPtr> CallerForToken(const access::CallerTable& callers,
                                      const std::string& token) {
  if (api::CallerPtr caller = callers.ForTokenHash(chain::Sha256(token))) {
    return caller;
  }
  if (api::CallerPtr caller = callers.ForTokenHash(chain::Sha256(SecretOfToken(callers, token)))) {
    return caller;
  }
  return callers.UnknownCallerError(
      "no user, and no [[client]] table of the node's cluster file, has this token");
}

Result<api::CallerPtr> CallerForCertificate(const access::CallerTable& callers,
                                            const net::http::Request& request) {
  const auto& [common_name, key_hash] = request.peer->certificate;
  const std::string name = api::CertificateName(common_name, key_hash);
  if (IsNodeName(name)) {
    return Status::Denied("that is the name of a node; a client needs one of its own");
  }
  if (name == api::kAnyCertificate || (common_name && name.starts_with(api::kKeyHashNamePrefix))) {
    return Status::Denied("that name is reserved");
  }
  if (const Status valid = api::CheckClientName(name); !valid.ok()) {
    return Status::Denied(valid.message());
  }
  const auto origin = request.Header("origin");
  const std::string_view site = request.Header("sec-fetch-site").value_or("none");
  if ((origin && text::Lower(*origin) != "https://" + text::Lower(request.host)) ||
      (site != "none" && site != "same-origin")) {
    return Status::Denied("a page of another origin has caused the request, so it needs a token");
  }
  if (api::CallerPtr caller = callers.ForCertificate(name, key_hash)) {
    return caller;
  }
  return callers.UnknownCallerError(
      common_name
          ? "no user or [[client]] table with this name accepts its key, whose SHA-256 is " +
                key_hash.Hex()
          : "it does not have exactly one common name, and no user or [[client]] table is called " +
                name);
}

}  // namespace cairn::ports

#include <openssl/err.h>
#include <poll.h>

#include <algorithm>
#include <ctime>
#include <limits>

#include "base/text/text.h"
#include "net/http/tls_impl.h"
#include "net/wire/tcp.h"

namespace cairn::net::http {
namespace {

Peer PeerOf(const SSL* session, const X509* certificate) {
  Peer peer{keys::IdentityOf(certificate)};
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  const bool is_known =
      ::getpeername(::SSL_get_fd(session), reinterpret_cast<sockaddr*>(&address), &size) == 0;
  peer.remote = is_known ? FormatIpAddress(address, size) : "a client that has gone";
  return peer;
}

std::string DescribeVerifyError(const X509_STORE_CTX* store_context) {
  const X509* const certificate = ::X509_STORE_CTX_get_current_cert(store_context);
  const std::string subject =
      ::X509_STORE_CTX_get_error_depth(store_context) == 0 ? "it" : "its authority";
  switch (const int error = ::X509_STORE_CTX_get_error(store_context)) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return subject + " expired at " +
             FormatUnixTime(ToUnixTime(::X509_get0_notAfter(certificate)));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return subject + " is not yet valid, but from " +
             FormatUnixTime(ToUnixTime(::X509_get0_notBefore(certificate))) + "; check the clocks";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
      return "it is self-signed, and not in http_client_ca";
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return "it is of another authority than those in http_client_ca";
    case X509_V_ERR_INVALID_PURPOSE:
      return subject + " is not for clients (clientAuth)";
    default:
      return subject + " does not verify: " + ::X509_verify_cert_error_string(error);
  }
}

}  // namespace

std::string DescribeRefusedCertificate(const Peer& peer, const std::string& reason) {
  const std::optional<std::string>& name = peer.certificate.common_name;
  return "refused the certificate " + (name ? text::Quote(*name) + " " : "") + "from " +
         peer.remote + ": " + reason;
}

TlsSession::TlsSession(const TlsIdentity& identity, int fd,
                       const std::function<void(const std::string&)>* warn)
    : session_(::SSL_new(identity->ssl_context.get())), identity_(identity), warn_(warn) {
  if (session_ == nullptr || ::SSL_set_fd(session_, fd) != 1) {
    broken_ = true;  // Out of memory: only this connection ends.
    return;
  }
  if (!identity->authorities.empty()) {
    broken_ = SSL_set_app_data(session_, this) != 1;
    ::SSL_set_verify(session_, SSL_VERIFY_PEER, &OnVerify);
  }
  ::SSL_set_accept_state(session_);
}

int TlsSession::OnVerify(int preverify_ok, X509_STORE_CTX* store_context) {
  if (preverify_ok != 1) {
    const auto* const session = static_cast<const SSL*>(
        ::X509_STORE_CTX_get_ex_data(store_context, ::SSL_get_ex_data_X509_STORE_CTX_idx()));
    const auto* const self = static_cast<const TlsSession*>(SSL_get_app_data(session));
    (*self->warn_)(
        DescribeRefusedCertificate(PeerOf(session, ::X509_STORE_CTX_get0_cert(store_context)),
                                   DescribeVerifyError(store_context)));
  }
  return preverify_ok;
}

void TlsSession::RecordPeer() {
  // Only the end of the handshake proves that the client has the key of its certificate.
  const STACK_OF(X509)* const chain =
      ::SSL_is_init_finished(session_) == 1 ? ::SSL_get0_verified_chain(session_) : nullptr;
  const int length = sk_X509_num(chain);
  if (length <= 0) {
    return;
  }
  expires_at_ = std::numeric_limits<std::int64_t>::max();
  for (int i = 0; i < length && !identity_->authorities.contains(authority_); ++i) {
    expires_at_ = std::min(expires_at_, ToUnixTime(::X509_get0_notAfter(sk_X509_value(chain, i))));
    authority_ = FingerprintOf(sk_X509_value(chain, i));
  }
  peer_ = std::make_shared<const Peer>(PeerOf(session_, sk_X509_value(chain, 0)));
}

std::string TlsSession::RecheckPeer(const TlsIdentity& identity) const {
  if (!identity->authorities.contains(authority_)) {
    return "its authority is no longer in http_client_ca";
  }
  return std::time(nullptr) < expires_at_ ? "" : "it expired at " + FormatUnixTime(expires_at_);
}

TlsSession::~TlsSession() {
  if (!broken_) {
    ::ERR_clear_error();
    (void)::SSL_shutdown(session_);  // sends close_notify, which shows that nothing was truncated
  }
  ::SSL_free(session_);
}

IoResult TlsSession::InterpretResult(int result) {
  if (result > 0) {
    return {.bytes = static_cast<std::size_t>(result)};
  }
  switch (::SSL_get_error(session_, result)) {
    case SSL_ERROR_WANT_READ:
      return {.waits_for = POLLIN};
    case SSL_ERROR_WANT_WRITE:
      return {.waits_for = POLLOUT};
    case SSL_ERROR_ZERO_RETURN:  // the client sends no more; it may still read
      return {};
    default:
      broken_ = true;
      return {};
  }
}

IoResult TlsSession::Read(std::span<char> buffer) {
  if (broken_) {
    return {};
  }
  ::ERR_clear_error();
  const IoResult io =
      InterpretResult(::SSL_read(session_, buffer.data(), ClampToInt(buffer.size())));
  if (peer_ == nullptr && !broken_) {
    RecordPeer();
  }
  return io;
}

IoResult TlsSession::Write(std::string_view bytes) {
  if (broken_) {
    return {};
  }
  ::ERR_clear_error();
  return InterpretResult(::SSL_write(session_, bytes.data(), ClampToInt(bytes.size())));
}

}  // namespace cairn::net::http

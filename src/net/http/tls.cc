#include "net/http/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>

#include <algorithm>
#include <limits>

#include "common/check.h"

namespace cairn::net::http {
namespace {

/// What OpenSSL says about the last failure.
std::string LastReason() {
  const char* const reason = ::ERR_reason_error_string(::ERR_peek_last_error());
  ::ERR_clear_error();
  return reason == nullptr ? "it can't be read" : reason;
}

Status Unusable(const std::string& file) {
  return Status::Usage("can't use " + file + ": " + LastReason());
}

/// What the server speaks, the best first (ALPN, RFC 7301): names, each after its length.
constexpr std::string_view kBoth = "\x02h2\x08http/1.1";

int ChooseProtocol(SSL* /*session*/, const unsigned char** chosen, unsigned char* size,
                   const unsigned char* offered, unsigned int offered_size, void* /*user*/) {
  unsigned char* name = nullptr;
  const int found =
      ::SSL_select_next_proto(&name, size, reinterpret_cast<const unsigned char*>(kBoth.data()),
                              static_cast<unsigned int>(kBoth.size()), offered, offered_size);
  *chosen = name;
  return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

int SizeOf(std::size_t bytes) {
  return static_cast<int>(std::min<std::size_t>(bytes, std::numeric_limits<int>::max()));
}

/// Makes a handshake in memory, with a client that trusts everybody.
bool ShakesHands(SSL_CTX* identity) {
  using Session = std::unique_ptr<SSL, decltype(&::SSL_free)>;
  constexpr int kMostRounds = 32;  // each moves 17 KiB
  const TlsIdentity anybody(::SSL_CTX_new(::TLS_client_method()), ::SSL_CTX_free);
  const Session server(::SSL_new(identity), ::SSL_free);
  const Session client(anybody == nullptr ? nullptr : ::SSL_new(anybody.get()), ::SSL_free);
  BIO* server_end = nullptr;
  BIO* client_end = nullptr;
  if (server == nullptr || client == nullptr ||
      ::BIO_new_bio_pair(&server_end, 0, &client_end, 0) != 1) {
    return false;
  }
  ::SSL_set_bio(server.get(), server_end, server_end);
  ::SSL_set_bio(client.get(), client_end, client_end);
  for (int round = 0; round < kMostRounds; ++round) {
    const int connected = ::SSL_connect(client.get());
    if (connected != 1 && ::SSL_get_error(client.get(), connected) == SSL_ERROR_SSL) {
      return false;
    }
    const int accepted = ::SSL_accept(server.get());
    if (accepted == 1 || ::SSL_get_error(server.get(), accepted) == SSL_ERROR_SSL) {
      return accepted == 1;
    }
  }
  return false;
}

}  // namespace

Result<TlsIdentity> LoadTlsIdentity(const keys::TlsFiles& files) {
  ::ERR_clear_error();
  const TlsIdentity identity(::SSL_CTX_new(::TLS_server_method()), ::SSL_CTX_free);
  CAIRN_CHECK(identity != nullptr, "there is memory at the start");
  ::SSL_CTX_set_min_proto_version(identity.get(), TLS1_2_VERSION);
  ::SSL_CTX_set_options(identity.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  ::SSL_CTX_set_mode(identity.get(), SSL_MODE_ENABLE_PARTIAL_WRITE |
                                         SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                         SSL_MODE_RELEASE_BUFFERS);
  ::SSL_CTX_set_session_cache_mode(identity.get(), SSL_SESS_CACHE_OFF);
  ::SSL_CTX_set_alpn_select_cb(identity.get(), &ChooseProtocol, nullptr);
  // Without this, a key with a passphrase would make the server ask its terminal.
  ::SSL_CTX_set_default_passwd_cb(identity.get(), [](char*, int, int, void*) { return 0; });
  if (::SSL_CTX_use_certificate_chain_file(identity.get(), files.certificate.c_str()) != 1) {
    return Unusable(files.certificate);
  }
  if (::SSL_CTX_use_PrivateKey_file(identity.get(), files.key.c_str(), SSL_FILETYPE_PEM) != 1) {
    return Unusable(files.key);
  }
  // OpenSSL keeps a certificate and a key for each algorithm, and compares only those of the same.
  if (::SSL_CTX_check_private_key(identity.get()) != 1) {
    ::ERR_clear_error();
    return Status::Usage("can't use " + files.key + ": it is not the key of the certificate " +
                         files.certificate);
  }
  if (!ShakesHands(identity.get())) {
    return Status::Usage("can't use " + files.certificate +
                         ": a handshake with it fails: " + LastReason());
  }
  return identity;
}

bool HasExpired(const TlsIdentity& identity) {
  const X509* const certificate = ::SSL_CTX_get0_certificate(identity.get());
  return ::X509_cmp_current_time(::X509_get0_notAfter(certificate)) < 0;
}

TlsSession::TlsSession(const TlsIdentity& identity, int fd) : session_(::SSL_new(identity.get())) {
  if (session_ == nullptr || ::SSL_set_fd(session_, fd) != 1) {
    broken_ = true;  // no memory: this connection ends, the others go on
    return;
  }
  ::SSL_set_accept_state(session_);
}

TlsSession::~TlsSession() {
  if (!broken_) {
    ::ERR_clear_error();
    (void)::SSL_shutdown(session_);  // says that nothing was cut off, if the client still listens
  }
  ::SSL_free(session_);
}

Moved TlsSession::After(int result) {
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

Moved TlsSession::Read(std::span<char> room) {
  if (broken_) {
    return {};
  }
  ::ERR_clear_error();
  return After(::SSL_read(session_, room.data(), SizeOf(room.size())));
}

Moved TlsSession::Write(std::string_view bytes) {
  if (broken_) {
    return {};
  }
  ::ERR_clear_error();
  return After(::SSL_write(session_, bytes.data(), SizeOf(bytes.size())));
}

}  // namespace cairn::net::http

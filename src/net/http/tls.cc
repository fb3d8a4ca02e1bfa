#include "net/http/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <ctime>
#include <limits>
#include <set>
#include <utility>

#include "common/check.h"
#include "keys/credential.h"
#include "net/wire/tcp.h"
#include "text/text.h"

namespace cairn::net::http {

struct TlsContext {
  std::shared_ptr<SSL_CTX> settings;
  std::set<std::string> authorities;  ///< Their fingerprints.
};

namespace {

constexpr std::size_t kMostAuthorities = 64;
// Of what a client shows: all certificates together, and those between its own and the authority's.
constexpr long kMostChainBytes = 32 * 1024;
constexpr int kMostIntermediates = 8;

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
  const std::shared_ptr<SSL_CTX> anybody(::SSL_CTX_new(::TLS_client_method()), ::SSL_CTX_free);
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

std::string FingerprintOf(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  (void)::X509_digest(certificate, ::EVP_sha256(), digest.data(), &size);
  return {digest.begin(), digest.begin() + size};
}

std::int64_t SecondsOf(const ASN1_TIME* time) {
  std::tm utc{};
  return ::ASN1_TIME_to_tm(time, &utc) == 1 ? ::timegm(&utc) : 0;
}

/// "2024-05-01 12:00:00 UTC".
std::string MomentText(std::int64_t seconds) {
  constexpr std::size_t kWholeSeconds = 19;
  const auto wall = static_cast<Micros>(std::max<std::int64_t>(seconds, 0)) * kSecond;
  return text::TimeText(wall).substr(0, kWholeSeconds) + " UTC";
}

/// Makes the server ask clients for a certificate, and trust each certificate in the file as an authority.
/// Returns their fingerprints.
Result<std::set<std::string>> AskForCertificates(SSL_CTX* settings, const std::string& path) {
  const std::unique_ptr<BIO, decltype(&::BIO_free)> file(::BIO_new_file(path.c_str(), "re"),
                                                         ::BIO_free);
  if (file == nullptr) {
    const int error = ERR_GET_REASON(::ERR_peek_error());
    return Status::Usage("can't use " + path + ": " + std::strerror(error));
  }
  // A store of its own, or OpenSSL would complete the server's chain from it.
  X509_STORE* const store = ::X509_STORE_new();
  CAIRN_CHECK(store != nullptr, "there is memory at the start");
  SSL_CTX_set0_verify_cert_store(settings, store);
  std::set<std::string> authorities;
  const auto no_passphrase = [](char*, int, int, void*) { return 0; };
  while (X509* const next = ::PEM_read_bio_X509(file.get(), nullptr, no_passphrase, nullptr)) {
    const std::unique_ptr<X509, decltype(&::X509_free)> owned(next, ::X509_free);
    if (authorities.insert(FingerprintOf(next)).second &&
        (::X509_STORE_add_cert(store, next) != 1 || ::SSL_CTX_add_client_CA(settings, next) != 1)) {
      return Unusable(path);
    }
    if (authorities.size() > kMostAuthorities) {
      return Status::Usage("can't use " + path + ": it has more than " +
                           std::to_string(kMostAuthorities) + " certificates");
    }
  }
  if (ERR_GET_REASON(::ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    return Status::Usage("can't use " + path + ": a certificate in it is damaged: " + LastReason());
  }
  ::ERR_clear_error();
  if (authorities.empty()) {
    return Status::Usage("can't use " + path + ": it has no certificate in PEM");
  }
  ::SSL_CTX_set_verify(settings, SSL_VERIFY_PEER, nullptr);
  ::SSL_CTX_set_verify_depth(settings, kMostIntermediates);
  SSL_CTX_set_max_cert_list(settings, kMostChainBytes);
  ::X509_VERIFY_PARAM_set_flags(::SSL_CTX_get0_param(settings), X509_V_FLAG_PARTIAL_CHAIN);
  ::SSL_CTX_set_options(settings, SSL_OP_NO_TICKET);
  ::SSL_CTX_set_num_tickets(settings, 0);
  return authorities;
}

Peer PeerOf(const SSL* session, const X509* certificate) {
  Peer peer;
  const X509_NAME* const subject = ::X509_get_subject_name(certificate);
  for (int at = -1; (at = ::X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0;) {
    if (++peer.names > 1) {
      continue;
    }
    unsigned char* name = nullptr;
    const int size = ::ASN1_STRING_to_UTF8(
        &name, ::X509_NAME_ENTRY_get_data(::X509_NAME_get_entry(subject, at)));
    peer.name.assign(name, name + std::max(size, 0));
    OPENSSL_free(name);
  }
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  const bool is_known =
      ::getpeername(::SSL_get_fd(session), reinterpret_cast<sockaddr*>(&address), &size) == 0;
  peer.remote = is_known ? AddressText(address, size) : "a client that has gone";
  return peer;
}

/// Why this step of verifying a client's certificate has failed.
std::string FlawOf(const X509_STORE_CTX* step) {
  const X509* const flawed = ::X509_STORE_CTX_get_current_cert(step);
  const std::string it = ::X509_STORE_CTX_get_error_depth(step) == 0 ? "it" : "its authority";
  switch (const int error = ::X509_STORE_CTX_get_error(step)) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return it + " expired at " + MomentText(SecondsOf(::X509_get0_notAfter(flawed)));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return it + " is not yet valid, but from " +
             MomentText(SecondsOf(::X509_get0_notBefore(flawed))) + "; check the clocks";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
      return "it is self-signed, and not in http_client_ca";
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return "it is of another authority than those in http_client_ca";
    case X509_V_ERR_INVALID_PURPOSE:
      return it + " is not for clients (clientAuth)";
    default:
      return it + " does not verify: " + ::X509_verify_cert_error_string(error);
  }
}

Status UsePrivateKey(SSL_CTX* settings, const keys::TlsFiles& files) {
  const Result<std::string> path = keys::OrCredential(files.key, keys::kHttpCredential);
  if (!path.ok()) {
    return path.status();
  }
  Status status = Status::Ok();
  if (::SSL_CTX_use_PrivateKey_file(settings, path->c_str(), SSL_FILETYPE_PEM) != 1) {
    status = Unusable(path.value());
  } else if (::SSL_CTX_check_private_key(settings) != 1) {
    // OpenSSL keeps a certificate and a key for each algorithm, and compares only those of the same.
    ::ERR_clear_error();
    status = Status::Usage("can't use " + path.value() + ": it is not the key of the certificate " +
                           files.certificate);
  }
  return status.ok() || path.value() == files.key
             ? status
             : Status::Usage(status.message() + "; systemd made that copy at the start, so if " +
                             files.key + " is new, restart the service");
}

}  // namespace

Result<TlsIdentity> LoadTlsIdentity(const keys::TlsFiles& files) {
  ::ERR_clear_error();
  const std::shared_ptr<SSL_CTX> identity(::SSL_CTX_new(::TLS_server_method()), ::SSL_CTX_free);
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
  if (Status used = UsePrivateKey(identity.get(), files); !used.ok()) {
    return used;
  }
  TlsContext context{identity, {}};
  if (!files.client_ca.empty()) {
    Result<std::set<std::string>> authorities = AskForCertificates(identity.get(), files.client_ca);
    if (!authorities.ok()) {
      return authorities.status();
    }
    context.authorities = std::move(authorities).value();
  }
  if (!ShakesHands(identity.get())) {
    return Status::Usage("can't use " + files.certificate +
                         ": a handshake with it fails: " + LastReason());
  }
  return std::make_shared<const TlsContext>(std::move(context));
}

bool HasExpired(const TlsIdentity& identity) {
  const X509* const certificate = ::SSL_CTX_get0_certificate(identity->settings.get());
  return ::X509_cmp_current_time(::X509_get0_notAfter(certificate)) < 0;
}

std::string RefusalLine(const Peer& peer, const std::string& why) {
  return "refused the certificate " + (peer.names == 0 ? "" : text::Quote(peer.name) + " ") +
         "from " + peer.remote + ": " + why;
}

TlsSession::TlsSession(const TlsIdentity& identity, int fd,
                       const std::function<void(const std::string&)>* warn)
    : session_(::SSL_new(identity->settings.get())), identity_(identity), warn_(warn) {
  if (session_ == nullptr || ::SSL_set_fd(session_, fd) != 1) {
    broken_ = true;  // no memory: this connection ends, the others go on
    return;
  }
  if (!identity->authorities.empty()) {
    broken_ = SSL_set_app_data(session_, this) != 1;
    ::SSL_set_verify(session_, SSL_VERIFY_PEER, &NoteFlaw);
  }
  ::SSL_set_accept_state(session_);
}

int TlsSession::NoteFlaw(int is_fine, X509_STORE_CTX* step) {
  if (is_fine != 1) {
    const auto* const session = static_cast<const SSL*>(
        ::X509_STORE_CTX_get_ex_data(step, ::SSL_get_ex_data_X509_STORE_CTX_idx()));
    const auto* const self = static_cast<const TlsSession*>(SSL_get_app_data(session));
    (*self->warn_)(RefusalLine(PeerOf(session, ::X509_STORE_CTX_get0_cert(step)), FlawOf(step)));
  }
  return is_fine;
}

void TlsSession::TakePeer() {
  // Only the end of the handshake proves that the client has the key of its certificate.
  const STACK_OF(X509)* const chain =
      ::SSL_is_init_finished(session_) == 1 ? ::SSL_get0_verified_chain(session_) : nullptr;
  const int length = sk_X509_num(chain);
  if (length <= 0) {
    return;
  }
  until_ = std::numeric_limits<std::int64_t>::max();
  for (int i = 0; i < length && !identity_->authorities.contains(authority_); ++i) {
    until_ = std::min(until_, SecondsOf(::X509_get0_notAfter(sk_X509_value(chain, i))));
    authority_ = FingerprintOf(sk_X509_value(chain, i));
  }
  peer_ = std::make_shared<const Peer>(PeerOf(session_, sk_X509_value(chain, 0)));
}

std::string TlsSession::Distrust(const TlsIdentity& identity) const {
  if (!identity->authorities.contains(authority_)) {
    return "its authority is no longer in http_client_ca";
  }
  return std::time(nullptr) < until_ ? "" : "it expired at " + MomentText(until_);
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
  const Moved moved = After(::SSL_read(session_, room.data(), SizeOf(room.size())));
  if (peer_ == nullptr && !broken_) {
    TakePeer();
  }
  return moved;
}

Moved TlsSession::Write(std::string_view bytes) {
  if (broken_) {
    return {};
  }
  ::ERR_clear_error();
  return After(::SSL_write(session_, bytes.data(), SizeOf(bytes.size())));
}

}  // namespace cairn::net::http

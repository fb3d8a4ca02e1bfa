#include "net/http/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <limits>
#include <set>
#include <utility>
#include <vector>

#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "base/keys/credential.h"
#include "base/keys/pem.h"
#include "base/text/text.h"
#include "net/http/tls_impl.h"

namespace cairn::net::http {

namespace {

constexpr std::size_t kMaxCertificatesPerFile = 64;
// Limits on the certificate chain that a client sends.
constexpr long kMaxClientChainBytes = 32 * 1024;
constexpr int kMaxIntermediates = 8;

/// Returns the reason of OpenSSL's last error, and clears the error queue.
std::string LastSslError() {
  const char* const reason = ::ERR_reason_error_string(::ERR_peek_last_error());
  ::ERR_clear_error();
  return reason == nullptr ? "it can't be read" : reason;
}

/// Length-prefixed protocol names, in order of preference (RFC 7301).
constexpr std::string_view kAlpnProtocols = "\x02h2\x08http/1.1";

int ChooseProtocol(SSL* /*session*/, const unsigned char** chosen, unsigned char* size,
                   const unsigned char* offered, unsigned int offered_size, void* /*user*/) {
  unsigned char* name = nullptr;
  const int found = ::SSL_select_next_proto(
      &name, size, reinterpret_cast<const unsigned char*>(kAlpnProtocols.data()),
      static_cast<unsigned int>(kAlpnProtocols.size()), offered, offered_size);
  *chosen = name;
  return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

/// Returns whether an in-memory handshake succeeds with a client that verifies nothing.
bool CanHandshake(SSL_CTX* identity) {
  using Session = std::unique_ptr<SSL, decltype(&::SSL_free)>;
  constexpr int kMaxHandshakeRounds = 32;  // each moves 17 KiB
  const std::shared_ptr<SSL_CTX> client_context(::SSL_CTX_new(::TLS_client_method()),
                                                ::SSL_CTX_free);
  const Session server(::SSL_new(identity), ::SSL_free);
  const Session client(client_context == nullptr ? nullptr : ::SSL_new(client_context.get()),
                       ::SSL_free);
  BIO* server_end = nullptr;
  BIO* client_end = nullptr;
  if (server == nullptr || client == nullptr ||
      ::BIO_new_bio_pair(&server_end, 0, &client_end, 0) != 1) {
    return false;
  }
  ::SSL_set_bio(server.get(), server_end, server_end);
  ::SSL_set_bio(client.get(), client_end, client_end);
  for (int round = 0; round < kMaxHandshakeRounds; ++round) {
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

std::shared_ptr<BIO> NewMemoryBio(const std::string& pem) {
  std::shared_ptr<BIO> source(::BIO_new_mem_buf(pem.data(), ClampToInt(pem.size())), ::BIO_free);
  CAIRN_CHECK(source != nullptr, "there is memory for a certificate");
  return source;
}

/// Keeps OpenSSL from prompting at the terminal.
int NoPassphrase(char* /*buffer*/, int /*size*/, int /*writes*/, void* /*user*/) { return -1; }

/// Returns the distinct certificates of a file, at least one.
Result<X509List> ReadCertificates(const std::string& path, std::string* skip_warning) {
  const Result<std::string> pem = keys::ReadPem(path);
  if (!pem.ok()) {
    return UnusableFile(path, pem.status().message());
  }
  const std::shared_ptr<BIO> source = NewMemoryBio(pem.value());
  X509List certificates;
  std::set<std::string> known;
  // OpenSSL skips what it does not recognize, so match each BEGIN and END marker to a certificate.
  constexpr char kMarker[] = "CERTIFICATE--";
  std::size_t marker = pem->find(kMarker);
  while (X509* const read = ::PEM_read_bio_X509_AUX(source.get(), nullptr, NoPassphrase, nullptr)) {
    const std::shared_ptr<X509> next(read, ::X509_free);
    marker = pem->find(kMarker, pem->find(kMarker, marker + 1) + 1);
    if (known.insert(FingerprintOf(next.get())).second) {
      certificates.push_back(next);
    }
    if (known.size() > kMaxCertificatesPerFile) {
      return UnusableFile(
          path, "it has more than " + std::to_string(kMaxCertificatesPerFile) + " certificates");
    }
  }
  if (ERR_GET_REASON(::ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    return UnusableFile(path, "a certificate in it is damaged: " + LastSslError());
  }
  ::ERR_clear_error();
  if (certificates.empty()) {
    return UnusableFile(path, "it has no certificate in PEM");
  }
  if (marker != std::string::npos || pem->find("PKCS7--") != std::string::npos) {
    *skip_warning = path + ": a certificate in it is not read; each must begin with the line " +
                    "-----BEGIN CERTIFICATE-----";
  }
  return certificates;
}

Status UseChain(TlsContext* context) {
  const std::string& path = context->files.certificate;
  Result<X509List> certificates = ReadCertificates(path, &context->skip_warning);
  CAIRN_RETURN_IF_ERROR(certificates.status());
  context->certificates = std::move(certificates).value();
  for (const auto& each : context->certificates) {
    if (each == context->certificates.front()
            ? ::SSL_CTX_use_certificate(context->ssl_context.get(), each.get()) != 1
            : SSL_CTX_add1_chain_cert(context->ssl_context.get(), each.get()) != 1) {
      return UnusableFile(path, LastSslError());
    }
  }
  X509List& chain = context->chain;
  for (auto next = context->certificates.front();
       next != nullptr && std::ranges::count(chain, next) == 0;
       next = FindIssuer(context->certificates, next)) {
    chain.push_back(next);
  }
  const auto first = std::ranges::min(chain, {}, NotAfter);
  const std::string name = first == chain.front() ? "" : SubjectOf(first) + " in ";
  context->expiries.node = {NotAfter(first), "the certificate " + name + path};
  return Status::Ok();
}

Expiry FirstToExpire(const X509List& bundle, const std::string& path) {
  Expiry first;
  for (const auto& each : bundle) {
    const bool is_renewed = std::ranges::any_of(bundle, [&](const auto& other) {
      return NotAfter(other) > NotAfter(each) && IsSameAuthority(other, each);
    });
    if (!is_renewed && (first.time == 0 || NotAfter(each) < first.time)) {
      first = {NotAfter(each), "the authority " + SubjectOf(each) + " in " + path};
    }
  }
  return first;
}

/// Makes the server request client certificates, and trust each certificate in http_client_ca.
Status RequestClientCertificates(TlsContext* context) {
  const std::string& path = context->files.client_ca;
  Result<X509List> bundle = ReadCertificates(path, &context->skip_warning);
  CAIRN_RETURN_IF_ERROR(bundle.status());
  context->bundle = std::move(bundle).value();
  context->expiries.authority = FirstToExpire(context->bundle, path);
  // Uses a separate store, or OpenSSL would complete the server's chain from these authorities.
  SSL_CTX* const ssl_context = context->ssl_context.get();
  X509_STORE* const store = ::X509_STORE_new();
  CAIRN_CHECK(store != nullptr, "there is memory at the start");
  SSL_CTX_set0_verify_cert_store(ssl_context, store);
  for (const auto& each : context->bundle) {
    context->authorities.insert(FingerprintOf(each.get()));
    if (::X509_STORE_add_cert(store, each.get()) != 1 ||
        ::SSL_CTX_add_client_CA(ssl_context, each.get()) != 1) {
      return UnusableFile(path, LastSslError());
    }
  }
  ::SSL_CTX_set_verify(ssl_context, SSL_VERIFY_PEER, nullptr);
  ::SSL_CTX_set_verify_depth(ssl_context, kMaxIntermediates);
  SSL_CTX_set_max_cert_list(ssl_context, kMaxClientChainBytes);
  ::X509_VERIFY_PARAM_set_flags(::SSL_CTX_get0_param(ssl_context), X509_V_FLAG_PARTIAL_CHAIN);
  ::SSL_CTX_set_options(ssl_context, SSL_OP_NO_TICKET);
  ::SSL_CTX_set_num_tickets(ssl_context, 0);
  return Status::Ok();
}

Status UseKeyFile(const std::string& path, const TlsContext& context) {
  const Result<std::string> pem = keys::ReadPem(path);
  if (!pem.ok()) {
    return UnusableFile(path, pem.status().message());
  }
  const std::shared_ptr<EVP_PKEY> key(
      ::PEM_read_bio_PrivateKey(NewMemoryBio(pem.value()).get(), nullptr, NoPassphrase, nullptr),
      ::EVP_PKEY_free);
  if (key == nullptr) {
    return UnusableFile(path, pem->find("ENCRYPTED") != std::string::npos
                                  ? "the key has a passphrase; remove it with `openssl pkey`"
                                  : "it has no valid private key in PEM");
  }
  const auto at = std::ranges::find_if(context.certificates, [&](const auto& each) {
    return ::X509_check_private_key(each.get(), key.get()) == 1;
  });
  if (at != context.certificates.begin()) {
    const char* const hint = at == context.certificates.end()
                                 ? ""
                                 : ", which must begin with the node's own certificate";
    return UnusableFile(path,
                        "it is not the key of the certificate " + context.files.certificate + hint);
  }
  return ::SSL_CTX_use_PrivateKey(context.ssl_context.get(), key.get()) == 1
             ? Status::Ok()
             : UnusableFile(path, LastSslError());
}

Status UsePrivateKey(const TlsContext& context) {
  const keys::TlsFiles& files = context.files;
  const Result<std::string> path = keys::PathOrCredential(files.key, keys::kHttpCredential);
  CAIRN_RETURN_IF_ERROR(path.status());
  const Status status = UseKeyFile(path.value(), context);
  return status.ok() || path.value() == files.key
             ? status
             : Status::Usage(status.message() + "; systemd made that copy at the start, so if " +
                             files.key + " is new, restart the service");
}

}  // namespace

Status UnusableFile(const std::string& file, const std::string& reason) {
  return Status::Usage("can't use " + file + ": " + reason);
}

int ClampToInt(std::size_t bytes) {
  return static_cast<int>(std::min<std::size_t>(bytes, std::numeric_limits<int>::max()));
}

std::string FingerprintOf(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  (void)::X509_digest(certificate, ::EVP_sha256(), digest.data(), &size);
  return {digest.begin(), digest.begin() + size};
}

std::int64_t ToUnixTime(const ASN1_TIME* time) {
  std::tm utc{};
  return ::ASN1_TIME_to_tm(time, &utc) == 1 ? ::timegm(&utc) : 0;
}

std::int64_t NotAfter(const std::shared_ptr<X509>& certificate) {
  return ToUnixTime(::X509_get0_notAfter(certificate.get()));
}

std::string SubjectOf(const std::shared_ptr<X509>& certificate) {
  std::array<char, 256> name{};
  ::X509_NAME_oneline(::X509_get_subject_name(certificate.get()), name.data(),
                      ClampToInt(name.size()));
  return text::Quote(name.data());
}

std::shared_ptr<X509> FindIssuer(const X509List& candidates, const std::shared_ptr<X509>& subject) {
  std::shared_ptr<X509> best;
  for (const auto& each : candidates) {
    if (::X509_check_issued(each.get(), subject.get()) == X509_V_OK &&
        ::X509_verify(subject.get(), ::X509_get0_pubkey(each.get())) == 1 &&
        (best == nullptr || NotAfter(each) > NotAfter(best))) {
      best = each;
    }
  }
  return best;
}

bool IsSelfSigned(const std::shared_ptr<X509>& certificate) {
  return ::X509_self_signed(certificate.get(), 0) == 1;
}

bool IsSameAuthority(const std::shared_ptr<X509>& a, const std::shared_ptr<X509>& b) {
  return ::X509_subject_name_cmp(a.get(), b.get()) == 0 &&
         ::EVP_PKEY_eq(::X509_get0_pubkey(a.get()), ::X509_get0_pubkey(b.get())) == 1;
}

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
  TlsContext context{files, identity};
  Status status = UseChain(&context);
  status = status.ok() ? UsePrivateKey(context) : status;
  status = status.ok() && !files.client_ca.empty() ? RequestClientCertificates(&context) : status;
  ::ERR_clear_error();
  CAIRN_RETURN_IF_ERROR(status);
  if (!CanHandshake(identity.get())) {
    return UnusableFile(files.certificate, "a handshake with it fails: " + LastSslError());
  }
  return std::make_shared<const TlsContext>(std::move(context));
}

const CertificateExpiries& GetExpiries(const TlsIdentity& identity) { return identity->expiries; }

std::string FormatUnixTime(std::int64_t seconds) {
  constexpr std::size_t kWholeSeconds = 19;
  const auto wall = static_cast<Micros>(std::max<std::int64_t>(seconds, 0)) * kSecond;
  return text::TimeText(wall).substr(0, kWholeSeconds) + " UTC";
}

}  // namespace cairn::net::http

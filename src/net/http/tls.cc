#include "net/http/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <limits>
#include <set>
#include <utility>
#include <vector>

#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "base/keys/authority.h"
#include "base/keys/credential.h"
#include "base/keys/pem.h"
#include "base/text/text.h"
#include "net/wire/tcp.h"

namespace cairn::net::http {

using X509List = std::vector<std::shared_ptr<X509>>;

struct TlsContext {
  keys::TlsFiles files;
  std::shared_ptr<SSL_CTX> ssl_context = nullptr;
  X509List certificates = {};  ///< From http_cert, the server's own first.
  X509List chain = {};   ///< The part of http_cert that leads from the first towards its root.
  X509List bundle = {};  ///< From http_client_ca.
  std::set<std::string> authorities = {};  ///< The fingerprints of `bundle`.
  std::string skip_warning = {};           ///< "FILE: reason" if a certificate was not read.
  CertificateExpiries expiries = {};
};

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

Status UnusableFile(const std::string& file, const std::string& reason) {
  return Status::Usage("can't use " + file + ": " + reason);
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

int ClampToInt(std::size_t bytes) {
  return static_cast<int>(std::min<std::size_t>(bytes, std::numeric_limits<int>::max()));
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

/// Returns the candidate that has signed `subject` and expires last, or null.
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

/// Returns whether the two certificates have the same subject and key, as after a renewal.
bool IsSameAuthority(const std::shared_ptr<X509>& a, const std::shared_ptr<X509>& b) {
  return ::X509_subject_name_cmp(a.get(), b.get()) == 0 &&
         ::EVP_PKEY_eq(::X509_get0_pubkey(a.get()), ::X509_get0_pubkey(b.get())) == 1;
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

Peer PeerOf(const SSL* session, const X509* certificate) {
  Peer peer;
  const X509_NAME* const subject = ::X509_get_subject_name(certificate);
  for (int at = -1; (at = ::X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0;) {
    if (++peer.name_count > 1) {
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

/// Runs each check, and returns "FILE: reason" or "" for each. The first check is for expiry.
std::array<std::string, 6> FindProblems(const TlsContext& context) {
  const std::int64_t now = std::time(nullptr);
  const auto not_before = [](const auto& each) {
    return ToUnixTime(::X509_get0_notBefore(each.get()));
  };
  const auto admits_clients = [&](const auto& each) {
    return not_before(each) <= now && now < NotAfter(each) &&
           (::X509_check_ca(each.get()) != 0 ||
            ::X509_check_purpose(each.get(), X509_PURPOSE_SSL_CLIENT, 0) == 1);
  };
  const auto problem = [&](bool is_present, const std::string& reason) {
    return is_present ? context.files.certificate + ": " + reason : "";
  };
  const auto& own = context.chain.front();
  const std::int64_t begin = not_before(std::ranges::max(context.chain, {}, not_before));
  const std::int64_t end = context.expiries.node.time;
  return {problem(end <= now, (end == NotAfter(own) ? "it" : "an authority in it") +
                                  (" has expired, at " + FormatUnixTime(end))),
          problem(now < begin,
                  "it is not valid before " + FormatUnixTime(begin) + "; check the clocks"),
          problem(::X509_check_purpose(own.get(), X509_PURPOSE_SSL_SERVER, 0) != 1,
                  "it is not for servers (serverAuth)"),
          problem(context.chain.size() == 1 && context.certificates.size() > 1 &&
                      !IsSelfSigned(own) && FindIssuer(context.bundle, own) == nullptr,
                  "none of its other certificates has signed the first one"),
          context.bundle.empty() || std::ranges::any_of(context.bundle, admits_clients)
              ? ""
              : context.files.client_ca + ": it has no authority that is valid now",
          context.skip_warning};
}

/// Returns whether a client that trusts the bundle accepts the chain.
bool IsTrustedBy(const X509List& chain, const X509List& bundle) {
  return std::ranges::any_of(chain,
                             [&](const auto& each) { return FindIssuer(bundle, each) != nullptr; });
}

/// Returns why clients that accept `old` would reject the certificate of `next`, or "".
std::string DescribeIncompatibility(const TlsContext& old, const TlsContext& next,
                                    const ReplacementOptions& options) {
  X509* const before = old.chain.front().get();
  X509* const after = next.chain.front().get();
  const auto covers = [](X509* certificate, const std::string& host) {
    return ::X509_check_ip_asc(certificate, host.c_str(), 0) == 1 ||
           ::X509_check_host(certificate, host.data(), host.size(),
                             X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
  };
  const std::vector<std::string> hosts =
      covers(before, options.host) ? std::vector{options.host} : keys::CertificateHosts(before);
  if (!hosts.empty() &&
      std::ranges::none_of(hosts, [&](const std::string& host) { return covers(after, host); })) {
    return "it is not valid for " + text::Quote(hosts.front()) +
           ", as the old one is; if that is intended, restart the node";
  }
  const auto lost = FindIssuer(old.chain, next.chain.back());
  if (lost != nullptr && !IsSelfSigned(lost) &&
      FindIssuer(next.bundle, next.chain.back()) == nullptr) {
    return "it lacks the intermediate certificate " + SubjectOf(lost) + "; append that";
  }
  // Clients probably trust the authorities of the old certificate. A new file path is deliberate.
  if (::X509_cmp(before, after) == 0 || old.files.certificate != next.files.certificate ||
      !IsTrustedBy(old.chain, old.bundle)) {
    return "";
  }
  if (!next.bundle.empty() && !IsTrustedBy(next.chain, next.bundle)) {
    return "no authority in " + next.files.client_ca +
           " has signed it, unlike the old one; append its intermediate certificates, or, if "
           "clients trust its authority, give it another path in http_cert and reload";
  }
  return options.automatic && !IsTrustedBy(next.chain, old.bundle)
             ? "it is of a new authority; run `cairn keys reload` once the clients trust that"
             : "";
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

std::string FindProblemExceptExpiry(const TlsIdentity& identity) {
  const auto problems = FindProblems(*identity);
  const auto* const found =
      std::find_if(problems.begin() + 1, problems.end(),
                   [](const std::string& problem) { return !problem.empty(); });
  return found == problems.end() ? "" : *found;
}

Status CheckReplacement(const TlsIdentity& old, const TlsIdentity& next,
                        const ReplacementOptions& options) {
  const auto before = FindProblems(*old);
  const auto after = FindProblems(*next);
  for (std::size_t i = 0; i < after.size(); ++i) {
    if (before.at(i).empty() && !after.at(i).empty()) {
      return Status::Usage("can't use " + after.at(i));
    }
  }
  for (const auto& each : old->bundle) {
    const auto is_same = [&](const auto& other) { return IsSameAuthority(other, each); };
    if (options.automatic && std::time(nullptr) < NotAfter(each) &&
        std::ranges::none_of(next->bundle, is_same)) {
      return UnusableFile(next->files.client_ca,
                          "it lacks the authority " + SubjectOf(each) +
                              "; run `cairn keys reload` to cut off its clients");
    }
  }
  // An expired certificate has no clients to lose.
  const std::string problem =
      before.front().empty() ? DescribeIncompatibility(*old, *next, options) : "";
  return problem.empty() ? Status::Ok() : UnusableFile(next->files.certificate, problem);
}

std::string FormatUnixTime(std::int64_t seconds) {
  constexpr std::size_t kWholeSeconds = 19;
  const auto wall = static_cast<Micros>(std::max<std::int64_t>(seconds, 0)) * kSecond;
  return text::TimeText(wall).substr(0, kWholeSeconds) + " UTC";
}

std::string DescribeRefusedCertificate(const Peer& peer, const std::string& reason) {
  return "refused the certificate " + (peer.name_count == 0 ? "" : text::Quote(peer.name) + " ") +
         "from " + peer.remote + ": " + reason;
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

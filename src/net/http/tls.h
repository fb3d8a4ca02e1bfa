#pragma once
// TLS 1.2 and 1.3 for the HTTP server, based on OpenSSL, whose headers stay in its sources.
//
// OpenSSL works directly on the socket and frees its buffers between records. Asio's TLS stream
// would keep four 17 KiB buffers per connection, or 680 MB for 10,000 idle connections.
//
// If client authorities are configured, the server requests a certificate. A client may send none,
// but an invalid one fails the handshake. Resumption is then off, so each connection is verified.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "base/keys/tls_files.h"
#include "net/http/message.h"

struct ssl_st;
struct x509_store_ctx_st;

namespace cairn::net::http {

struct TlsContext;
/// A server's certificate and key, and the authorities of its clients.
using TlsIdentity = std::shared_ptr<const TlsContext>;
/// Returns a server's current identity, or null if it has none. Must be thread-safe.
using TlsSource = std::function<TlsIdentity()>;

/// Describes the certificate that expires first in a file.
struct Expiry {
  std::int64_t time = 0;         ///< Unix time; 0 if the file is not configured.
  std::string description = {};  ///< Names the certificate and its file.
};

struct CertificateExpiries {
  Expiry node;       ///< Covers the server's certificate and its intermediates.
  Expiry authority;  ///< Covers the client authorities, except those renewed in the same file.
};

/// Loads the files and tests a handshake. Returns kUsage, with the file and reason, on failure.
[[nodiscard]] Result<TlsIdentity> LoadTlsIdentity(const keys::TlsFiles& files);
[[nodiscard]] const CertificateExpiries& GetExpiries(const TlsIdentity& identity);
/// Returns "FILE: reason" for a problem other than expiry that makes clients fail, or else "".
[[nodiscard]] std::string FindProblemExceptExpiry(const TlsIdentity& identity);

struct ReplacementOptions {
  std::string host;        ///< The server's name or address.
  bool automatic = false;  ///< No operator requested it, so clients may be unprepared.
};
/// Returns kUsage, with the file and reason, if clients of `old` would fail with `next`.
[[nodiscard]] Status CheckReplacement(const TlsIdentity& old, const TlsIdentity& next,
                                      const ReplacementOptions& options);

/// Formats Unix time as "2024-05-01 12:00:00 UTC".
[[nodiscard]] std::string FormatUnixTime(std::int64_t seconds);

/// Returns the log line for a refused client certificate. The certificate's name is quoted.
[[nodiscard]] std::string DescribeRefusedCertificate(const Peer& peer, const std::string& reason);

/// The result of one non-blocking read or write.
struct IoResult {
  std::size_t bytes = 0;
  short waits_for = 0;  ///< If `bytes` is 0: POLLIN, POLLOUT, or 0 if the connection has ended.
};

/// The server side of one TLS connection. No call blocks. The first calls perform the handshake.
class TlsSession {
 public:
  /// Owns neither `fd` nor `warn`. Calls `warn` if a client certificate fails the handshake.
  TlsSession(const TlsIdentity& identity, int fd,
             const std::function<void(const std::string&)>* warn);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  [[nodiscard]] IoResult Read(std::span<char> buffer);
  [[nodiscard]] IoResult Write(std::string_view bytes);

  /// Returns null until the handshake is complete, and if the client sent no certificate.
  [[nodiscard]] const std::shared_ptr<const Peer>& peer() const { return peer_; }
  /// Returns why a server with this identity no longer trusts the peer, or "" if it still does.
  /// Verifies no signature, so it is cheap enough for each read and write.
  [[nodiscard]] std::string RecheckPeer(const TlsIdentity& identity) const;

 private:
  /// OpenSSL's callback for each step of verifying a certificate.
  static int OnVerify(int preverify_ok, x509_store_ctx_st* store_context);
  void RecordPeer();
  [[nodiscard]] IoResult InterpretResult(int result);

  ssl_st* session_;
  const TlsIdentity identity_;  // used for the handshake
  const std::function<void(const std::string&)>* const warn_;
  std::shared_ptr<const Peer> peer_;
  std::string authority_;        // the fingerprint of the peer's trusted authority
  std::int64_t expires_at_ = 0;  // the earliest expiry in the peer's chain, in Unix time
  bool broken_ = false;
};

}  // namespace cairn::net::http

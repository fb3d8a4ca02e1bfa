#pragma once
// TLS 1.2 and 1.3 for the HTTP server, by OpenSSL, which only the .cc of this file knows.
//
// OpenSSL works on the socket itself and frees its buffers between records. Asio's TLS stream keeps
// four buffers of 17 KiB for each connection, which is 680 MB for 10,000 idle ones.
//
// With an authority for clients, the server asks for a certificate. A client may show none, but one that
// does not verify ends the handshake. No session is resumed then, so each connection is verified anew.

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
/// Returns a server's current identity, or null if it has none. Any thread may call it.
using TlsSource = std::function<TlsIdentity()>;

/// The certificate of a file that expires first.
struct Expiry {
  std::int64_t time = 0;  ///< In Unix time; 0: there is no such file.
  std::string what = {};  ///< Names the certificate and its file, for a message.
};

struct TlsFacts {
  Expiry node;       ///< Of the server's certificate and its intermediate ones.
  Expiry authority;  ///< Of the clients' authorities, without those that the file also has renewed.
};

/// Returns kUsage, with the file and the reason, unless a handshake with the files succeeds.
[[nodiscard]] Result<TlsIdentity> LoadTlsIdentity(const keys::TlsFiles& files);
[[nodiscard]] const TlsFacts& FactsOf(const TlsIdentity& identity);
/// Returns "FILE: reason" if the files have a mistake that makes clients fail, or else "".
[[nodiscard]] std::string FlawBesidesExpiry(const TlsIdentity& identity);

struct Replacement {
  std::string host;        ///< The server's name or address.
  bool automatic = false;  ///< No operator has asked for it, so clients may not be prepared.
};
/// Returns kUsage, with the file and the reason, if clients that work with `old` would fail with `next`.
[[nodiscard]] Status CheckReplacement(const TlsIdentity& old, const TlsIdentity& next,
                                      const Replacement& how);

/// Formats Unix time as "2024-05-01 12:00:00 UTC".
[[nodiscard]] std::string MomentText(std::int64_t seconds);

/// Says that the certificate of this client was refused, and why. The name is quoted.
[[nodiscard]] std::string RefusalLine(const Peer& peer, const std::string& why);

/// What one attempt to read or write has done.
struct Moved {
  std::size_t bytes = 0;
  short waits_for = 0;  ///< If nothing moved: POLLIN or POLLOUT; 0: the connection is over.
};

/// The server's side of one connection. No call waits. The handshake is part of the first ones.
class TlsSession {
 public:
  /// Owns neither the socket nor `warn`, which gets a RefusalLine if the handshake ends for a certificate.
  TlsSession(const TlsIdentity& identity, int fd,
             const std::function<void(const std::string&)>* warn);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  [[nodiscard]] Moved Read(std::span<char> room);
  [[nodiscard]] Moved Write(std::string_view bytes);

  /// Null unless the handshake is over, and the client has shown a certificate.
  [[nodiscard]] const std::shared_ptr<const Peer>& peer() const { return peer_; }
  /// Why a server with this identity no longer trusts the peer; empty: it does. It verifies no
  /// signature, so it is cheap enough for each read and write.
  [[nodiscard]] std::string Distrust(const TlsIdentity& identity) const;

 private:
  /// OpenSSL's callback for each step of verifying a certificate.
  static int NoteFlaw(int is_fine, x509_store_ctx_st* step);
  void TakePeer();
  [[nodiscard]] Moved After(int result);

  ssl_st* session_;
  const TlsIdentity identity_;  // of the handshake
  const std::function<void(const std::string&)>* const warn_;
  std::shared_ptr<const Peer> peer_;
  std::string authority_;   // the fingerprint of the one that vouches for the peer
  std::int64_t until_ = 0;  // the first end of a certificate in the peer's chain, in Unix time
  bool broken_ = false;
};

}  // namespace cairn::net::http

#pragma once
// TLS 1.2 and 1.3 for the HTTP server, by OpenSSL, which only the .cc of this file knows.
//
// OpenSSL works on the socket itself and frees its buffers between records. Asio's TLS stream keeps
// four buffers of 17 KiB for each connection, which is 680 MB for 10,000 idle ones.

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "common/status.h"
#include "keys/tls_files.h"

struct ssl_ctx_st;
struct ssl_st;

namespace cairn::net::http {

/// A server's certificate and key.
using TlsIdentity = std::shared_ptr<ssl_ctx_st>;
/// Usage, with the file and the reason, if the files can't be used. A handshake with them has succeeded.
[[nodiscard]] Result<TlsIdentity> LoadTlsIdentity(const keys::TlsFiles& files);
/// Whether the time of the certificate is over.
[[nodiscard]] bool HasExpired(const TlsIdentity& identity);

/// What one attempt to read or write has done.
struct Moved {
  std::size_t bytes = 0;
  short waits_for = 0;  ///< If nothing moved: POLLIN or POLLOUT; 0: the connection is over.
};

/// The server's side of one connection. No call waits. The handshake is part of the first ones.
class TlsSession {
 public:
  /// Does not own the socket.
  TlsSession(const TlsIdentity& identity, int fd);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  [[nodiscard]] Moved Read(std::span<char> room);
  [[nodiscard]] Moved Write(std::string_view bytes);

 private:
  [[nodiscard]] Moved After(int result);

  ssl_st* session_;
  bool broken_ = false;
};

}  // namespace cairn::net::http

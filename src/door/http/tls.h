#pragma once
// TLS 1.2 and 1.3 for the HTTP server, by OpenSSL, which only the .cc of this file knows.

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "common/status.h"
#include "keys/tls_files.h"

struct ssl_ctx_st;
struct ssl_st;

namespace cairn::door {

/// A server's certificate and key.
using TlsIdentity = std::shared_ptr<ssl_ctx_st>;
/// `http2`: clients may choose it instead of HTTP/1.1. Usage, with the file and the reason, if the files
/// can't be used. A handshake with them has succeeded.
[[nodiscard]] Result<TlsIdentity> LoadTlsIdentity(const keys::TlsFiles& files, bool http2);
/// Whether the time of the certificate is over.
[[nodiscard]] bool HasExpired(const TlsIdentity& identity);

/// What one attempt to read or write has done.
struct Moved {
  std::size_t bytes = 0;
  short waits_for = 0;  ///< If nothing moved: POLLIN or POLLOUT; 0: the connection is over.
  bool is_all = false;  ///< Nothing more was there to read. False: it is not known.
};

/// The server's side of one connection. No call waits. The introduction is part of the first ones.
class TlsSession {
 public:
  /// Does not own the socket.
  TlsSession(const TlsIdentity& identity, int fd);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  [[nodiscard]] Moved Read(std::span<char> room);
  [[nodiscard]] Moved Write(std::string_view bytes);
  /// Whether the client has ended the connection.
  [[nodiscard]] bool ended();

 private:
  [[nodiscard]] Moved After(int result);

  ssl_st* session_;
  bool broken_ = false;
};

}  // namespace cairn::door

#pragma once
// An HTTP request and its reply as plain data, the same for HTTP/1.x and HTTP/2.

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/keys/authority.h"

namespace cairn::net::http {

using Headers = std::vector<std::pair<std::string, std::string>>;

/// A client whose certificate the server has verified.
struct Peer {
  keys::CertificateIdentity certificate = {};
  std::string remote = {};  ///< The client's IP address.
};

struct Request {
  std::string method = {};
  std::string path = {};                                    ///< Decoded, without the query.
  std::multimap<std::string, std::string> parameters = {};  ///< The decoded query: raw bytes.
  std::string host = {};             ///< From the target, Host or :authority; may be empty.
  std::string token = {};            ///< From Authorization, without "Bearer"; may be empty.
  Headers headers = {};              ///< Names in lower case. Origin occurs once at most.
  std::string body = {};             ///< Empty if the body is streamed.
  int version = 11;                  ///< 10, 11 or 20.
  const void* connection = nullptr;  ///< The same for all open requests of one connection.
  std::shared_ptr<const Peer> peer = nullptr;  ///< Null without a client certificate.
  /// The reason why the client's local user is refused (ServerOptions::checks_users), or empty. The
  /// handler decides which requests to serve anyway.
  std::string denial = {};

  [[nodiscard]] std::optional<std::string> Parameter(const std::string& name) const {
    const auto found = parameters.find(name);
    return found == parameters.end() ? std::nullopt : std::optional(found->second);
  }
  /// Returns the value of the first header with this lower-case name.
  [[nodiscard]] std::optional<std::string_view> Header(std::string_view name) const {
    for (const auto& [key, value] : headers) {
      if (key == name) {
        return value;
      }
    }
    return std::nullopt;
  }
};

/// The server adds framing headers and, unless the request is streamed, Date and `nosniff`.
struct Reply {
  int status = 200;
  std::string type = "application/json";
  std::string body = {};
  Headers headers = {};
};

}  // namespace cairn::net::http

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

namespace cairn::net::http {

using Headers = std::vector<std::pair<std::string, std::string>>;

/// A client whose certificate the server has verified.
struct Peer {
  std::string name = {};    ///< The first common name of the certificate: any bytes.
  std::size_t names = 0;    ///< How many common names it has.
  std::string remote = {};  ///< The client's IP address.
};

struct Request {
  std::string method = {};
  std::string path = {};                                    ///< Decoded, without the query.
  std::multimap<std::string, std::string> parameters = {};  ///< The decoded query: any bytes.
  std::string host = {};             ///< From the target, Host or :authority; empty: none.
  std::string token = {};            ///< From Authorization, without "Bearer"; empty: none.
  Headers headers = {};              ///< Names in lower case. Origin occurs once at most.
  std::string body = {};             ///< Empty if the body is streamed.
  int version = 11;                  ///< 10, 11 or 20.
  const void* connection = nullptr;  ///< The same for all open requests of one connection.
  std::shared_ptr<const Peer> peer = nullptr;  ///< Null: the client has shown no certificate.
  /// Why the client's local user is refused (ServerOptions::checks_users); empty if it is not. The handler
  /// decides which requests it serves all the same.
  std::string denial = {};

  [[nodiscard]] std::optional<std::string> Parameter(const std::string& name) const {
    const auto found = parameters.find(name);
    return found == parameters.end() ? std::nullopt : std::optional(found->second);
  }
  /// The value of the first header with this lower-case name.
  [[nodiscard]] std::optional<std::string_view> Header(std::string_view name) const {
    for (const auto& [key, value] : headers) {
      if (key == name) {
        return value;
      }
    }
    return std::nullopt;
  }
};

/// The server adds the headers for framing, and `X-Content-Type-Options: nosniff`.
struct Reply {
  int status = 200;
  std::string type = "application/json";
  std::string body = {};
  Headers headers = {};
};

}  // namespace cairn::net::http

#pragma once
// A request over HTTP and its reply, as plain data.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cairn::door {

class HttpConnection;

struct HttpRequest {
  std::string method;
  std::string path;                                         ///< Without the query, decoded.
  std::multimap<std::string, std::string> parameters = {};  ///< Of the query, decoded: any bytes.
  std::string host = {};                                    ///< As in the header; empty: none.
  std::optional<std::string> origin = {};  ///< The page that asks, if a browser says so.
  std::string token = {};                  ///< Of the header Authorization; empty: none.
  std::string body = {};
  /// The headers that set a condition (If-…), by their names in lower case.
  std::multimap<std::string, std::string> conditions = {};

  [[nodiscard]] std::optional<std::string> Parameter(const std::string& name) const {
    const auto found = parameters.find(name);
    return found == parameters.end() ? std::nullopt : std::optional(found->second);
  }
};

/// The type of metrics in Prometheus' text format.
inline constexpr char kMetricsType[] = "text/plain; version=0.0.4; charset=utf-8";

/// What a client with HTTP/2 sends first (RFC 9113, section 3.4), up to the first empty line: servers of
/// HTTP/1.1 take it for a request, and refuse it.
inline constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\n";

/// Receives the connection after the head of a reply that has no end. It is called on the connection's
/// own thread, and may keep the connection beyond its return.
using HttpStream = std::function<void(const std::shared_ptr<HttpConnection>&)>;

struct HttpReply {
  int status = 200;
  std::string type = "application/json";
  std::string body = {};
  std::vector<std::pair<std::string, std::string>> headers = {};
  HttpStream stream = nullptr;  ///< Null: the body is all.
  /// The body, or the stream, consists of chunks (HttpChunk).
  bool chunked = false;
};

/// The reply as it is sent. `with_body`: false for HEAD. `last`: the connection ends with it.
[[nodiscard]] std::string ReplyBytes(const HttpReply& reply, bool with_body, bool last);
/// One chunk of a body of unknown length (RFC 9112, section 7.1). An empty one is the end.
[[nodiscard]] std::string HttpChunk(std::string_view bytes);

}  // namespace cairn::door

#pragma once
// Collects and validates the head of a request, for both HTTP versions. Ambiguous input is refused,
// because it allows request smuggling past a proxy (RFC 9112, section 11.2).

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "net/http/message.h"

namespace cairn::net::http {

inline constexpr std::size_t kMaxRequestHeadBytes = 16 * 1024;
inline constexpr char kHeadTooLarge[] = "the head of a request has 16 KiB at most";

class RequestHead {
 public:
  /// Adds a field. HTTP/1.x passes its method and target as :method and :path, like HTTP/2.
  void Add(std::string_view name, std::string_view value);
  /// Validates the complete head, and decodes its target.
  void Finish();
  /// Marks the request as refused, unless it already is.
  void Refuse(int status, const char* text);

  Request request;
  int refusal_status = 0;  ///< An HTTP status; 0 if the request is not refused.
  const char* refusal_reason = "";
  std::size_t bytes = 0;                      ///< The memory that the head takes.
  std::optional<std::size_t> content_length;  ///< Empty if the client stated none.
  bool wants_continue = false;                ///< The client sent `Expect: 100-continue`.

 private:
  void AddPseudoField(std::string_view name, std::string_view value);
  void AddField(const std::string& name, std::string_view value);
  void ParseTarget();

  std::string target_;
  bool has_authority_ = false;
};

}  // namespace cairn::net::http

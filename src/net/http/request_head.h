#pragma once
// Collects and checks the head of a request, for both versions of HTTP. What two programs could read
// in two ways is refused, because that is how requests are smuggled past a proxy (RFC 9112, section
// 11.2).

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "net/http/message.h"

namespace cairn::net::http {

inline constexpr std::size_t kMostHeadBytes = 16 * 1024;
inline constexpr char kHeadTooLarge[] = "the head of a request has 16 KiB at most";

class RequestHead {
 public:
  /// Takes a field. HTTP/1.x gives its method and target as HTTP/2 does, as :method and :path.
  void Add(std::string_view name, std::string_view value);
  /// Checks the head as a whole, and decodes its target.
  void Finish();
  /// The first refusal stands.
  void Refuse(int status, const char* text);

  Request request;
  int refusal = 0;  ///< An HTTP status; 0: the head is in order.
  const char* why = "";
  std::size_t bytes = 0;
  std::optional<std::size_t> length;  ///< Of the body, if the client has stated it.
  bool wants_continue = false;        ///< The client sends the body when it is asked for it.

 private:
  void AddPseudoField(std::string_view name, std::string_view value);
  void AddField(const std::string& name, std::string_view value);
  void ReadTarget();

  std::string target_;
  bool has_authority_ = false;
};

}  // namespace cairn::net::http

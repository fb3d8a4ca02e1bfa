#include "net/http/request_head.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/text/text.h"

namespace cairn::net::http {
namespace {

constexpr std::size_t kMaxHeaderFields = 100;
constexpr std::size_t kTypicalHeaderFields = 8;

bool IsPrintable(char c) { return static_cast<unsigned char>(c) > 0x20 && c != 0x7F; }

// RFC 9110, section 5.6.2.
bool IsToken(std::string_view text) {
  constexpr std::string_view kTokenSymbols = "-!#$%&'*+.^_`|~";
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           kTokenSymbols.find(c) != std::string_view::npos;
  });
}

/// Removes the lower-case `prefix` from `text`, ignoring case. Returns whether it was present.
bool StripPrefix(std::string_view prefix, std::string_view* text) {
  const bool found = text::Lower(text->substr(0, prefix.size())) == prefix;
  text->remove_prefix(found ? prefix.size() : 0);
  return found;
}

// Returns nullopt if a % is not followed by two hexadecimal digits. In a query, + is a space.
std::optional<std::string> PercentDecode(std::string_view text, bool in_query) {
  std::string decoded;
  decoded.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      decoded += in_query && text[i] == '+' ? ' ' : text[i];
      continue;
    }
    unsigned char byte = 0;
    const char* const digits = text.data() + i + 1;
    if (text.size() - i <= 2 || std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) {
      return std::nullopt;
    }
    decoded += static_cast<char>(byte);
    i += 2;
  }
  return decoded;
}

// Requires: the target is not empty.
std::size_t CountParameters(std::string_view target) {
  const std::string_view query = target.substr(std::min(target.find('?'), target.size() - 1) + 1);
  return static_cast<std::size_t>(std::ranges::count(query, '&')) +
         (query.empty() || query.ends_with('&') ? 0 : 1);
}

// Returns false if the target has an invalid percent escape.
bool ParsePathAndQuery(std::string_view target, Request* request) {
  const std::size_t end = std::min(target.find('?'), target.size());
  std::optional<std::string> path = PercentDecode(end == 0 ? "/" : target.substr(0, end), false);
  if (!path) {
    return false;
  }
  request->path = std::move(*path);
  target.remove_prefix(std::min(end + 1, target.size()));
  while (!target.empty()) {
    const std::string_view pair = target.substr(0, target.find('&'));
    const std::size_t equals = std::min(pair.find('='), pair.size());
    const auto name = PercentDecode(pair.substr(0, equals), true);
    const auto value = PercentDecode(pair.substr(std::min(equals + 1, pair.size())), true);
    if (!name || !value) {
      return false;
    }
    // Callers read only the first value. The second is kept to show that the name is repeated.
    if (request->parameters.count(*name) < 2) {
      request->parameters.emplace(*name, *value);
    }
    target.remove_prefix(std::min(pair.size() + 1, target.size()));
  }
  return true;
}

}  // namespace

void RequestHead::Refuse(int status, const char* text) {
  if (refusal_status == 0) {
    refusal_status = status;
    refusal_reason = text;
  }
}

void RequestHead::Add(std::string_view name, std::string_view value) {
  const bool is_pseudo = name.starts_with(':');
  if (bytes + name.size() + value.size() > kMaxRequestHeadBytes) {
    return Refuse(431, kHeadTooLarge);
  }
  if ((!is_pseudo && !IsToken(name)) || request.headers.size() == kMaxHeaderFields) {
    return Refuse(400, "a header has another form than `Name: value`, or there are too many");
  }
  if (!std::ranges::all_of(value, [](char c) { return IsPrintable(c) || c == ' ' || c == '\t'; })) {
    return Refuse(400, "a header has a control character in its value");
  }
  bytes += name.size() + value.size();
  if (is_pseudo) {
    return AddPseudoField(name, value);
  }
  std::string lower = text::Lower(name);
  AddField(lower, value);
  request.headers.reserve(kTypicalHeaderFields);
  request.headers.emplace_back(std::move(lower), value);
}

void RequestHead::AddPseudoField(std::string_view name, std::string_view value) {
  if (name == ":method" && request.method.empty()) {
    request.method = value;
  } else if (name == ":path" && target_.empty()) {
    target_ = value;
  } else if (name == ":authority" && !std::exchange(has_authority_, true)) {
    request.host = value;  // in any form: etcdctl sends a URL
  } else if (name != ":scheme") {
    Refuse(400, "a pseudo-header is unknown or repeated");
  }
  if (!request.headers.empty()) {
    Refuse(400, "pseudo-headers come before all others");
  }
}

void RequestHead::AddField(const std::string& name, std::string_view value) {
  const std::string_view key = name;
  if (key == "host") {
    if (request.Header(key) || (has_authority_ && request.host != value)) {
      Refuse(400, "a request has one Host header");
    }
    request.host = value;
  } else if (key == "origin" && request.Header(key)) {
    Refuse(400, "a request has one Origin at most");
  } else if (key == "authorization") {
    (void)StripPrefix("bearer ", &value);  // etcd's clients omit the scheme
    request.token = value.substr(std::min(value.find_first_not_of(' '), value.size()));
  } else if (key == "transfer-encoding") {
    if (request.version != 11) {
      Refuse(400, "only HTTP/1.1 has a transfer encoding");
    } else if (text::Lower(value) != "chunked") {
      Refuse(501, "the only transfer encoding that is read is chunked");
    }
  } else if (key == "content-encoding" && text::Lower(value) != "identity") {
    Refuse(415, "send the body as it is, without compression");
  } else if (key == "expect") {
    wants_continue = request.version != 10;
    if (text::Lower(value) != "100-continue") {
      Refuse(417, "the only expectation that is met is 100-continue");
    }
  } else if (key == "content-length") {
    std::size_t number = 0;
    const char* const end = value.data() + value.size();
    const auto [at, error] = std::from_chars(value.data(), end, number);
    if (std::exchange(content_length, number) || at != end || error != std::errc()) {
      Refuse(400, "a request has one Content-Length, a number");
    }
  }
}

void RequestHead::Finish() {
  if (!IsToken(request.method)) {
    Refuse(400, "a request names a method");
  }
  if (request.version != 10 && !has_authority_ && !request.Header("host")) {
    Refuse(400, "a request has one Host header");
  }
  ParseTarget();
  // A parameter costs far more memory than its bytes.
  bytes += request.headers.capacity() * sizeof(Headers::value_type) +
           request.parameters.size() * 2 * sizeof(Headers::value_type);
}

// RFC 9112, section 3.2.
void RequestHead::ParseTarget() {
  const std::string whole = std::move(target_);
  std::string_view target = whole;
  const bool is_absolute = request.version != 20 && !target.starts_with('/') &&
                           (StripPrefix("http://", &target) || StripPrefix("https://", &target));
  if (is_absolute) {
    request.host = target.substr(0, target.find_first_of("/?"));
    target.remove_prefix(request.host.size());
  }
  const bool is_well_formed =
      is_absolute ? !request.host.empty()
                  : target.starts_with('/') || (target == "*" && request.method == "OPTIONS");
  if (!is_well_formed || !std::ranges::all_of(whole, IsPrintable)) {
    Refuse(400, "a request names a path that begins with /");
  } else if (request.version == 20 && CountParameters(target) > kMaxHeaderFields) {
    // Header compression can repeat a long target for one byte, whereas HTTP/1.x must resend it.
    Refuse(400, "over HTTP/2 a query has 100 parameters at most");
  } else if (!ParsePathAndQuery(target, &request)) {
    Refuse(400, "a % in a path is followed by two hexadecimal digits: write %25");
  }
}

}  // namespace cairn::net::http

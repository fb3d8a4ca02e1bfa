#include "door/http/request_head.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

namespace cairn::door {
namespace {

constexpr std::string_view kEnd = "\r\n";
// Digits of a length; more would not fit into any limit.
constexpr std::size_t kMostDigits = 12;
constexpr int kMostHeaders = 100;

constexpr int kBadRequest = 400;
constexpr int kUnsupportedType = 415;
constexpr int kExpectationFailed = 417;
constexpr int kNotImplemented = 501;
constexpr int kVersionNotSupported = 505;

RequestHead Refuse(int status, std::string why) {
  return {.refusal = status, .why = std::move(why)};
}

bool IsPrintable(char c) { return static_cast<unsigned char>(c) > 0x20 && c != 0x7F; }

// RFC 9110, section 5.6.2.
bool IsToken(std::string_view text) {
  constexpr std::string_view kOthers = "!#$%&'*+-.^_`|~";
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           kOthers.find(c) != std::string_view::npos;
  });
}

std::string Lower(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  }
  return lower;
}

std::string_view Trim(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) {
    text.remove_prefix(1);
  }
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) {
    text.remove_suffix(1);
  }
  return text;
}

// Nothing if a % is not followed by two hexadecimal digits. In a query, a + is a space.
std::optional<std::string> Decode(std::string_view text, bool in_query) {
  std::string decoded;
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

// False if it can't be decoded.
bool ReadTarget(std::string_view target, HttpRequest* request) {
  const std::size_t end = std::min(target.find('?'), target.size());
  const std::optional<std::string> path = Decode(target.substr(0, end), false);
  request->path = path.value_or("");
  target.remove_prefix(std::min(end + 1, target.size()));
  while (!target.empty()) {
    const std::string_view pair = target.substr(0, target.find('&'));
    const std::size_t equals = std::min(pair.find('='), pair.size());
    const auto name = Decode(pair.substr(0, equals), true);
    const auto value = Decode(pair.substr(std::min(equals + 1, pair.size())), true);
    if (!name || !value) {
      return false;
    }
    request->parameters.emplace(*name, *value);
    target.remove_prefix(std::min(pair.size() + 1, target.size()));
  }
  return path.has_value();
}

// Method, one space, path, one space, version.
RequestHead ReadRequestLine(std::string_view line) {
  const std::size_t first = line.find(' ');
  const std::size_t last = line.rfind(' ');
  if (first == std::string_view::npos || first == last || !IsToken(line.substr(0, first))) {
    return Refuse(kBadRequest, "this is no request line of HTTP/1.1");
  }
  const std::string_view target = line.substr(first + 1, last - first - 1);
  if (!target.starts_with('/') || !std::ranges::all_of(target, IsPrintable)) {
    return Refuse(kBadRequest, "a request names a path that begins with /");
  }
  const std::string_view version = line.substr(last + 1);
  if (version != "HTTP/1.1" && version != "HTTP/1.0") {
    return Refuse(kVersionNotSupported, "only HTTP/1.1 is spoken here");
  }
  RequestHead head{.request = {.method = std::string(line.substr(0, first)), .path = {}},
                   .last = version == "HTTP/1.0"};
  return ReadTarget(target, &head.request)
             ? head
             : Refuse(kBadRequest,
                      "a % in a path is followed by two hexadecimal digits: write %25");
}

// Takes the header lines one by one.
class Headers {
 public:
  explicit Headers(RequestHead head) : head_(std::move(head)) {}

  void Take(std::string_view line) {
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos || !IsToken(line.substr(0, colon)) ||
        ++count_ > kMostHeaders) {
      Fail(kBadRequest, "a header has another form than `Name: value`, or there are too many");
      return;
    }
    const std::string_view value = Trim(line.substr(colon + 1));
    if (!std::ranges::all_of(value,
                             [](char c) { return IsPrintable(c) || c == ' ' || c == '\t'; })) {
      Fail(kBadRequest, "a header has a control character in its value");
      return;
    }
    TakeField(Lower(line.substr(0, colon)), value);
  }

  RequestHead Finish(std::string_view request_line) {
    if (head_.chunked && (lengths_ > 0 || request_line.ends_with("HTTP/1.0"))) {
      Fail(kBadRequest, "the length of a body is said in one way only");
    }
    if (hosts_ != 1 && !(hosts_ == 0 && request_line.ends_with("HTTP/1.0"))) {
      Fail(kBadRequest, "a request has one Host header");
    }
    return head_;
  }

 private:
  void Fail(int status, const std::string& why) {
    if (head_.refusal == 0) {
      head_ = Refuse(status, why);
    }
  }

  void TakeField(const std::string& name, std::string_view value) {
    if (name == "host") {
      ++hosts_;
      head_.request.host = value;
    } else if (name == "origin") {
      if (head_.request.origin) {
        Fail(kBadRequest, "a request has one Origin at most");
      }
      head_.request.origin = value;
    } else if (name == "authorization") {
      constexpr std::string_view kBearer = "Bearer ";  // clients of etcd leave it out
      head_.request.token = value.substr(value.starts_with(kBearer) ? kBearer.size() : 0);
    } else if (name.starts_with("if-")) {
      head_.request.conditions.emplace(name, value);
    } else if (name == "connection") {
      const std::string wish = Lower(value);
      head_.last = wish == "close" || (head_.last && wish != "keep-alive");
    } else if (name == "transfer-encoding") {
      if (head_.chunked || Lower(value) != "chunked") {
        Fail(kNotImplemented, "the only transfer encoding that is read is chunked");
      }
      head_.chunked = true;
    } else if (name == "content-encoding") {
      Fail(kUnsupportedType, "send the body as it is, without compression");
    } else if (name == "expect") {
      head_.wants_continue = Lower(value) == "100-continue";
      if (!head_.wants_continue) {
        Fail(kExpectationFailed, "the only expectation that is met is 100-continue");
      }
    } else if (name == "content-length") {
      const char* const end = value.data() + value.size();
      const auto [at, error] = std::from_chars(value.data(), end, head_.body_bytes);
      if (++lengths_ > 1 || value.empty() || value.size() > kMostDigits || at != end ||
          error != std::errc()) {
        Fail(kBadRequest, "a request has one Content-Length, a number");
      }
    }
  }

  RequestHead head_;
  int count_ = 0;
  int hosts_ = 0;
  int lengths_ = 0;
};

}  // namespace

RequestHead ReadRequestHead(std::string_view head) {
  const std::string_view request_line = head.substr(0, head.find(kEnd));
  RequestHead begun = ReadRequestLine(request_line);
  if (begun.refusal != 0) {
    return begun;
  }
  Headers headers(std::move(begun));
  head.remove_prefix(request_line.size() + kEnd.size());
  while (!head.starts_with(kEnd)) {
    const std::size_t end = head.find(kEnd);
    if (end == std::string_view::npos) {
      return Refuse(kBadRequest, "the head of a request ends with an empty line");
    }
    headers.Take(head.substr(0, end));
    head.remove_prefix(end + kEnd.size());
  }
  return headers.Finish(request_line);
}

}  // namespace cairn::door

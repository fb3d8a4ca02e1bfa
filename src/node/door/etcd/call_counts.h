#pragma once
// Counts the calls at the etcd port, and renders them as the series that etcd has for gRPC. Only methods that
// were added have series, so no client can add one. Everything here belongs to the thread of the port.

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/common/types.h"
#include "base/text/exposition.h"

namespace cairn::door::etcd {

/// The figures of one method.
struct MethodCounts {
  static constexpr std::size_t kCodes = 17;

  std::string name;
  std::string service;
  std::string type;
  std::uint64_t started = 0;
  std::array<std::uint64_t, kCodes> handled = {};  ///< By the status code of gRPC.
  text::Distribution took{{500, 1'000, 2'500, 5'000, 10'000, 25'000, 50'000, 100'000, 250'000,
                           500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000},
                          kSecond};
  std::uint64_t received = 0;  ///< Bytes of messages.
  std::uint64_t sent = 0;
};

/// One call, from its beginning to its end. If it is destroyed before End, the call counts as cancelled.
class CountedCall {
 public:
  /// Null: nothing is counted.
  explicit CountedCall(std::shared_ptr<MethodCounts> method = nullptr);
  ~CountedCall();
  CountedCall(const CountedCall&) = delete;
  CountedCall& operator=(const CountedCall&) = delete;

  void Received(std::size_t bytes) const;
  void Sent(std::size_t bytes) const;
  /// `code`: a status code of gRPC. Nothing is counted afterwards.
  void End(int code);

 private:
  std::shared_ptr<MethodCounts> method_;
  Micros began_ = 0;
};

class CallCounts {
 public:
  /// `rpc`: "Service/Method" of etcd's own package, or "/package.Service/Method". `type`: "unary",
  /// "server_stream" or "bidi_stream".
  void Add(std::string_view rpc, std::string_view type);
  /// Null if it was not added.
  [[nodiscard]] std::shared_ptr<MethodCounts> Of(std::string_view rpc) const;
  /// In Prometheus' text format.
  [[nodiscard]] std::string Text() const;

 private:
  std::map<std::string, std::shared_ptr<MethodCounts>, std::less<>> methods_;
};

}  // namespace cairn::door::etcd

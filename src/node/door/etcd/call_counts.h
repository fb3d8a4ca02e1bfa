#pragma once
// Counts the calls at the etcd port and exports them as etcd's gRPC metrics. Only registered
// methods have series, so clients can't add any. Use these classes only on the port's thread.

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

struct MethodCounts {
  static constexpr std::size_t kCodes = 17;

  std::string name;
  std::string service;
  std::string type;
  std::uint64_t started = 0;
  std::array<std::uint64_t, kCodes> handled = {};  ///< Indexed by gRPC status code.
  text::Distribution took{{500, 1'000, 2'500, 5'000, 10'000, 25'000, 50'000, 100'000, 250'000,
                           500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000},
                          kSecond};
  std::uint64_t received = 0;  ///< Bytes of messages.
  std::uint64_t sent = 0;
};

/// Records the metrics of one call. A call that is destroyed before End counts as cancelled.
class CountedCall {
 public:
  /// Records nothing if `method` is null.
  explicit CountedCall(std::shared_ptr<MethodCounts> method = nullptr);
  ~CountedCall();
  CountedCall(const CountedCall&) = delete;
  CountedCall& operator=(const CountedCall&) = delete;

  void Received(std::size_t bytes) const;
  void Sent(std::size_t bytes) const;
  /// Records the call's gRPC status code and latency. Later calls have no effect.
  void End(int code);

 private:
  std::shared_ptr<MethodCounts> method_;
  Micros began_ = 0;
};

class CallCounts {
 public:
  /// Registers a method. `rpc` is "Service/Method" in etcdserverpb, or "/package.Service/Method".
  /// `type` is "unary", "server_stream" or "bidi_stream".
  void Add(std::string_view rpc, std::string_view type);
  /// Returns null if the method is not registered.
  [[nodiscard]] std::shared_ptr<MethodCounts> Of(std::string_view rpc) const;
  /// Returns all series in Prometheus' text format.
  [[nodiscard]] std::string Text() const;

 private:
  std::map<std::string, std::shared_ptr<MethodCounts>, std::less<>> methods_;
};

}  // namespace cairn::door::etcd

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
#include "base/text/prometheus.h"

namespace cairn::ports::etcd {

struct MethodMetrics {
  static constexpr std::size_t kNumCodes = 17;

  std::string name;
  std::string service;
  std::string type;
  std::uint64_t started = 0;
  std::array<std::uint64_t, kNumCodes> handled = {};  ///< Indexed by gRPC status code.
  text::Histogram latency{{500, 1'000, 2'500, 5'000, 10'000, 25'000, 50'000, 100'000, 250'000,
                           500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000},
                          kSecond};
  std::uint64_t received_bytes = 0;  ///< Bytes of messages.
  std::uint64_t sent_bytes = 0;
};

/// Records the metrics of one call. A call that is destroyed before End counts as cancelled.
class CallTracker {
 public:
  /// Records nothing if `method` is null.
  explicit CallTracker(std::shared_ptr<MethodMetrics> method = nullptr);
  ~CallTracker();
  CallTracker(const CallTracker&) = delete;
  CallTracker& operator=(const CallTracker&) = delete;

  void RecordReceived(std::size_t bytes) const;
  void RecordSent(std::size_t bytes) const;
  /// Records the call's gRPC status code and latency. Later calls have no effect.
  void End(int code);

 private:
  std::shared_ptr<MethodMetrics> method_;
  Micros start_time_ = 0;
};

class CallMetrics {
 public:
  /// Registers a method. `rpc` is "Service/Method" in etcdserverpb, or "/package.Service/Method".
  /// `type` is "unary", "server_stream" or "bidi_stream".
  void Register(std::string_view rpc, std::string_view type);
  /// Returns null if the method is not registered.
  [[nodiscard]] std::shared_ptr<MethodMetrics> Find(std::string_view rpc) const;
  /// Returns all series in Prometheus' text format.
  [[nodiscard]] std::string Format() const;

 private:
  std::map<std::string, std::shared_ptr<MethodMetrics>, std::less<>> methods_;
};

}  // namespace cairn::ports::etcd

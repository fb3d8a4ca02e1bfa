#include "door/etcd/call_counts.h"

#include <algorithm>
#include <utility>

#include "system/clock.h"

namespace cairn::door::etcd {
namespace {

/// By number, as Go's gRPC spells them.
constexpr std::array<std::string_view, MethodCounts::kCodes> kGrpcCodeNames = {
    "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated"};
constexpr int kCodeOfCancelled = 1;

struct TimeBucket {
  Micros end;
  std::string_view seconds;
};
/// etcd's begin at 5 ms.
constexpr std::array<TimeBucket, MethodCounts::kBuckets> kTimeBuckets = {{
    {500, "0.0005"},
    {1'000, "0.001"},
    {2'500, "0.0025"},
    {5'000, "0.005"},
    {10'000, "0.01"},
    {25'000, "0.025"},
    {50'000, "0.05"},
    {100'000, "0.1"},
    {250'000, "0.25"},
    {500'000, "0.5"},
    {1'000'000, "1"},
    {2'500'000, "2.5"},
    {5'000'000, "5"},
    {10'000'000, "10"},
    {~Micros{0}, "+Inf"},
}};

/// The lines of one metric.
class SeriesText {
 public:
  SeriesText(std::string name, const std::string& type, const std::string& help)
      : name_(std::move(name)),
        text_("# HELP " + name_ + " " + help + "\n# TYPE " + name_ + " " + type + "\n") {}

  /// `rest`: what follows the name, such as a suffix and labels.
  template <typename Number>
  void Add(const std::string& rest, Number value) {
    text_ += name_ + rest + " " + std::to_string(value) + "\n";
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string name_;
  std::string text_;
};

void AddHandlingTimes(const MethodCounts& method, SeriesText* series) {
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < kTimeBuckets.size(); ++i) {
    count += method.took.at(i);
    series->Add(
        "_bucket{" + method.labels + ",le=\"" + std::string(kTimeBuckets.at(i).seconds) + "\"}",
        count);
  }
  series->Add("_sum{" + method.labels + "}", static_cast<double>(method.time) * 1e-6);
  series->Add("_count{" + method.labels + "}", count);
}

}  // namespace

CountedCall::CountedCall(std::shared_ptr<MethodCounts> method) : method_(std::move(method)) {
  if (method_ != nullptr) {
    ++method_->started;
    began_ = system::MonotonicNow();
  }
}

CountedCall::~CountedCall() { End(kCodeOfCancelled); }

void CountedCall::Received(std::size_t bytes) const {
  if (method_ != nullptr) {
    method_->received += bytes;
  }
}

void CountedCall::Sent(std::size_t bytes) const {
  if (method_ != nullptr) {
    method_->sent += bytes;
  }
}

void CountedCall::End(int code) {
  if (const std::shared_ptr<MethodCounts> method = std::exchange(method_, nullptr)) {
    const Micros took = system::MonotonicNow() - began_;
    const auto bucket = std::ranges::lower_bound(kTimeBuckets, took, {}, &TimeBucket::end);
    ++method->handled.at(static_cast<std::size_t>(code));
    ++method->took.at(static_cast<std::size_t>(bucket - kTimeBuckets.begin()));
    method->time += took;
  }
}

void CallCounts::Add(std::string_view rpc, std::string_view type) {
  const std::string path =
      rpc.starts_with('/') ? std::string(rpc.substr(1)) : "etcdserverpb." + std::string(rpc);
  const std::size_t slash = path.find('/');
  const auto method = std::make_shared<MethodCounts>();
  method->labels = "grpc_method=\"" + path.substr(slash + 1) + "\",grpc_service=\"" +
                   path.substr(0, slash) + "\",grpc_type=\"" + std::string(type) + "\"";
  methods_.emplace(rpc, method);
}

std::shared_ptr<MethodCounts> CallCounts::Of(std::string_view rpc) const {
  const auto found = methods_.find(rpc);
  return found == methods_.end() ? nullptr : found->second;
}

std::string CallCounts::Text() const {
  SeriesText started("grpc_server_started_total", "counter", "Calls that have begun.");
  SeriesText handled("grpc_server_handled_total", "counter", "Calls that have ended.");
  SeriesText times("grpc_server_handling_seconds", "histogram",
                   "Time from the beginning of a call to its end.");
  std::uint64_t received_bytes = 0;
  std::uint64_t sent_bytes = 0;
  for (const auto& [rpc, method] : methods_) {
    started.Add("{" + method->labels + "}", method->started);
    // Prometheus sees no increase in the first sample of a series, so a method in use has all its codes.
    for (std::size_t code = 0; code < (method->started > 0 ? kGrpcCodeNames.size() : 1); ++code) {
      handled.Add(
          "{grpc_code=\"" + std::string(kGrpcCodeNames.at(code)) + "\"," + method->labels + "}",
          method->handled.at(code));
    }
    if (method->started > 0) {
      AddHandlingTimes(*method, &times);
    }
    received_bytes += method->received;
    sent_bytes += method->sent;
  }
  SeriesText received("etcd_network_client_grpc_received_bytes_total", "counter",
                      "Bytes of the messages that have come over gRPC.");
  SeriesText sent("etcd_network_client_grpc_sent_bytes_total", "counter",
                  "Bytes of the messages that were sent over gRPC.");
  received.Add("", received_bytes);
  sent.Add("", sent_bytes);
  return started.text() + handled.text() + times.text() + received.text() + sent.text();
}

}  // namespace cairn::door::etcd

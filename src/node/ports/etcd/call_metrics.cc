#include "node/ports/etcd/call_metrics.h"

#include <utility>

#include "base/system/clock.h"

namespace cairn::ports::etcd {
namespace {

/// Indexed by status code, and spelled as in Go's gRPC.
constexpr std::array<std::string_view, MethodMetrics::kNumCodes> kGrpcCodeNames = {
    "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated"};
constexpr int kGrpcCancelled = 1;

}  // namespace

CallTracker::CallTracker(std::shared_ptr<MethodMetrics> method) : method_(std::move(method)) {
  if (method_ != nullptr) {
    ++method_->started;
    start_time_ = system::MonotonicNow();
  }
}

CallTracker::~CallTracker() { End(kGrpcCancelled); }

void CallTracker::RecordReceived(std::size_t bytes) const {
  if (method_ != nullptr) {
    method_->received_bytes += bytes;
  }
}

void CallTracker::RecordSent(std::size_t bytes) const {
  if (method_ != nullptr) {
    method_->sent_bytes += bytes;
  }
}

void CallTracker::End(int code) {
  if (const std::shared_ptr<MethodMetrics> method = std::exchange(method_, nullptr)) {
    ++method->handled.at(static_cast<std::size_t>(code));
    method->latency.Record(system::MonotonicNow() - start_time_);
  }
}

void CallMetrics::Register(std::string_view rpc, std::string_view type) {
  const std::string path =
      rpc.starts_with('/') ? std::string(rpc.substr(1)) : "etcdserverpb." + std::string(rpc);
  const std::size_t slash = path.find('/');
  const auto method = std::make_shared<MethodMetrics>();
  method->name = path.substr(slash + 1);
  method->service = path.substr(0, slash);
  method->type = type;
  methods_.emplace(rpc, method);
}

std::shared_ptr<MethodMetrics> CallMetrics::Find(std::string_view rpc) const {
  const auto found = methods_.find(rpc);
  return found == methods_.end() ? nullptr : found->second;
}

std::string CallMetrics::Format() const {
  text::PrometheusWriter started;
  text::PrometheusWriter handled;
  text::PrometheusWriter others;
  double received_bytes = 0;
  double sent_bytes = 0;
  for (const auto& [rpc, method] : methods_) {
    std::vector<text::Label> labels = {{"grpc_method", method->name},
                                       {"grpc_service", method->service},
                                       {"grpc_type", method->type}};
    started.Add("grpc_server_started_total", "Calls that have begun.", text::kCounter,
                static_cast<double>(method->started), labels);
    if (method->started > 0) {
      others.Add("grpc_server_handling_seconds", "Time from the beginning of a call to its end.",
                 method->latency, labels);
    }
    labels.insert(labels.begin(), text::Label{"grpc_code", ""});
    // Prometheus ignores the increase in a series' first sample, so a used method lists all codes.
    for (std::size_t code = 0; code < (method->started > 0 ? kGrpcCodeNames.size() : 1); ++code) {
      labels.front().value = kGrpcCodeNames.at(code);
      handled.Add("grpc_server_handled_total", "Calls that have ended.", text::kCounter,
                  static_cast<double>(method->handled.at(code)), labels);
    }
    received_bytes += static_cast<double>(method->received_bytes);
    sent_bytes += static_cast<double>(method->sent_bytes);
  }
  others.Add("etcd_network_client_grpc_received_bytes_total",
             "Bytes of the messages that have come over gRPC.", text::kCounter, received_bytes);
  others.Add("etcd_network_client_grpc_sent_bytes_total",
             "Bytes of the messages that were sent over gRPC.", text::kCounter, sent_bytes);
  return started.Take() + handled.Take() + others.Take();
}

}  // namespace cairn::ports::etcd

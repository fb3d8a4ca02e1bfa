#include "node/door/etcd/call_counts.h"

#include <utility>

#include "base/system/clock.h"

namespace cairn::door::etcd {
namespace {

/// Indexed by status code, and spelled as in Go's gRPC.
constexpr std::array<std::string_view, MethodCounts::kCodes> kGrpcCodeNames = {
    "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated"};
constexpr int kCodeOfCancelled = 1;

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
    ++method->handled.at(static_cast<std::size_t>(code));
    method->took.Note(system::MonotonicNow() - began_);
  }
}

void CallCounts::Add(std::string_view rpc, std::string_view type) {
  const std::string path =
      rpc.starts_with('/') ? std::string(rpc.substr(1)) : "etcdserverpb." + std::string(rpc);
  const std::size_t slash = path.find('/');
  const auto method = std::make_shared<MethodCounts>();
  method->name = path.substr(slash + 1);
  method->service = path.substr(0, slash);
  method->type = type;
  methods_.emplace(rpc, method);
}

std::shared_ptr<MethodCounts> CallCounts::Of(std::string_view rpc) const {
  const auto found = methods_.find(rpc);
  return found == methods_.end() ? nullptr : found->second;
}

std::string CallCounts::Text() const {
  text::Exposition started;
  text::Exposition handled;
  text::Exposition rest;
  double received = 0;
  double sent = 0;
  for (const auto& [rpc, method] : methods_) {
    std::vector<text::Label> labels = {{"grpc_method", method->name},
                                       {"grpc_service", method->service},
                                       {"grpc_type", method->type}};
    started.Add("grpc_server_started_total", "Calls that have begun.", text::kCounter,
                static_cast<double>(method->started), labels);
    if (method->started > 0) {
      rest.Add("grpc_server_handling_seconds", "Time from the beginning of a call to its end.",
               method->took, labels);
    }
    labels.insert(labels.begin(), text::Label{"grpc_code", ""});
    // Prometheus ignores the increase in a series' first sample, so a used method lists all codes.
    for (std::size_t code = 0; code < (method->started > 0 ? kGrpcCodeNames.size() : 1); ++code) {
      labels.front().value = kGrpcCodeNames.at(code);
      handled.Add("grpc_server_handled_total", "Calls that have ended.", text::kCounter,
                  static_cast<double>(method->handled.at(code)), labels);
    }
    received += static_cast<double>(method->received);
    sent += static_cast<double>(method->sent);
  }
  rest.Add("etcd_network_client_grpc_received_bytes_total",
           "Bytes of the messages that have come over gRPC.", text::kCounter, received);
  rest.Add("etcd_network_client_grpc_sent_bytes_total",
           "Bytes of the messages that were sent over gRPC.", text::kCounter, sent);
  return started.Take() + handled.Take() + rest.Take();
}

}  // namespace cairn::door::etcd

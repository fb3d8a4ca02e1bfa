#include "node/ports/etcd/probes.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/ops/call.h"
#include "api/readiness.h"
#include "base/text/json.h"
#include "node/ports/bridge.h"

namespace cairn::ports::etcd {
namespace {

using etcdserverpb::HealthCheckResponse;

constexpr char kProbeContentType[] = "text/plain; charset=utf-8";
constexpr std::string_view kLivez = "/livez";
constexpr std::string_view kReadyz = "/readyz";
// The only check of /livez, and the only check that needs no reply from the node.
constexpr std::string_view kLivenessCheck = "serializable_read";

bool HasStuckLoop(const Bridge& bridge) { return bridge.TimeSinceLastTurn() >= kLivenessTimeout; }

bool IsPathUnder(std::string_view path, std::string_view root) {
  return path.starts_with(root) && (path.size() == root.size() || path[root.size()] == '/');
}

/// `report` is null if the node has not replied or was not asked.
std::vector<api::ReadinessCheck> RunEtcdChecks(const Bridge& bridge,
                                               const api::StatusReport* report) {
  const std::string no_reply = report == nullptr ? "the node does not answer" : "";
  const bool is_learner = report != nullptr && report->replica.role == api::NodeRole::kLearner;
  const bool is_disputed = report != nullptr && report->comparison.is_disputed;
  return {{"data_corruption", is_disputed ? std::string(api::kDisputedStateMessage) : no_reply},
          {kLivenessCheck, HasStuckLoop(bridge) ? "the node's loop hangs" : ""},
          {"linearizable_read", report == nullptr ? no_reply : api::WhyNotReady(*report)},
          {"non_learner", is_learner ? "the node has no vote" : no_reply}};
}

/// Returns the checks that the path selects and that no `exclude` parameter removes.
std::vector<api::ReadinessCheck> SelectChecks(const net::http::Request& request,
                                              std::vector<api::ReadinessCheck> checks) {
  const std::string_view root = IsPathUnder(request.path, kLivez) ? kLivez : kReadyz;
  const auto excluded = request.parameters.equal_range("exclude");
  std::erase_if(checks, [&](const api::ReadinessCheck& check) {
    const auto is_match = [&check](const auto& parameter) {
      return parameter.second == check.name;
    };
    return (root == kLivez && check.name != kLivenessCheck) ||
           (request.path == root ? std::any_of(excluded.first, excluded.second, is_match)
                                 : request.path.substr(root.size() + 1) != check.name);
  });
  return checks;
}

net::http::Reply ChecksReply(const net::http::Request& request,
                             const std::vector<api::ReadinessCheck>& checks) {
  std::string lines;
  bool passes = true;
  for (const auto& [name, problem] : checks) {
    passes = passes && problem.empty();
    lines += problem.empty() ? "[+]" + std::string(name) + " ok\n"
                             : "[-]" + std::string(name) + " failed: " + problem + "\n";
  }
  if (passes) {
    lines = (request.Parameter("verbose") ? lines : "") + "ok\n";
  }
  return {.status = passes ? 200 : ToHttpStatus(GrpcCode::kUnavailable),
          .type = kProbeContentType,
          .body = std::move(lines)};
}

net::http::Reply HealthReply(bool is_healthy) {
  return {.status = is_healthy ? 200 : ToHttpStatus(GrpcCode::kUnavailable),
          .body = text::Dump({{"health", is_healthy ? "true" : "false"}})};
}

/// Fetches the node's status and sends `make_reply(status)`. The status is null if none arrives.
void ReplyWithNodeStatus(PortState* port, const net::http::ExchangePtr& exchange,
                         std::function<net::http::Reply(const api::StatusReport*)> make_reply) {
  struct Probe {
    explicit Probe(Runner* runner) : task(runner, InternalCaller()) {}
    ops::Call call{api::StatusCall{}, {.timeout = api::kLoopStallTimeout}};
    Task task;
  };
  const auto probe = std::make_shared<Probe>(port->runner);
  // The exchange owns the probe while it is open.
  exchange->OnCancel([probe] { probe->task.Stop(); });
  probe->task.Run(&probe->call, [call = &probe->call, exchange,
                                 reply = std::move(make_reply)](Task::Event /*end*/) {
    exchange->Send(reply(std::get_if<api::StatusReport>(&call->reply())));
  });
}

/// etcd has a status only for the server as a whole, whose name is empty.
HealthCheckResponse::ServingStatus CurrentServingStatus(const Bridge& bridge, bool is_known) {
  return !is_known                                        ? HealthCheckResponse::SERVICE_UNKNOWN
         : HasStuckLoop(bridge) || bridge.facts().leaving ? HealthCheckResponse::NOT_SERVING
                                                          : HealthCheckResponse::SERVING;
}

/// Produces an output at once, and then every second.
class TickerOp final : public ops::Op {
 public:
  TickerOp() : ops::Op({}) {}

  ops::Step Next(Micros now) override {
    if (ended()) {
      return {};
    }
    if (now < next_tick_) {
      return {.kind = ops::Step::Kind::kWait, .until = next_tick_};
    }
    next_tick_ = now + kSecond;
    return {.kind = ops::Step::Kind::kOutput};
  }
  void OnReply(api::ReplyBody /*reply*/) override {}
  void Cancel() override { End(Status::Unavailable("the operation was cancelled")); }

 private:
  Micros next_tick_ = 0;
};

}  // namespace

bool IsProbe(std::string_view path) {
  return path == "/health" || IsPathUnder(path, kLivez) || IsPathUnder(path, kReadyz);
}

void ServeProbe(PortState* port, const net::http::ExchangePtr& exchange) {
  const net::http::Request& request = exchange->request();
  const Bridge& bridge = port->bridge();
  if (request.path == "/health") {
    if (request.Parameter("serializable") == "true") {
      return exchange->Send(HealthReply(!HasStuckLoop(bridge)));
    }
    return ReplyWithNodeStatus(port, exchange, [&request](const api::StatusReport* report) {
      const auto [first, last] = request.parameters.equal_range("exclude");
      if (report != nullptr && !report->replica.out_of_space.empty() &&
          std::none_of(first, last, [](const auto& item) { return item.second == "NOSPACE"; })) {
        return net::http::Reply{
            .status = ToHttpStatus(GrpcCode::kUnavailable),
            .body = text::Dump({{"health", "false"}, {"reason", "ALARM NOSPACE"}})};
      }
      return HealthReply(report != nullptr && report->replica.quorum &&
                         !report->comparison.is_disputed);
    });
  }
  const std::vector<api::ReadinessCheck> checks =
      SelectChecks(request, RunEtcdChecks(bridge, nullptr));
  if (checks.empty() && request.path != kLivez && request.path != kReadyz) {
    exchange->Send({.status = 404, .type = kProbeContentType, .body = "Not Found\n"});
  } else if (std::ranges::all_of(checks,
                                 [](const auto& item) { return item.name == kLivenessCheck; })) {
    exchange->Send(ChecksReply(request, checks));
  } else {
    ReplyWithNodeStatus(port, exchange, [&request, &bridge](const api::StatusReport* report) {
      return ChecksReply(request, SelectChecks(request, RunEtcdChecks(bridge, report)));
    });
  }
}

RpcStatus Serve(Job* job, const etcdserverpb::HealthCheckRequest& request,
                HealthCheckResponse* response) {
  response->set_status(CurrentServingStatus(job->port().bridge(), true));
  return request.service().empty() ? RpcStatus()
                                   : RpcStatus{GrpcCode::kNotFound, "unknown service"};
}

RpcStatus Serve(Job* job, const etcdserverpb::HealthWatchRequest& request,
                HealthCheckResponse* response) {
  auto* const op = job->MakeOp<TickerOp>();
  const auto send_if_changed = [job, response, is_known = request.service().empty()] {
    if (const auto now = CurrentServingStatus(job->port().bridge(), is_known);
        now != response->status()) {
      response->set_status(now);
      job->Send(*response, 0);
    }
  };
  return job->RunOp(send_if_changed, [op] { return ToRpcStatus(op->status()); });
}

}  // namespace cairn::ports::etcd

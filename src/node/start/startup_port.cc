#include "node/start/startup_port.h"

#include <array>
#include <utility>

#include "base/common/return_if_error.h"
#include "node/ports/native/native_port.h"
#include "node/settings.h"

namespace cairn::start {
namespace {

constexpr int kStartupPortWaitMs = 20;
constexpr int kMaxRejectionsPerTurn = 1024;

}  // namespace

Result<std::unique_ptr<StartupPort>> StartupPort::Open(const config::Cluster& cluster, NodeId self,
                                                       std::string reason) {
  storage::Identity identity;
  identity.cluster_name = cluster.name;
  identity.cluster = chain::MakeGenesis(config::ParametersOf(cluster))->hash;
  identity.node = self;
  auto opened = ports::NativePort::Open(node::MakeNativePortOptions(cluster, identity));
  CAIRN_RETURN_IF_ERROR(opened.status());
  opened.value()->SetCallers(node::MakeCallers(cluster), cluster.plain_links);
  return std::unique_ptr<StartupPort>(
      new StartupPort(std::move(opened).value(), std::move(reason)));
}

StartupPort::StartupPort(std::unique_ptr<ports::ClientPort> port, std::string reason)
    : port_(std::move(port)), reason_(std::move(reason)), thread_([this] { Serve(); }) {}

StartupPort::~StartupPort() {
  is_closing_ = true;
  thread_.join();
}

void StartupPort::Serve() {
  const std::array<net::Port*, 1> ports = {port_.get()};
  while (!is_closing_) {
    net::WaitFor(ports, kStartupPortWaitMs, {});
    for (int i = 0; i < kMaxRejectionsPerTurn; ++i) {
      const std::optional<engine::InboundCall> call = port_->Next();
      if (!call) {
        break;
      }
      port_->Reply(call->address, api::Answer{Code::kUnavailable, reason_, 0, {}, 0});
    }
  }
}

}  // namespace cairn::start

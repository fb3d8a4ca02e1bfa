#include "node/start/waiting_door.h"

#include <array>
#include <utility>

#include "base/common/return_if_error.h"
#include "node/door/native/client_door.h"
#include "node/settings.h"

namespace cairn::start {
namespace {

constexpr int kDoorWaitMs = 20;
constexpr int kRefusalsATurn = 1024;

}  // namespace

Result<std::unique_ptr<WaitingDoor>> WaitingDoor::Open(const config::Cluster& cluster, NodeId self,
                                                       std::string why) {
  storage::Identity identity;
  identity.cluster_name = cluster.name;
  identity.cluster = chain::MakeGenesis(config::ParametersOf(cluster))->hash;
  identity.node = self;
  auto opened = door::ClientDoor::Open(node::DoorOptions(cluster, identity));
  CAIRN_RETURN_IF_ERROR(opened.status());
  opened.value()->SetCallers(node::CallersOf(cluster), cluster.plain_links);
  return std::unique_ptr<WaitingDoor>(new WaitingDoor(std::move(opened).value(), std::move(why)));
}

WaitingDoor::WaitingDoor(std::unique_ptr<door::Door> door, std::string why)
    : door_(std::move(door)), why_(std::move(why)), thread_([this] { Serve(); }) {}

WaitingDoor::~WaitingDoor() {
  closes_ = true;
  thread_.join();
}

void WaitingDoor::Serve() {
  const std::array<net::Port*, 1> ports = {door_.get()};
  while (!closes_) {
    net::WaitFor(ports, kDoorWaitMs, {});
    for (int i = 0; i < kRefusalsATurn; ++i) {
      const std::optional<engine::InboundCall> call = door_->Next();
      if (!call) {
        break;
      }
      door_->Reply(call->address, api::Answer{Code::kUnavailable, why_, 0, {}, 0});
    }
  }
}

}  // namespace cairn::start

#include "node/observe/event_log.h"

#include <spdlog/spdlog.h>

#include <utility>

namespace cairn::node {
namespace {

void LogInfo(const std::string& line) { spdlog::info(line); }

}  // namespace

EventLog::EventLog(const replica::Replica* replica, const DurableState* durable,
                   StatusCallback on_status, Micros now)
    : replica_(replica),
      durable_(durable),
      on_status_(std::move(on_status)),
      members_(LogInfo),
      recovery_(replica, durable, now),
      replica_events_(LogInfo) {}

void EventLog::Poll(const api::ReplicaStatus& status, Micros now) {
  members_.Poll(replica_->members());
  on_status_(status);
  if (status.applied > 0 && std::exchange(version_, status.version) < status.version) {
    spdlog::info("the cluster version is now {}", status.version);
  }
  const bool is_recovering = recovery_.is_running();
  recovery_.Poll(status, now);
  condition_.Log(status, is_recovering, now);
  replica_events_.Poll({.status = status,
                        .leadership = replica_->leadership(),
                        .fetched = replica_->transfer().block_fetcher().fetched(),
                        .incarnations = durable_->machine->incarnations(),
                        .confirmed = replica_->ConfirmedVoters(),
                        .is_recovering = is_recovering},
                       now);
}

}  // namespace cairn::node

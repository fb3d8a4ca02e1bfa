#include "node/observe/event_log.h"

#include <spdlog/spdlog.h>

#include <string>
#include <utility>

#include "base/common/roster.h"
#include "base/system/log_context.h"

namespace cairn::node {
namespace {

void LogInfo(const std::string& line) { spdlog::info(line); }

std::string DescribeEra(const Hash& era) {
  return era.IsZero() ? "the first era" : "era " + era.Hex();
}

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

void ReportRejectedSenders(replica::Replica* replica, net::PeerNetwork* peers) {
  using Kind = replica::RejectedSender::Kind;
  for (const replica::RejectedSender& sender : replica->fencing().TakeRejections()) {
    const std::string address = peers->AddressOf(sender.node, sender.run_id);
    const std::string incarnation = FormatIncarnation(sender.incarnation);
    const system::ScopedLogPeers log_peer{sender.node};
    switch (sender.kind) {
      case Kind::kReplaced:
        peers->TellReplaced(sender.node, sender.incarnation);
        spdlog::warn(
            "node {} at {} runs as incarnation {}, which the chain has replaced: its messages "
            "are ignored. If it does not start over within seconds, stop it, move its data "
            "directory away, and start it with the one that the chain knows, or with an empty one",
            sender.node, address, incarnation);
        break;
      case Kind::kRemoved:  // The network notifies it (net/peers/removal_notifier.h).
        spdlog::warn("node {} at {} was removed at slot {} and still runs: it may be switched off",
                     sender.node, address, sender.removed_at);
        break;
      case Kind::kOldRelease:
        spdlog::error(
            "node {} at {} runs a release that does not support cluster version {}, so its "
            "messages are ignored. Restart it with this release",
            sender.node, address, kFloorVersion);
        break;
      case Kind::kOtherEra:
        if (sender.era.IsZero()) {  // A release without eras understands only this notice.
          peers->TellReplaced(sender.node, sender.incarnation);
        }
        spdlog::error(
            "node {} at {} is of {}, and this node of {}: they refuse each other. Stop the one "
            "that runs on a data directory from before the last `cairn restore` or `cairn "
            "recover`, move that directory away, and start the node with the one that the command "
            "made, or with an empty one",
            sender.node, address, DescribeEra(sender.era), DescribeEra(replica->fencing().era()));
        break;
      case Kind::kForked:
      case Kind::kReportsFork:
        spdlog::error(
            "node {} at {} has another chain than this node: their decided blocks do not link, so "
            "the two do not work together. One of them runs on a directory from before `cairn "
            "recover`, or from a copy of the cluster. Stop that one, move its data directory away, "
            "and start it with the one that the recovery made, or with an empty one",
            sender.node, address);
        break;
      case Kind::kStaleDisk:
        spdlog::warn(
            "node {} at {} runs on an older copy of its data directory: it has made commits that "
            "this copy does not hold, so it is ignored until it has started over",
            sender.node, address);
        break;
      case Kind::kDuplicateRun:
        spdlog::error(
            "two processes claim to be node {} (incarnation {}): the one at {} is accepted, the "
            "one at {} is ignored. One of them runs on a copy of the other's data directory: stop "
            "the copy, and compare the addresses in the cluster files of both",
            sender.node, incarnation, peers->AddressOf(sender.node, sender.active_run_id), address);
        break;
    }
  }
}

}  // namespace cairn::node

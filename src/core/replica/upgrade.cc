#include "core/replica/upgrade.h"

#include <algorithm>
#include <string>
#include <type_traits>
#include <utility>

#include "api/operation.h"
#include "base/common/roster.h"

namespace cairn::replica {
namespace {

/// Returns the version to which the block raises the cluster, or 0 if it has no kVersion.
ClusterVersion RaisedBy(const Block& block) {
  ClusterVersion version = 0;
  for (const Request& request : block.requests) {
    version = std::max(version, VersionOf(request).value_or(0));
  }
  return version;
}

/// Returns 0 if the node is not connected.
ClusterVersion SpokenBy(const Core& core, NodeId node) {
  if (node == core.options.self) {
    return core.options.speaks;
  }
  return core.election.Linked(node, core.now) ? core.election.Last(node)->speaks : 0;
}

Request FirstTable(const Core& core, Members voters, const Author& author) {
  for (Member& voter : voters.all) {
    const auto listed = std::ranges::find(core.listed(), voter.id, &Member::id);
    // An entry may stay without an address, and nodes then use their own cluster files. No real
    // host name exceeds the limit, and acceptors would refuse a table with a longer one.
    if (listed != core.listed().end() && listed->address.host.size() <= kMaxHostBytes) {
      voter.address = listed->address;
    }
  }
  return MembersRequest({.all = std::move(voters.all)}, author);
}

}  // namespace

std::vector<Request> FormingRequests(const Core& core, const Incarnations& all) {
  const ClusterVersion version = core.options.floor;
  std::vector<Request> requests = {MakeFormRequest(all)};
  if (version > kFirstVersion) {
    requests.push_back(VersionRequest(version));
  }
  if (version >= kFourthVersion) {
    requests.push_back(FirstTable(core, VotersOf(all), {}));
  }
  return requests;
}

std::vector<Request> UpgradingRequests(const Core& core, ClusterVersion version,
                                       const Author& author) {
  std::vector<Request> requests = {VersionRequest(version, author)};
  if (LacksTable(core, version)) {
    requests.push_back(FirstTable(core, core.members(), author));
  }
  return requests;
}

bool LacksTable(const Core& core, ClusterVersion version) {
  return version >= kFourthVersion && core.machine->members().changed == 0;
}

ClusterVersion VersionToTell(const Core& core) {
  return core.Formed() ? core.machine->version() : core.options.floor;
}

bool NextBlockHas(const Core& core, ClusterVersion version) {
  if (core.machine->version() >= version) {
    return true;
  }
  for (Slot slot = core.machine->applied() + 1; slot <= core.log().tip(); ++slot) {
    if (RaisedBy(*core.log().At(slot)) >= version) {
      return true;
    }
  }
  return false;
}

Status CheckVersion(const Request& request, ClusterVersion version) {
  const ClusterVersion needed = VersionNeeded(request);
  return needed <= version
             ? Status::Ok()
             : NeedsVersion(api::IsTransaction(request.op) ? "a request of more than 1 MiB"
                                                           : "a value of more than 1 MiB",
                            needed);
}

ClusterVersion SpokenByAll(const Core& core) {
  ClusterVersion version = core.options.speaks;
  for (const Member& member : core.members().all) {
    version = std::min(version, SpokenBy(core, member.id));
  }
  return version;
}

bool MayHaveNewBinary(const Core& core, NodeId node, ClusterVersion version, Micros since) {
  const paxos::Heartbeat* const last = core.election.Last(node);
  return last != nullptr && last->speaks < version && !core.election.BeatsAfter(node, since);
}

Status CheckUpgrade(const Core& core, const api::ManageCall& call) {
  Status absent;
  for (const Member& member : core.members().all) {
    const NodeId node = member.id;
    const ClusterVersion speaks = SpokenBy(core, node);
    const std::string id = std::to_string(node);
    if (speaks != 0 && speaks < call.version) {
      return Status::Usage("node " + id + " runs a release that is too old for cluster version " +
                           std::to_string(call.version) +
                           ": restart it with the new release first; nothing was changed");
    }
    if (speaks == 0 && (call.without >> node & 1U) == 0) {
      absent =
          Status(Code::kUnavailable,
                 "node " + id + " is not connected to the leader, so its release is unknown: " +
                     "start it, or leave it out with --without " + id + "; nothing was changed",
                 Reason::kUpgradeRefused);
    }
  }
  return absent;
}

api::Answer UpgradedAnswer(const Core& core) {
  const ClusterVersion version = core.machine->version();
  Slot slot = core.log().first();
  while (slot <= core.machine->applied() && RaisedBy(*core.log().At(slot)) != version) {
    ++slot;
  }
  return {Code::kOk,
          {},
          slot <= core.machine->applied() ? slot : 0,
          "cluster version " + std::to_string(version),
          0};
}

ClusterVersion VersionToRead(const Message& message) {
  return std::visit(
      [](const auto& each) {
        ClusterVersion needed = kFirstVersion;
        if constexpr (requires { each.blocks; }) {
          for (const BlockPtr& block : each.blocks) {
            needed = std::max(needed, VersionNeeded(*block));
          }
        } else if constexpr (requires { each.block; }) {
          needed = VersionNeeded(*each.block);
        } else if constexpr (requires { each.request; }) {
          needed = VersionNeeded(each.request);
        } else if constexpr (std::is_same_v<std::decay_t<decltype(each)>, Base>) {
          needed = each.version;
        }
        return needed;
      },
      message);
}

std::optional<ClusterVersion> UnspokenVersion(const Core& core) {
  ClusterVersion met = 0;
  for (const NodeId node : core.election.peers()) {
    const paxos::Heartbeat* const last = core.election.Last(node);
    if (last != nullptr && last->decided > 0 && core.election.Heard(node, core.now)) {
      met = std::max(met, last->version);
    }
  }
  return met > core.options.speaks ? std::optional(met) : std::nullopt;
}

}  // namespace cairn::replica

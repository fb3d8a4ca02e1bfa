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
ClusterVersion VersionRaisedBy(const Block& block) {
  ClusterVersion version = 0;
  for (const Request& request : block.requests) {
    version = std::max(version, ParseVersionRequest(request).value_or(0));
  }
  return version;
}

/// Returns 0 if the node is not connected.
ClusterVersion SupportedVersionOf(const Core& core, NodeId node) {
  if (node == core.options.self) {
    return core.options.supported_version;
  }
  return core.election.Linked(node, core.now) ? core.election.Last(node)->speaks : 0;
}

Request FirstTableRequest(const Core& core, Members voters, ClusterVersion version,
                          const Author& author) {
  for (Member& voter : voters.entries) {
    const auto listed = std::ranges::find(core.listed(), voter.id, &Member::id);
    // An entry may stay without an address, and nodes then use their own cluster files. No real
    // host name exceeds the limit, and acceptors would refuse a table with a longer one.
    if (listed != core.listed().end() && listed->address.host.size() <= kMaxHostBytes) {
      voter.address = listed->address;
      voter.address.name = version >= kSixthVersion ? listed->address.name : "";
    }
  }
  return MakeMembersRequest({.entries = std::move(voters.entries)}, author);
}

}  // namespace

std::vector<Request> FormingRequests(const Core& core, const Incarnations& all) {
  const ClusterVersion version = std::max(
      core.options.floor, std::min(core.options.max_forming_version, VersionSupportedByAll(core)));
  std::vector<Request> requests = {MakeFormRequest(all)};
  if (version > kFirstVersion) {
    requests.push_back(MakeVersionRequest(version));
  }
  if (version >= kFourthVersion) {
    requests.push_back(FirstTableRequest(core, MembersFromIncarnations(all), version, {}));
  }
  return requests;
}

std::vector<Request> UpgradingRequests(const Core& core, ClusterVersion version,
                                       const Author& author) {
  std::vector<Request> requests = {MakeVersionRequest(version, author)};
  if (LacksMemberTable(core, version)) {
    requests.push_back(FirstTableRequest(core, core.members(), version, author));
  }
  return requests;
}

bool LacksMemberTable(const Core& core, ClusterVersion version) {
  return version >= kFourthVersion && core.machine->members().changed_slot == 0;
}

ClusterVersion AdvertisedVersion(const Core& core) {
  return core.IsFormed() ? core.machine->version() : core.options.floor;
}

bool NextBlockHasVersion(const Core& core, ClusterVersion version) {
  if (core.machine->version() >= version) {
    return true;
  }
  for (Slot slot = core.machine->applied() + 1; slot <= core.log().tip(); ++slot) {
    if (VersionRaisedBy(*core.log().At(slot)) >= version) {
      return true;
    }
  }
  return false;
}

Status CheckVersion(const Request& request, ClusterVersion version) {
  const ClusterVersion needed = RequiredVersion(request);
  return needed <= version
             ? Status::Ok()
             : NeedsVersionError(request.op == Op::kAuth          ? "a change of users"
                                 : api::IsTransaction(request.op) ? "a request of more than 1 MiB"
                                                                  : "a value of more than 1 MiB",
                                 needed);
}

ClusterVersion VersionSupportedByAll(const Core& core) {
  ClusterVersion version = core.options.supported_version;
  for (const Member& member : core.members().entries) {
    version = std::min(version, SupportedVersionOf(core, member.id));
  }
  return version;
}

bool MayHaveNewBinary(const Core& core, NodeId node, ClusterVersion version, Micros arrived_at) {
  const paxos::Heartbeat* const last = core.election.Last(node);
  return last != nullptr && last->speaks < version && !core.election.BeatsAfter(node, arrived_at);
}

Status CheckUpgrade(const Core& core, const api::ManageCall& call) {
  Status absent;
  for (const Member& member : core.members().entries) {
    const NodeId node = member.id;
    const ClusterVersion supported = SupportedVersionOf(core, node);
    const std::string id = std::to_string(node);
    if (supported != 0 && supported < call.version) {
      return Status::Usage("node " + id + " runs a release that is too old for cluster version " +
                           std::to_string(call.version) +
                           ": restart it with the new release first; nothing was changed");
    }
    if (supported == 0 && (call.skipped_nodes >> node & 1U) == 0) {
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
  while (slot <= core.machine->applied() && VersionRaisedBy(*core.log().At(slot)) != version) {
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
            needed = std::max(needed, RequiredVersion(*block));
          }
        } else if constexpr (requires { each.block; }) {
          needed = RequiredVersion(*each.block);
        } else if constexpr (requires { each.request; }) {
          needed = RequiredVersion(each.request);
        } else if constexpr (std::is_same_v<std::decay_t<decltype(each)>, Base>) {
          needed = each.version;
        }
        return needed;
      },
      message);
}

std::optional<ClusterVersion> FindUnsupportedVersion(const Core& core) {
  ClusterVersion max_seen = 0;
  for (const NodeId node : core.election.peers()) {
    const paxos::Heartbeat* const last = core.election.Last(node);
    if (last != nullptr && last->decided > 0 && core.election.Heard(node, core.now)) {
      max_seen = std::max(max_seen, last->version);
    }
  }
  return max_seen > core.options.supported_version ? std::optional(max_seen) : std::nullopt;
}

}  // namespace cairn::replica

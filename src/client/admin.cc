#include "client/admin.h"

#include <algorithm>
#include <utility>

#include "base/common/return_if_error.h"
#include "client/link/wait_times.h"
#include "client/membership_view.h"
#include "core/chain/block_format.h"

namespace cairn::client {
namespace {

/// Checks that `part` starts at slot `next` and continues the chain after `previous`.
Status CheckChainPart(NodeId node, const api::ChainPart& part, const BlockPtr& previous,
                      Slot next) {
  if (part.blocks.empty()) {
    return Status::Other("node " + std::to_string(node) + " gave no block at slot " +
                         std::to_string(next) + "; its chain may have changed meanwhile");
  }
  BlockPtr before = previous;
  for (const BlockPtr& block : part.blocks) {
    if (block->slot() != next) {
      return Status::Integrity("the node sent block " + std::to_string(block->slot()) +
                               " where block " + std::to_string(next) +
                               " belongs; run `cairn verify` on its directory");
    }
    if (before != nullptr) {
      CAIRN_RETURN_IF_ERROR(chain::VerifyLink(*before, *block));
    }
    before = block;
    ++next;
  }
  return Status::Ok();
}

Result<NodeId> FindReachableNode(Client& client) {
  const auto reports = AwaitReports(client, [](const api::StatusReport&) { return true; });
  CAIRN_RETURN_IF_ERROR(reports.status());
  return FindReport(reports.value(), client.preferred()) != nullptr ? client.preferred()
                                                                    : reports->front().node;
}

Result<api::FaultDone> SendAtMostOnce(Client& client, NodeId node, const api::CallBody& call) {
  CAIRN_RETURN_IF_ERROR(client.FindNode(node));
  // Check that the node is up, because a queued fault would hit the node after its restart.
  CAIRN_RETURN_IF_ERROR(client.Hello(node));
  return Expect<api::FaultDone>(client.Ask(node, call, false));
}

template <typename T>
Result<T> CombineAttempts(const Result<T>& first, const Result<T>& second) {
  return HidesUnknownOutcome(first.status().code(), second.status().code()) ? first : second;
}

/// Returns the base that the reply to a ChainCall reports, or 0.
Slot ReportedBase(const api::ReplyBody& reply) {
  if (const auto* part = std::get_if<api::ChainPart>(&reply)) {
    return part->base;
  }
  const auto* refusal = std::get_if<api::Answer>(&reply);
  return refusal != nullptr && refusal->code == Code::kCompacted ? refusal->slot : 0;
}

}  // namespace

Result<std::vector<NodeReport>> AwaitReports(
    Client& client, const std::function<bool(const api::StatusReport&)>& is_wanted) {
  const Environment& environment = client.environment();
  const Micros deadline = environment.now() + client.timeout();
  for (Micros pause = NextBackoff(0);; pause = NextBackoff(pause)) {
    std::vector<NodeReport> reports = client.StatusOfAll();
    Status failure = Status::Unavailable("no node of " + client.cluster().path +
                                         " answers; start them with `cairn server ID`");
    bool all_refuse = true;
    for (const NodeReport& node : reports) {
      all_refuse = all_refuse && node.refused != Code::kOk;
      failure = node.refused == Code::kOk ? failure : Status(node.refused, node.reason);
    }
    std::erase_if(reports, [](const NodeReport& node) { return !node.report; });
    const bool found =
        std::ranges::any_of(reports, [&](const auto& node) { return is_wanted(*node.report); });
    if (found || all_refuse || environment.now() + pause >= deadline) {
      return reports.empty() ? Result<std::vector<NodeReport>>(failure) : std::move(reports);
    }
    environment.sleep(pause);
  }
}

Status ReadChain(Client& client, NodeId node, std::optional<Slot> from, std::optional<Slot> to,
                 const std::function<void(const Block&, Slot)>& visit) {
  const bool any_node = node == 0;
  const Result<NodeId> chosen = any_node ? FindReachableNode(client) : Result<NodeId>(node);
  CAIRN_RETURN_IF_ERROR(any_node ? chosen.status() : client.FindNode(node));
  node = chosen.value();
  Slot first = from.value_or(0);
  if (to && *to < first) {
    return Status::Usage("--from " + std::to_string(first) + " is after --to " +
                         std::to_string(*to) + "; write the smaller slot first");
  }
  Slot next = first;
  Slot last = first;  // Updated when the first reply reports the tip.
  BlockPtr previous;
  const auto ask = [&] {
    Result<api::ReplyBody> reply = client.Ask(node, api::ChainCall{next, last}, true);
    const std::vector<config::NodeAddress> nodes = client.nodes();
    for (auto other = nodes.begin();
         any_node && (!reply.ok() || IsNotReady(reply)) && other != nodes.end(); ++other) {
      if (other->id == node) {
        continue;
      }
      Result<api::ReplyBody> other_reply = client.Ask(other->id, api::ChainCall{next, last}, true);
      const auto* part =
          other_reply.ok() ? std::get_if<api::ChainPart>(&other_reply.value()) : nullptr;
      if (part != nullptr && part->tip >= last) {
        node = other->id;
        reply = std::move(other_reply);
      }
    }
    return reply;
  };
  while (next <= last) {
    Result<api::ReplyBody> reply = client.AskUntilReady(ask, next != first);
    const Slot base = reply.ok() ? ReportedBase(reply.value()) : 0;
    if (const Slot start = std::min(base, to.value_or(base));
        !from && previous == nullptr && next < start) {
      first = next = last = start;
      continue;
    }
    const Result<api::ChainPart> part = Expect<api::ChainPart>(std::move(reply));
    if (part.status().code() == Code::kCompacted && previous != nullptr) {
      return {Code::kCompacted, "the output ends early, at slot " + std::to_string(next - 1) +
                                    ": " + part.status().message() + "; continue from slot " +
                                    std::to_string(base)};
    }
    CAIRN_RETURN_IF_ERROR(part.status());
    if (previous == nullptr) {
      last = std::min(to.value_or(part->tip), part->tip);
      if (part->tip < first) {
        return Status::NotFound("node " + std::to_string(node) + " has no block " +
                                std::to_string(first) + "; its newest block is " +
                                std::to_string(part->tip));
      }
    }
    CAIRN_RETURN_IF_ERROR(CheckChainPart(node, part.value(), previous, next));
    for (const BlockPtr& block : part->blocks) {
      visit(*block, part->decided);
    }
    previous = part->blocks.back();
    next = previous->slot() + 1;
  }
  return Status::Ok();
}

Result<std::string> SendAdminCall(Client& client, NodeId node, const api::CallBody& call) {
  const Result<api::FaultDone> done = SendAtMostOnce(client, node, call);
  return done.ok() ? Result<std::string>(done->words) : done.status();
}

Result<api::FaultDone> Reload(Client& client, NodeId node) {
  Result<api::FaultDone> done = SendAtMostOnce(client, node, api::ReloadCall{});
  if (done.status().code() != Code::kUnknownOutcome) {
    return done;
  }
  // A reload that changes this client's own entry closes its connection, and the reply is lost.
  const Status hello = client.Hello(node);
  if (hello.code() == Code::kDenied) {
    return Status(
        Code::kUnknownOutcome,
        "it no longer accepts your key, so it has probably reloaded; to make sure, reload "
        "again with a current key");
  }
  return hello.ok() ? CombineAttempts(done, SendAtMostOnce(client, node, api::ReloadCall{})) : done;
}

Result<std::string> SendLinkFault(Client& client, api::FaultCall::Kind kind, NodeId a, NodeId b) {
  for (const NodeId node : {a, b}) {
    CAIRN_RETURN_IF_ERROR(client.FindNode(node));
  }
  if (a == b) {
    return Status::Usage("a link has two ends; name two different nodes");
  }
  Result<std::string> done = SendAdminCall(client, a, api::FaultCall{kind, a, b, 0});
  if (done.status().code() == Code::kUnavailable || done.status().code() == Code::kUnknownOutcome) {
    done = CombineAttempts(done, SendAdminCall(client, b, api::FaultCall{kind, b, a, 0}));
  }
  return done;
}

Result<std::string> FailProcess(Client& client, NodeId node) {
  Result<std::string> done =
      SendAdminCall(client, node, api::FaultCall{api::FaultCall::Kind::kFailProcess, 0, 0, 0});
  if (done.status().code() == Code::kUnknownOutcome && !client.link(node).Connected()) {
    return "node " + std::to_string(node) + " was killed";
  }
  return done;
}

}  // namespace cairn::client

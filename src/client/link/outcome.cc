#include "client/link/outcome.h"

#include "base/system/ownership.h"
#include "base/text/text.h"

namespace cairn::client {

OperationResult TimeoutResult(const api::Transmissions& sent, bool write, const std::string& name,
                              const std::string& why) {
  OperationResult result = ErrorResult(
      sent.TimeoutCode(),
      sent.IsInDoubt() ? "the outcome of this " + name + " is unknown: " + why +
                             "; it may still be applied, so repeat it only if it has a condition "
                             "or if two copies do no harm"
                       : name + (write ? " was not applied: " : " failed: ") + why +
                             "; `cairn status` shows the nodes");
  result.reason = write ? Reason::kWriteTimedOut : Reason::kNone;
  return result;
}

namespace {

constexpr std::size_t kShortHashDigits = 12;

Status CheckNodeId(const config::NodeAddress& asked, NodeId actual) {
  const std::string id = std::to_string(actual);
  return actual == asked.id
             ? Status::Ok()
             : Status::Usage("node " + id + " answers in place of " + config::NodeText(asked) +
                             "; compare the addresses of nodes " + std::to_string(asked.id) +
                             " and " + id + " in the cluster file with those of the nodes");
}

/// The message names no node, so that identical refusals from several nodes are printed once.
Status WrongClusterError(const Hash& formed, const Hash& known, const std::string& pin_path) {
  return Status::Integrity("the reply belongs to another cluster than before (block 1 is " +
                           formed.Hex().substr(0, kShortHashDigits) + ", not " +
                           known.Hex().substr(0, kShortHashDigits) +
                           "); check the addresses in the cluster file" +
                           (pin_path.empty() ? ""
                                             : ", or, if the cluster was recreated, remove " +
                                                   pin_path + system::AdviceIfRootOwns(pin_path)));
}

}  // namespace

Status CheckSender(const config::NodeAddress& asked, const ClusterView& view,
                   const api::ClientReply& reply) {
  if (reply.node != 0 && reply.node != asked.id) {
    return CheckNodeId(asked, reply.node);
  }
  if (view.formed && reply.formed && *view.formed != *reply.formed) {
    return WrongClusterError(*reply.formed, *view.formed, view.pin_path);
  }
  if (const std::optional<EarlierCluster>& earlier = view.earlier;
      !view.formed && earlier && reply.formed && *reply.formed != earlier->formed &&
      reply.genesis != earlier->new_genesis) {
    return WrongClusterError(*reply.formed, earlier->formed, earlier->pin_path);
  }
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  if (reply.id == 0 && answer != nullptr && !answer->message.empty()) {
    return RefusalStatus(*answer);
  }
  return Status::Ok();
}

Status CheckWelcome(const config::NodeAddress& asked, const api::Welcome& welcome) {
  return CheckNodeId(asked, welcome.node);
}

Status RefusalStatus(const api::Answer& answer) {
  return answer.code == Code::kOk ? Status::Other("the node gave an empty answer")
                                  : answer.status();
}

bool IsPermanentRefusal(const Status& refusal) {
  return !refusal.ok() && refusal.code() != Code::kUnavailable && refusal.code() != Code::kFull &&
         refusal.code() != Code::kUnknownOutcome;
}

}  // namespace cairn::client

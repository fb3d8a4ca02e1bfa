#include "client/link/outcome_tracker.h"

#include "base/system/ownership.h"
#include "base/text/text.h"

namespace cairn::client {

OperationResult TimedOut(const api::Transmissions& sent, bool write, const std::string& verb,
                         const std::string& why) {
  OperationResult result = Failed(
      sent.Unsettled(),
      sent.Doubtful() ? "the outcome of this " + verb + " is unknown: " + why +
                            "; it may still be applied, so repeat it only if it has a condition "
                            "or if two copies do no harm"
                      : verb + (write ? " was not applied: " : " failed: ") + why +
                            "; `cairn status` shows the nodes");
  result.reason = write ? Reason::kWriteTimedOut : Reason::kNone;
  return result;
}

namespace {

constexpr std::size_t kShortHash = 12;

Status CheckNode(const config::NodeAddress& asked, NodeId answers) {
  const std::string id = std::to_string(answers);
  return answers == asked.id
             ? Status::Ok()
             : Status::Usage("node " + id + " answers in place of " + config::NodeText(asked) +
                             "; compare the addresses of nodes " + std::to_string(asked.id) +
                             " and " + id + " in the cluster file with those of the nodes");
}

/// The message names no node, so that identical refusals from several nodes are printed once.
Status OfAnotherCluster(const Hash& formed, const Hash& known, const std::string& kept_at) {
  return Status::Integrity("the reply belongs to another cluster than before (block 1 is " +
                           formed.Hex().substr(0, kShortHash) + ", not " +
                           known.Hex().substr(0, kShortHash) +
                           "); check the addresses in the cluster file" +
                           (kept_at.empty() ? ""
                                            : ", or, if the cluster was recreated, remove " +
                                                  kept_at + system::AdviceIfRootOwns(kept_at)));
}

}  // namespace

Status CheckSender(const config::NodeAddress& asked, const ClusterView& view,
                   const api::ClientReply& reply) {
  if (reply.node != 0 && reply.node != asked.id) {
    return CheckNode(asked, reply.node);
  }
  if (view.formed && reply.formed && *view.formed != *reply.formed) {
    return OfAnotherCluster(*reply.formed, *view.formed, view.kept_at);
  }
  if (const std::optional<EarlierCluster>& earlier = view.earlier;
      !view.formed && earlier && reply.formed && *reply.formed != earlier->formed &&
      reply.genesis != earlier->new_genesis) {
    return OfAnotherCluster(*reply.formed, earlier->formed, earlier->kept_at);
  }
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  if (reply.id == 0 && answer != nullptr && !answer->message.empty()) {
    return RefusalOf(*answer);
  }
  return Status::Ok();
}

Status CheckWelcome(const config::NodeAddress& asked, const api::Welcome& welcome) {
  return CheckNode(asked, welcome.node);
}

Status RefusalOf(const api::Answer& answer) {
  return answer.code == Code::kOk ? Status::Other("the node gave an empty answer")
                                  : answer.status();
}

bool IsLasting(const Status& refusal) {
  return !refusal.ok() && refusal.code() != Code::kUnavailable && refusal.code() != Code::kFull &&
         refusal.code() != Code::kUnknownOutcome;
}

}  // namespace cairn::client

#include "cli/admin/retention_orders.h"

#include <utility>
#include <vector>

#include "api/erasure.h"
#include "api/json/status_json.h"
#include "base/text/text.h"
#include "cli/render/retention_text.h"
#include "client/erasure.h"

namespace cairn::cli {
namespace {

constexpr Micros kPruneOrderPatience = 3600 * kSecond;

void AddLeftovers(const std::vector<client::Leftover>& leftovers, OrderOutcome* outcome) {
  outcome->more["leftovers"] = text::Json::array();
  for (const auto& [node, files] : leftovers) {
    outcome->more["leftovers"].push_back({{"node", node}, {"files", files}});
    outcome->text +=
        "node " + std::to_string(node) + " " + std::string(api::kLeftoverNote) + files + "\n";
  }
}

}  // namespace

OrderOutcome OrderRetain(client::Client* client, const std::optional<std::string>& word,
                         bool drop_hashes) {
  const Result<RetentionPolicy> policy =
      word          ? client::ParsePolicy(*word, drop_hashes)
      : drop_hashes ? Status::Usage(
                          "--drop-hashes needs a policy, as in `retain compacted "
                          "--drop-hashes`; nothing was changed")
                    : client::AskPolicy(*client);
  OrderOutcome outcome;
  outcome.result = word && policy.ok() ? client::SetPolicy(*client, policy.value())
                                       : client::ResultOf(policy.status());
  outcome.more = json::PolicyJson(outcome.result.ok() ? &policy.value() : nullptr);
  outcome.text = outcome.result.ok() ? PolicyText(policy.value()) + "\n" : "";
  return outcome;
}

OrderOutcome OrderPrune(client::Client* client, const std::string& name, bool waits,
                        const client::PruneProgress& progress) {
  std::string last;
  const auto tell = [&](const std::string& words) {
    if (std::exchange(last, words) != words) {
      progress(words);
    }
  };
  OrderOutcome outcome;
  outcome.more = {{"leftovers", nullptr}, {"base", nullptr}, {"pending_nodes", nullptr}};
  outcome.result = name == client->cluster().name
                       ? client::Prune(*client, kPruneOrderPatience, tell)
                       : client::ResultOf(Status::Usage(
                             text::Quote(name) +
                             " is not the name of the cluster; nothing was "
                             "deleted. To continue, type the name or use `cairn prune --yes`"));
  if (!outcome.result.ok()) {
    return outcome;
  }
  const Slot base = outcome.result.slot;
  outcome.more["base"] = base;
  if (!waits) {
    outcome.text = "the nodes will prune the blocks below slot " + text::CountText(base) + "\n";
    return outcome;
  }
  const std::vector<client::Unpruned> unpruned = client::AwaitBases(*client, base, tell);
  outcome.text = PrunedText(base, unpruned);
  outcome.more["pending_nodes"] = text::Json::array();
  for (const client::Unpruned& each : unpruned) {
    outcome.more["pending_nodes"].push_back(each.node);
  }
  AddLeftovers(client::AwaitErasure(*client, unpruned, tell), &outcome);
  return outcome;
}

}  // namespace cairn::cli

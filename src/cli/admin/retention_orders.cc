#include "cli/admin/retention_orders.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "api/erasure.h"
#include "api/json/status_json.h"
#include "base/system/clock.h"
#include "base/text/mistake.h"
#include "base/text/text.h"
#include "cli/render/retention_text.h"
#include "client/admin.h"
#include "client/erasure.h"

namespace cairn::cli {
namespace {

constexpr Micros kPruneOrderPatience = 3600 * kSecond;

void AddLeftovers(const std::vector<client::Leftover>& leftovers, OrderOutcome* outcome) {
  outcome->more["leftovers"] = text::Json::array();
  for (const auto& [node, files, is_archive] : leftovers) {
    outcome->is_partial = outcome->is_partial || !is_archive;
    outcome->more["leftovers"].push_back({{"node", node}, {"files", files}});
    outcome->text +=
        "node " + std::to_string(node) + " " + std::string(api::kLeftoverNote) + files + "\n";
  }
}

Status CheckClusterName(const client::Client& client, const std::string& name,
                        const std::string& command) {
  return name == client.cluster().name
             ? Status::Ok()
             : Status::Usage(text::QuoteUnlessSecret(name) +
                             " is not the name of the cluster; nothing was deleted. To continue, "
                             "type the name or use `cairn " +
                             command + " --yes`");
}

/// Returns true if the oldest block is older than `seconds`, or can't be read.
bool HasOlderBlocks(client::Client* client, std::uint64_t seconds) {
  Slot oldest = 1;
  for (const client::NodeReport& node : client->StatusOfAll()) {
    oldest = std::max(oldest, node.report ? node.report->replica.base : 0);
  }
  Micros time = 0;
  const Status read = client::ReadChain(
      *client, 0, oldest, oldest, [&time](const Block& block, Slot) { time = block.header.time; });
  return !read.ok() || time + seconds * kSecond < system::WallNow();
}

/// Asks for the cluster's name if the period is new or shorter, and older blocks exist.
Status ConfirmPeriod(client::Client* client, const RetentionPolicy& wanted, const AskForName& ask) {
  if (wanted.seconds == 0 || !ask) {
    return Status::Ok();
  }
  const Result<RetentionPolicy> present = client::AskPolicy(*client);
  if (!present.ok() || (present->seconds != 0 && present->seconds <= wanted.seconds) ||
      !HasOlderBlocks(client, wanted.seconds)) {
    return present.status();
  }
  return CheckClusterName(*client, ask("that are older than " + PeriodText(wanted)),
                          PolicyText(wanted));
}

}  // namespace

OrderOutcome OrderRetain(client::Client* client, const std::optional<std::string>& word,
                         bool drop_hashes, const AskForName& ask,
                         const client::PruneProgress& note) {
  const Result<RetentionPolicy> policy =
      word          ? client::ParsePolicy(*word, drop_hashes)
      : drop_hashes ? Status::Usage(
                          "--drop-hashes needs a policy, as in `retain compacted "
                          "--drop-hashes`; nothing was changed")
                    : client::AskPolicy(*client);
  OrderOutcome outcome;
  const Status allowed =
      word && policy.ok() ? ConfirmPeriod(client, policy.value(), ask) : policy.status();
  outcome.result =
      word && allowed.ok() ? client::SetPolicy(*client, policy.value()) : client::ResultOf(allowed);
  if (word && outcome.result.ok() && policy->seconds != 0) {
    note("from now on the cluster deletes history that is older than " +
         PeriodText(policy.value()));
  }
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
  const Status named = CheckClusterName(*client, name, "prune");
  outcome.more = {{"leftovers", nullptr}, {"base", nullptr}, {"pending_nodes", nullptr}};
  outcome.result =
      named.ok() ? client::Prune(*client, kPruneOrderPatience, tell) : client::ResultOf(named);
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
  outcome.is_partial = outcome.is_partial || !unpruned.empty();
  if (outcome.is_partial) {
    outcome.result.code = Code::kOther;
    outcome.result.message = "pruned values remain on some nodes; fix the cause, and prune again";
  }
  return outcome;
}

}  // namespace cairn::cli

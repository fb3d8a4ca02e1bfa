#include "cli/admin/retention.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "api/erasure.h"
#include "api/json/status_json.h"
#include "base/system/clock.h"
#include "base/text/lines.h"
#include "base/text/mistake.h"
#include "base/text/text.h"
#include "cli/admin/order_outcome.h"
#include "cli/locks/end_signal.h"
#include "cli/render/retention_text.h"
#include "client/admin.h"
#include "client/erasure.h"
#include "client/retention.h"

namespace cairn::cli {
namespace {

constexpr Micros kPruneOrderPatience = 3600 * kSecond;
/// Longer than any cluster name.
constexpr std::size_t kMostTypedNameBytes = 1024;
constexpr const char* kPruneInterrupted =
    "cairn prune: interrupted; pruning continues if the cluster has received the request, and "
    "`cairn status` "
    "shows the progress\n";

struct RetentionWords {
  std::optional<std::string> policy = std::nullopt;
  std::optional<std::string> cluster_name = std::nullopt;
  bool drop_hashes = false;
  bool yes = false;
  bool no_wait = false;
};

/// Takes a description of the blocks to delete, and returns the cluster name that the user types.
using AskForName = std::function<std::string(const std::string& blocks)>;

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

/// Sets the named policy, or shows the current policy if none is named. A period that would delete
/// existing blocks must be confirmed through `prompt`, unless that is null.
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

/// Prunes if `name` is the cluster's name. With `should_wait`, waits until the nodes have moved
/// their bases; the outcome is then partial if pruned values remain outside an archive.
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

/// Asks the user to confirm. Returns the first line of input, or "" if it can't be read.
std::string AskForClusterName(const Invocation& verb, const std::string& blocks) {
  if (verb.streams.console != nullptr) {
    *verb.streams.err << "this deletes all blocks " << blocks
                      << "; add the cluster's name to confirm\n";
    return "";
  }
  *verb.streams.err << "This deletes all blocks of cluster "
                    << text::Quote(verb.client->cluster().name) << " " << blocks
                    << ": old revisions, and the record of who wrote what. The current keys are "
                       "kept.\nType the name of the cluster to continue; anything else cancels: "
                    << std::flush;
  const Result<std::string> typed = verb.streams.read_some(kMostTypedNameBytes);
  if (!verb.streams.to_terminal || !typed.ok() || !typed->ends_with('\n')) {
    *verb.streams.err << "\n";
  }
  text::LineReader reader(typed.ok() ? std::string_view(typed.value()) : std::string_view());
  return std::string(reader.Next().value_or(text::Line{}).text);
}

int AskAndRetain(const Invocation& verb, const RetentionWords& words) {
  if (words.cluster_name && words.cluster_name != verb.client->cluster().name) {
    return Reject(
        verb, "retain",
        Status::Usage("only the cluster's name may follow the policy; nothing was changed"));
  }
  const AskForName ask =
      words.yes || words.cluster_name ? AskForName() : std::bind_front(AskForClusterName, verb);
  const auto note = [&verb](const std::string& text) { *verb.streams.err << text << "\n"; };
  return FinishOrder(verb, "retain",
                     OrderRetain(verb.client, words.policy, words.drop_hashes, ask, note));
}

int AskAndPrune(const Invocation& verb, const RetentionWords& words) {
  const std::string name = words.cluster_name ? *words.cluster_name
                           : words.yes        ? verb.client->cluster().name
                                              : AskForClusterName(verb, "up to now");
  const auto progress = [&verb](const std::string& step) {
    if (verb.streams.console == nullptr) {
      SayAtEnd(kPruneInterrupted);  // The first step directly precedes the request.
    }
    *verb.streams.err << "cairn prune: " << step << "\n" << std::flush;
  };
  return FinishOrder(verb, "prune", OrderPrune(verb.client, name, !words.no_wait, progress));
}

}  // namespace

void AddRetentionCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<RetentionWords>();
  CLI::App* retain =
      AddVerb(app, context, "retain", "Show or set which blocks the cluster keeps",
              std::make_shared<Words>(),
              [words](const Invocation& verb, const Words&) { return AskAndRetain(verb, *words); });
  // A callback is needed to reject an empty argument instead of treating it as absent.
  const auto take = [words](const CLI::results_t& typed) {
    words->policy = typed.at(0);
    return true;
  };
  retain
      ->add_option("POLICY", take,
                   "`all` keeps everything, `compacted` deletes what clients have compacted, and a "
                   "period such as 12h or 30d deletes what is older; for admins")
      ->type_name("");
  retain->add_flag(
      "--drop-hashes", words->drop_hashes,
      "delete the hashes of pruned blocks too; their receipts can't be refreshed then");
  retain->add_flag("--yes", words->yes, "do not ask before a period deletes existing blocks")
      ->needs("POLICY");

  CLI::App* prune = AddVerb(
      app, context, "prune", "Delete all blocks up to now, and keep the present keys; for admins",
      std::make_shared<Words>(),
      [words](const Invocation& verb, const Words&) { return AskAndPrune(verb, *words); });
  prune->add_flag("--yes", words->yes, "do not ask for the name of the cluster");
  prune->add_flag("--no-wait", words->no_wait,
                  "return once the cluster has agreed, before the nodes have deleted their blocks");
  for (CLI::App* command : {retain, prune}) {
    command->add_option_function<std::string>(
        "CLUSTER_NAME", [words](const std::string& name) { words->cluster_name = name; },
        "the cluster's name, to confirm without a prompt");
  }
}

}  // namespace cairn::cli

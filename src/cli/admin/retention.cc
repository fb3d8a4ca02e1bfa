#include "cli/admin/retention.h"

#include <ostream>

#include "base/text/lines.h"
#include "base/text/text.h"
#include "cli/admin/retention_orders.h"
#include "cli/locks/end_signal.h"

namespace cairn::cli {
namespace {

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

#include "offline/quorum_loss_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <istream>
#include <ostream>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/common/roster.h"
#include "base/common/status.h"
#include "base/system/clock.h"
#include "base/text/json.h"
#include "base/text/lines.h"
#include "base/text/text.h"
#include "config/members_file.h"
#include "core/chain/closing.h"
#include "offline/new_cluster.h"
#include "offline/new_cluster_text.h"
#include "offline/new_directories.h"
#include "offline/survivor_chain.h"
#include "offline/survivors.h"
#include "storage/directory/identity.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

constexpr int kMaxRenameAttempts = 1000;

constexpr char kDataLossWarning[] =
    "What may be lost: anything that only the missing nodes had accepted. Writes that were\n"
    "acknowledged after {} last heard from the others (its last block is of {})\n"
    "may be lost, and their number is unknown. Name the directory of every other node that\n"
    "can still be read, too: their valid blocks are combined.\n"
    "\n"
    "What must never be done afterwards: start a node on one of the old directories, even on a\n"
    "lost one that turns up again. The new nodes refuse it, but a majority of such nodes is\n"
    "a second cluster under the same name.\n";

std::string SurvivorText(const Survivor& survivor) {
  const storage::HeadRecord& record = survivor.ledger->record();
  const replica::LedgerHead& head = record.head;
  std::string text = fmt::format(
      "{}\n"
      "  node           {}, incarnation {}\n"
      "  last block     slot {}, of {}\n"
      "                 {}\n"
      "  accepted in    ballot {} (promised: {})\n",
      survivor.name(), survivor.node(),
      record.node == 0 ? "unknown" : FormatIncarnation(record.incarnation), head.tip,
      text::TimeText(survivor.time), record.tip_hash.Hex(), head.accepted.ToString(),
      head.promised.ToString());
  if (survivor.base() > 0) {
    text += fmt::format("  pruned         below slot {}\n", survivor.base());
  }
  const Slot undecided = head.tip - survivor.decided;
  text += fmt::format("  decided        up to slot {}", survivor.decided);
  if (undecided > 0) {
    text += fmt::format("; the {} above may be, and {} kept, as decided",
                        undecided == 1 ? "block" : fmt::format("{} blocks", undecided),
                        undecided == 1 ? "is" : "are");
  }
  text += "\n";
  for (const std::string& torn : survivor.torn) {
    text += "  torn           " + torn + "\n";
  }
  if (!survivor.startup_error.empty()) {
    text += "  not whole      " + survivor.startup_error + "\n";
  }
  for (const storage::ReadableChain::Gap& gap : survivor.ledger->gaps()) {
    text += fmt::format("  lost           slots {}..{}\n", gap.first, gap.last);
  }
  return text;
}

/// Returns the highest slot that a survivor is known to have had, but has lost or discards.
Slot HighestLostSlot(const Survivors& survivors) {
  Slot highest = 0;
  for (const Survivor& survivor : survivors.all) {
    highest = std::max(
        highest, survivor.max_recorded_slot > survivor.head().tip ? survivor.max_recorded_slot : 0);
  }
  return highest;
}

Result<std::vector<Member>> NodesToRecover(const RecoverOptions& options,
                                           const Survivors& survivors, const Members& members) {
  if (options.config.empty()) {
    return members.entries;
  }
  const Result<std::string> path = config::FindClusterFile(options.config);
  const Result<config::Cluster> file =
      path.ok() ? config::LoadCluster(path.value()) : path.status();
  CAIRN_RETURN_IF_ERROR(file.status());
  if (file->name != survivors.parameters.name) {
    return Status::Usage(fmt::format(
        "{} describes the cluster {}, and the directories belong to {}. Name the file of that "
        "cluster; its nodes, addresses and keys may be new.",
        file->path, text::Quote(file->name), text::Quote(survivors.parameters.name)));
  }
  return config::ToMemberEntries(file.value());
}

/// Describes what the operator must know before deciding. `nodes` are those of the new cluster.
std::string DescribeSituation(const Survivors& survivors, std::size_t chosen,
                              const Members& members, const std::vector<Member>& nodes) {
  const chain::GenesisParameters& cluster = survivors.parameters;
  std::string text =
      fmt::format("cluster {} of {} (genesis {})\n\n", text::Quote(cluster.name),
                  text::NodesText(MemberIds(members.entries)), survivors.genesis->hash.Hex());
  for (const Survivor& survivor : survivors.all) {
    text += SurvivorText(survivor);
  }
  const Survivor& best = survivors.all[chosen];
  if (survivors.all.size() > 1) {
    text += fmt::format(
        "\nchosen: {}: it holds all that the others know as decided, and of those that do it "
        "has the greatest (accepted ballot, last block), or continues that one\n",
        best.name());
  }
  const Slot lost = HighestLostSlot(survivors);
  if (lost > best.head().tip) {
    text += fmt::format(
        "\nMISSING: slots {}..{}. A head, a guard or a state here remembers them, but the new "
        "chain "
        "will not have them. Writes in them may have been acknowledged.\n",
        best.head().tip + 1, lost);
  }
  const auto intact =
      static_cast<std::size_t>(std::ranges::count_if(survivors.all, [&](const Survivor& each) {
        const Incarnation incarnation = each.directory->identity().incarnation;
        const Member* const member = members.Find(each.node());
        return each.startup_error.empty() && each.head().tip > 0 && member != nullptr &&
               member->is_voter() && members.FindRemoval(each.node(), incarnation) == nullptr;
      }));
  const std::size_t voters = members.CountVoters();
  // Advise a normal restart only if no block is lost: the nodes would wait for it forever.
  if (intact >= QuorumOf(voters) && lost <= best.head().tip) {
    text += fmt::format(
        "\nSTOP: directories of {} of {} nodes are here. If {} of them were never wiped or "
        "replaced, "
        "start these nodes instead: a majority recovers by itself, and loses nothing.\n",
        intact, voters, QuorumOf(voters));
  }
  if (MemberIds(nodes) != MemberIds(members.entries)) {
    text += "\nThe new cluster has other members: " + text::NodesText(MemberIds(nodes)) + ".\n";
  }
  return text + "\n" +
         fmt::format(kDataLossWarning, fmt::format("node {}", best.node()),
                     text::TimeText(best.time));
}

Status ConfirmClusterName(const RecoverOptions& options, const std::string& name, std::istream& in,
                          std::ostream& err) {
  std::string typed = options.cluster_name.value_or("");
  if (!options.cluster_name) {
    err << "\nType the name of the cluster to continue; anything else cancels: " << std::flush;
    std::array<char, 1024> line{};  // Longer than any cluster name.
    in.getline(line.data(), line.size());
    text::LineReader reader(line.data());
    typed = reader.Next().value_or(text::Line{}).text;
    if (!in.good()) {
      err << "\n";  // The answer ended without a newline.
    }
  }
  return typed == name
             ? Status::Ok()
             : Status::Usage(text::Quote(typed) +
                             " is not the name of the cluster; "
                             "nothing was changed. To continue, type the name or pass it with "
                             "--cluster-name.");
}

/// Returns true if the path exists or can't be checked. Only the printed commands depend on this,
/// and whoever runs them sees any conflict.
bool MayExist(const std::string& path) {
  const Result<bool> exists = storage::Exists(path);
  return !exists.ok() || exists.value();
}

std::string UnusedRenameTarget(const std::string& path) {
  std::string name = path + ".before-recovery";
  for (int number = 2; number < kMaxRenameAttempts && MayExist(name); ++number) {
    name = fmt::format("{}.before-recovery-{}", path, number);
  }
  return name;
}

/// Returns the node's default data directory beside the survivor's, or a placeholder if the
/// survivor's directory does not have the default name.
std::string GuessDataDirectory(NodeId node, const Survivor& survivor) {
  const std::filesystem::path path(survivor.path());
  const bool usual = path.filename() == fmt::format("node{}", survivor.node());
  return usual ? (path.parent_path() / fmt::format("node{}", node)).string()
               : fmt::format("DATA-OF-NODE-{}", node);
}

/// Returns the shell commands that replace the node's old directory with the new one.
std::vector<std::string> MoveCommands(const NewDirectory& directory, const Survivor& survivor) {
  const std::string data_directory = GuessDataDirectory(directory.node, survivor);
  std::vector<std::string> commands;
  if (data_directory.front() != '/' || MayExist(data_directory)) {
    commands.push_back("mv -T " + ShellQuote(data_directory) + " " +
                       ShellQuote(UnusedRenameTarget(data_directory)));
  }
  commands.push_back("mv -T " + ShellQuote(directory.path) + " " + ShellQuote(data_directory));
  return commands;
}

std::string RecoveryResultText(const NewCluster& result, const Survivor& survivor, bool has_keys) {
  const std::filesystem::path first(result.directories.front().path);
  std::string text = fmt::format(
      "made in {}: a directory for each node, with the chain of node {} up to slot {} and, at slot "
      "{}, the block that names the new incarnations\n\n"
      "Move them into place while no node is running (if a node is on another machine, copy its "
      "complete directory there):\n\n",
      first.parent_path().string(), survivor.node(), result.closing_block->slot() - 1,
      result.closing_block->slot());
  for (const NewDirectory& directory : result.directories) {
    for (const std::string& line : MoveCommands(directory, survivor)) {
      text += "  " + line + "\n";
    }
  }
  return text +
         fmt::format(
             "\nThen start the nodes. `cairn chain --from {0} --to {0}` shows the "
             "decision.\n\n",
             result.closing_block->slot()) +
         ConsequencesText(result, has_keys);
}

text::Json RecoveryResultJson(const NewCluster& result, const Survivors& survivors,
                              const Survivor& survivor) {
  text::Json json;
  json["ok"] = true;
  json["cluster"] = survivors.parameters.name;
  json["survivor"] = survivor.path();
  json["ledger"] = survivor.ledger->path();
  json["node"] = survivor.node();
  json["decided"] = survivor.decided;
  json["missing"] = nullptr;
  if (const Slot lost = HighestLostSlot(survivors); lost > survivor.head().tip) {
    json["missing"] = {{"first", survivor.head().tip + 1}, {"last", lost}};
  }
  json.update(NewClusterJson(result));
  for (std::size_t i = 0; i < result.directories.size(); ++i) {
    json["nodes"][i]["commands"] = MoveCommands(result.directories[i], survivor);
  }
  return json;
}

/// Checks the readable blocks above `up_to`. The caller reports a directory that can't be opened.
Status CheckDropsNoUserChange(const std::vector<std::string>& directories, Slot up_to) {
  const Result<Survivors> whole = OpenSurvivors(directories);
  for (std::size_t i = 0; whole.ok() && i < whole->all.size(); ++i) {
    DroppedUserChanges dropped;
    for (Slot slot = up_to + 1; slot <= whole->all[i].head().tip; ++slot) {
      if (const Result<BlockPtr> block = whole->all[i].ledger->Read(slot);
          block.ok() && block.value()) {
        dropped.Add(*block.value());
      }
    }
    CAIRN_RETURN_IF_ERROR(dropped.CheckEmpty());
  }
  return Status::Ok();
}

int ReportRecoverError(const RecoverOptions& options, const Status& status, std::ostream& out,
                       std::ostream& err) {
  if (options.json) {
    text::Json json;
    json["ok"] = false;
    json["error"] = std::string(CodeName(status.code()));
    json["message"] = status.message();
    out << json.dump(-1, ' ', false, text::Json::error_handler_t::replace) << std::endl;
  } else {
    err << "cairn: " << status.message() << std::endl;
  }
  return ExitCode(status.code());
}

}  // namespace

int RunRecover(const RecoverOptions& options, std::istream& in, std::ostream& out,
               std::ostream& err) {
  const Status keeps_users = options.up_to && !options.accepts_old_users
                                 ? CheckDropsNoUserChange(options.directories, *options.up_to)
                                 : Status::Ok();
  const Result<Survivors> survivors =
      keeps_users.ok() ? OpenSurvivors(options.directories, options.up_to) : keeps_users;
  if (!survivors.ok()) {
    return ReportRecoverError(options, survivors.status(), out, err);
  }
  const Result<std::size_t> chosen = ChooseSurvivor(survivors->all);
  if (!chosen.ok()) {
    return ReportRecoverError(options, chosen.status(), out, err);
  }
  const Survivor& survivor = survivors->all[chosen.value()];
  const std::filesystem::path first(survivors->all.front().path());
  const std::string out_path =
      options.out.empty() ? (first.parent_path() / "recovered").string() : options.out;
  SurvivorChain old_chain(survivors.value(), chosen.value());
  Status status = CheckOutputUnused(out_path);
  status = status.ok() ? old_chain.CheckFormed() : status;
  status = status.ok() ? chain::CheckClock(system::WallNow(), survivor.head().tip, survivor.time)
                       : status;
  if (!status.ok()) {
    return ReportRecoverError(options, status, out, err);
  }
  const Members members = old_chain.ReadMembers();
  const Result<std::vector<Member>> nodes = NodesToRecover(options, survivors.value(), members);
  if (!nodes.ok()) {
    return ReportRecoverError(options, nodes.status(), out, err);
  }
  err << DescribeSituation(survivors.value(), chosen.value(), members, nodes.value()) << std::flush;
  const std::string& name = survivors->parameters.name;
  if (const Status typed = ConfirmClusterName(options, name, in, err); !typed.ok()) {
    return ReportRecoverError(options, typed, out, err);
  }
  Micros last_report = system::MonotonicNow();
  const auto progress = [&](Slot done, std::uintmax_t /*bytes*/) {
    if (const Micros now = system::MonotonicNow(); now - last_report > 1'000'000) {
      last_report = now;
      err << fmt::format("{} of {} blocks are copied\n", done, survivor.head().tip) << std::flush;
    }
  };
  const auto base_progress = [&](std::uint64_t done, std::uint64_t total) {
    if (const Micros now = system::MonotonicNow(); now - last_report > 1'000'000) {
      last_report = now;
      err << fmt::format("{}% of the checkpoint is copied\n", 100 * done / total) << std::flush;
    }
  };
  const Result<NewCluster> result = RebuildCluster(
      &old_chain,
      {out_path, nodes.value(), {}, system::WallNow, progress, base_progress, options.bump});
  if (!result.ok()) {
    return ReportRecoverError(options, result.status(), out, err);
  }
  if (options.json) {
    out << RecoveryResultJson(result.value(), survivors.value(), survivor)
               .dump(-1, ' ', false, text::Json::error_handler_t::replace)
        << std::endl;
  } else {
    const bool has_keys = nodes->front().address.key != LinkKey{} || options.config.empty();
    out << RecoveryResultText(result.value(), survivor, has_keys) << std::flush;
  }
  return 0;
}

}  // namespace cairn::offline

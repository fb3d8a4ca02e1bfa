#include <fmt/format.h>

#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/progress.h"
#include "base/text/input_error.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "base/text/time_input.h"
#include "cli/admin/admin_commands.h"
#include "cli/backup/backup_commands.h"
#include "cli/common/command.h"
#include "cli/proofs/proof_file.h"
#include "cli/render/render.h"
#include "config/cluster.h"
#include "config/members_file.h"
#include "offline/backup_chain.h"
#include "offline/new_cluster.h"
#include "offline/new_cluster_text.h"

namespace cairn::cli {
namespace {

struct RestoreArgs {
  std::vector<std::string> files;
  std::string config;
  std::string out;
  offline::RestorePoint point;
  std::optional<std::string> time;
  std::optional<Revision> bump;
  TrustArgs trust;
  bool is_unsigned = false;
  bool accepts_old_users = false;
  bool json = false;
};

struct RestoreResult {
  offline::NewCluster new_cluster;
  std::string name;
  bool key_given = false;
  std::optional<Slot> unsigned_from = {};  ///< The first restored slot without a signature.
  bool has_keys = false;                   ///< The cluster file has keys.
};

Result<offline::RestorePoint> ParseRestorePoint(const RestoreArgs& args) {
  offline::RestorePoint point = args.point;
  point.time = args.time ? text::ParseTime(*args.time) : std::nullopt;
  if (args.time && !point.time) {
    return Status::Usage(
        "--at-time takes a date, a time and a zone, such as 2026-05-01T12:00:00Z or "
        "'2026-05-01 14:00 +02:00', not " +
        text::QuoteUnlessSecret(*args.time));
  }
  return point;
}

Result<RestoreResult> RestoreCluster(const RestoreArgs& args) {
  const Result<offline::RestorePoint> point = ParseRestorePoint(args);
  const Result<std::string> path =
      point.ok() ? config::FindClusterFile(args.config) : point.status();
  const Result<config::Cluster> cluster =
      path.ok() ? config::LoadCluster(path.value()) : path.status();
  const Result<BackupTrust> trust =
      cluster.ok() ? ResolveBackupTrust(args.trust, args.config) : cluster.status();
  const Status out_status = trust.ok() ? offline::CheckOutputUnused(args.out) : trust.status();
  Result<offline::BackupFiles> files =
      out_status.ok()
          ? offline::OpenBackupFiles(args.files, !point->slot && !point->revision && !point->time)
          : out_status;
  CAIRN_RETURN_IF_ERROR(files.status());
  const chain::TrustAnchors& trusted = trust->anchors;
  offline::BackupChain old_chain(
      std::move(files).value(), trusted, config::ParametersOf(cluster.value()),
      {.may_end_unsigned = args.is_unsigned, .known_cluster = trust->known_cluster});
  system::ProgressLine progress_bar(system::ProgressLine::Terminal());
  const auto progress = [&](Slot slot, std::uintmax_t bytes) {
    progress_bar.Show(bytes, old_chain.bytes(), [&] {
      return "restoring: " + text::Plural(slot, "block") + ", " + text::SizeText(bytes);
    });
  };
  const auto base_progress = [&](std::uint64_t done, std::uint64_t total) {
    progress_bar.Show(done, total, [] { return "restoring the checkpoint"; });
  };
  Result<offline::NewCluster> new_cluster = offline::RebuildCluster(
      &old_chain, {args.out, config::ToMemberEntries(cluster.value()), point.value(),
                   system::WallNow, progress, base_progress, args.bump, args.accepts_old_users});
  CAIRN_RETURN_IF_ERROR(new_cluster.status());
  const Slot signed_blocks = old_chain.summary().signed_blocks;
  const auto unsigned_from = signed_blocks < new_cluster->closing_block->slot()
                                 ? std::optional(signed_blocks)
                                 : std::nullopt;
  return RestoreResult{std::move(new_cluster).value(), cluster->name, !trusted.cluster_key.empty(),
                       unsigned_from, cluster->has_keys()};
}

std::string DescribeWrite(const char* label, const offline::WriteInBlock& write) {
  return write.block == nullptr ? ""
                                : fmt::format("{}, in slot {}: {}\n", label, write.block->slot(),
                                              BriefRequest(write.block->requests[write.index]));
}

text::Json SlotOfWrite(const offline::WriteInBlock& write) {
  return write.block == nullptr ? text::Json() : text::Json(write.block->slot());
}

std::string RestoreResultText(const RestoreResult& restored, bool has_point) {
  const offline::NewCluster& new_cluster = restored.new_cluster;
  const Slot tip = new_cluster.closing_block->slot() - 1;
  std::string text = fmt::format("restored to slot {}, revision {}, of {}: cluster {}\n", tip,
                                 new_cluster.revision, text::TimeText(new_cluster.time),
                                 text::Quote(restored.name));
  if (new_cluster.base > 0) {
    text += fmt::format("the blocks below slot {} are pruned\n", new_cluster.base);
  }
  if (restored.unsigned_from) {
    text += fmt::format("no signature vouches for slots {} to {}, which come from the archive\n",
                        *restored.unsigned_from, tip);
  }
  if (new_cluster.last_read > tip) {
    text +=
        fmt::format("slots {} to {} of the backup are left out\n", tip + 1, new_cluster.last_read);
  }
  if (has_point) {
    text += DescribeWrite("last write kept", new_cluster.last_kept) +
            DescribeWrite("first write dropped", new_cluster.first_dropped);
  }
  if (!restored.key_given) {
    text += "no cluster key was given, so make sure that this one is yours: " +
            new_cluster.cluster_key + "\n";
  }
  text +=
      "\nStop all old nodes. Copy each complete directory to its node's machine, and start the "
      "node "
      "on it:\n\n";
  return text + offline::StartCommandsText(new_cluster.directories) + "\n" +
         offline::ConsequencesText(new_cluster, restored.has_keys);
}

int RunRestore(const RestoreArgs& args, const Streams& streams) {
  const Result<RestoreResult> restored = RestoreCluster(args);
  if (!restored.ok()) {
    return ReportError(streams, args.json, "restore", restored.status());
  }
  if (args.json) {
    text::Json json{{"ok", true}, {"cluster", restored->name}, {"key_given", restored->key_given}};
    json["ends_early"] = false;  // Kept for scripts; a truncated backup is rejected.
    json["unsigned_from"] =
        restored->unsigned_from ? text::Json(*restored->unsigned_from) : text::Json();
    json["last_kept_write"] = SlotOfWrite(restored->new_cluster.last_kept);
    json["first_dropped_write"] = SlotOfWrite(restored->new_cluster.first_dropped);
    json.update(offline::NewClusterJson(restored->new_cluster));
    *streams.out << text::Dump(json) << "\n";
  } else {
    *streams.out << RestoreResultText(restored.value(),
                                      args.point.slot || args.point.revision || args.time);
  }
  return FinishOutput(streams, Code::kOk);
}

}  // namespace

void AddRebuildOptions(CLI::App* app, std::optional<Revision>* bump, bool* accepts_old_users) {
  app->add_flag("--accept-old-users", *accepts_old_users,
                "continue although later changes of users, such as revocations, are dropped");
  app->add_option("--bump-revision", *bump,
                  "add N to the old revision instead of using the clock; N must exceed the number "
                  "of lost writes")
      ->type_name("N")
      ->check(CLI::Range(Revision{1}, Revision{1} << 56).description(""));
}

void AddRestore(CLI::App* parent, int* exit_code, const Streams& streams) {
  const auto args = std::make_shared<RestoreArgs>();
  CLI::App* app =
      parent->add_subcommand("restore", "Create the data directories of all nodes from a backup");
  app->add_option("FILE", args->files, kSeriesHelp)->required();
  app->add_option("--config", args->config,
                  "the cluster file, which may name other nodes than the backup")
      ->type_name("FILE");
  app->add_option("--out", args->out, "a new or empty directory for node1, node2 and so on")
      ->type_name("DIR")
      ->required();
  const CLI::Validator number = CLI::Range(Slot{1}, Slot{1} << 56).description("");
  CLI::Option* slot =
      app->add_option("--at", args->point.slot, "restore up to and including this slot")
          ->type_name("SLOT")
          ->check(number);
  CLI::Option* revision = app->add_option("--at-revision", args->point.revision,
                                          "restore up to and including this revision")
                              ->type_name("REVISION")
                              ->check(number)
                              ->excludes(slot);
  app->add_option("--at-time", args->time, "restore up to this time, such as 2026-05-01T12:00:00Z")
      ->type_name("TIMESTAMP")
      ->excludes(slot, revision);
  AddRebuildOptions(app, &args->bump, &args->accepts_old_users);
  AddTrustOptions(app, &args->trust);
  AddUnsignedFlag(app, &args->is_unsigned);
  app->add_flag("--json", args->json, "print one JSON object");
  app->callback([=] { *exit_code = RunRestore(*args, streams); });
}

}  // namespace cairn::cli

#include "cli/admin/restore.h"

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
#include "base/text/mistake.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "base/text/time_input.h"
#include "cli/backup/backup_commands.h"
#include "cli/offline/backup_chain.h"
#include "cli/offline/new_cluster.h"
#include "cli/offline/new_cluster_words.h"
#include "cli/proofs/proof_file.h"
#include "cli/render/render.h"
#include "cli/verb.h"
#include "config/cluster.h"
#include "config/members_file.h"

namespace cairn::cli {
namespace {

struct RestoreWords {
  std::vector<std::string> files;
  std::string config;
  std::string out;
  offline::RestorePoint point;
  std::optional<std::string> time;
  std::optional<Revision> bump;
  TrustWords trust;
  bool is_unsigned = false;
  bool json = false;
};

struct Restored {
  offline::NewCluster made;
  std::string name;
  bool key_given = false;
  std::optional<Slot> unsigned_from = {};  ///< The first restored slot without a signature.
};

Result<offline::RestorePoint> PointOf(const RestoreWords& words) {
  offline::RestorePoint point = words.point;
  point.time = words.time ? text::ParseTime(*words.time) : std::nullopt;
  if (words.time && !point.time) {
    return Status::Usage(
        "--at-time takes a date, a time and a zone, such as 2026-05-01T12:00:00Z or "
        "'2026-05-01 14:00 +02:00', not " +
        text::QuoteUnlessSecret(*words.time));
  }
  return point;
}

Result<Restored> RestoreCluster(const RestoreWords& words) {
  const Result<offline::RestorePoint> point = PointOf(words);
  const Result<std::string> path =
      point.ok() ? config::FindClusterFile(words.config) : point.status();
  const Result<config::Cluster> cluster =
      path.ok() ? config::LoadCluster(path.value()) : path.status();
  const Result<chain::Trusted> given =
      cluster.ok() ? TrustForBackup(words.trust, words.config) : cluster.status();
  const Status free = given.ok() ? offline::CheckFree(words.out) : given.status();
  Result<offline::BackupFiles> files = free.ok() ? offline::OpenBackupFiles(words.files) : free;
  CAIRN_RETURN_IF_ERROR(files.status());
  const chain::Trusted& trusted = given.value();
  offline::BackupChain old(std::move(files).value(), trusted, config::ParametersOf(cluster.value()),
                           words.is_unsigned);
  system::Progress shown(system::Progress::Terminal());
  const auto progress = [&](Slot slot, std::uintmax_t bytes) {
    shown.Show(bytes, old.bytes(), [&] {
      return "restoring: " + text::Plural(slot, "block") + ", " + text::SizeText(bytes);
    });
  };
  const auto base_progress = [&](std::uint64_t done, std::uint64_t all) {
    shown.Show(done, all, [] { return "restoring the checkpoint"; });
  };
  Result<offline::NewCluster> made =
      offline::Rebuild(&old, {words.out, config::TableEntriesOf(cluster.value()), point.value(),
                              system::WallNow, progress, base_progress, words.bump});
  CAIRN_RETURN_IF_ERROR(made.status());
  const Slot vouched = old.summary().signed_blocks;
  const auto unsigned_from =
      vouched < made->decision->slot() ? std::optional(vouched) : std::nullopt;
  return Restored{std::move(made).value(), cluster->name, !trusted.cluster_key.empty(),
                  unsigned_from};
}

std::string WriteLine(const char* label, const offline::WriteInBlock& write) {
  return write.block == nullptr ? ""
                                : fmt::format("{}, in slot {}: {}\n", label, write.block->slot(),
                                              BriefRequest(write.block->requests[write.index]));
}

text::Json SlotOfWrite(const offline::WriteInBlock& write) {
  return write.block == nullptr ? text::Json() : text::Json(write.block->slot());
}

std::string RestoredText(const Restored& restored, bool has_point) {
  const offline::NewCluster& made = restored.made;
  const Slot tip = made.decision->slot() - 1;
  std::string text =
      fmt::format("restored to slot {}, revision {}, of {}: cluster {}\n", tip, made.revision,
                  text::TimeText(made.time), text::Quote(restored.name));
  if (made.base > 0) {
    text += fmt::format("the blocks below slot {} are pruned\n", made.base);
  }
  if (restored.unsigned_from) {
    text += fmt::format("no signature vouches for slots {} to {}, which come from the archive\n",
                        *restored.unsigned_from, tip);
  }
  if (made.last_read > tip) {
    text += fmt::format("slots {} to {} of the backup are left out\n", tip + 1, made.last_read);
  }
  if (has_point) {
    text += WriteLine("last write kept", made.last_kept) +
            WriteLine("first write dropped", made.first_dropped);
  }
  if (!restored.key_given) {
    text +=
        "no cluster key was given, so make sure that this one is yours: " + made.cluster_key + "\n";
  }
  text +=
      "\nStop all old nodes. Copy each complete directory to its node's machine, and start the "
      "node "
      "on it:\n\n";
  return text + offline::StartLines(made.directories) + "\n" + offline::ConsequencesText(made);
}

int RunRestore(const RestoreWords& words, const Streams& streams) {
  const Result<Restored> restored = RestoreCluster(words);
  if (!restored.ok()) {
    return Refuse(streams, words.json, "restore", restored.status());
  }
  if (words.json) {
    text::Json json{{"ok", true}, {"cluster", restored->name}, {"key_given", restored->key_given}};
    json["ends_early"] = false;  // Kept for scripts; a truncated backup is rejected.
    json["unsigned_from"] =
        restored->unsigned_from ? text::Json(*restored->unsigned_from) : text::Json();
    json["last_kept_write"] = SlotOfWrite(restored->made.last_kept);
    json["first_dropped_write"] = SlotOfWrite(restored->made.first_dropped);
    json.update(offline::NewClusterJson(restored->made));
    *streams.out << text::Dump(json) << "\n";
  } else {
    *streams.out << RestoredText(restored.value(),
                                 words.point.slot || words.point.revision || words.time);
  }
  return Written(streams, Code::kOk);
}

}  // namespace

void AddBumpRevision(CLI::App* command, std::optional<Revision>* bump) {
  command
      ->add_option("--bump-revision", *bump,
                   "add N to the old revision instead of using the clock; N must exceed the number "
                   "of lost writes")
      ->type_name("N")
      ->check(CLI::Range(Revision{1}, Revision{1} << 56).description(""));
}

void AddRestore(CLI::App* app, int* exit_code, const Streams& streams) {
  const auto words = std::make_shared<RestoreWords>();
  CLI::App* verb =
      app->add_subcommand("restore", "Create the data directories of all nodes from a backup");
  verb->add_option("FILE", words->files, kSeriesHelp)->required();
  verb->add_option("--config", words->config,
                   "the cluster file, which may name other nodes than the backup")
      ->type_name("FILE");
  verb->add_option("--out", words->out, "a new or empty directory for node1, node2 and so on")
      ->type_name("DIR")
      ->check(NotEmpty("name a new or empty directory"))
      ->required();
  const CLI::Validator number = CLI::Range(Slot{1}, Slot{1} << 56).description("");
  CLI::Option* slot =
      verb->add_option("--at", words->point.slot, "restore up to and including this slot")
          ->type_name("SLOT")
          ->check(number);
  CLI::Option* revision = verb->add_option("--at-revision", words->point.revision,
                                           "restore up to and including this revision")
                              ->type_name("REVISION")
                              ->check(number)
                              ->excludes(slot);
  verb->add_option("--at-time", words->time,
                   "restore up to this time, such as 2026-05-01T12:00:00Z")
      ->type_name("TIMESTAMP")
      ->excludes(slot, revision);
  AddBumpRevision(verb, &words->bump);
  AddTrust(verb, &words->trust);
  AddUnsigned(verb, &words->is_unsigned);
  verb->add_flag("--json", words->json, "print one JSON object");
  verb->callback([=] { *exit_code = RunRestore(*words, streams); });
}

}  // namespace cairn::cli

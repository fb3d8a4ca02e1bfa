#include "cli/backup/backup_commands.h"

#include <ostream>
#include <string>
#include <vector>

#include "base/common/printable.h"
#include "base/text/text.h"
#include "cli/backup/export.h"
#include "cli/backup/make_backup.h"
#include "cli/offline/verify_backup.h"

namespace cairn::cli {
namespace {

void PrintBackupVerdict(const Context& context, const offline::BackupVerdict& verdict,
                        const std::vector<std::string>& files, bool key_given) {
  const backup::Summary& series = verdict.series;
  const Block& last = *series.last;
  const std::string& key = series.trusted.cluster_key;
  const bool is_signed = series.signed_blocks > last.slot();
  std::ostream& out = *context.streams.out;
  if (context.global->json) {
    out << text::Dump(
               {{"op", "backup verify"},
                {"ok", true},
                {"files", files},
                {"cluster", series.name},
                {"first", 0},
                {"base", series.base},
                {"unsigned_from", is_signed ? text::Json() : text::Json(series.signed_blocks)},
                {"last", last.slot()},
                {"hash", last.hash.Hex()},
                {"requests", series.requests},
                {"revision", verdict.revision},
                {"time", last.header.time},
                {"cluster_key", key},
                {"key_given", key_given}})
        << "\n";
    return;
  }
  out << "ok: " << SlotsOfBackup(series.base, 0, last.slot()) << " of cluster "
      << Printable(series.name, series.name.size()) << ", revision " << verdict.revision
      << ", newest block of " << text::TimeText(last.header.time);
  if (is_signed) {
    out << "; a majority signed it at " << text::TimeText(series.head.Time() * kSecond) << "\n";
  } else {
    out << "\nnot proven: the blocks from slot " << text::CountText(series.signed_blocks)
        << " on. They come from the archive, and no later backup vouches for them\n";
  }
  if (key_given) {
    return;
  }
  out << "not proven: that this is a genuine backup of your cluster. It names the key " << key
      << "; add --cluster-key with the key that you have kept";
  for (const auto& [slot, hash] : series.trusted.recoveries) {
    out << ", and --accept-recovery " << slot << ":" << hash.Hex() << " if that recovery was yours";
  }
  out << "\n";
}

int RunBackup(const Invocation& verb, const Words& words) {
  if (words.file.empty()) {
    return Reject(
        verb, "backup",
        Status::Usage("write `cairn backup FILE`, or `cairn backup -` for standard output"));
  }
  const Result<chain::Trusted> trusted = GivenTrust(words.trust);
  return trusted.ok() ? MakeBackup(verb, {words.file, words.old, trusted.value()})
                      : Reject(verb, "backup", trusted.status());
}

}  // namespace

int RunVerifyBackup(const Context& context, const char* command, const VerifyBackupWords& words) {
  const Result<chain::Trusted> trusted = TrustForBackup(words.trust, context.global->config);
  const Result<offline::BackupVerdict> verdict =
      trusted.ok() ? offline::VerifyBackup(words.files, trusted.value(), words.is_unsigned)
                   : trusted.status();
  if (!verdict.ok()) {
    return Refuse(context.streams, context.global->json, command, verdict.status());
  }
  PrintBackupVerdict(context, verdict.value(), words.files, !trusted->cluster_key.empty());
  return Written(context.streams, Code::kOk);
}

void AddUnsigned(CLI::App* verb, bool* is_unsigned) {
  verb->add_flag("--unsigned", *is_unsigned, "also accept unsigned archive files at the end");
}

void AddBackupCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<Words>();
  CLI::App* backup =
      AddVerb(app, context, "backup", "Back up the running cluster into a file", words, RunBackup);
  backup->add_option("FILE", words->file, "the file to write, or - for standard output")
      ->type_name("");
  backup
      ->add_option("--after", words->old,
                   "write only the blocks that follow this backup or archive")
      ->check(NotEmpty("name the last backup, or leave the option out for a full one"))
      ->type_name("FILE");
  AddNode(backup, "--node", &words->node, "ask this node first (default: a follower)");
  AddTrust(backup, &words->trust);

  auto given = std::make_shared<VerifyBackupWords>();
  CLI::App* verify =
      backup->add_subcommand("verify", "The same as `cairn verify`, for backup files only");
  verify->add_option("FILE", given->files, kSeriesHelp)->required()->type_name("");
  AddTrust(verify, &given->trust);
  AddUnsigned(verify, &given->is_unsigned);
  verify->add_flag("--json", context->global->json, "print JSON");
  verify->callback([context, words, given] {
    // These options may also precede `verify`.
    if (given->trust.cluster_key.empty()) {
      given->trust.cluster_key = words->trust.cluster_key;
    }
    for (const std::string& recovery : words->trust.recoveries) {
      given->trust.recoveries.push_back(recovery);
    }
    *context->exit_code = RunVerifyBackup(*context, "backup verify", *given);
  });

  auto exported = std::make_shared<Words>();
  CLI::App* dump =
      AddVerb(app, context, "export", "Print all keys or a range at one revision, as JSON lines",
              exported, RunExport);
  AddBytes(dump, "KEY", &exported->key,
           "the key to export, or the start of a range (default: all keys)");
  dump->get_option("KEY")->required(false)->check(NotEmpty("leave KEY out to export all keys"));
  AddRange(dump, exported);
  for (const char* range : {"--prefix", "--to", "--from-key"}) {
    dump->get_option(range)->needs("KEY");
  }
  dump->add_option("--at", exported->at, "export this revision (default: the newest)")
      ->check(CLI::Range(Revision{1}, Revision{1} << 56).description(""))
      ->type_name("REVISION");
  AddNode(dump, "--node", &exported->node, "ask this node first");
}

}  // namespace cairn::cli

#include "cli/backup/backup_commands.h"

#include <ostream>
#include <string>
#include <vector>

#include "base/common/printable.h"
#include "base/text/text.h"
#include "cli/backup/export.h"
#include "cli/backup/shared_output.h"
#include "offline/make_backup.h"
#include "offline/verify_backup.h"

namespace cairn::cli {
namespace {

/// Returns text such as "slots 0 to 17". `base` is 0 if the backup has no base.
std::string DescribeBackupSlots(Slot base, Slot first, Slot last) {
  if (first > last) {
    return "no new block after slot " + text::CountText(last);
  }
  return (base == 0 ? "" : "the checkpoint of slot " + text::CountText(base) + " and ") + "slots " +
         text::CountText(base == 0 ? first : base + 1) + " to " + text::CountText(last);
}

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
  out << "ok: " << DescribeBackupSlots(series.base, 0, last.slot()) << " of cluster "
      << Printable(series.name, series.name.size()) << ", revision " << verdict.revision
      << ", newest block of " << text::TimeText(last.header.time);
  if (is_signed) {
    out << "; a majority signed it at " << text::TimeText(series.head.MedianTime() * kSecond)
        << "\n";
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

int BackUpAndReport(const Invocation& command, const offline::BackupOptions& options) {
  const bool is_silent = options.file == "-" && StderrSharesStdout(command.streams);
  if (is_silent) {
    command.streams.err->setstate(std::ios::badbit);  // The stream now discards all messages.
  }
  const Result<offline::BackupReport> job =
      options.file == "-" && command.streams.to_terminal
          ? Status::Usage(
                "standard output is a terminal, and a backup is "
                "binary data; name a file, or redirect the output")
          : offline::MakeBackup(command.client, options);
  Streams report_streams = command.streams;
  report_streams.out = options.file == "-" ? report_streams.err : report_streams.out;
  if (!job.ok()) {
    report_streams.err->clear();
    return ReportError(report_streams, command.json, "backup", job.status());
  }
  const backup::StartFrame& start = job->start;
  const chain::VerifiedProof& head = job->head;
  std::optional<text::Json> json;
  if (command.json && !is_silent) {
    json = {{"op", "backup"},
            {"ok", true},
            {"file", options.file},
            {"first", start.first},
            {"base", job->base},
            {"last", start.last},
            {"hash", head.hash.Hex()},
            {"time", head.block.time},
            {"bytes", job->bytes},
            {"node", job->node},
            {"cluster_key", head.head.head.origin}};
  } else {
    *report_streams.out << (options.file == "-" ? "standard output" : options.file) << ": "
                        << DescribeBackupSlots(job->base, start.first, start.last) << " of cluster "
                        << start.name << ", " << text::SizeText(job->bytes) << ", from node "
                        << job->node << "\n";
  }
  std::string undone;
  if (job->may_lack_writes) {
    undone =
        "the backup can be restored, but may lack the last acknowledged writes: nodes have lost "
        "files, and can't decide the blocks after slot " +
        std::to_string(start.last) +
        ". If you can, put the files back or start the other nodes, and back up again";
  } else if (!job->is_recorded) {
    *report_streams.err
        << "the backup is complete, but no node recorded it, so `cairn status` still shows "
           "an older one\n";
  }
  if (job->first_use && !command.json && !command.client->heads_at().empty()) {
    *report_streams.err
        << "store the cluster key separately from the backup; it proves that the file is genuine: "
        << head.head.head.origin << "\n";
  }
  return FinishJob(is_silent ? command.streams : report_streams, "backup", undone, json);
}

struct BackupArgs {
  std::string file;
  std::string after;
  TrustArgs trust;
};

int RunBackup(const Invocation& command, const BackupArgs& args) {
  if (args.file.empty()) {
    return Reject(
        command, "backup",
        Status::Usage("write `cairn backup FILE`, or `cairn backup -` for standard output"));
  }
  const Result<chain::TrustAnchors> trusted = ParseTrust(args.trust);
  const auto print = [&](const std::string& notice) { *command.streams.err << notice << "\n"; };
  return trusted.ok() ? BackUpAndReport(command, {args.file, args.after, trusted.value(),
                                                  command.streams.out, print})
                      : Reject(command, "backup", trusted.status());
}

}  // namespace

int RunVerifyBackup(const Context& context, const char* command_name,
                    const VerifyBackupArgs& args) {
  const Result<BackupTrust> trusted = ResolveBackupTrust(args.trust, context.global->config);
  const Result<offline::BackupVerdict> verdict =
      trusted.ok() ? offline::VerifyBackup(args.files, trusted->anchors, args.is_unsigned,
                                           trusted->known_cluster)
                   : trusted.status();
  if (!verdict.ok()) {
    return ReportError(context.streams, context.global->json, command_name, verdict.status());
  }
  PrintBackupVerdict(context, verdict.value(), args.files, !trusted->anchors.cluster_key.empty());
  return FinishOutput(context.streams, Code::kOk);
}

void AddUnsignedFlag(CLI::App* app, bool* is_unsigned) {
  app->add_flag("--unsigned", *is_unsigned, "also accept unsigned archive files at the end");
}

void AddBackupCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto args = std::make_shared<BackupArgs>();
  CLI::App* backup = AddCommand(app, context, "backup", "Back up the running cluster into a file",
                                args, RunBackup);
  backup->add_option("FILE", args->file, "the file to write, or - for standard output")
      ->type_name("");
  backup
      ->add_option("--after", args->after,
                   "write only the blocks that follow this backup or archive")
      ->type_name("FILE");
  AddNode(backup, "--node", &context->node, "ask this node first (default: a follower)");
  AddTrustOptions(backup, &args->trust);

  auto verify_args = std::make_shared<VerifyBackupArgs>();
  CLI::App* verify =
      backup->add_subcommand("verify", "The same as `cairn verify`, for backup files only");
  verify->add_option("FILE", verify_args->files, kSeriesHelp)->required()->type_name("");
  AddTrustOptions(verify, &verify_args->trust);
  AddUnsignedFlag(verify, &verify_args->is_unsigned);
  verify->add_flag("--json", context->global->json, "print JSON");
  verify->callback([context, args, verify_args] {
    // These options may also precede `verify`.
    if (verify_args->trust.cluster_key.empty()) {
      verify_args->trust.cluster_key = args->trust.cluster_key;
    }
    for (const std::string& recovery : args->trust.recoveries) {
      verify_args->trust.recoveries.push_back(recovery);
    }
    *context->exit_code = RunVerifyBackup(*context, "backup verify", *verify_args);
  });

  auto export_args = std::make_shared<ExportArgs>();
  CLI::App* export_app =
      AddCommand(app, context, "export", "Print all keys or a range at one revision, as JSON lines",
                 export_args, RunExport);
  AddBytes(export_app, "KEY", &export_args->key,
           "the key to export, or the start of a range (default: all keys)")
      ->required(false);
  AddRange(export_app, export_args.get());
  for (const char* range : {"--prefix", "--to", "--from-key"}) {
    export_app->get_option(range)->needs("KEY");
  }
  export_app->add_option("--at", export_args->at, "export this revision (default: the newest)")
      ->check(CLI::Range(Revision{1}, Revision{1} << 56).description(""))
      ->type_name("REVISION");
  AddNode(export_app, "--node", &context->node, "ask this node first");
}

}  // namespace cairn::cli

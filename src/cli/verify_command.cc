#include "cli/verify_command.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "base/common/return_if_error.h"
#include "base/system/redact_path.h"
#include "cli/admin/admin_commands.h"
#include "cli/admin/verify_record.h"
#include "cli/admin/write_record.h"
#include "cli/backup/backup_commands.h"
#include "cli/proofs/prove.h"
#include "config/cluster.h"
#include "formats/backup/format.h"
#include "offline/backup_files.h"
#include "offline/file_source.h"
#include "offline/verify.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

struct VerifyArgs : ProveArgs {
  bool cluster = false;
  bool full = false;
  bool is_unsigned = false;
  std::vector<CLI::Option*> proof_options;

  /// Returns the name of a proof-only option that was passed, or an empty string.
  [[nodiscard]] std::string FirstProofOption(bool is_client = false) const {
    const auto passed = std::ranges::find_if(proof_options, [&](const CLI::Option* option) {
      return option->count() > 0 && !((cluster || is_client) && option->get_name() == "--key");
    });
    return passed == proof_options.end() ? "" : (*passed)->get_name();
  }
};

/// Rejects options that would be ignored, so that they do not look like checks that passed.
Status CheckOptionsApply(const VerifyArgs& args, FileKind kind) {
  if (const std::string name = args.FirstProofOption(kind == FileKind::kRecord);
      !name.empty() && kind != FileKind::kProof) {
    return Status::Usage(name + " applies only to a receipt, a head or another proof");
  }
  return args.is_unsigned && kind != FileKind::kBackup
             ? Status::Usage("--unsigned applies only to a backup")
             : Status::Ok();
}

int VerifyRecord(const VerifyArgs& args, const Context& context) {
  const Status usage =
      args.files.size() > 1 || !args.trust.cluster_key.empty() || !args.trust.recoveries.empty()
          ? Status::Usage(
                "verify one record at a time, without --cluster-key and --accept-recovery")
          : CheckOptionsApply(args, FileKind::kRecord);
  GlobalOptions with_key = *context.global;
  with_key.key = args.key.value_or("");
  return usage.ok() ? RunVerifyRecord({&with_key, nullptr, context.streams}, args.files.front())
                    : ReportError(context.streams, with_key.json, "verify", usage);
}

int VerifyFiles(VerifyArgs args, const Context& context) {
  const GlobalOptions& global = *context.global;
  const auto fail = [&](const Status& status) {
    return ReportError(context.streams, global.json, "verify", status);
  };
  const std::string& first = args.files.front();
  const Result<FileKind> found = DetectFileKind(first);
  if (found.ok() && found.value() == FileKind::kRecord) {
    return VerifyRecord(args, context);
  }
  if (args.trust.cluster_key.empty() && std::getenv("CAIRN_CLUSTER_KEY") == nullptr &&
      !global.config.empty()) {
    const Result<config::Cluster> file = config::LoadCluster(global.config);
    if (!file.ok()) {
      return fail(file.status());
    }
    args.trust.cluster_key = file->cluster_key;
  }
  if (!found.ok()) {
    return fail(found.status());
  }
  FileKind kind = found.value();
  for (std::size_t i = 1; kind == FileKind::kUnknown && i < args.files.size(); ++i) {
    const Result<FileKind> other = DetectFileKind(args.files[i]);  // The first file may be damaged.
    kind = other.ok() && other.value() == FileKind::kProof ? FileKind::kProof : kind;
  }
  // The options decide which verifier reports a missing file. A backup may begin with an archive.
  if (std::error_code error; kind == FileKind::kUnknown && !offline::IsPipe(first) &&
                             !std::filesystem::is_regular_file(first, error)) {
    kind = args.FirstProofOption().empty() ? FileKind::kBackup : FileKind::kProof;
  }
  if (kind != FileKind::kProof && kind != FileKind::kBackup) {
    return fail(
        kind == FileKind::kUnknown
            ? Status::Integrity(first + " does not begin like a receipt, a head or a backup: it is "
                                        "damaged, compressed, or another kind of file")
            : Status::Usage("name proof files, the files of one backup, or one data directory"));
  }
  if (const Status status = CheckOptionsApply(args, kind); !status.ok()) {
    return fail(status);
  }
  args.command = "verify";
  args.json = global.json;
  return kind == FileKind::kProof
             ? VerifyProofs(static_cast<const ProveArgs&>(args), context.streams)
             : RunVerifyBackup(context, "verify", {args.files, args.trust, args.is_unsigned});
}

int RunVerify(const VerifyArgs& args, const Context& context) {
  const GlobalOptions& global = *context.global;
  const auto fail = [&](const std::string& message) {
    return ReportError(context.streams, global.json, "verify", Status::Usage(message));
  };
  const std::string first = args.files.empty() ? "" : args.files.front();
  if (args.cluster != first.empty() || (args.full && !args.cluster)) {
    return fail(
        "write `cairn verify FILE` for a receipt, a head or a backup, `cairn verify DIR` for the "
        "data directory of a stopped node, or `cairn verify --cluster [--full]` for the nodes of a "
        "running cluster");
  }
  std::error_code error;
  const std::filesystem::file_status file = std::filesystem::status(first, error);
  const bool is_missing =
      !args.cluster && first != "-" && file.type() == std::filesystem::file_type::not_found;
  if (is_missing && !global.json) {
    return fail("there is no file and no data directory at " +
                system::RedactPath(first, storage::AbsolutePath(first)));
  }
  const bool holds_backups =
      std::filesystem::is_directory(file) && DetectFileKind(first).value() == FileKind::kBackup;
  if (args.files.size() > 1 || first == "-" || holds_backups ||
      (is_missing && (args.is_unsigned || !args.FirstProofOption().empty())) ||
      (std::filesystem::exists(file) && !std::filesystem::is_directory(file))) {
    return VerifyFiles(args, context);
  }
  if (!is_missing && (!args.trust.cluster_key.empty() || !args.trust.recoveries.empty())) {
    return fail("--cluster-key and --accept-recovery apply only to a receipt, a head or a backup");
  }
  if (const Status status = CheckOptionsApply(args, FileKind::kDataDirectory); !status.ok()) {
    return fail(status.message());
  }
  if (args.cluster) {
    GlobalOptions with_key = global;
    with_key.key = args.key.value_or("");
    return RunVerifyCluster(with_key, args.full, context.streams);
  }
  const int code = offline::RunVerify({first, global.json});
  return code == 0 ? FinishOutput(context.streams, Code::kOk) : code;
}

}  // namespace

Result<FileKind> DetectFileKind(const std::string& path) {
  std::error_code error;
  if (std::filesystem::is_directory(path + "/ledger", error)) {
    return FileKind::kDataDirectory;
  }
  if (!std::filesystem::is_regular_file(path, error) && !offline::IsPipe(path)) {
    // A data directory that has lost its ledger still has its identity.
    return !std::filesystem::exists(path + "/identity", error) && offline::HasBackups(path)
               ? FileKind::kBackup
               : FileKind::kUnknown;
  }
  const Result<std::string> peeked = offline::PeekFile(path);
  CAIRN_RETURN_IF_ERROR(peeked.status());
  std::string front = peeked.value();
  // Skips a byte order mark and indentation. UTF-16 passes too; the proof's reader rejects it.
  std::erase_if(front, [](unsigned char byte) { return byte <= ' ' || byte > '~'; });
  return front.starts_with(backup::kMagic)           ? FileKind::kBackup
         : front.starts_with("c2sp.org/tlog-proof@") ? FileKind::kProof
         : front.starts_with("cairn-fork@")          ? FileKind::kEvidence
         : front.starts_with(kRecordMagic)           ? FileKind::kRecord
                                                     : FileKind::kUnknown;
}

void AddVerify(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams) {
  const auto args = std::make_shared<VerifyArgs>();
  CLI::App* verify = app->add_subcommand(
      "verify",
      "Verify a proof, a backup, a data directory, recorded writes or the running cluster");
  verify
      ->add_option("PATH", args->files,
                   "proof files, the files or the directory of a backup, the data directory of "
                   "a stopped node, or the file of `cairn bench --record`")
      ->type_name("FILE");
  verify->add_flag("--cluster", args->cluster,
                   "compare the chains and states of the running nodes, and verify the chain");
  verify->add_flag("--full", args->full,
                   "with --cluster: verify the chain of every node; exit code 8 if one is missing");
  AddTrustOptions(verify, &args->trust);
  AddUnsignedFlag(verify, &args->is_unsigned);
  AddGlobalOptions(verify, global);
  verify->remove_option(verify->get_option("--key"));
  args->proof_options = AddProofOptions(verify, args.get());
  CLI::Option* const key = verify->get_option("--key");
  key->description(key->get_description() + "; with --cluster or a record: this client's key file");
  verify->footer(
      "The exit code is 6 if a file is damaged or forged, or fails a demand, or if a recorded "
      "write is lost. The options from "
      "--after to --accept-gap apply only to proofs, and --unsigned applies only to backups.");
  verify->callback([=] { *exit_code = RunVerify(*args, {global, exit_code, streams}); });
}

}  // namespace cairn::cli

#include "cli/verify_command.h"

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "base/system/shown_path.h"
#include "cli/backup/backup_commands.h"
#include "cli/commands.h"
#include "cli/file_kind.h"
#include "cli/offline/verify.h"
#include "cli/proofs/prove.h"
#include "config/cluster.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

struct VerifyWords {
  std::vector<std::string> paths;
  TrustWords trust;
  bool cluster = false;
  bool full = false;
};

int VerifyFiles(VerifyWords words, const Context& context) {
  const GlobalOptions& global = *context.global;
  const auto refuse = [&](const Status& status) {
    return Refuse(context.streams, global.json, "verify", status);
  };
  if (!global.key.empty()) {
    return refuse(
        Status::Usage("verifying a file needs no --key; `cairn prove verify FILE --key KEY` checks "
                      "that a proof is about that key"));
  }
  if (const char* const variable = std::getenv("CAIRN_CLUSTER_KEY");
      variable != nullptr && words.trust.cluster_key.empty()) {
    words.trust.cluster_key = variable;
  }
  if (words.trust.cluster_key.empty() && !global.config.empty()) {
    const Result<config::Cluster> file = config::LoadCluster(global.config);
    if (!file.ok()) {
      return refuse(file.status());
    }
    words.trust.cluster_key = file->cluster_key;
  }
  const std::string& first = words.paths.front();
  const Result<FileKind> found = KindOfFile(first);
  if (!found.ok()) {
    return refuse(found.status());
  }
  const FileKind kind = found.value();
  if (kind == FileKind::kProof) {
    return VerifyProofFiles(words.paths, words.trust, global.json, context.streams);
  }
  std::error_code error;
  // Only a backup can come from a pipe, or begin with an archive directory.
  if (kind == FileKind::kBackup ||
      (kind == FileKind::kUnknown && !std::filesystem::is_regular_file(first, error))) {
    return VerifyBackupFiles(context, words.paths, words.trust);
  }
  return refuse(
      kind == FileKind::kUnknown
          ? Status::Integrity(first + " does not begin like a receipt, a head or a backup: it is "
                                      "damaged, compressed, or another kind of file")
          : Status::Usage("name proof files, the files of one backup, or one data directory"));
}

int RunVerify(const VerifyWords& words, const Context& context) {
  const GlobalOptions& global = *context.global;
  const auto refuse = [&](const std::string& message) {
    return Refuse(context.streams, global.json, "verify", Status::Usage(message));
  };
  const std::string first = words.paths.empty() ? "" : words.paths.front();
  if (words.cluster != first.empty() || (words.full && !words.cluster)) {
    return refuse(
        "write `cairn verify FILE` for a receipt, a head or a backup, `cairn verify DIR` for the "
        "data directory of a stopped node, or `cairn verify --cluster [--full]` for the nodes of a "
        "running cluster");
  }
  std::error_code error;
  const std::filesystem::file_status file = std::filesystem::status(first, error);
  const bool is_missing =
      !words.cluster && first != "-" && file.type() == std::filesystem::file_type::not_found;
  if (is_missing && !global.json) {
    return refuse("there is no file and no data directory at " +
                  system::ShownPath(first, storage::AbsolutePath(first)));
  }
  const bool holds_backups =
      std::filesystem::is_directory(file) && KindOfFile(first).value() == FileKind::kBackup;
  if (words.paths.size() > 1 || first == "-" || holds_backups ||
      (std::filesystem::exists(file) && !std::filesystem::is_directory(file))) {
    return VerifyFiles(words, context);
  }
  if (!is_missing && (!words.trust.cluster_key.empty() || !words.trust.recoveries.empty())) {
    return refuse(
        "--cluster-key and --accept-recovery apply only to a receipt, a head or a backup");
  }
  if (words.cluster) {
    return RunVerifyCluster(global, words.full, context.streams);
  }
  const int code = offline::RunVerify({first, global.json});
  return code == 0 ? Written(context.streams, Code::kOk) : code;
}

}  // namespace

void AddVerify(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams) {
  const auto words = std::make_shared<VerifyWords>();
  CLI::App* verify = app->add_subcommand(
      "verify", "Verify a receipt, a head, a backup, a data directory or the running cluster");
  verify
      ->add_option("PATH", words->paths,
                   "proof files, the files or the directory of a backup, or the data directory of "
                   "a stopped node")
      ->type_name("FILE");
  verify->add_flag("--cluster", words->cluster,
                   "compare the chains and states of the running nodes, and verify the chain");
  verify->add_flag("--full", words->full,
                   "with --cluster: verify the chain of every node, not just of one");
  AddTrust(verify, &words->trust);
  verify->get_option("--cluster-key")->envname("");  // Only VerifyFiles reads the variable.
  AddGlobalOptions(verify, global);
  verify->callback([=] { *exit_code = RunVerify(*words, {global, exit_code, streams}); });
}

}  // namespace cairn::cli

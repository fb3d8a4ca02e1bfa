#include "cli/verify_command.h"

#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "cli/backup/backup_commands.h"
#include "cli/commands.h"
#include "cli/file_kind.h"
#include "cli/proofs/prove.h"
#include "config/cluster.h"
#include "offline/verify.h"

namespace cairn::cli {
namespace {

struct VerifyWords {
  std::vector<std::string> paths;
  TrustWords trust;
  bool cluster = false;
  bool full = false;
};

int RunVerify(VerifyWords words, const Context& context) {
  const GlobalOptions& global = *context.global;
  const auto refuse = [&](const Status& status) {
    return Refuse(context.streams, global.json, "verify", status);
  };
  const Status usage = Status::Usage(
      "write `cairn verify FILE` for a receipt, a head or a backup, `cairn verify DIR` for the "
      "data "
      "directory of a stopped node, or `cairn verify --cluster [--full]` for the nodes of a "
      "running "
      "cluster");
  if (words.cluster == (!words.paths.empty() && !words.paths.front().empty()) ||
      (words.full && !words.cluster)) {
    return refuse(usage);
  }
  if (words.cluster) {
    return RunVerifyCluster(global, words.full, context.streams);
  }
  const std::string& first = words.paths.front();
  std::error_code error;
  if (!std::filesystem::is_regular_file(first, error)) {
    const int code =
        words.paths.size() == 1 ? offline::RunVerify({first, global.json}) : refuse(usage);
    return code == 0 ? Written(context.streams, Code::kOk) : code;
  }
  if (words.trust.cluster_key.empty() && !global.config.empty()) {
    const Result<config::Cluster> file = config::LoadCluster(global.config);
    if (!file.ok()) {
      return refuse(file.status());
    }
    words.trust.cluster_key = file->cluster_key;
  }
  switch (KindOfFile(first)) {
    case FileKind::kProof:
      return VerifyProofFiles(words.paths, words.trust, global.json, context.streams);
    case FileKind::kBackup:
      return VerifyBackupFiles(context, words.paths, words.trust);
    default:
      return refuse(
          Status::Other(first + " is not a receipt, a head, a backup or a data directory"));
  }
}

}  // namespace

void AddVerify(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams) {
  const auto words = std::make_shared<VerifyWords>();
  CLI::App* verify = app->add_subcommand(
      "verify", "Verify a receipt, a head, a backup, a data directory or the running cluster");
  verify
      ->add_option(
          "PATH", words->paths,
          "proof files, a backup with its increments, or the data directory of a stopped node")
      ->type_name("FILE");
  verify->add_flag("--cluster", words->cluster,
                   "compare the running nodes with each other, and verify their chain");
  verify->add_flag("--full", words->full,
                   "with --cluster: verify the chain of every node, not just of one");
  AddTrust(verify, &words->trust);
  AddGlobalOptions(verify, global);
  verify->callback([=] { *exit_code = RunVerify(*words, {global, exit_code, streams}); });
}

}  // namespace cairn::cli

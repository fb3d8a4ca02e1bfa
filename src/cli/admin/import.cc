#include "offline/import.h"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "base/common/return_if_error.h"
#include "base/common/version.h"
#include "base/system/clock.h"
#include "base/system/progress.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/admin/admin_commands.h"
#include "cli/common/command.h"
#include "config/cluster.h"
#include "config/members_file.h"
#include "offline/import_input.h"
#include "offline/new_cluster_text.h"
#include "offline/output_directory.h"

namespace cairn::cli {
namespace {

struct ImportArgs {
  std::string file;
  std::string config;
  std::string out;
  std::optional<Revision> bump;
  ClusterVersion version = kNewestVersion;
  bool may_lack_checksum = false;
  bool json = false;
};

using Remarks = std::optional<offline::SnapshotRemarks>;

/// Sets `remarks` if the file is an etcd snapshot.
Result<offline::ImportResult> ImportFile(const ImportArgs& args, const config::Cluster& cluster,
                                         const Streams& streams, Remarks* remarks) {
  if (args.version < kNewestVersion) {
    *streams.err << "cairn import: --cluster-version has no effect; the new cluster has version "
                 << kNewestVersion << "\n";
  }
  system::ProgressLine progress_bar(system::ProgressLine::Terminal());
  const auto on_invalid = [&](const std::string& message) {
    progress_bar.Erase();
    *streams.err << message + "\n";
  };
  const auto progress = [&progress_bar](std::string_view step, std::uint64_t done,
                                        std::uint64_t total) {
    progress_bar.Show(done, total,
                      [&] { return fmt::format("{}: {}", step, text::SizeText(done)); });
  };
  // Check the output directory first, because the input may be a pipe, which can't be read twice.
  const Status out_status = offline::CheckOutputUnused(args.out);
  const Result<offline::ImportInput> input =
      out_status.ok() ? offline::OpenImportInput(args.file, args.may_lack_checksum, progress)
                      : out_status;
  CAIRN_RETURN_IF_ERROR(input.status());
  std::vector<api::FileClient> file_clients;
  file_clients.reserve(cluster.clients.size());
  for (const config::Client& client : cluster.clients) {
    file_clients.push_back(client.caller);
  }
  Result<offline::ImportResult> result = offline::Import(
      input->source.get(), {args.out, config::ParametersOf(cluster),
                            config::ToMemberEntries(cluster), system::WallNow, on_invalid, progress,
                            args.bump, file_clients, !cluster.nodes.front().tls.client_ca.empty()});
  *remarks = input->remarks != nullptr ? Remarks(*input->remarks) : std::nullopt;
  return result;
}

/// Returns text such as `"a", "b" and 7 more`.
std::string NameSampleText(const offline::NameSample& sample) {
  std::vector<std::string> items;
  items.reserve(sample.names.size() + 1);
  for (const std::string& name : sample.names) {
    items.push_back(text::Quote(name, offline::NameSample::kMaxNameBytes));
  }
  if (sample.count > items.size()) {
    items.push_back(text::CountText(sample.count - items.size()) + " more");
  }
  return text::JoinWords(items);
}

text::Json NamesJson(const std::vector<std::string>& names) {
  text::Json list = text::Json::array();
  for (const std::string& name : names) {
    list.push_back(text::BytesToJson(name));
  }
  return list;
}

std::string RemarksText(const offline::SnapshotRemarks& remarks,
                        const offline::ImportedUsers& users) {
  std::string text;
  if (!remarks.has_both_metas) {
    text +=
        "note: one of the file's two meta pages is damaged. As etcd does, the import has used the "
        "other one, which may lack the last writes.\n";
  }
  for (const std::string& note : users.notes) {
    text += "note: " + note + "\n";
  }
  if (remarks.orphans.count > 0) {
    text +=
        "note: these keys name a lease that the file lacks. As in etcd, they never expire; they "
        "now have no lease: " +
        NameSampleText(remarks.orphans) + "\n";
  }
  return text;
}

text::Json ImportResultJson(const offline::ImportResult& result, const config::Cluster& cluster,
                            const Remarks& remarks) {
  text::Json json = {{"op", "import"},
                     {"ok", true},
                     {"cluster", cluster.name},
                     {"keys", result.counts.keys},
                     {"leases", result.counts.leases},
                     {"users", result.users.users.users.size()},
                     {"roles", result.users.users.roles.size()},
                     {"revision", result.counts.revision},
                     {"new_revision", result.new_revision},
                     {"digest", result.digest.Hex()},
                     {"cluster_key", result.cluster_key},
                     {"nodes", offline::DirectoriesJson(result.directories)}};
  if (remarks) {
    json["snapshot"] = {{"checksum", remarks->has_checksum},
                        {"users_left_out", NamesJson(result.users.users_left_out)},
                        {"roles_left_out", NamesJson(result.users.roles_left_out)},
                        {"passwords_left_out", NamesJson(result.users.passwords_left_out)},
                        {"keys_without_their_lease", NamesJson(remarks->orphans.names)}};
  }
  return json;
}

std::string ImportResultText(const offline::ImportResult& result, const config::Cluster& cluster) {
  const offline::ImportCounts& counts = result.counts;
  std::string text = fmt::format(
      "imported {} and {} at revision {}: cluster {}\n"
      "its cluster key is new, so keep it: {}\n",
      text::Plural(counts.keys, "key"), text::Plural(counts.leases, "lease"), counts.revision,
      text::Quote(cluster.name), result.cluster_key);
  if (const api::Users& users = result.users.users; users.revision != 0) {
    text += fmt::format("imported {} and {}, with their passwords\n",
                        text::Plural(users.users.size(), "user"),
                        text::Plural(users.roles.size(), "role"));
  }
  if (!cluster.cluster_key.empty()) {
    text += "the cluster file names another key; replace it there, or no proof will verify\n";
  }
  text += "\nCopy each complete directory to its node's machine, and start the node on it:\n\n" +
          offline::StartCommandsText(result.directories);
  text += fmt::format(
      "\nWhat clients must know:\n"
      "- Older versions are not imported: a read or a watch before revision {} gets `compacted`.\n"
      "- Leases restart with their full TTL when the nodes start.\n",
      result.compacted);
  if (result.users.users.revision != 0) {
    text +=
        "- Tokens of etcd are invalid, so clients log in again. A user who may not write all keys\n"
        "  can't renew or revoke an imported lease, and must grant a new one.\n";
  }
  return text +
         (result.new_revision == counts.revision
              ? fmt::format(
                    "- The next write gets revision {}. If the source has taken writes "
                    "since the file was made,\n  it has given out that revision too: then import "
                    "again without --bump-revision.\n",
                    counts.revision + 1)
          : result.new_revision == result.compacted
              ? fmt::format("- The next write gets revision {}.\n", result.new_revision + 1)
              : fmt::format("- Revisions go on from {}, so none is given out twice. A read or a "
                            "watch\n  at a revision in between gets `compacted`.\n",
                            result.new_revision));
}

int RunImport(const ImportArgs& args, const Streams& streams) {
  const Result<std::string> path = config::FindClusterFile(args.config);
  const Result<config::Cluster> cluster =
      path.ok() ? config::LoadCluster(path.value()) : path.status();
  Remarks remarks;
  const Result<offline::ImportResult> result =
      cluster.ok() ? ImportFile(args, cluster.value(), streams, &remarks) : cluster.status();
  if (!result.ok()) {
    return ReportError(streams, args.json, "import", result.status());
  }
  if (remarks) {
    *streams.err << RemarksText(*remarks, result->users);
  }
  *streams.out << (args.json
                       ? text::Dump(ImportResultJson(result.value(), cluster.value(), remarks)) +
                             "\n"
                       : ImportResultText(result.value(), cluster.value()));
  return FinishOutput(streams, Code::kOk);
}

}  // namespace

void AddImport(CLI::App* parent, int* exit_code, const Streams& streams) {
  const auto args = std::make_shared<ImportArgs>();
  CLI::App* app =
      parent->add_subcommand("import", "Create a new cluster from an export or an etcd snapshot");
  app->add_option("FILE", args->file,
                  "what `cairn export` or `etcdctl snapshot save` wrote; - reads standard input")
      ->required();
  app->add_option("--config", args->config, "the file of the new cluster")->type_name("FILE");
  app->add_option("--out", args->out, "a new or empty directory for node1, node2 and so on")
      ->type_name("DIR")
      ->required();
  CLI::Option* skip = app->add_flag("--skip")->description(
      "continue above all revisions that the source may have issued "
      "since the file was made (default)");
  app->add_option("--bump-revision", args->bump,
                  "add N to the revision of the source instead of using the clock; N must cover "
                  "its later writes")
      ->type_name("N")
      ->check(CLI::Range(Revision{0}, offline::kMaxImportedNumber).description(""))
      ->excludes(skip);
  app->add_flag(
      "--skip-hash-check", args->may_lack_checksum,
      "accept an etcd file without a checksum, such as member/snap/db, which lacks the last "
      "writes after a crash");
  app->add_option("--cluster-version", args->version,
                  "has no effect: the new cluster has the newest version")
      ->type_name("N")
      ->check(CLI::Range(kFourthVersion, kNewestVersion).description(""));
  app->add_flag("--json", args->json, "print one JSON object");
  app->callback([=] { *exit_code = RunImport(*args, streams); });
}

}  // namespace cairn::cli

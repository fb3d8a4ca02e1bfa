#include "cli/admin/import.h"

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
#include "cli/offline/import.h"
#include "cli/offline/import_input.h"
#include "cli/offline/new_cluster_words.h"
#include "cli/offline/new_place.h"
#include "cli/verb.h"
#include "config/cluster.h"
#include "config/members_file.h"

namespace cairn::cli {
namespace {

struct ImportWords {
  std::string file;
  std::string config;
  std::string out;
  std::optional<Revision> margin;
  ClusterVersion version = kFloorVersion;
  bool json = false;
};

using Remarks = std::optional<offline::SnapshotRemarks>;

/// Sets `remarks` if the file is an etcd snapshot.
Result<offline::Imported> ImportFile(const ImportWords& words, const config::Cluster& cluster,
                                     const Streams& streams, Remarks* remarks) {
  if (words.version < kFloorVersion) {
    *streams.err << "cairn import: --cluster-version has no effect; the new cluster has version "
                 << kFloorVersion << "\n";
  }
  system::Progress shown(system::Progress::Terminal());
  const auto fault = [&](const std::string& sentence) {
    shown.Erase();
    *streams.err << sentence + "\n";
  };
  const auto progress = [&shown](std::string_view step, std::uint64_t done, std::uint64_t all) {
    shown.Show(done, all, [&] { return fmt::format("{}: {}", step, text::SizeText(done)); });
  };
  // Check the output directory first, because the input may be a pipe, which can't be read twice.
  const Status free = offline::CheckFree(words.out);
  const Result<offline::ImportInput> input =
      free.ok() ? offline::OpenImportInput(words.file, progress) : free;
  CAIRN_RETURN_IF_ERROR(input.status());
  Result<offline::Imported> made =
      offline::Import(input->source.get(),
                      {words.out, config::ParametersOf(cluster), config::TableEntriesOf(cluster),
                       system::WallNow, fault, progress, words.margin});
  *remarks = input->remarks != nullptr ? Remarks(*input->remarks) : std::nullopt;
  return made;
}

/// Returns text such as `"a", "b" and 7 more`.
std::string SomeNamesText(const offline::SomeNames& names) {
  std::vector<std::string> words;
  words.reserve(names.first.size() + 1);
  for (const std::string& name : names.first) {
    words.push_back(text::Quote(name, offline::SomeNames::kBytes));
  }
  if (names.count > words.size()) {
    words.push_back(text::CountText(names.count - words.size()) + " more");
  }
  return text::JoinWords(words);
}

text::Json SomeNamesJson(const offline::SomeNames& names) {
  text::Json list = text::Json::array();
  for (const std::string& name : names.first) {
    list.push_back(text::BytesJson(name));
  }
  return list;
}

std::string RemarksText(const offline::SnapshotRemarks& remarks) {
  std::string text;
  if (!remarks.has_checksum) {
    text +=
        "note: the file has no checksum, like a member's own member/snap/db, so damage within a "
        "value goes unnoticed. Such a file lacks the last writes unless etcd was stopped cleanly. "
        "`etcdctl snapshot save` gives a file with a checksum.\n";
  }
  if (!remarks.has_both_metas) {
    text +=
        "note: one of the file's two meta pages is damaged. As etcd does, the import has used the "
        "other one, which may lack the last writes.\n";
  }
  if (remarks.users.count > 0) {
    text += "note: these users of etcd are left out: " + SomeNamesText(remarks.users) + "\n";
  }
  if (remarks.roles.count > 0) {
    text += "note: these roles of etcd are left out: " + SomeNamesText(remarks.roles) + "\n";
  }
  if (remarks.users.count + remarks.roles.count > 0) {
    text += "note: in cairn, each client has a [[client]] table in the cluster file\n";
  }
  if (remarks.orphans.count > 0) {
    text +=
        "note: these keys name a lease that the file lacks. As in etcd, they never expire; they "
        "now have no lease: " +
        SomeNamesText(remarks.orphans) + "\n";
  }
  return text;
}

text::Json ImportedJson(const offline::Imported& made, const config::Cluster& cluster,
                        const Remarks& remarks) {
  text::Json json = {{"op", "import"},
                     {"ok", true},
                     {"cluster", cluster.name},
                     {"keys", made.counts.keys},
                     {"leases", made.counts.leases},
                     {"revision", made.counts.revision},
                     {"new_revision", made.new_revision},
                     {"digest", made.digest.Hex()},
                     {"cluster_key", made.cluster_key},
                     {"nodes", offline::DirectoriesJson(made.directories)}};
  if (remarks) {
    json["snapshot"] = {{"checksum", remarks->has_checksum},
                        {"users_left_out", SomeNamesJson(remarks->users)},
                        {"roles_left_out", SomeNamesJson(remarks->roles)},
                        {"keys_without_their_lease", SomeNamesJson(remarks->orphans)}};
  }
  return json;
}

std::string ImportedText(const offline::Imported& made, const config::Cluster& cluster) {
  const offline::ImportCounts& counts = made.counts;
  std::string text = fmt::format(
      "imported {} and {} at revision {}: cluster {}\n"
      "its cluster key is new, so keep it: {}\n",
      text::Plural(counts.keys, "key"), text::Plural(counts.leases, "lease"), counts.revision,
      text::Quote(cluster.name), made.cluster_key);
  if (!cluster.cluster_key.empty()) {
    text += "the cluster file names another key; replace it there, or no proof will verify\n";
  }
  text += "\nCopy each complete directory to its node's machine, and start the node on it:\n\n" +
          offline::StartLines(made.directories);
  text += fmt::format(
      "\nWhat clients must know:\n"
      "- Older versions are not imported: a read or a watch before revision {} gets `compacted`.\n"
      "- Leases restart with their full TTL when the nodes start.\n",
      made.compacted);
  return text +
         (made.new_revision == counts.revision
              ? fmt::format(
                    "- The next write gets revision {}. If the source has taken writes "
                    "since the file was made,\n  it has given out that revision too: then import "
                    "again without --bump-revision.\n",
                    counts.revision + 1)
          : made.new_revision == made.compacted
              ? fmt::format("- The next write gets revision {}.\n", made.new_revision + 1)
              : fmt::format("- Revisions go on from {}, so none is given out twice. A read or a "
                            "watch\n  at a revision in between gets `compacted`.\n",
                            made.new_revision));
}

int RunImport(const ImportWords& words, const Streams& streams) {
  const Result<std::string> path = config::FindClusterFile(words.config);
  const Result<config::Cluster> cluster =
      path.ok() ? config::LoadCluster(path.value()) : path.status();
  Remarks remarks;
  const Result<offline::Imported> made =
      cluster.ok() ? ImportFile(words, cluster.value(), streams, &remarks) : cluster.status();
  if (!made.ok()) {
    return Refuse(streams, words.json, "import", made.status());
  }
  if (remarks) {
    *streams.err << RemarksText(*remarks);
  }
  *streams.out << (words.json
                       ? text::Dump(ImportedJson(made.value(), cluster.value(), remarks)) + "\n"
                       : ImportedText(made.value(), cluster.value()));
  return Written(streams, Code::kOk);
}

}  // namespace

void AddImport(CLI::App* app, int* exit_code, const Streams& streams) {
  const auto words = std::make_shared<ImportWords>();
  CLI::App* verb =
      app->add_subcommand("import", "Create a new cluster from an export or an etcd snapshot");
  verb->add_option("FILE", words->file,
                   "what `cairn export` or `etcdctl snapshot save` wrote; - reads standard input")
      ->required();
  verb->add_option("--config", words->config, "the file of the new cluster")->type_name("FILE");
  verb->add_option("--out", words->out, "a new or empty directory for node1, node2 and so on")
      ->type_name("DIR")
      ->check(NotEmpty("name a new or empty directory"))
      ->required();
  CLI::Option* skip = verb->add_flag("--skip")->description(
      "continue above all revisions that the source may have issued "
      "since the file was made (default)");
  verb->add_option("--bump-revision", words->margin,
                   "add N to the revision of the source instead of using the clock; N must cover "
                   "its later writes")
      ->type_name("N")
      ->check(CLI::Range(Revision{0}, offline::kGreatestImportedNumber).description(""))
      ->excludes(skip);
  verb->add_option("--cluster-version", words->version,
                   "has no effect: the new cluster has version 5")
      ->type_name("N")
      ->check(CLI::Range(kFourthVersion, kNewestVersion).description(""));
  verb->add_flag("--json", words->json, "print one JSON object");
  verb->callback([=] { *exit_code = RunImport(*words, streams); });
}

}  // namespace cairn::cli

#include "cli/admin/import.h"

#include <fmt/core.h>

#include <memory>
#include <ostream>
#include <string>
#include <utility>

#include "cli/verb.h"
#include "config/cluster.h"
#include "config/members_file.h"
#include "offline/backup_files.h"
#include "offline/import.h"
#include "offline/import_lines.h"
#include "offline/new_cluster_words.h"
#include "system/clock.h"
#include "system/progress.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

struct ImportWords {
  std::string file;
  std::string config;
  std::string out;
  bool skip = false;
  bool json = false;
};

Result<offline::Imported> ImportFile(const ImportWords& words, const config::Cluster& cluster,
                                     const Streams& streams) {
  const Result<offline::InputFile> file = offline::OpenInputFile(words.file, "export");
  if (!file.ok()) {
    return file.status();
  }
  offline::ImportLines source(file->source, file->bytes.value_or(0));
  system::Progress shown(system::Progress::Terminal());
  const auto fault = [&](const std::string& sentence) {
    shown.Erase();
    *streams.err << sentence + "\n";
  };
  const auto progress = [&shown](std::string_view step, std::uint64_t done, std::uint64_t all) {
    shown.Show(done, all, [&] { return fmt::format("{}: {}", step, text::SizeText(done)); });
  };
  return offline::Import(&source,
                         {words.out, config::ParametersOf(cluster), config::TableEntriesOf(cluster),
                          words.skip, system::WallNow, fault, progress});
}

std::string ImportedText(const offline::Imported& made, const config::Cluster& cluster) {
  const offline::ImportCounts& counts = made.counts;
  std::string text = fmt::format(
      "imported {} key{} and {} lease{} at revision {}: cluster {}\n"
      "its cluster key is new, so keep it: {}\n",
      text::CountText(counts.keys), counts.keys == 1 ? "" : "s", text::CountText(counts.leases),
      counts.leases == 1 ? "" : "s", counts.revision, text::Quote(cluster.name), made.cluster_key);
  if (!cluster.cluster_key.empty()) {
    text += "the cluster file names another key; replace it there, or no proof will verify\n";
  }
  text += "\nCopy each directory whole to its node's machine, and start the node on it:\n\n" +
          offline::StartLines(made.directories);
  text += fmt::format(
      "\nWhat clients must know:\n"
      "- The store has no past: a read or a watch before revision {} gets `compacted`.\n"
      "- Leases have their full time, from when the nodes start.\n",
      counts.revision);
  return text +
         (made.new_revision == counts.revision
              ? fmt::format("- The next write gets revision {}. If the source has taken writes "
                            "since the export,\n  it has given out that revision too: then import "
                            "again with --skip.\n",
                            counts.revision + 1)
              : fmt::format("- Revisions go on from {}, so none is given out twice. A read or a "
                            "watch\n  at a revision in between gets `compacted`.\n",
                            made.new_revision));
}

int RunImport(const ImportWords& words, const Streams& streams) {
  const Result<std::string> path = config::FindClusterFile(words.config);
  const Result<config::Cluster> cluster =
      path.ok() ? config::LoadCluster(path.value()) : path.status();
  const Result<offline::Imported> made =
      cluster.ok() ? ImportFile(words, cluster.value(), streams) : cluster.status();
  if (!made.ok()) {
    return Refuse(streams, words.json, "import", made.status());
  }
  if (words.json) {
    *streams.out << text::Dump({{"op", "import"},
                                {"ok", true},
                                {"cluster", cluster->name},
                                {"keys", made->counts.keys},
                                {"leases", made->counts.leases},
                                {"revision", made->counts.revision},
                                {"new_revision", made->new_revision},
                                {"digest", made->digest.Hex()},
                                {"cluster_key", made->cluster_key},
                                {"nodes", offline::DirectoriesJson(made->directories)}})
                 << "\n";
  } else {
    *streams.out << ImportedText(made.value(), cluster.value());
  }
  return Written(streams, Code::kOk);
}

}  // namespace

void AddImport(CLI::App* app, int* exit_code, const Streams& streams) {
  const auto words = std::make_shared<ImportWords>();
  CLI::App* verb =
      app->add_subcommand("import", "Make the data directories of a new cluster from an export");
  verb->add_option("FILE", words->file, "what `cairn export` has printed; -: standard input")
      ->required();
  verb->add_option("--config", words->config, "the file of the new cluster")->type_name("FILE");
  verb->add_option("--out", words->out, "where node1, node2 … are made; it must not exist")
      ->type_name("DIR")
      ->check(NotEmpty("name a directory that does not exist yet"))
      ->required();
  verb->add_flag("--skip", words->skip,
                 "go on above all revisions that the source may have given out since the export");
  verb->add_flag("--json", words->json, "print one JSON object");
  verb->callback([=] { *exit_code = RunImport(*words, streams); });
}

}  // namespace cairn::cli

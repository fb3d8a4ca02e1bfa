#include "cli/inspect_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <ostream>
#include <string>
#include <utility>

#include "base/common/printable.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/render/render.h"
#include "offline/inspect.h"
#include "offline/new_cluster_text.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kMaxRequestsShown = 3;

struct InspectOptions {
  std::string directory;
  std::optional<Slot> from;
  std::optional<Slot> to;
  bool json = false;
};

std::string FormatDiskHeading(const offline::DiskSummary& disk) {
  const auto name = [](const Ballot& ballot) {
    return ballot.IsNone() ? "none" : ballot.ToString();
  };
  return (disk.identity.node == 0 ? "unknown node\n"
                                  : fmt::format("node {} of cluster {}\n", disk.identity.node,
                                                Printable(disk.identity.cluster_name, 256))) +
         (disk.head ? fmt::format("promised ballot {}    accepted ballot {}\n",
                                  name(disk.head->promised), name(disk.head->accepted))
                    : "no ballot and no block can be read\n");
}

std::string FormatSlotLines(Slot slot, const BlockPtr& block, const replica::LedgerHead& head) {
  std::string text = fmt::format("slot {:>{}}  {:8}  ", slot, std::to_string(head.tip).size(),
                                 slot <= head.decided ? "decided" : "accepted");
  if (block == nullptr) {
    return text + "the block is damaged or missing\n";
  }
  text += fmt::format("{:.6} <- {:.6}  ", block->hash.Hex(), block->header.parent.Hex());
  const std::string indent(text.size(), ' ');
  const std::size_t count = block->requests.size();
  for (std::size_t i = 0; i < std::min(count, kMaxRequestsShown); ++i) {
    text += (i == 0 ? "" : indent) + BriefRequest(block->requests[i]) + "\n";
  }
  if (count > kMaxRequestsShown) {
    text += fmt::format("{}and {} more; --json lists all\n", indent, count - kMaxRequestsShown);
  }
  return count == 0 ? text + "no request\n" : text;
}

std::string DescribeNextStart(const offline::DiskSummary& disk, const replica::LedgerHead& head) {
  const Slot saved = disk.applied.value_or(0);
  const Slot replayed = head.decided - std::max(saved, disk.base);
  std::string text = fmt::format(
      "{}: the next start {}replays {}",
      saved == 0 ? "no snapshot yet" : fmt::format("state/ ends at slot {}", saved),
      saved < disk.base ? fmt::format("loads the checkpoint of slot {}, then ", disk.base) : "",
      text::Plural(replayed, "block"));
  if (head.tip > head.decided) {
    text +=
        head.tip == head.decided + 1
            ? fmt::format(", and asks a majority about slot {}", head.tip)
            : fmt::format(", and asks a majority about slots {} to {}", head.decided + 1, head.tip);
  }
  return text + "\n";
}

int RunInspect(const InspectOptions& options, const Streams& streams) {
  Result<offline::Inspection> opened = offline::Inspection::Open(options.directory);
  if (!opened.ok()) {
    return ReportError(streams, options.json, "inspect", opened.status());
  }
  offline::Inspection inspection = std::move(opened).value();
  const offline::DiskSummary& disk = inspection.summary();
  const replica::LedgerHead head = disk.head.value_or(replica::LedgerHead());
  // The range may not fit in memory, so each block is printed as soon as it is read.
  std::ostream& out = *streams.out;
  std::string heading = options.json ? R"({"blocks":[)" : FormatDiskHeading(disk);
  const char* separator = "";
  const Status read =
      inspection.ReadBlocks(options.from, options.to, [&](Slot slot, const BlockPtr& block) {
        out << std::exchange(heading, "");
        if (!options.json) {
          out << FormatSlotLines(slot, block, head);
        } else if (block != nullptr) {
          text::Json json = BlockJson(*block, {});
          json["decided"] = slot <= head.decided;
          out << std::exchange(separator, ",") << text::Dump(json);
        }
      });
  if (!read.ok()) {
    return ReportError(streams, options.json && !heading.empty(), "inspect", read);
  }
  out << heading;
  if (options.json) {
    out << "]," << text::Dump(offline::DiskSummaryJson(disk)).substr(1) << "\n";
  } else if (disk.problems.empty()) {
    out << DescribeNextStart(disk, head);
  } else {
    for (const std::string& problem : disk.problems) {
      *streams.err << "cairn inspect: " << Printable(problem, problem.size()) << "\n";
    }
    *streams.err << "cairn inspect: the directory is damaged; `cairn verify "
                 << Printable(offline::ShellQuote(options.directory), std::string::npos)
                 << "` checks all of it\n";
  }
  return FinishOutput(streams, disk.problems.empty() ? Code::kOk : Code::kIntegrity);
}

}  // namespace

void AddInspect(CLI::App* app, int* exit_code, const Streams& streams) {
  const auto options = std::make_shared<InspectOptions>();
  CLI::App* inspect =
      app->add_subcommand("inspect", "Show the ballots and blocks on a stopped node's disk");
  inspect->add_option("DIR", options->directory, "the node's data directory; it is not changed")
      ->type_name("DIR")
      ->required();
  inspect->add_option("--from", options->from, "the first slot (default: show ten blocks)")
      ->type_name("SLOT");
  inspect->add_option("--to", options->to, "the last slot (default: the newest)")
      ->type_name("SLOT");
  inspect->add_flag("--json", options->json, "print JSON");
  inspect->callback([=] { *exit_code = RunInspect(*options, streams); });
}

}  // namespace cairn::cli

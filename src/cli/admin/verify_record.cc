#include "cli/admin/verify_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <ostream>
#include <vector>

#include "base/system/progress.h"
#include "base/text/plural.h"
#include "cli/admin/write_record.h"
#include "cli/render/render.h"
#include "client/membership_view.h"
#include "health/wait_conditions.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kMaxPrintedKeys = 5;

/// The differences between the record and one state.
struct RecordComparison {
  NodeId node = 0;  // 0 stands for the cluster, which gets a linearizable read.
  Status read = {};
  Slot slot = 0;
  std::vector<const RecordedWrite*> lost = {};
  std::vector<std::string> wrong = {};  // Refused but present, changed, or applied twice.
  std::uint64_t unknown_applied = 0;

  [[nodiscard]] bool differs() const { return !lost.empty() || !wrong.empty(); }
};

/// A node may lack the writes above its slot, until it has reached `cluster_slot`.
RecordComparison CompareRecord(const WriteRecord& record, client::Client* client, NodeId node,
                               Slot cluster_slot) {
  RecordComparison result{.node = node};
  std::vector<bool> is_present(record.writes.size());
  system::ProgressLine progress(system::ProgressLine::Terminal());
  const auto visit = [&](const api::Entry& entry) {
    const std::optional<std::uint64_t> number = record.NumberOf(entry.key);
    const auto write =
        std::ranges::lower_bound(record.writes, number.value_or(0), {}, &RecordedWrite::number);
    if (write == record.writes.end() || write->number != number) {
      return result.wrong.push_back(entry.key);
    }
    const auto index = static_cast<std::size_t>(write - record.writes.begin());
    is_present[index] = true;
    result.unknown_applied += write->slot == 0 ? 1 : 0;
    if (write->hash != RecordedHash(entry.value) || entry.version != 1) {
      result.wrong.push_back(entry.key);
    }
    progress.Show(index, is_present.size(), [node] {
      return node == 0 ? "comparing the cluster" : fmt::format("comparing node {}", node);
    });
  };
  client::RangeRead read;
  result.read = client->Range({.from = record.prefix, .to = api::EndOfPrefix(record.prefix)}, node,
                              visit, &read);
  if (!result.read.ok()) {
    return result;
  }
  result.slot = read.slot;
  for (std::size_t i = 0; i < is_present.size(); ++i) {
    const RecordedWrite& write = record.writes[i];
    if (is_present[i] || write.slot == 0) {
      continue;
    }
    if (std::min(write.slot, cluster_slot) <= read.slot) {
      result.lost.push_back(&write);
    } else {
      result.read =
          Status::Unavailable(fmt::format("it has applied only up to slot {}", read.slot));
    }
  }
  return result;
}

/// Returns the cluster first, and then each member.
std::vector<RecordComparison> CompareEverywhere(const WriteRecord& record, client::Client* client,
                                                Micros timeout) {
  // The reads report whatever a wait has missed.
  (void)health::WaitForConditions(client, {.leader = true}, timeout);
  std::vector<RecordComparison> results = {CompareRecord(record, client, 0, 0)};
  const bool was_read = results.front().read.ok();
  if (was_read && !results.front().differs()) {
    health::WaitConditions all;
    std::ranges::transform(client->nodes(), std::back_inserter(all.caught_up),
                           &config::NodeAddress::id);
    (void)health::WaitForConditions(client, all, timeout);
  }
  const std::vector<client::NodeReport> reports = client->StatusOfAll();
  const Slot cluster_slot = was_read ? results.front().slot : ~Slot{0};
  for (const config::NodeAddress& node : client->nodes()) {
    const bool answers = client::FindReport(reports, node.id) != nullptr;
    results.push_back(answers
                          ? CompareRecord(record, client, node.id, cluster_slot)
                          : RecordComparison{node.id, Status::Unavailable("it does not answer")});
  }
  return results;
}

std::string ComparisonText(const RecordComparison& result) {
  std::string text = result.node == 0 ? "the cluster: " : fmt::format("node {}: ", result.node);
  if (!result.differs()) {
    return text +
           (result.read.ok() ? "has every acknowledged write"
                             : "NOT COMPARED: " + result.read.message()) +
           "\n";
  }
  std::vector<std::string> parts;
  if (!result.lost.empty()) {
    parts.push_back("LOST " + text::Plural(result.lost.size(), "acknowledged write"));
  }
  if (!result.wrong.empty()) {
    parts.push_back("has " + text::Plural(result.wrong.size(), "WRONG key"));
  }
  return text + text::JoinWords(parts) + "\n";
}

std::string DifferencesText(const WriteRecord& record, const RecordComparison& result) {
  std::string text;
  for (std::size_t i = 0; i < std::min(result.lost.size(), kMaxPrintedKeys); ++i) {
    text += fmt::format("  lost: {}, acknowledged at slot {}\n",
                        record.KeyOf(result.lost[i]->number), result.lost[i]->slot);
  }
  for (std::size_t i = 0; i < std::min(result.wrong.size(), kMaxPrintedKeys); ++i) {
    text += fmt::format("  wrong: {} was refused, changed, or written twice\n",
                        text::Quote(result.wrong[i]));
  }
  return text + (std::max(result.lost.size(), result.wrong.size()) > kMaxPrintedKeys
                     ? "  --json lists all keys\n"
                     : "");
}

text::Json ComparisonJson(const WriteRecord& record, const RecordComparison& result) {
  text::Json json{
      {"compared", result.read.ok()}, {"lost", text::Json::array()}, {"wrong", result.wrong}};
  for (const RecordedWrite* write : result.lost) {
    json["lost"].push_back(record.KeyOf(write->number));
  }
  if (result.node != 0) {
    json["id"] = result.node;
  }
  return json;
}

Status JudgeComparisons(const std::vector<RecordComparison>& results, std::uint64_t acknowledged) {
  if (std::ranges::any_of(results, &RecordComparison::differs)) {
    return Status::Integrity(
        results.front().lost.size() == acknowledged
            ? "every acknowledged write is lost, or the cluster file names another cluster"
            : "the stored keys differ from the acknowledged writes");
  }
  return results.front().read;
}

}  // namespace

int RunVerifyRecord(const Context& context, const std::string& path) {
  const Streams& streams = context.streams;
  const bool is_json = context.global->json;
  const Result<WriteRecord> record = ReadWriteRecord(path);
  if (!record.ok()) {
    return ReportError(streams, is_json, "verify", record.status());
  }
  const auto unknown =
      static_cast<std::size_t>(std::ranges::count(record->writes, 0U, &RecordedWrite::slot));
  const std::size_t acknowledged = record->writes.size() - unknown;
  if (acknowledged == 0) {
    return ReportError(streams, is_json, "verify",
                       Status::NotFound(path + " has no acknowledged write, so it proves nothing; "
                                               "let `cairn bench --record` run longer"));
  }
  const Result<std::unique_ptr<client::Client>> client = OpenClient(context, 0);
  if (!client.ok()) {
    return ReportError(streams, is_json, "verify", client.status());
  }
  const std::vector<RecordComparison> results = CompareEverywhere(
      record.value(), client->get(), WaitTimeout(*context.global, *client.value()));
  const Status verdict = JudgeComparisons(results, acknowledged);
  text::Json json = OperationJson({"verify", {}, {}}, client::ToOperationResult(verdict), false);
  json.update({{"acknowledged", acknowledged},
               {"unknown", unknown},
               {"unknown_applied", results.front().unknown_applied}});
  std::string text =
      fmt::format("{} has {}, and {} with an unknown outcome\n", path,
                  text::Plural(acknowledged, "acknowledged write"), text::CountText(unknown));
  std::vector<NodeId> missed;
  const auto first_difference = std::ranges::find_if(results, &RecordComparison::differs);
  for (const RecordComparison& result : results) {
    (result.node == 0 ? json["cluster"] : json["nodes"].emplace_back()) =
        is_json ? ComparisonJson(record.value(), result) : text::Json();
    text += ComparisonText(result) + (&result == std::to_address(first_difference)
                                          ? DifferencesText(record.value(), result)
                                          : "");
    if (!result.read.ok()) {
      missed.push_back(result.node);
    }
  }
  *streams.out << (is_json ? "" : text) << std::flush;
  if (verdict.ok()) {
    return FinishJob(streams, "verify",
                     missed.empty()
                         ? ""
                         : text::NodesText(missed) +
                               " could not be compared; start all nodes, and repeat the command",
                     is_json ? std::optional(json) : std::nullopt);
  }
  *streams.out << (is_json ? text::Dump(json) + "\n" : "");
  return is_json ? FinishOutput(streams, verdict.code())
                 : ReportError(streams, false, "verify", verdict);
}

}  // namespace cairn::cli

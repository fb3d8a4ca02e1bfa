#include "cli/crashtest/call_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <vector>

#include "base/common/types.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kRowsBeforePoint = 8;
constexpr std::size_t kRowsAfterPoint = 24;
constexpr std::size_t kLaterNotes = 12;
constexpr std::size_t kMaxColumnWidth = 60;
constexpr Micros kSlowReply = kSecond / 2;

struct CallRow {
  const CallRecord* call;
  bool is_point = false;
  std::size_t repeats = 1;
};

double SecondsIn(Micros time) { return static_cast<double>(time) / kSecond; }

bool Matters(const CallRecord& call, TableDetail detail) {
  if (call.kind() == crashtest::NOTE && !call.name().empty() && !call.has_failed() &&
      detail == TableDetail::kCalls) {
    return false;
  }
  if (call.kind() == crashtest::KEEP_ALIVE) {
    return call.has_failed() || call.outcome().empty() || call.took() >= kSlowReply;
  }
  return !call.is_outside_prefix() || call.lease() != 0;
}

std::vector<CallRow> RowsOf(const CrashRun& run, TableDetail detail) {
  std::vector<CallRow> rows;
  // The test logs its own notes at once, and the node's records only at the next poll.
  std::vector<int> order(static_cast<std::size_t>(run.calls_size()));
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&run](int index) { return run.calls(index).time(); });
  for (const int i : order) {
    const CallRecord& call = run.calls(i);
    const bool is_point = run.is_reached() && i == static_cast<int>(run.point());
    if (!is_point && detail != TableDetail::kAll && !Matters(call, detail)) {
      continue;
    }
    const CallRecord* const last =
        rows.empty() || rows.back().is_point ? nullptr : rows.back().call;
    if (last != nullptr && !is_point && last->name() == call.name() &&
        last->port() == call.port() && last->detail() == call.detail() &&
        last->outcome() == call.outcome()) {
      ++rows.back().repeats;
    } else {
      rows.push_back({&call, is_point});
    }
  }
  return rows;
}

std::string OutcomeText(const CallRecord& call) {
  std::string outcome = call.outcome().empty() ? "no reply" : call.outcome();
  outcome += call.has_timed_out() ? "; the call timed out" : "";
  return call.took() < kSlowReply
             ? outcome
             : fmt::format("{}, after {:.1f} s", outcome, SecondsIn(call.took()));
}

std::string LineOf(const CallRow& row, Micros began, int endpoints, std::size_t width) {
  const CallRecord& call = *row.call;
  std::string line = fmt::format("  {} {:5.1f} s  ", row.is_point ? '>' : ' ',
                                 SecondsIn(call.time() - std::min(began, call.time())));
  if (call.name().empty()) {
    line += "-- " + call.outcome();
  } else {
    if (endpoints > 1) {
      line += call.port() < crashtest::ETCD_PORT
                  ? "   "
                  : fmt::format("@{} ", call.port() - crashtest::ETCD_PORT + 1);
    }
    const std::string number = call.number() == 0 || call.kind() == crashtest::KEEP_ALIVE
                                   ? ""
                                   : fmt::format("{} {}", NameOf(call.kind()), call.number());
    line += fmt::format("{:9} {:{}}  {}", number, call.name() + call.detail(), width,
                        OutcomeText(call));
  }
  return line + (row.repeats > 1 ? fmt::format(" ({} times)\n", row.repeats) : "\n");
}

}  // namespace

std::string CallTable(const CrashRun& run, int endpoints, TableDetail detail) {
  const bool is_complete = detail == TableDetail::kAll;
  const std::vector<CallRow> rows = RowsOf(run, detail);
  const auto point =
      static_cast<std::size_t>(std::ranges::find_if(rows, &CallRow::is_point) - rows.begin());
  const std::size_t first = is_complete ? 0 : point - std::min(point, kRowsBeforePoint);
  const std::size_t end =
      is_complete ? rows.size() : std::min(rows.size(), point + 1 + kRowsAfterPoint);
  std::size_t width = 1;
  for (std::size_t i = first; i < end; ++i) {
    const std::size_t size = rows[i].call->name().size() + rows[i].call->detail().size();
    width = std::max(width, std::min(size, kMaxColumnWidth));
  }
  std::string table = first > 0 ? "      ...\n" : "";
  for (std::size_t i = first; i < end; ++i) {
    table += LineOf(rows[i], run.began(), endpoints, width);
  }
  table += end < rows.size() ? "      ... calls.log beside the output has all calls\n" : "";
  for (std::size_t i = end, notes = 0; i < rows.size() && notes < kLaterNotes; ++i) {
    if (rows[i].call->name().empty()) {
      table += LineOf(rows[i], run.began(), endpoints, width);
      ++notes;
    }
  }
  return table;
}

}  // namespace cairn::cli

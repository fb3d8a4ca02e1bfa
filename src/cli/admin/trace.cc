#include "cli/admin/trace.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <limits>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "cli/admin/trace_recording.h"
#include "cli/common/command.h"
#include "cli/render/colours.h"
#include "cli/render/safe_output.h"
#include "client/membership_view.h"
#include "client/trace_feed.h"
#include "offline/output_file.h"
#include "process/interrupt.h"

namespace cairn::cli {
namespace {

/// The longest time to hold a line, or to wait for a silent node.
constexpr Micros kMaxTraceHold = 200'000;

/// How long to wait for all nodes before printing which of them respond.
constexpr Micros kFirstReplyTimeout = 500'000;
/// How long a recording continues after Ctrl-C.
constexpr Micros kTraceDrainTime = 300'000;

/// `html` is any recording. The result refers to it.
offline::OutputKind RecordingKind(std::string_view html) {
  return {.name = "a recording of `cairn trace`",
          .magic = html.substr(0, html.find("/title>")),
          .mode = std::nullopt,
          .allows_stream = true};
}

bool HasColour(const Streams& streams) {
  return streams.out == &std::cout && ::isatty(STDOUT_FILENO) == 1 &&
         std::getenv("NO_COLOR") == nullptr;
}

class TraceRunner {
 public:
  TraceRunner(const GlobalOptions& global, const Streams& streams)
      : json_(global.json), colour_(HasColour(streams)), streams_(streams) {}

  Status Prepare(const TraceArgs& args, const GlobalOptions& global);
  /// Runs until the recording is saved or an error occurs, such as a closed output.
  Status Run();

 private:
  using FeedEvent = client::TraceFeed::Update;
  void OnFeedEvent(const FeedEvent& event);
  Status SaveRecording();
  void PrintRespondingNodes();
  void Print(const std::vector<TraceLine>& lines);

  bool json_;
  bool colour_;
  Streams streams_;
  config::Cluster cluster_;
  Micros timeout_ = 0;
  std::function<Micros()> now_;
  std::vector<NodeId> nodes_;
  std::unique_ptr<client::TraceFeed> feed_;
  TraceMerger merger_;
  std::string html_path_;
  std::optional<TraceRecording> recording_;
  std::set<NodeId> responding_;
  std::set<NodeId> refusing_;
  Status refusal_;
  bool announced_ = false;  // whether PrintRespondingNodes has run
};

Status TraceRunner::Prepare(const TraceArgs& args, const GlobalOptions& global) {
  const Result<std::uint32_t> kinds = api::ParseTraceKinds(args.kinds);
  const Result<Micros> timeout = ResolveTimeout(global);
  Result<config::Cluster> cluster = LoadClientCluster(global);
  for (const Status& status : {kinds.status(), timeout.status(), cluster.status()}) {
    CAIRN_RETURN_IF_ERROR(status);
  }
  html_path_ = args.html;
  if (!html_path_.empty() && (json_ || !args.kinds.empty())) {
    return Status::Usage("--html records all events in a file, so it takes no KINDS and no --json");
  }
  timeout_ = timeout.value();
  client::Environment environment = streams_.environment(cluster.value());
  const Micros start_time = environment.now();  // Nodes may start while the members are learned.
  client::Client client(std::move(cluster).value(), {.timeout = timeout.value()}, environment);
  client.LearnMembers();
  cluster_ = client::ClusterWithCurrentMembers(client);
  nodes_ = args.nodes;
  for (const NodeId node : nodes_) {
    if (cluster_.Find(node) == nullptr) {
      return Status::Usage("there is no node " + std::to_string(node) +
                           "; `cairn member list` shows the members");
    }
  }
  for (const config::NodeAddress& node : cluster_.nodes) {
    if (args.nodes.empty()) {
      nodes_.push_back(node.id);
    }
  }
  now_ = environment.now;
  feed_ = std::make_unique<client::TraceFeed>(
      cluster_, args.nodes, kinds.value() | (html_path_.empty() ? 0 : api::kTraceReplay),
      std::move(environment), start_time);
  if (html_path_.empty()) {
    return Status::Ok();
  }
  recording_.emplace(cluster_, nodes_);
  process::CatchInterrupts();
  return offline::CheckOutput(html_path_, RecordingKind(recording_->Html()));
}

Status TraceRunner::SaveRecording() {
  // The nodes may still have events from just before the signal.
  const Micros until = now_() + kTraceDrainTime;
  while (now_() < until && !recording_->is_full()) {
    for (const FeedEvent& event : feed_->Poll()) {
      recording_->Add(event);
    }
  }
  recording_->ReadDirectories();
  const std::string html = recording_->Html();
  CAIRN_RETURN_IF_ERROR(offline::WriteOutput(html_path_, RecordingKind(html), html));
  *streams_.err << (recording_->is_full() ? "the recording is full; " : "") << "saved "
                << recording_->size() << " events in " << html_path_
                << ", which contains keys and values; open it in a browser\n";
  return Status::Ok();
}

Status TraceRunner::Run() {
  const Micros start_time = now_();
  while (*streams_.out) {
    for (const FeedEvent& event : feed_->Poll()) {
      OnFeedEvent(event);
    }
    const Micros elapsed = now_() - start_time;
    const std::size_t replied = responding_.size() + refusing_.size();
    if (refusing_.size() == nodes_.size()) {
      return refusal_;
    }
    if (!announced_ &&
        (replied == nodes_.size() || (elapsed >= kFirstReplyTimeout && !responding_.empty()))) {
      PrintRespondingNodes();
    }
    if (!announced_ && elapsed >= timeout_) {
      return Status::Unavailable(text::NodesText(nodes_) + " of " + cluster_.path +
                                 " did not answer; start them with `cairn server ID`");
    }
    if (recording_ && (process::TakeInterrupt() != 0 || recording_->is_full())) {
      return SaveRecording();
    }
    Print(merger_.TakeReady(now_()));
  }
  return Status::Other("can't write to standard output; the disk may be full, or the pipe closed");
}

void TraceRunner::OnFeedEvent(const FeedEvent& event) {
  using Kind = FeedEvent::Kind;
  const std::string node = "node " + std::to_string(event.node);
  if (recording_) {
    recording_->Add(event);
  }
  switch (event.kind) {
    case Kind::kEvents:
      if (event.part.gap) {
        *streams_.err
            << node
            << ": some events were dropped because they arrived faster than they were read\n";
      }
      if (!recording_) {
        merger_.Add(event.node, event.part, now_());
      }
      break;
    case Kind::kReachable:
      responding_.insert(event.node);
      *streams_.err << (announced_ ? node + " answers\n" : "");
      break;
    case Kind::kUnreachable:
      responding_.erase(event.node);
      *streams_.err << (announced_ ? node + " no longer answers\n" : "");
      break;
    case Kind::kRefused:
      refusing_.insert(event.node);
      refusal_ = event.refusal;
      *streams_.err << event.refusal.message() << "\n";
      break;
  }
}

void TraceRunner::PrintRespondingNodes() {
  announced_ = true;
  std::vector<NodeId> others;
  std::ranges::copy_if(nodes_, std::back_inserter(others),
                       [&](NodeId node) { return !responding_.contains(node); });
  *streams_.err << "watching " << text::NodesText(responding_)
                << (others.empty() ? "" : "; no answer from " + text::NodesText(others))
                << "; press Ctrl-C to stop\n";
  streams_.err->flush();
}

void TraceRunner::Print(const std::vector<TraceLine>& lines) {
  for (const TraceLine& line : lines) {
    if (json_) {
      *streams_.out << text::Dump(TraceJson(line)) << "\n";
    } else if (colour_) {
      PrintStyled(NodeColour(line.node), TraceText(line));
      *streams_.out << "\n";
    } else {
      *streams_.out << TraceText(line) << "\n";
    }
  }
  streams_.out->flush();
}

}  // namespace

void TraceMerger::Add(NodeId node, const api::TracePart& part, Micros now) {
  for (const api::TraceEvent& event : part.events) {
    pending_.push_back({{node, event}, now});
  }
  std::ranges::stable_sort(pending_, {},
                           [](const PendingLine& pending) { return pending.line.event.time; });
  const bool more = part.events.size() == api::kMostTraceEvents;
  watermarks_[node] = {more ? part.events.back().time : part.time, now};
}

std::vector<TraceLine> TraceMerger::TakeReady(Micros now) {
  Micros cutoff = std::numeric_limits<Micros>::max();
  for (const auto& [node, watermark] : watermarks_) {
    cutoff =
        now - watermark.received_at < kMaxTraceHold ? std::min(cutoff, watermark.time) : cutoff;
  }
  for (const PendingLine& pending : pending_) {
    // Releasing an overdue line also releases all earlier lines.
    cutoff = now - pending.received_at >= kMaxTraceHold ? std::max(cutoff, pending.line.event.time)
                                                        : cutoff;
  }
  std::vector<TraceLine> lines;
  for (const PendingLine& pending : pending_) {
    if (pending.line.event.time > cutoff) {
      break;
    }
    lines.push_back(pending.line);
  }
  pending_.erase(pending_.begin(), pending_.begin() + static_cast<std::ptrdiff_t>(lines.size()));
  return lines;
}

std::string TraceText(const TraceLine& line) {
  constexpr std::size_t kTimeOffset = 11;  // after the date
  constexpr std::size_t kTimeSize = 15;
  return text::TimeText(line.event.time).substr(kTimeOffset, kTimeSize) + " node " +
         std::to_string(line.node) + "  " + api::Describe(line.event);
}

text::Json TraceJson(const TraceLine& line) {
  const api::TraceEvent& event = line.event;
  const api::TraceTypeInfo& row = api::GetTraceTypeInfo(event.type);
  text::Json json;
  json["time"] = event.time;
  json["node"] = line.node;
  json["event"] = row.name;
  json["kind"] = api::NameOfTraceKind(row.kind);
  json["text"] = api::Describe(event);
  const auto add = [&json](std::string_view name, const auto& value, bool is_present) {
    if (is_present && !name.empty()) {
      json[std::string(name)] = value;
    }
  };
  add("to", event.to, event.to != 0);
  add("from", event.from, event.from != 0);
  add(row.ballot_label, event.ballot.ToString(), !event.ballot.IsNone());
  add("accepted", event.accepted.ToString(), !event.accepted.IsNone());
  add(event.type == api::TraceEventType::kSynced ? "decided" : "first", event.first,
      event.first != 0);
  add(row.slot_label, event.slot, true);
  add(row.count_label, event.count, true);
  std::vector<NodeId> by;
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    if ((event.accepted_by >> node & 1U) != 0) {
      by.push_back(node);
    }
  }
  add("by", by, !by.empty());
  add("refused", api::Describe(event.refusal), event.refusal != api::Refusal::kNone);
  add("lost", true, event.link_cut);
  return json;
}

int RunTrace(const TraceArgs& args, const GlobalOptions& global, const Streams& streams) {
  TraceRunner runner(global, streams);
  Status status = runner.Prepare(args, global);
  if (status.ok()) {
    status = runner.Run();
  }
  return status.ok() ? 0 : ReportError(streams, global.json, "trace", status);
}

void AddTrace(CLI::App* parent, GlobalOptions* global, int* exit_code, const Streams& streams) {
  auto args = std::make_shared<TraceArgs>();
  CLI::App* app = parent->add_subcommand(
      "trace", "Show what all nodes do: each message, decision and sync, until Ctrl-C");
  AddGlobalOptions(app, global);
  app->add_option("KINDS", args->kinds,
                  "any of peers, blocks, disk and heartbeats (default: the first three)")
      ->type_name("");
  AddNodes(app, "--nodes", &args->nodes, "only these nodes");
  app->add_option("--html", args->html,
                  "record until Ctrl-C, and save one HTML file that replays the events")
      ->type_name("FILE");
  app->callback([=] { *exit_code = RunTrace(*args, *global, streams); });
}

}  // namespace cairn::cli

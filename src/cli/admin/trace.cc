#include "cli/admin/trace.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "cli/admin/trace_recording.h"
#include "cli/locks/end_signal.h"
#include "cli/render/colours.h"
#include "cli/verb.h"
#include "client/roll.h"
#include "client/trace_feed.h"

namespace cairn::cli {
namespace {

/// How long to wait for all nodes before printing which of them respond.
constexpr Micros kFirstAnswers = 500'000;
/// How long a recording continues after Ctrl-C.
constexpr Micros kLastEvents = 300'000;

bool HasColour(const Streams& streams) {
  return streams.out == &std::cout && ::isatty(STDOUT_FILENO) == 1 &&
         std::getenv("NO_COLOR") == nullptr;
}

class Watching {
 public:
  Watching(const GlobalOptions& global, const Streams& streams)
      : json_(global.json), colour_(HasColour(streams)), streams_(streams) {}

  Status Prepare(const TraceCommand& command, const GlobalOptions& global);
  /// Runs until the recording is saved or an error occurs, such as a closed output.
  Status Run();

 private:
  using News = client::TraceFeed::News;
  void Take(const News& news);
  Status OpenHtml(std::ios::openmode mode, std::ofstream* file) const;
  Status SaveRecording();
  void SayWhoAnswers();
  void Print(const std::vector<TraceLine>& lines);

  bool json_;
  bool colour_;
  Streams streams_;
  config::Cluster cluster_;
  Micros timeout_ = 0;
  std::function<Micros()> now_;
  std::vector<NodeId> nodes_;
  std::unique_ptr<client::TraceFeed> feed_;
  TraceMerge merge_;
  std::string html_;
  std::optional<TraceRecording> recording_;
  std::set<NodeId> answering_;
  std::set<NodeId> refusing_;
  Status refusal_;
  bool said_ = false;  // whether PrintRespondingNodes has run
};

Status Watching::Prepare(const TraceCommand& command, const GlobalOptions& global) {
  const Result<std::uint32_t> kinds = api::ParseTraceKinds(command.kinds);
  const Result<Micros> timeout = TimeoutOf(global);
  Result<config::Cluster> cluster = ClusterOf(global);
  for (const Status& status : {kinds.status(), timeout.status(), cluster.status()}) {
    CAIRN_RETURN_IF_ERROR(status);
  }
  html_ = command.html;
  if (!html_.empty() && (json_ || !command.kinds.empty())) {
    return Status::Usage("--html records all events in a file, so it takes no KINDS and no --json");
  }
  timeout_ = timeout.value();
  client::Environment environment = streams_.environment(cluster.value());
  const Micros began = environment.now();  // Nodes may start while the members are learned.
  client::Client asker(std::move(cluster).value(), {.timeout = timeout.value()}, environment);
  asker.LearnMembers();
  cluster_ = client::WithMembers(asker);
  nodes_ = command.nodes;
  for (const NodeId node : nodes_) {
    if (cluster_.Find(node) == nullptr) {
      return Status::Usage("there is no node " + std::to_string(node) +
                           "; `cairn member list` shows the members");
    }
  }
  for (const config::NodeAddress& node : cluster_.nodes) {
    if (command.nodes.empty()) {
      nodes_.push_back(node.id);
    }
  }
  now_ = environment.now;
  feed_ = std::make_unique<client::TraceFeed>(
      cluster_, command.nodes, kinds.value() | (html_.empty() ? 0 : api::kTraceReplay),
      std::move(environment), began);
  if (html_.empty()) {
    return Status::Ok();
  }
  recording_.emplace(cluster_, nodes_);
  CatchEnd();
  // Fail early if the file is not writable. An existing file keeps its content until the end.
  const bool exists = ::access(html_.c_str(), F_OK) == 0;
  std::ofstream file;
  Status opened = OpenHtml(std::ios::app, &file);
  if (opened.ok() && !exists) {
    ::unlink(html_.c_str());
  }
  return opened;
}

Status Watching::OpenHtml(std::ios::openmode mode, std::ofstream* file) const {
  file->open(html_, mode);
  return *file ? Status::Ok() : Status::Usage("can't write " + html_ + ": " + std::strerror(errno));
}

Status Watching::SaveRecording() {
  // The nodes may still have events from just before the signal.
  const Micros until = now_() + kLastEvents;
  while (now_() < until && recording_->size() < TraceRecording::kMaxEvents) {
    for (const News& news : feed_->Next()) {
      recording_->Add(news);
    }
  }
  recording_->ReadDirectories();
  std::ofstream file;
  CAIRN_RETURN_IF_ERROR(OpenHtml(std::ios::trunc, &file));
  if (!(file << recording_->Html()).flush()) {
    return Status::Other("can't write " + html_ + ": " + std::strerror(errno));
  }
  *streams_.err << (recording_->size() < TraceRecording::kMaxEvents ? ""
                                                                    : "the recording is full; ")
                << "saved " << recording_->size() << " events in " << html_
                << ", which contains keys and values; open it in a browser\n";
  return Status::Ok();
}

Status Watching::Run() {
  const Micros began = now_();
  while (*streams_.out) {
    for (const News& news : feed_->Next()) {
      Take(news);
    }
    const Micros passed = now_() - began;
    const std::size_t heard = answering_.size() + refusing_.size();
    if (refusing_.size() == nodes_.size()) {
      return refusal_;
    }
    if (!said_ && (heard == nodes_.size() || (passed >= kFirstAnswers && !answering_.empty()))) {
      SayWhoAnswers();
    }
    if (!said_ && passed >= timeout_) {
      return Status::Unavailable(text::NodesText(nodes_) + " of " + cluster_.path +
                                 " did not answer; start them with `cairn server ID`");
    }
    if (recording_ && (TakeEnd() != 0 || recording_->size() >= TraceRecording::kMaxEvents)) {
      return SaveRecording();
    }
    Print(merge_.Take(now_()));
  }
  return Status::Other("can't write to standard output; the disk may be full, or the pipe closed");
}

void Watching::Take(const News& news) {
  using Kind = News::Kind;
  const std::string node = "node " + std::to_string(news.node);
  if (recording_) {
    recording_->Add(news);
  }
  switch (news.kind) {
    case Kind::kTold:
      if (news.part.gap) {
        *streams_.err
            << node
            << ": some events were dropped because they arrived faster than they were read\n";
      }
      if (!recording_) {
        merge_.Add(news.node, news.part, now_());
      }
      break;
    case Kind::kAnswers:
      answering_.insert(news.node);
      *streams_.err << (said_ ? node + " answers\n" : "");
      break;
    case Kind::kSilent:
      answering_.erase(news.node);
      *streams_.err << (said_ ? node + " no longer answers\n" : "");
      break;
    case Kind::kRefuses:
      refusing_.insert(news.node);
      refusal_ = news.refusal;
      *streams_.err << news.refusal.message() << "\n";
      break;
  }
}

void Watching::SayWhoAnswers() {
  said_ = true;
  std::vector<NodeId> others;
  std::ranges::copy_if(nodes_, std::back_inserter(others),
                       [&](NodeId node) { return !answering_.contains(node); });
  *streams_.err << "watching " << text::NodesText(answering_)
                << (others.empty() ? "" : "; no answer from " + text::NodesText(others))
                << "; press Ctrl-C to stop\n";
  streams_.err->flush();
}

void Watching::Print(const std::vector<TraceLine>& lines) {
  for (const TraceLine& line : lines) {
    if (json_) {
      *streams_.out << text::Dump(TraceJson(line)) << "\n";
    } else if (colour_) {
      *streams_.out << ColourOf(line.node) << TraceText(line) << kNoColour << "\n";
    } else {
      *streams_.out << TraceText(line) << "\n";
    }
  }
  streams_.out->flush();
}

}  // namespace

std::string TraceText(const TraceLine& line) {
  constexpr std::size_t kTimeAt = 11;  // after the date
  constexpr std::size_t kTimeSize = 15;
  return text::TimeText(line.event.time).substr(kTimeAt, kTimeSize) + " node " +
         std::to_string(line.node) + "  " + api::Describe(line.event);
}

text::Json TraceJson(const TraceLine& line) {
  const api::TraceEvent& event = line.event;
  const api::TraceRow& row = api::RowOf(event.verb);
  text::Json json;
  json["time"] = event.time;
  json["node"] = line.node;
  json["event"] = row.name;
  json["kind"] = api::NameOfTraceKind(row.kind);
  json["text"] = api::Describe(event);
  const auto add = [&json](std::string_view name, const auto& value, bool is_there) {
    if (is_there && !name.empty()) {
      json[std::string(name)] = value;
    }
  };
  add("to", event.to, event.to != 0);
  add("from", event.from, event.from != 0);
  add(row.ballot, event.ballot.ToString(), !event.ballot.IsNone());
  add("accepted", event.accepted.ToString(), !event.accepted.IsNone());
  add(event.verb == api::TraceVerb::kSynced ? "decided" : "first", event.first, event.first != 0);
  add(row.slot, event.slot, true);
  add(row.count, event.count, true);
  std::vector<NodeId> by;
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    if ((event.by >> node & 1U) != 0) {
      by.push_back(node);
    }
  }
  add("by", by, !by.empty());
  add("refused", api::Describe(event.refusal), event.refusal != api::Refusal::kNone);
  add("lost", true, event.cut);
  return json;
}

int RunTrace(const TraceCommand& command, const GlobalOptions& global, const Streams& streams) {
  Watching watching(global, streams);
  Status status = watching.Prepare(command, global);
  if (status.ok()) {
    status = watching.Run();
  }
  return status.ok() ? 0 : Refuse(streams, global.json, "trace", status);
}

void AddTrace(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams) {
  auto command = std::make_shared<TraceCommand>();
  CLI::App* verb = app->add_subcommand(
      "trace", "Show what all nodes do: each message, decision and sync, until Ctrl-C");
  AddGlobalOptions(verb, global);
  verb->add_option("KINDS", command->kinds,
                   "any of peers, blocks, disk and heartbeats (default: the first three)")
      ->type_name("");
  AddNodes(verb, "--nodes", &command->nodes, "only these nodes")->type_name("N[,N...]");
  verb->add_option("--html", command->html,
                   "record until Ctrl-C, and save one HTML file that replays the events")
      ->type_name("FILE");
  verb->callback([=] { *exit_code = RunTrace(*command, *global, streams); });
}

}  // namespace cairn::cli

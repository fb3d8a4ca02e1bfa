// Calls to single nodes: status, chain, faults. No other node can answer them.

#include <algorithm>
#include <set>
#include <utility>

#include "chain/block_format.h"
#include "client/client.h"
#include "client/link/wait_times.h"
#include "common/limits.h"
#include "text/text.h"

namespace cairn::client {
namespace {

/// How long to wait for the connection to a single node, which may not be running.
constexpr Micros kConnectTime = 1'000'000;
/// How long to wait for the status of all nodes.
constexpr Micros kStatusTime = 1'000'000;
/// If all other nodes have answered, nodes without a connection by then are not waited for.
constexpr Micros kStatusConnectTime = 400'000;
/// How long to wait for each node in turn.
constexpr Micros kStatusSlice = 2'000;

template <typename Reply>
Result<Reply> Expect(Result<api::ReplyBody> reply) {
  if (!reply.ok()) {
    return reply.status();
  }
  api::ReplyBody body = std::move(reply).value();
  if (auto* expected = std::get_if<Reply>(&body)) {
    return std::move(*expected);
  }
  const auto* answer = std::get_if<api::Answer>(&body);
  return answer != nullptr ? RefusalOf(*answer)
                           : Status::Other(
                                 "the node gave an answer of another kind; is it of "
                                 "another version?");
}

/// Whether the node says that it can't read something: it mends its disk, or makes its index.
bool IsNotReady(const Result<api::ReplyBody>& reply) {
  const auto* answer = reply.ok() ? std::get_if<api::Answer>(&reply.value()) : nullptr;
  return answer != nullptr &&
         (answer->code == Code::kUnavailable || answer->code == Code::kIntegrity);
}

/// Once a node has said that it is not ready, asks again until the time is over.
Result<api::ReplyBody> AskUntilReady(const Environment& environment, Micros timeout,
                                     const std::function<Result<api::ReplyBody>()>& ask) {
  const Micros deadline = environment.now() + timeout;
  Result<api::ReplyBody> reply = ask();
  for (Micros pause = NextPause(0); IsNotReady(reply) && environment.now() + pause < deadline;
       pause = NextPause(pause)) {
    environment.sleep(pause);
    // A node restarts to mend its disk, and is silent meanwhile.
    if (Result<api::ReplyBody> again = ask(); again.status().code() != Code::kUnavailable) {
      reply = std::move(again);
    }
  }
  return reply;
}

void TakeReport(const api::ClientReply& reply, const Status& sender, NodeReport* report) {
  if (!sender.ok()) {
    report->reason = sender.message();
    report->refused = sender.code();
  } else if (const auto* status = std::get_if<api::StatusReport>(&reply.body)) {
    report->report = *status;
  } else if (const auto* answer = std::get_if<api::Answer>(&reply.body)) {
    report->reason = answer->message;
    report->refused = IsLasting(RefusalOf(*answer)) ? answer->code : Code::kOk;
  }
}

/// Checks that the part continues the chain after `previous`, from slot `next` on.
Status CheckPart(const api::ChainPart& part, const BlockPtr& previous, Slot next) {
  BlockPtr before = previous;
  for (const BlockPtr& block : part.blocks) {
    if (block->slot() != next) {
      return Status::Integrity("the node sent block " + std::to_string(block->slot()) +
                               " where block " + std::to_string(next) +
                               " belongs; run `cairn verify` on its directory");
    }
    if (before != nullptr) {
      if (Status status = chain::VerifyLink(*before, *block); !status.ok()) {
        return status;
      }
    }
    before = block;
    ++next;
  }
  return Status::Ok();
}

}  // namespace

Result<api::ReplyBody> Client::Ask(NodeId node, const api::CallBody& body, bool repeat) {
  if (Status status = CheckNode(node); !status.ok()) {
    return status;
  }
  Link& link = links_.at(node);
  const Micros began = environment_.now();
  const Micros deadline = began + options_.timeout;
  const Micros connect_timeout = began + std::min(kConnectTime, options_.timeout);
  Micros next_send = began;
  std::set<std::uint64_t> sent;
  for (Micros now = began; now < deadline; now = environment_.now()) {
    if (sent.empty() || (repeat && now >= next_send)) {
      if (const Result<std::uint64_t> id = link.Send(body); id.ok()) {
        sent.insert(id.value());
        next_send = now + options_.try_timeout;
      }
    }
    const std::optional<api::ClientReply> reply = link.Receive(std::min(deadline, now + kSlice));
    if (reply && (reply->id == 0 || sent.count(reply->id) > 0)) {
      Status sender = link.CheckSender(*reply);
      return sender.ok() ? Result<api::ReplyBody>(reply->body) : std::move(sender);
    }
    if (!reply && !link.Connected() &&
        (environment_.now() >= connect_timeout || (!repeat && !sent.empty()))) {
      break;
    }
  }
  const bool connected = link.Connected();
  if (!repeat && !connected) {
    link.Close();  // A queued call must not reach the node's next life.
  }
  return Status::Unavailable(config::NodeText(link.address()) +
                             (connected ? " is connected and does not answer"
                                        : " does not answer; is `cairn server " +
                                              std::to_string(node) + "` running there?"));
}

std::vector<NodeReport> Client::StatusOfAll() {
  std::vector<NodeReport> reports;
  reports.reserve(links_.size());
  for (const auto& [node, link] : links_) {
    reports.push_back({node, std::nullopt, "no answer"});
  }
  CollectStatus(&reports, environment_.now() + std::min(options_.timeout, kStatusTime));
  return reports;
}

void Client::CollectStatus(std::vector<NodeReport>* reports, Micros until) {
  const Micros connect_until = environment_.now() + kStatusConnectTime;
  std::map<NodeId, std::uint64_t> sent;
  std::set<NodeId> answered;
  bool worth_waiting = true;
  while (worth_waiting && environment_.now() < until) {
    worth_waiting = false;
    for (NodeReport& report : *reports) {
      Link& link = links_.at(report.node);
      if (answered.count(report.node) > 0) {
        continue;
      }
      if (sent.count(report.node) == 0) {
        if (const Result<std::uint64_t> id = link.Send(api::StatusCall{}); id.ok()) {
          sent[report.node] = id.value();
        }
      }
      const std::optional<api::ClientReply> reply =
          link.Receive(std::min(until, environment_.now() + kStatusSlice));
      const auto id = sent.find(report.node);
      if (reply && id != sent.end() && (id->second == reply->id || reply->id == 0)) {
        TakeReport(*reply, link.CheckSender(*reply), &report);
        answered.insert(report.node);
      } else {
        worth_waiting = worth_waiting || link.Connected() || environment_.now() < connect_until;
      }
    }
  }
}

Result<NodeId> Client::FirstThatAnswers() {
  const std::vector<NodeReport> reports = StatusOfAll();
  const auto answers = [&reports](NodeId node) {
    return std::any_of(reports.begin(), reports.end(), [node](const NodeReport& report) {
      return report.node == node && report.report;
    });
  };
  if (answers(options_.preferred)) {
    return options_.preferred;
  }
  for (const NodeReport& report : reports) {
    if (report.report) {
      return report.node;
    }
  }
  return Status::Unavailable("no node of " + cluster_.path +
                             " answers; start them with `cairn server ID`");
}

Status Client::Chain(NodeId node, Slot from, std::optional<Slot> to,
                     const std::function<void(const Block&, Slot)>& visit) {
  const bool any_node = node == 0;
  if (any_node) {
    const Result<NodeId> first = FirstThatAnswers();
    if (!first.ok()) {
      return first.status();
    }
    node = first.value();
  }
  if (to && *to < from) {
    return Status::Usage("--from " + std::to_string(from) + " is after --to " +
                         std::to_string(*to) + "; write the smaller slot first");
  }
  Slot next = from;
  Slot last = from;  // The first part says how far the chain reaches.
  BlockPtr previous;
  const auto ask = [&] {
    Result<api::ReplyBody> reply = Ask(node, api::ChainCall{next, last}, true);
    for (auto other = links_.begin(); any_node && IsNotReady(reply) && other != links_.end();
         ++other) {
      Result<api::ReplyBody> its = Ask(other->first, api::ChainCall{next, last}, true);
      const auto* part = its.ok() ? std::get_if<api::ChainPart>(&its.value()) : nullptr;
      if (part != nullptr && part->tip >= last) {
        node = other->first;
        reply = std::move(its);
      }
    }
    return reply;
  };
  while (next <= last) {
    const Result<api::ChainPart> part =
        Expect<api::ChainPart>(AskUntilReady(environment_, options_.timeout, ask));
    if (!part.ok()) {
      return part.status();
    }
    if (next == from && previous == nullptr) {
      last = std::min(to.value_or(part->tip), part->tip);
      if (part->tip < from) {
        return Status::NotFound("node " + std::to_string(node) + " has no block " +
                                std::to_string(from) + "; its newest one is " +
                                std::to_string(part->tip));
      }
    }
    if (Status status = CheckPart(part.value(), previous, next); !status.ok()) {
      return status;
    }
    if (part->blocks.empty()) {
      return Status::Other("node " + std::to_string(node) + " gave no block at slot " +
                           std::to_string(next) + "; its chain may have changed meanwhile");
    }
    for (const BlockPtr& block : part->blocks) {
      visit(*block, part->decided);
    }
    previous = part->blocks.back();
    next = previous->slot() + 1;
  }
  return Status::Ok();
}

OperationResult Client::ReadPart(const api::RangeCall& range, NodeId node) {
  if (!range.stale) {
    Options options = options_;
    if (options.preferred == 0 && range.view != api::View::kChanges &&
        range.to != api::KeyAfter(range.from)) {
      // The node that has read one part keeps that state for the others. Any node reads as well as the
      // leader, which has more to do.
      options.preferred = view_.good;
    }
    Exchange exchange("get", false, options, &environment_, &links_, &view_);
    return exchange.Run([&range]() -> api::CallBody { return range; });
  }
  const auto ask = [&] { return Ask(node, range, true); };
  Result<api::RangePart> part = Expect<api::RangePart>(
      range.view == api::View::kPresent ? ask()
                                        : AskUntilReady(environment_, options_.timeout, ask));
  OperationResult result = ResultOf(part.status());
  if (part.ok()) {
    result.node = node;
    result.slot = part->slot;
    result.revision = part->revision;
    result.range = std::move(part).value();
  }
  return result;
}

OperationResult Client::AskLease(const api::LeaseCall& lease) {
  Exchange exchange("question about a lease", false, options_, &environment_, &links_, &view_);
  return exchange.Run([&lease]() -> api::CallBody { return lease; });
}

OperationResult Client::Prove(const api::CallBody& call) {
  Exchange exchange("question for a proof", false, options_, &environment_, &links_, &view_);
  return exchange.Run([&call]() -> api::CallBody { return call; });
}

OperationResult Client::GetEntry(const std::string& key, NodeId node) {
  const Operation get{std::nullopt, key, {}};
  if (std::optional<OperationResult> wrong = Unsent(Check(get))) {
    return *std::move(wrong);
  }
  OperationResult result =
      ReadPart({.from = key, .to = api::KeyAfter(key), .stale = node != 0}, node);
  result.leader = view_.leader;
  if (result.ok() && result.range.entries.empty()) {
    result.code = Code::kNotFound;
    Explain(get, &result);
  } else if (result.ok()) {
    result.value = result.range.entries.front().value;
  }
  return result;
}

Status Client::Hello(NodeId node) {
  const Result<api::Welcome> welcome = Expect<api::Welcome>(Ask(node, api::Hello{}, true));
  return welcome.ok() ? CheckWelcome(links_.at(node).address(), welcome.value()) : welcome.status();
}

Result<std::string> Client::Fault(NodeId node, const api::FaultCall& call) {
  return Command(node, call);
}

Result<std::string> Client::Reload(NodeId node) {
  Result<std::string> done = Command(node, api::ReloadCall{});
  // What changes this client's own table ends its connection, and the answer is lost.
  if (done.status().code() == Code::kUnavailable && Hello(node).ok()) {
    done = Command(node, api::ReloadCall{});
  }
  return done;
}

Result<std::string> Client::Command(NodeId node, const api::CallBody& call) {
  // A fault is sent once, and only to a node that answers: a queued one would hit the node's next
  // life.
  if (Status status = Hello(node); !status.ok()) {
    return status;
  }
  const Result<api::FaultDone> done = Expect<api::FaultDone>(Ask(node, call, false));
  if (!done.ok()) {
    return done.status();
  }
  return done->words;
}

Result<std::string> Client::FaultLink(api::FaultCall::Kind kind, NodeId a, NodeId b) {
  for (const NodeId node : {a, b}) {
    if (Status status = CheckNode(node); !status.ok()) {
      return status;
    }
  }
  if (a == b) {
    return Status::Usage("a link has two ends; name two different nodes");
  }
  Result<std::string> done = Fault(a, {kind, a, b, 0});
  if (done.status().code() == Code::kUnavailable) {
    done = Fault(b, {kind, b, a, 0});
  }
  return done;
}

Result<std::string> Client::FailProcess(NodeId node) {
  if (Status status = Hello(node); !status.ok()) {
    return status;
  }
  const Result<api::FaultDone> done = Expect<api::FaultDone>(
      Ask(node, api::FaultCall{api::FaultCall::Kind::kFailProcess, 0, 0, 0}, false));
  Link& link = links_.at(node);
  if (done.ok()) {
    return done->words;
  }
  if (done.status().code() != Code::kUnavailable) {
    return done.status();
  }
  if (link.Connected()) {
    return Status::Unknown(config::NodeText(link.address()) +
                           " was told to fail, still stands and did not answer");
  }
  return "node " + std::to_string(node) + " was told to fail, and its connection is gone";
}

Status Client::Reconnect(NodeId node) {
  if (Status status = CheckNode(node); !status.ok()) {
    return status;
  }
  options_.preferred = node;
  links_.at(node).Close();
  return Hello(node);
}

}  // namespace cairn::client

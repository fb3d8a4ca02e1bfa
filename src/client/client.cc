#include "client/client.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "api/operation.h"
#include "api/ops/list_versions.h"
#include "api/ops/scan.h"
#include "api/ops/write.h"
#include "base/common/check.h"
#include "base/common/limits.h"
#include "base/text/text.h"
#include "client/link/direct_call.h"
#include "client/link/wait_times.h"

namespace cairn::client {
namespace {

/// How many timeouts a node gets to build its index of versions.
constexpr Micros kTimeoutsForThePast = 12;
/// How long a node may wait for changes. A client leaves a node after about a second of silence.
constexpr Micros kWaitForChanges = 600'000;

}  // namespace

Client::Client(config::Cluster cluster, Options options, Environment environment)
    : shared_(std::make_shared<Shared>(std::move(cluster), std::move(environment))),
      options_(options) {
  CAIRN_CHECK(options_.preferred == 0 || loop().links.contains(options_.preferred),
              "the preferred node is one of the cluster");
}

void Client::Submit(Operation operation, Callback<OperationResult> done) const {
  shared_->queue.Submit(std::move(operation), options_, /*is_bounded=*/true, std::move(done));
}

void Client::Close() const {
  loop().Await<bool>(
      [this](const Callback<bool>& done) { shared_->queue.Close([done] { done(true); }); });
}

ops::Session* Client::FreshSession() {
  return loop().Invoke([this] { return loop().FreshSession(); });
}

ops::Timeouts Client::PatientTerms() const {
  return {.timeout = 0, .past_read_timeout = kTimeoutsForThePast * options_.timeout};
}

OperationResult Client::Drive(ops::Op& op, const std::function<bool()>& output, NodeId node) {
  OpDriver driver(&loop(), options_, &op);
  driver.last_write = &last_write_;
  for (;;) {
    const auto step = loop().Await<ops::Step>(
        [&](const Callback<ops::Step>& done) { driver.Run(done, node != 0); });
    if (step.kind == ops::Step::Kind::kCall) {
      driver.Deliver(*step.call, ReadPart(std::get<api::RangeCall>(*step.call), node));
    } else if (step.kind == ops::Step::Kind::kWait && link(node).Connected()) {
      // A node that is down builds no index.
      environment().sleep(step.until - std::min(step.until, environment().now()));
    } else if (step.kind != ops::Step::Kind::kOutput || !output()) {
      return driver.TakeResult();
    }
  }
}

OperationResult Client::Call(const std::string& name, api::CallBody call) {
  return loop().Await<OperationResult>([&](const Callback<OperationResult>& done) {
    StartExchange(&loop(), options_, name, &call, done);
  });
}

OperationResult Client::Do(const Operation& operation) {
  const bool reads = !operation.write || AsReadOnlyCall(operation);
  return !reads ? Write(operation) : operation.write ? Run({operation})[0] : Get(operation.key);
}

OperationResult Client::Put(const std::string& key, const std::string& value) {
  return Write({Op::kPut, key, value});
}

OperationResult Client::Del(const std::string& key) { return Write({Op::kDel, key, {}}); }

OperationResult Client::Write(const Operation& operation) {
  if (std::optional<OperationResult> wrong = NotSentError(ValidateOperation(operation))) {
    return *std::move(wrong);
  }
  ops::Timeouts timeouts = kTerms;
  timeouts.deadline = environment().now() + options_.timeout;  // It may wait for earlier writes.
  ops::Write write(FreshSession(), ToRequest(operation), timeouts);
  OperationResult result = Drive(write, nullptr);
  result.value = std::move(write.answer().value);
  SetResultMessage(operation, &result);
  return result;
}

OperationResult Client::Get(const std::string& key) {
  const Operation get{std::nullopt, key, {}};
  if (std::optional<OperationResult> wrong = NotSentError(ValidateOperation(get))) {
    return *std::move(wrong);
  }
  OperationResult result = Call(NameOf(get), api::Read{key});
  SetResultMessage(get, &result);
  return result;
}

std::vector<OperationResult> Client::Run(const std::vector<Operation>& operations) {
  std::vector<OperationResult> results(operations.size());
  std::size_t open = operations.size() + 1;
  loop().Await<bool>([&](const Callback<bool>& done) {
    const auto count_down = [&open, done] {
      if (--open == 0) {
        done(true);
      }
    };
    for (std::size_t i = 0; i < operations.size(); ++i) {
      shared_->queue.Submit(operations[i], options_, /*is_bounded=*/false,
                            [count_down, slot = &results[i]](OperationResult result) {
                              *slot = std::move(result);
                              count_down();
                            });
    }
    count_down();
  });
  return results;
}

OperationResult Client::GetStale(NodeId node, const std::string& key) {
  if (std::optional<OperationResult> wrong = NotSentError(api::CheckKey(key))) {
    return *std::move(wrong);
  }
  const Result<api::Answer> answer = Expect<api::Answer>(Ask(node, api::StaleRead{key}, true));
  if (!answer.ok()) {
    return ToOperationResult(answer.status());
  }
  OperationResult result = ToOperationResult(answer.value());
  result.node = node;
  if (result.code == Code::kNotFound) {
    result.message = "node " + std::to_string(node) + " has no key " + text::Quote(key);
  }
  return result;
}

NodeId Client::LeaderAt(NodeId node) {
  const Result<api::ReplyBody> reply = Ask(node, api::Hello{}, true);
  const auto* welcome = reply.ok() ? std::get_if<api::Welcome>(&reply.value()) : nullptr;
  return welcome == nullptr ? 0 : welcome->leader;
}

Status Client::CheckNode(NodeId node) const {
  if (loop().Invoke([&] { return loop().links.contains(node); })) {
    return Status::Ok();
  }
  std::vector<NodeId> known;
  for (const config::NodeAddress& member : nodes()) {
    known.push_back(member.id);
  }
  const bool has_table = loop().Invoke([this] { return loop().view.members.has_value(); });
  return Status::Usage("there is no node " + std::to_string(node) + "; " +
                       (has_table ? "the cluster" : cluster().path) + " has " +
                       text::NodesText(known));
}

Status Client::FindNode(NodeId node) {
  if (!CheckNode(node).ok() && node >= 1 && node <= kMaxNodes) {
    LearnMembers();
  }
  return CheckNode(node);
}

std::vector<config::NodeAddress> Client::nodes() const {
  return loop().Invoke([this] {
    std::vector<config::NodeAddress> addresses;
    for (const auto& [node, link] : loop().links) {
      if (link.is_member()) {
        addresses.push_back(link.address());
      }
    }
    return addresses;
  });
}

Result<api::ReplyBody> Client::Ask(NodeId node, const api::CallBody& body, bool repeat) {
  Link* const link = loop().Invoke([&]() -> Link* {
    loop().FollowMembers();
    const auto found = loop().links.find(node);
    return found == loop().links.end() ? nullptr : &found->second;
  });
  if (link == nullptr) {
    const Status unknown = CheckNode(node);
    return unknown.ok() ? Ask(node, body, repeat) : unknown;
  }
  const auto call = [&] {
    return loop().Await<DirectReply>([&](const Callback<DirectReply>& done) {
      link->LeaveFailedAddress();
      StartDirectCall(&loop(), link, &body, repeat, options_, done);
    });
  };
  DirectReply first = call();
  if (repeat && first.has_other_key) {
    LearnMembers();  // The other members may know the node's new key.
    return call().reply;
  }
  if (!first.reply.ok() && repeat && loop().Invoke([link] { return link->LeaveFailedAddress(); })) {
    return call().reply;
  }
  return std::move(first.reply);
}

bool IsNotReady(const Result<api::ReplyBody>& reply) {
  const auto* answer = reply.ok() ? std::get_if<api::Answer>(&reply.value()) : nullptr;
  return answer != nullptr &&
         (answer->code == Code::kUnavailable || answer->code == Code::kIntegrity);
}

Result<api::ReplyBody> Client::AskUntilReady(const std::function<Result<api::ReplyBody>()>& ask,
                                             bool has_answered) const {
  const Micros deadline = environment().now() + options_.timeout;
  Result<api::ReplyBody> reply = ask();
  const auto may_come = [&] {
    return IsNotReady(reply) || (has_answered && reply.status().code() == Code::kUnavailable);
  };
  for (Micros pause = NextBackoff(0); may_come() && environment().now() + pause < deadline;
       pause = NextBackoff(pause)) {
    environment().sleep(pause);
    // A node restarts to mend its disk, and is silent meanwhile.
    if (Result<api::ReplyBody> again = ask(); again.status().code() != Code::kUnavailable) {
      reply = std::move(again);
    }
  }
  return reply;
}

std::vector<NodeReport> Client::StatusOfAll(bool with_others) {
  using Reports = std::vector<NodeReport>;
  return loop().Await<Reports>([&](const Callback<Reports>& done) {
    StartStatusPoll(&loop(), options_.timeout, with_others, done);
  });
}

OperationResult Client::ReadPart(const api::RangeCall& range, NodeId node) {
  if (!range.stale) {
    return Call("get", range);
  }
  const bool reads_blocks = range.view == api::View::kAt || range.view == api::View::kVersions;
  if (reads_blocks && (!CheckNode(node).ok() || !link(node).Connected())) {
    if (const Status runs = Hello(node); !runs.ok()) {
      return ToOperationResult(runs);
    }
  }
  const auto ask = [&] { return Ask(node, range, true); };
  Result<api::RangePart> part = Expect<api::RangePart>(
      range.view == api::View::kPresent ? ask() : AskUntilReady(ask, reads_blocks));
  OperationResult result = ToOperationResult(part.status());
  if (part.ok()) {
    result.node = node;
    result.slot = part->slot;
    result.revision = part->revision;
    result.range = std::move(part).value();
  }
  return result;
}

Status Client::Scan(const api::RangeCall& range, bool descending, NodeId node,
                    const std::function<void(const api::Entry&)>& visit, RangeRead* read) {
  if (range.from.size() > kMaxKeyBytes + 1 || range.to.size() > kMaxKeyBytes + 1) {
    return Status::Usage("the bounds of a range are keys, and a key has at most " +
                         std::to_string(kMaxKeyBytes) + " bytes");
  }
  ops::Scan scan(
      {.from = range.from,
       .to = range.to,
       .shape = {.limit = range.limit,
                 .keys_only = range.keys_only,
                 .count_only = range.count_only,
                 .wants_next = read != nullptr && !range.count_only,
                 .descending = descending},
       // The store is empty before revision 1, too.
       .revision = range.view == api::View::kAt ? std::max(range.revision, Revision{1}) : 0,
       .stale = node != 0,
       .is_continuation = range.is_continuation},
      PatientTerms());
  const OperationResult result = Drive(
      scan,
      [&] {
        std::ranges::for_each(scan.entries(), std::cref(visit));
        return true;
      },
      node);
  if (read != nullptr && result.ok()) {
    const ops::ScanSummary& summary = scan.summary();
    const std::uint64_t count = range.count_only ? summary.count : summary.returned;
    *read = {range.limit == 0 ? count : std::min(count, range.limit), summary.slot,
             summary.revision, summary.next};
  }
  return {result.code, result.message};
}

OperationResult Client::History(const std::string& key, std::uint64_t limit,
                                const std::function<void(const api::Entry&)>& visit) {
  ops::ListVersions versions(key, limit, kTerms);
  OperationResult result = Drive(versions, [&] {
    std::ranges::for_each(versions.entries(), std::cref(visit));
    return true;
  });
  if (result.ok()) {
    result.revision = 0;  // the store's is not known
    result.range.compacted = versions.compacted();
  }
  if (result.ok() && versions.count() == 0) {
    const Revision first = versions.compacted();
    result.code = Code::kNotFound;
    result.message = "there are no versions of a key " + text::Quote(key) +
                     (first > 1 ? " from revision " + std::to_string(first) +
                                      " on; those before it are compacted"
                                : "");
  }
  return result;
}

ops::WatchQuery Client::WatchOf(const api::RangeCall& range) const {
  return {
      .from = range.from,
      .to = range.to,
      .after = ops::WatchPosition{.revision = range.revision, .change_offset = range.change_offset},
      .previous = range.with_previous,
      .keys_only = range.keys_only,
      .is_continuation = range.is_continuation,
      .wait_ms =
          static_cast<std::uint32_t>(std::min(kWaitForChanges, options_.timeout / 2) / 1000)};
}

OperationResult Client::NextChanges(api::RangeCall* range) {
  ops::Watch watch(WatchOf(*range), kTerms);
  api::RangePart part;
  OperationResult result = Drive(watch, [&] {
    std::ranges::move(watch.entries(), std::back_inserter(part.entries));
    std::ranges::move(watch.previous(), std::back_inserter(part.previous));
    return watch.position().skip != 0;  // A range call can't name a position within a part.
  });
  if (result.ok()) {
    result.revision = range->revision = part.revision = watch.position().revision;
    range->change_offset = part.change_offset = watch.position().change_offset;
    range->is_continuation = true;
    result.range = std::move(part);
  }
  return result;
}

OperationResult Client::ReadRevision(const std::string& key) {
  return ReadPart(ops::RevisionCall(key), 0);
}

OperationResult Client::AskLease(const api::LeaseCall& lease) {
  return Call("lease request", lease);
}

OperationResult Client::Manage(const api::ManageCall& call) {
  OperationResult result = Call("command", call);
  // An upgrade can't be undone, and a leader that has not refused it may have proposed it.
  if (call.kind == api::ManageCall::Kind::kUpgrade && result.code == Code::kUnavailable &&
      KnownLeader() != 0 && result.reason != Reason::kUpgradeRefused) {
    result.code = Code::kUnknownOutcome;
    result.message = "the upgrade is not confirmed, but may still be applied: " + result.message;
  }
  return result;
}

OperationResult Client::Prove(const api::CallBody& call) { return Call("proof request", call); }

OperationResult Client::GetEntry(const std::string& key, NodeId node) {
  const Operation get{std::nullopt, key, {}};
  if (std::optional<OperationResult> wrong = NotSentError(ValidateOperation(get))) {
    return *std::move(wrong);
  }
  OperationResult result =
      ReadPart({.from = key, .to = api::KeyAfter(key), .stale = node != 0}, node);
  result.leader = KnownLeader();
  if (result.ok() && result.range.entries.empty()) {
    result.code = Code::kNotFound;
    SetResultMessage(get, &result);
  } else if (result.ok()) {
    result.value = result.range.entries.front().value;
  }
  return result;
}

Status Client::Hello(NodeId node) {
  const Result<api::Welcome> welcome = Expect<api::Welcome>(Ask(node, api::Hello{}, true));
  return welcome.ok()
             ? loop().Invoke([&] { return CheckWelcome(link(node).address(), welcome.value()); })
             : welcome.status();
}

Status Client::Reconnect(NodeId node) {
  if (Status status = CheckNode(node); !status.ok()) {
    return status;
  }
  options_.preferred = node;
  link(node).Close();
  return Hello(node);
}

}  // namespace cairn::client

#include "door/http/routes.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <variant>

#include "api/operation.h"
#include "api/readiness.h"
#include "api/transaction.h"
#include "api/transaction_format.h"
#include "common/limits.h"
#include "door/asker.h"
#include "door/http/http_server.h"
#include "door/http/page.h"
#include "door/http/parameters.h"
#include "json/block_json.h"
#include "json/entry_json.h"
#include "json/status_json.h"
#include "text/text.h"

namespace cairn::door {
namespace {

using text::Json;

// A loop that has not come by for so long is stuck: a slow disk delays it, but not for so long.
constexpr Micros kStuck = 15 * kSecond;
constexpr Slot kBlocksAtOnce = 50;
constexpr std::uint64_t kEntriesAtOnce = 100;

constexpr int kNotFound = 404;
constexpr int kWrongMethod = 405;
constexpr int kUnavailable = 503;

/// The HTTP status for an answer.
int StatusOf(Code code) {
  switch (code) {
    case Code::kOk:
      return 200;
    case Code::kUsage:
    case Code::kFutureRevision:
      return 400;
    case Code::kDenied:
      return 403;
    case Code::kNotFound:
    case Code::kNoLease:
      return kNotFound;
    case Code::kConditionFailed:
      return 412;
    case Code::kCompacted:
      return 410;
    case Code::kTooLarge:
      return 413;
    case Code::kUnavailable:
      return kUnavailable;
    case Code::kUnknownOutcome:
      return 504;
    case Code::kFull:
      return 507;
    case Code::kIntegrity:
    case Code::kOther:
      break;
  }
  return 500;
}

HttpReply JsonReply(const Json& json) { return {.body = text::Dump(json) + "\n"}; }
HttpReply TextReply(int status, std::string text) {
  return {.status = status, .type = "text/plain; charset=utf-8", .body = std::move(text)};
}
HttpReply Hangs(Micros since) {
  return TextReply(kUnavailable,
                   "the node's loop has done nothing for " + text::SecondsText(since) + "\n");
}
HttpReply Refusal(const cairn::Status& why) {
  return ErrorReply(StatusOf(why.code()), CodeName(why.code()), why.message());
}
/// For a reply of another type than the call should have.
HttpReply Refusal(const api::ReplyBody& reply) {
  const auto* answer = std::get_if<api::Answer>(&reply);
  return answer == nullptr
             ? Refusal(cairn::Status::Other("the node gave an unexpected answer"))
             : Refusal(cairn::Status(answer->code, answer->message.empty()
                                                       ? api::DescribeOutcome(answer->code)
                                                       : answer->message));
}

using Kind = api::FaultCall::Kind;
constexpr std::array<std::pair<std::string_view, Kind>, 10> kFaults = {
    {{"failLink", Kind::kFailLink},
     {"fixLink", Kind::kFixLink},
     {"failProcess", Kind::kFailProcess},
     {"delay", Kind::kDelay},
     {"pause", Kind::kPause},
     {"resume", Kind::kResume},
     {"slowDisk", Kind::kSlowDisk},
     {"fullDisk", Kind::kFullDisk},
     {"freeDisk", Kind::kFreeDisk},
     {"wipe", Kind::kWipe}}};

}  // namespace

Routes::Routes(HttpFacts facts, Ask ask, std::function<Micros()> since_last_turn, HttpStream events)
    : facts_(std::move(facts)),
      ask_(std::move(ask)),
      since_last_turn_(std::move(since_last_turn)),
      events_(std::move(events)),
      writes_(ask_) {}

const std::vector<Routes::Route>& Routes::All() {
  static const std::vector<Route> routes = {
      {"GET", "/livez", &Routes::Alive},
      {"GET", "/readyz", &Routes::Ready},
      {"GET", "/metrics", &Routes::Metrics},
      {"GET", "/status", &Routes::Status},
      {"GET", "/cluster", &Routes::Cluster},
      {"GET", "/log", &Routes::Log, {"after"}},
      {"GET", "/events", &Routes::Events},
      {"GET", "/chain", &Routes::Chain},
      {"GET", "/block", &Routes::Block},
      {"GET", "/keys", &Routes::Keys},
      {"GET", "/history", &Routes::History},
      {"POST", "/put", &Routes::Put, {"key", "revision"}},
      {"POST", "/del", &Routes::Del, {"key", "revision"}},
      {"POST", "/fault", &Routes::Fault, {"do", "a", "b", "ms"}},
  };
  return routes;
}

HttpReply Routes::Serve(const HttpRequest& request) {
  const bool looks =
      request.method == "HEAD" || (request.method == "OPTIONS" && IsForMachines(request));
  const std::string method = looks ? "GET" : request.method;
  const auto& routes = All();
  const auto route = std::ranges::find(routes, request.path, &Route::path);
  if (route != routes.end()) {
    if (method != route->method) {
      return ErrorReply(kWrongMethod, "usage", request.path + " is asked for by " + route->method);
    }
    const cairn::Status known = route->parameters.empty()
                                    ? cairn::Status::Ok()
                                    : CheckParameters(request, route->parameters);
    return known.ok() ? (this->*route->serve)(request) : Refusal(known);
  }
  if (const PageFile* file = FindPageFile(request.path); file != nullptr && method == "GET") {
    return PageReply(*file, OriginsOf(facts_.sites));
  }
  return ErrorReply(kNotFound, "not_found",
                    "nothing is served at " + text::Quote(request.path) + "; the page is at /");
}

HttpReply Routes::Alive(const HttpRequest& /*request*/) {
  const Micros since = since_last_turn_();
  return since < kStuck ? TextReply(200, "ok\n") : Hangs(since);
}

HttpReply Routes::Ready(const HttpRequest& request) {
  if (const Micros since = since_last_turn_(); since >= api::kLoopHangs) {
    return Hangs(since);
  }
  const auto reply = ask_(api::StatusCall{}, api::kLoopHangs);
  const auto* report = reply ? std::get_if<api::StatusReport>(&*reply) : nullptr;
  if (report == nullptr) {
    return TextReply(kUnavailable, "the node does not answer\n");
  }
  const std::string problem = api::WhyNotReady(*report);
  const int status = problem.empty() ? 200 : kUnavailable;
  if (!request.Parameter("verbose")) {
    return TextReply(status, (problem.empty() ? "ok" : problem) + "\n");
  }
  std::string lines;
  for (const api::ReadinessCheck& check : api::CheckReadiness(*report)) {
    lines += (check.problem.empty() ? "ok    " : "wait  ") + std::string(check.name) +
             (check.problem.empty() ? "" : ": " + check.problem) + "\n";
  }
  return TextReply(status, lines);
}

HttpReply Routes::Metrics(const HttpRequest& /*request*/) {
  return {.type = kMetricsType, .body = facts_.metrics()};
}

HttpReply Routes::Status(const HttpRequest& /*request*/) {
  const auto reply = ask_(api::StatusCall{}, kAnswerTime);
  const auto* report = reply ? std::get_if<api::StatusReport>(&*reply) : nullptr;
  return report == nullptr ? Refusal(cairn::Status::Unavailable("the node does not answer"))
                           : JsonReply(json::LiveNodeJson(facts_.self, report));
}

HttpReply Routes::Cluster(const HttpRequest& /*request*/) { return JsonReply(ClusterJson(facts_)); }

/// Log lines and events name keys, whoever they belong to.
cairn::Status Routes::MaySeeAll() {
  const auto& caller = Asker::Now();
  return caller == nullptr || caller->prefixes.empty()
             ? cairn::Status::Ok()
             : cairn::Status::Denied("log and events are not for the key \"" + caller->name +
                                     "\", because it has prefixes");
}

HttpReply Routes::Log(const HttpRequest& request) {
  if (const cairn::Status may = MaySeeAll(); !may.ok()) {
    return Refusal(may);
  }
  const Result<std::uint64_t> after = NumberIn(request, "after", 0);
  if (!after.ok()) {
    return Refusal(after.status());
  }
  Json lines = Json::array();
  for (const LogLine& line : facts_.log(after.value())) {
    lines.push_back(LogJson(line));
  }
  return JsonReply({{"lines", std::move(lines)}});
}

HttpReply Routes::Events(const HttpRequest& /*request*/) {
  if (const cairn::Status may = MaySeeAll(); !may.ok()) {
    return Refusal(may);
  }
  // Without the second header, nginx holds events back.
  return {.type = "text/event-stream",
          .headers = {{"Cache-Control", "no-store"}, {"X-Accel-Buffering", "no"}},
          .stream = events_};
}

HttpReply Routes::Chain(const HttpRequest& request) {
  const auto hello = ask_(api::Hello{}, kAnswerTime);
  const auto* welcome = hello ? std::get_if<api::Welcome>(&*hello) : nullptr;
  const Slot decided = welcome == nullptr ? 0 : welcome->decided;
  const auto to = NumberIn(request, "to", decided);
  const Slot last = to.ok() ? to.value() : 0;
  const auto from = NumberIn(request, "from", last - std::min(last, kBlocksAtOnce - 1));
  for (const cairn::Status& status : {to.status(), from.status()}) {
    if (!status.ok()) {
      return Refusal(status);
    }
  }
  const api::ReplyBody reply = AskPatiently(
      ask_, api::ChainCall{from.value(), std::min(last, from.value() + kBlocksAtOnce - 1)},
      kAnswerTime);
  const auto* part = std::get_if<api::ChainPart>(&reply);
  if (part == nullptr) {
    return Refusal(reply);
  }
  const bool summary = request.Parameter("summary").has_value();
  Json json{{"tip", part->tip}, {"decided", part->decided}, {"blocks", Json::array()}};
  for (const BlockPtr& block : part->blocks) {
    json["blocks"].push_back(summary ? json::BlockSummary(*block)
                                     : json::BlockJson(*block, facts_.name_of));
  }
  return JsonReply(json);
}

HttpReply Routes::Block(const HttpRequest& request) {
  const Result<std::uint64_t> slot = NumberIn(request, "slot", 0);
  if (!slot.ok()) {
    return Refusal(slot.status());
  }
  const api::ReplyBody reply =
      AskPatiently(ask_, api::ChainCall{slot.value(), slot.value()}, kAnswerTime);
  const auto* part = std::get_if<api::ChainPart>(&reply);
  if (part == nullptr) {
    return Refusal(reply);
  }
  if (part->blocks.empty()) {
    return Refusal(
        cairn::Status::NotFound("this node has no block " + std::to_string(slot.value())));
  }
  return {.type = "application/octet-stream", .body = part->blocks.front()->encoded};
}

HttpReply Routes::Range(api::RangeCall call) {
  api::ReplyBody reply = AskPatiently(ask_, call, kAnswerTime);
  const auto* part = std::get_if<api::RangePart>(&reply);
  // A part may end among deleted keys before it has found an entry.
  while (part != nullptr && part->entries.empty() && !part->next.empty() &&
         call.view == api::View::kPresent) {
    call.from = part->next;
    reply = AskPatiently(ask_, call, kAnswerTime);
    part = std::get_if<api::RangePart>(&reply);
  }
  if (part == nullptr) {
    return Refusal(reply);
  }
  Json json{{"revision", part->revision},
            {"slot", part->slot},
            {"next", part->next.empty() ? Json(nullptr) : text::BytesJson(part->next)},
            {"entries", Json::array()}};
  for (const api::Entry& entry : part->entries) {
    Json one = json::EntryJson(entry, !call.keys_only && !entry.deleted());
    if (call.view == api::View::kVersions) {
      one["time"] = entry.time;
      one["deleted"] = entry.deleted();
    }
    json["entries"].push_back(std::move(one));
  }
  return JsonReply(json);
}

HttpReply Routes::Keys(const HttpRequest& request) {
  const std::string prefix = request.Parameter("prefix").value_or("");
  api::RangeCall call{.from = request.Parameter("from").value_or(prefix),
                      .to = api::EndOfPrefix(prefix),
                      .limit = kEntriesAtOnce};
  if (prefix.size() > kMaxKeyBytes || call.from.size() > kMaxKeyBytes + 1) {
    return Refusal(cairn::Status::Usage("a key has 4 KiB at most"));
  }
  call.from = std::max(call.from, prefix);
  return Range(std::move(call));
}

HttpReply Routes::History(const HttpRequest& request) {
  const std::string key = request.Parameter("key").value_or("");
  const Result<std::uint64_t> below = NumberIn(request, "below", 0);
  for (const cairn::Status& status : {api::CheckKey(key), below.status()}) {
    if (!status.ok()) {
      return Refusal(status);
    }
  }
  return Range({.from = key,
                .to = api::KeyAfter(key),
                .limit = kEntriesAtOnce,
                .view = api::View::kVersions,
                .revision = below.value()});
}

HttpReply Routes::Put(const HttpRequest& request) { return Write(request, Op::kPut); }
HttpReply Routes::Del(const HttpRequest& request) { return Write(request, Op::kDel); }

HttpReply Routes::Write(const HttpRequest& request, Op op) {
  cairn::Request write;
  write.op = op;
  write.key = request.Parameter("key").value_or("");
  write.value = request.body;
  const Result<std::vector<api::Compare>> compares = ConditionsOf(request, write.key);
  for (const cairn::Status& status :
       {api::CheckKey(write.key), api::CheckOperation(op, write.key, write.value),
        compares.status()}) {
    if (!status.ok()) {
      return Refusal(status);
    }
  }
  if (!compares->empty()) {
    api::Transaction transaction{.compares = compares.value()};
    if (api::FindOperation(op)->has_value) {
      transaction.then.emplace_back(api::TxnPut{.key = write.key, .value = write.value});
    } else {
      transaction.then.emplace_back(api::TxnDelete{.keys = {write.key, {}}});
    }
    write.op = Op::kTxn;
    write.key.clear();
    write.value = api::EncodeTransaction(transaction);
  }
  const api::Answer answer = writes_.Send(std::move(write), kAnswerTime);
  if (answer.code == Code::kConditionFailed) {
    return Refusal(cairn::Status(
        answer.code, request.conditions.empty()
                         ? "the key was changed in the meantime; nothing was written"
                         : "the condition does not hold for the key; nothing was written"));
  }
  if (answer.code != Code::kOk) {
    return Refusal(api::ReplyBody(answer));
  }
  return JsonReply({{"ok", true}, {"slot", answer.slot}, {"revision", answer.revision}});
}

HttpReply Routes::Fault(const HttpRequest& request) {
  const std::string name = request.Parameter("do").value_or("");
  const auto* const fault = std::ranges::find(kFaults, name, &decltype(kFaults)::value_type::first);
  api::FaultCall call;
  std::array<std::uint64_t, 3> numbers{};
  constexpr std::array kNames = {"a", "b", "ms"};
  for (std::size_t i = 0; i < kNames.size(); ++i) {
    const Result<std::uint64_t> number = NumberIn(request, kNames.at(i), 0);
    if (!number.ok() || number.value() > (i < 2 ? kMaxNodes : 60'000)) {
      return Refusal(cairn::Status::Usage(std::string(kNames.at(i)) + " is out of range"));
    }
    numbers.at(i) = number.value();
  }
  if (fault == kFaults.end()) {
    return Refusal(cairn::Status::Usage("there is no fault " + text::Quote(name)));
  }
  call.kind = fault->second;
  call.a = static_cast<NodeId>(numbers[0]);
  call.b = static_cast<NodeId>(numbers[1]);
  call.ms = static_cast<std::uint32_t>(numbers[2]);
  const auto reply = ask_(call, kAnswerTime);
  const auto* done = reply ? std::get_if<api::FaultDone>(&*reply) : nullptr;
  if (done == nullptr) {
    return reply ? Refusal(*reply) : Refusal(cairn::Status::Unavailable("the node is gone"));
  }
  return JsonReply({{"ok", true}, {"message", done->words}});
}

}  // namespace cairn::door

#include "node/ports/http/routes.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "api/json/block_json.h"
#include "api/json/entry_json.h"
#include "api/json/status_json.h"
#include "api/operation.h"
#include "api/ops/call.h"
#include "api/ops/find_write.h"
#include "api/ops/scan.h"
#include "api/ops/write.h"
#include "api/readiness.h"
#include "api/transaction.h"
#include "api/transaction_format.h"
#include "base/common/limits.h"
#include "base/text/text.h"
#include "core/chain/disclosure.h"
#include "node/ports/http/page.h"
#include "node/ports/http/parameters.h"

namespace cairn::ports {
namespace {

using net::http::Reply;
using text::Json;

constexpr Slot kBlocksPerPage = 50;
constexpr std::uint64_t kEntriesPerPage = 100;
constexpr char kMetricsContentType[] = "text/plain; version=0.0.4; charset=utf-8";

constexpr int kNotFound = 404;
constexpr int kMethodNotAllowed = 405;
constexpr int kUnavailable = 503;

int HttpStatusForCode(Code code) {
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

Reply JsonReply(const Json& json) { return {.body = text::Dump(json) + "\n"}; }
Reply TextReply(int status, std::string text) {
  return {.status = status, .type = "text/plain; charset=utf-8", .body = std::move(text)};
}
Reply StuckLoopReply(Micros since) {
  return TextReply(kUnavailable,
                   "the node's loop has done nothing for " + text::SecondsText(since) + "\n");
}

/// Replies with the first error among `statuses`. Returns whether there was one.
bool SendFirstError(RequestContext& context, std::initializer_list<Status> statuses) {
  const auto* const failure = std::ranges::find_if_not(statuses, &Status::ok);
  if (failure != statuses.end()) {
    Json error{{"error", std::string(CodeName(failure->code()))},
               {"message", failure->message().empty() ? api::DescribeOutcome(failure->code())
                                                      : failure->message()}};
    if (failure->reason() == Reason::kKeyExists) {
      error["reason"] = "key_exists";
    }
    context.Send({.status = HttpStatusForCode(failure->code()), .body = text::Dump(error) + "\n"});
  }
  return failure != statuses.end();
}
void SendError(RequestContext& context, const Status& failure) {
  (void)SendFirstError(context, {failure});
}
void SendCallError(RequestContext& context, const ops::Call& call) {
  SendError(context, call.status().ok() ? Status::Other("the node gave an unexpected answer")
                                        : call.status());
}

/// Makes one call, and passes a reply of the expected type to `callback`. Otherwise sends an error.
template <typename Expected, typename Callback>
void CallAndExpect(RequestContext& context, api::CallBody body, Callback callback,
                   RequestContext::ReplySize size = RequestContext::kSmall) {
  context.Run(std::make_unique<ops::Call>(std::move(body)), size,
              [&context, callback = std::move(callback)](ops::Call& call) {
                if (auto* const reply = std::get_if<Expected>(&call.reply())) {
                  callback(*reply);
                } else {
                  SendCallError(context, call);
                }
              });
}

using Kind = api::FaultCall::Kind;
constexpr std::array<std::pair<std::string_view, Kind>, 17> kFaults = {
    {{"failLink", Kind::kFailLink},
     {"fixLink", Kind::kFixLink},
     {"failProcess", Kind::kFailProcess},
     {"delay", Kind::kDelay},
     {"crashBefore", Kind::kCrashBeforeCommit},
     {"crashAfter", Kind::kCrashAfterCommit},
     {"crashOff", Kind::kCrashNever},
     {"holdAccepted", Kind::kHoldAccepted},
     {"release", Kind::kRelease},
     {"pause", Kind::kPause},
     {"resume", Kind::kResume},
     {"slowDisk", Kind::kSlowDisk},
     {"fullDisk", Kind::kFullDisk},
     {"freeDisk", Kind::kFreeDisk},
     {"fakeSync", Kind::kFakeSync},
     {"realSync", Kind::kRealSync},
     {"wipe", Kind::kWipe}}};

void ServeLiveness(RequestContext& context) {
  const Micros since = context.bridge().TimeSinceLastTurn();
  context.Send(since < kLivenessTimeout ? TextReply(200, "ok\n") : StuckLoopReply(since));
}

Reply ReadinessReply(const api::StatusReport& report, bool verbose) {
  const std::string problem = api::WhyNotReady(report);
  const int status = problem.empty() ? 200 : kUnavailable;
  if (!verbose) {
    return TextReply(status, (problem.empty() ? "ok" : problem) + "\n");
  }
  std::string lines;
  for (const api::ReadinessCheck& check : api::CheckReadiness(report)) {
    lines += (check.problem.empty() ? "ok    " : "wait  ") + std::string(check.name) +
             (check.problem.empty() ? "" : ": " + check.problem) + "\n";
  }
  return TextReply(status, lines);
}

void ServeReadiness(RequestContext& context) {
  if (const Micros since = context.bridge().TimeSinceLastTurn(); since >= api::kLoopStallTimeout) {
    return context.Send(StuckLoopReply(since));
  }
  context.Run(
      std::make_unique<ops::Call>(api::StatusCall{},
                                  ops::Timeouts{.timeout = api::kLoopStallTimeout}),
      RequestContext::kSmall, [&context](ops::Call& call) {
        const auto* report = std::get_if<api::StatusReport>(&call.reply());
        context.Send(
            report == nullptr
                ? TextReply(kUnavailable, "the node does not answer\n")
                : ReadinessReply(*report, context.request().Parameter("verbose").has_value()));
      });
}

void ServeMetrics(RequestContext& context) {
  context.Send({.type = kMetricsContentType, .body = context.config().metrics()});
}

void ServeStatus(RequestContext& context) {
  CallAndExpect<api::StatusReport>(context, api::StatusCall{},
                                   [&context](const api::StatusReport& report) {
                                     Json node = json::LiveNodeJson(context.config().self, &report);
                                     node["start"] = StartJson(context.config().start);
                                     context.Send(JsonReply(node));
                                   });
}

void ServeCluster(RequestContext& context) {
  context.Send(JsonReply(ClusterJson(context.config())));
}

/// Denies a client that is limited to prefixes, because log lines and events may name any key.
Status CheckFullAccess(const CallerPtr& caller) {
  return caller == nullptr || caller->reads_all()
             ? Status::Ok()
             : Status::Denied("log and events are not for the key \"" + caller->name +
                              "\", because it has prefixes");
}

void ServeLog(RequestContext& context) {
  const Result<std::uint64_t> after = ParseNumberParameter(context.request(), "after", 0);
  if (SendFirstError(context, {CheckFullAccess(context.caller()), after.status()})) {
    return;
  }
  Json lines = Json::array();
  for (const LogLine& line : context.config().read_log(after.value())) {
    lines.push_back(LogJson(line));
  }
  context.Send(JsonReply({{"lines", std::move(lines)}}));
}

void ServeEvents(RequestContext& context) {
  if (!SendFirstError(context, {CheckFullAccess(context.caller())}) && !context.SubscribeToFeed()) {
    SendError(context, Status::Unavailable("too many viewers: ask for /status instead"));
  }
}

void SendBlocks(RequestContext& context, const api::ChainPart& part) {
  const bool summary = context.request().Parameter("summary").has_value();
  Json header{{"tip", part.tip}, {"decided", part.decided}};
  if (part.base != 0) {
    header["base"] = part.base;
  }
  context.SendList(header, "blocks", part.blocks.size(), [&context, &part, summary](std::size_t i) {
    return json::MarkUnchanged(
        summary ? json::BlockSummary(*part.blocks[i])
                : json::BlockJson(*part.blocks[i], context.config().describe_author),
        part.unchanged);
  });
}

/// If the request has no `from` and the range begins with pruned blocks, starts at the node's base.
void FetchAndSendBlocks(RequestContext& context, api::ChainCall range) {
  // A client with prefixes must not learn the outcomes of other clients' writes.
  range.with_unchanged = CheckFullAccess(context.caller()).ok();
  context.Run(std::make_unique<ops::Call>(range), RequestContext::kLarge,
              [&context, range](ops::Call& call) {
                const auto* const answer = std::get_if<api::Answer>(&call.reply());
                if (const auto* const part = std::get_if<api::ChainPart>(&call.reply())) {
                  SendBlocks(context, *part);
                } else if (answer != nullptr && answer->code == Code::kCompacted &&
                           !context.request().Parameter("from") && answer->slot > range.first &&
                           answer->slot <= range.last) {
                  FetchAndSendBlocks(context, {answer->slot, range.last});
                } else {
                  SendCallError(context, call);
                }
              });
}

void ServeBlocksUpTo(RequestContext& context, Slot decided) {
  const auto to = ParseNumberParameter(context.request(), "to", decided);
  const Slot last = to.ok() ? to.value() : 0;
  const auto from =
      ParseNumberParameter(context.request(), "from", last - std::min(last, kBlocksPerPage - 1));
  if (!SendFirstError(context, {to.status(), from.status()})) {
    FetchAndSendBlocks(context, {from.value(), std::min(last, from.value() + kBlocksPerPage - 1)});
  }
}

void ServeChain(RequestContext& context) {
  if (context.request().Parameter("to")) {
    return ServeBlocksUpTo(context, 0);
  }
  CallAndExpect<api::Welcome>(context, api::Hello{}, [&context](const api::Welcome& welcome) {
    ServeBlocksUpTo(context, welcome.decided);
  });
}

void ServeBlock(RequestContext& context) {
  const Result<std::uint64_t> number = ParseNumberParameter(context.request(), "slot", 0);
  if (SendFirstError(context, {number.status()})) {
    return;
  }
  const Slot slot = number.value();
  const auto send = [&context, slot](const api::ChainPart& part) {
    if (part.blocks.empty()) {
      return SendError(context, Status::NotFound("this node has no block " + std::to_string(slot)));
    }
    context.Send({.type = "application/octet-stream", .body = part.blocks.front()->encoded});
  };
  CallAndExpect<api::ChainPart>(context, api::ChainCall{slot, slot}, send, RequestContext::kLarge);
}

/// `part` must stay alive until the reply is sent.
void SendEntries(RequestContext& context, const api::RangePart& part, bool are_versions) {
  context.SendList({{"revision", part.revision},
                    {"slot", part.slot},
                    {"next", part.next.empty() ? Json(nullptr) : text::BytesToJson(part.next)}},
                   "entries", part.entries.size(), [&part, are_versions](std::size_t i) {
                     const api::Entry& entry = part.entries[i];
                     Json item = json::EntryJson(entry, !entry.deleted());
                     if (are_versions) {
                       item["time"] = entry.time;
                       item["deleted"] = entry.deleted();
                     }
                     return item;
                   });
}

void ServeKeys(RequestContext& context) {
  const std::string prefix = context.request().Parameter("prefix").value_or("");
  const std::string from = context.request().Parameter("from").value_or(prefix);
  if (prefix.size() > kMaxKeyBytes || from.size() > kMaxKeyBytes + 1) {
    return SendError(context, Status::Usage("a key has 4 KiB at most"));
  }
  // A page is the first part that has entries. The scan continues only to find the next key.
  const auto page = std::make_shared<api::RangePart>();
  auto op = std::make_unique<ops::Scan>(
      ops::ScanQuery{.from = std::max(from, prefix),
                     .to = api::EndOfPrefix(prefix),
                     .shape = {.limit = kEntriesPerPage, .wants_next = true}});
  context.Run(std::move(op), RequestContext::kLarge, [&context, page](ops::Scan& scan) {
    if (scan.entries().empty()) {
      if (SendFirstError(context, {scan.status()})) {
        return;
      }
      page->next = scan.summary().next.value_or("");
    } else if (page->entries.empty()) {
      page->entries = std::move(scan.entries());
      return context.Resume();
    } else {
      page->next = scan.entries().front().key;
    }
    page->revision = scan.summary().revision;
    page->slot = scan.summary().slot;
    SendEntries(context, *page, false);
  });
}

void ServeHistory(RequestContext& context) {
  const std::string key = context.request().Parameter("key").value_or("");
  const Result<std::uint64_t> below = ParseNumberParameter(context.request(), "below", 0);
  if (SendFirstError(context, {api::CheckKey(key), below.status()})) {
    return;
  }
  CallAndExpect<api::RangePart>(
      context,
      api::RangeCall{.from = key,
                     .to = api::KeyAfter(key),
                     .limit = kEntriesPerPage,
                     .view = api::View::kVersions,
                     .revision = below.value()},
      [&context](const api::RangePart& part) { SendEntries(context, part, true); },
      RequestContext::kLarge);
}

/// Requests a proof, and sends it as an attachment called `name`, which must be a literal. If
/// `only_key` is not empty, a receipt hides the values of all other keys.
template <typename Call>
void SendProof(RequestContext& context, Call call, std::string_view name,
               const std::string& only_key = "") {
  const Result<std::uint64_t> after = ParseNumberParameter(context.request(), "after", 0);
  if (SendFirstError(context, {after.status()})) {
    return;
  }
  call.after = after.value();
  CallAndExpect<api::ProofFile>(
      context, std::move(call),
      [&context, name, only_key](api::ProofFile& proof) {
        if (Result<chain::Proof> parsed = chain::ParseProof(only_key.empty() ? "" : proof.text);
            parsed.ok()) {
          chain::Proof receipt = std::move(parsed).value();
          if (chain::HideOtherValues(only_key, &receipt)) {
            proof.text = chain::FormatProof(receipt);
          }
        }
        Reply reply = TextReply(200, std::move(proof.text));
        reply.headers.emplace_back("Content-Disposition",
                                   "attachment; filename=\"" + std::string(name) + ".tlog-proof\"");
        context.Send(std::move(reply));
      },
      RequestContext::kLarge);
}

void ServeProof(RequestContext& context) {
  const std::optional<std::string> key = context.request().Parameter("key");
  const std::optional<std::string> prefix = context.request().Parameter("prefix");
  const std::optional<std::string> from = context.request().Parameter("from");
  if (key.has_value() == prefix.has_value() || (key && from)) {
    return SendError(context,
                     Status::Usage("write key=KEY, or prefix=PREFIX with an optional from=KEY"));
  }
  if (prefix && (prefix->size() > kMaxKeyBytes || from.value_or("").size() > kMaxKeyBytes)) {
    return SendError(context, Status::Usage("a key has 4 KiB at most"));
  }
  if (from && !from->starts_with(*prefix)) {
    return SendError(context, Status::Usage("`from` must begin with the prefix"));
  }
  const Result<std::uint64_t> revision = ParseNumberParameter(context.request(), "revision", 0);
  const Result<std::uint64_t> hash_only = ParseNumberParameter(context.request(), "hash_only", 0);
  const Result<std::uint64_t> changes = ParseNumberParameter(context.request(), "changes", 0);
  const Result<std::uint64_t> first = ParseNumberParameter(context.request(), "from_revision", 0);
  const Result<std::uint64_t> offset = ParseNumberParameter(context.request(), "offset", 0);
  if (SendFirstError(
          context, {key ? api::CheckKey(*key) : Status::Ok(), revision.status(), hash_only.status(),
                    changes.status(), first.status(), offset.status()})) {
    return;
  }
  const bool wants_changes = changes.value() != 0;
  if ((wants_changes ? from.has_value() : first.value() != 0) ||
      (offset.value() != 0 && first.value() == 0)) {
    return SendError(context, Status::Usage("entries begin at from=KEY; with changes=1, write "
                                            "from_revision=R and an optional offset=N"));
  }
  api::EntriesQuery query{.from = key ? *key : from.value_or(*prefix),
                          .to = key ? api::KeyAfter(*key) : api::EndOfPrefix(*prefix),
                          .revision = revision.value(),
                          .hash_only = hash_only.value() != 0,
                          .of_changes = wants_changes,
                          .first = first.value(),
                          .offset = offset.value()};
  SendProof(context, api::HeadCall{.entries = std::move(query)},
            wants_changes ? "changes" : "entries");
}

void ServeHead(RequestContext& context) {
  const Result<std::uint64_t> since = ParseNumberParameter(context.request(), "since", 0);
  if (!SendFirstError(context, {since.status()})) {
    SendProof(context, api::HeadCall{.older = since.value()}, "head");
  }
}

void ServeReceipt(RequestContext& context) {
  const std::string key = context.request().Parameter("key").value_or("");
  const Result<std::uint64_t> revision = ParseNumberParameter(context.request(), "revision", 0);
  const Result<std::uint64_t> hash_only = ParseNumberParameter(context.request(), "hash_only", 0);
  const Result<std::uint64_t> no_outcome = ParseNumberParameter(context.request(), "no_outcome", 0);
  const Result<std::uint64_t> whole_request =
      ParseNumberParameter(context.request(), "whole_request", 0);
  if (SendFirstError(context, {api::CheckKey(key), revision.status(), hash_only.status(),
                               no_outcome.status(), whole_request.status()})) {
    return;
  }
  context.Run(
      std::make_unique<ops::FindWrite>(key, revision.value()), RequestContext::kSmall,
      [&context, hides = hash_only.value() != 0, only_key = whole_request.value() == 0 ? key : "",
       with_outcome = no_outcome.value() == 0](ops::FindWrite& write) {
        if (SendFirstError(context, {write.status()})) {
          return;
        }
        api::ReceiptCall call = write.receipt_call();
        call.hash_only = hides;
        call.with_outcome = with_outcome;
        SendProof(context, std::move(call), "receipt", only_key);
      });
}

void SendOutcome(RequestContext& context, ops::Write& write) {
  const api::Answer& answer = write.answer();
  if (answer.code == Code::kConditionFailed) {
    const bool by_header = context.request().Header("if-match").has_value() ||
                           context.request().Header("if-none-match").has_value();
    SendError(context,
              Status(answer.code,
                     by_header ? "the condition does not hold for the key; nothing was written"
                               : "the key was changed in the meantime; nothing was written"));
  } else if (!SendFirstError(context, {write.status()})) {
    context.Send(JsonReply({{"ok", true}, {"slot", answer.slot}, {"revision", answer.revision}}));
  }
}

template <Op kOp>
void ServeWrite(RequestContext& context) {
  Request write;
  write.op = kOp;
  write.key = context.request().Parameter("key").value_or("");
  write.value = context.request().body;
  const Result<std::vector<api::Compare>> compares = ParseConditions(context.request(), write.key);
  const Result<std::uint64_t> keep_lease = ParseNumberParameter(context.request(), "keep_lease", 0);
  if (SendFirstError(context,
                     {api::CheckKey(write.key), api::CheckOperation(kOp, write.key, write.value),
                      compares.status(), keep_lease.status()})) {
    return;
  }
  if (!compares->empty() || keep_lease.value() != 0) {
    api::Transaction transaction{.compares = compares.value()};
    if (api::FindOperation(kOp)->has_value) {
      transaction.then.emplace_back(api::TxnPut{
          .key = write.key, .value = write.value, .keep_lease = keep_lease.value() != 0});
    } else {
      transaction.then.emplace_back(api::TxnDelete{.keys = {write.key, {}}});
    }
    write.op = Op::kTxn;
    write.key.clear();
    write.value = api::EncodeTransaction(transaction);
  }
  context.Run(std::make_unique<ops::Write>(context.session(), std::move(write)),
              RequestContext::kSmall, [&context](ops::Write& done) { SendOutcome(context, done); });
}

void ServeFault(RequestContext& context) {
  const std::string name = context.request().Parameter("do").value_or("");
  const auto* const fault = std::ranges::find(kFaults, name, &decltype(kFaults)::value_type::first);
  std::array<std::uint64_t, 3> numbers{};
  constexpr std::array kNames = {"a", "b", "ms"};
  for (std::size_t i = 0; i < kNames.size(); ++i) {
    const Result<std::uint64_t> number = ParseNumberParameter(context.request(), kNames.at(i), 0);
    if (!number.ok() || number.value() > (i < 2 ? kMaxNodes : 60'000)) {
      return SendError(context, Status::Usage(std::string(kNames.at(i)) + " is out of range"));
    }
    numbers.at(i) = number.value();
  }
  if (fault == kFaults.end()) {
    return SendError(context, Status::Usage("there is no fault " + text::Quote(name)));
  }
  const api::FaultCall call{.kind = fault->second,
                            .a = static_cast<NodeId>(numbers[0]),
                            .b = static_cast<NodeId>(numbers[1]),
                            .ms = static_cast<std::uint32_t>(numbers[2])};
  CallAndExpect<api::FaultDone>(context, call, [&context](const api::FaultDone& done) {
    context.Send(JsonReply({{"ok", true}, {"message", done.words}}));
  });
}

struct Route {
  std::string method;
  std::string path;
  void (*serve)(RequestContext& context) = nullptr;
  std::vector<std::string> parameters = {};  ///< If empty, unknown parameters are ignored.
};

const std::vector<Route>& AllRoutes() {
  static const std::vector<Route> routes = {
      {"GET", "/livez", ServeLiveness},
      {"GET", "/readyz", ServeReadiness},
      {"GET", "/metrics", ServeMetrics},
      {"GET", "/status", ServeStatus},
      {"GET", "/cluster", ServeCluster},
      {"GET", "/log", ServeLog},
      {"GET", "/events", ServeEvents},
      {"GET", "/chain", ServeChain},
      {"GET", "/block", ServeBlock},
      {"GET", "/keys", ServeKeys},
      {"GET", "/history", ServeHistory},
      {"GET",
       "/receipt",
       ServeReceipt,
       {"key", "revision", "hash_only", "no_outcome", "whole_request", "after"}},
      {"GET",
       "/proof",
       ServeProof,
       {"key", "prefix", "from", "revision", "hash_only", "changes", "from_revision", "offset",
        "after"}},
      {"GET", "/head", ServeHead, {"since", "after"}},
      {"POST", "/put", ServeWrite<Op::kPut>, {"key", "revision", "keep_lease"}},
      {"POST", "/del", ServeWrite<Op::kDel>, {"key", "revision"}},
      {"POST", "/fault", ServeFault, {"do", "a", "b", "ms"}},
  };
  return routes;
}

}  // namespace

void ServeRoute(RequestContext& context) {
  const net::http::Request& request = context.request();
  const bool is_like_get =
      request.method == "HEAD" || (request.method == "OPTIONS" && IsMonitoringRequest(request));
  const std::string method = is_like_get ? "GET" : request.method;
  const auto& routes = AllRoutes();
  const auto route = std::ranges::find(routes, request.path, &Route::path);
  if (route == routes.end()) {
    const PageFile* file = method == "GET" ? FindPageFile(request.path) : nullptr;
    context.Send(file != nullptr ? PageReply(*file, OriginsOf(AllSites(context.config())))
                                 : JsonError(kNotFound, "not_found",
                                             "nothing is served at " + text::Quote(request.path) +
                                                 "; the page is at /"));
  } else if (method != route->method) {
    Reply reply =
        JsonError(kMethodNotAllowed, "usage", request.path + " is asked for by " + route->method);
    reply.headers.emplace_back("Allow", route->method == "GET" ? "GET, HEAD" : route->method);
    context.Send(std::move(reply));
  } else if (route->parameters.empty() ||
             !SendFirstError(context, {CheckParameters(request, route->parameters)})) {
    route->serve(context);
  }
}

}  // namespace cairn::ports

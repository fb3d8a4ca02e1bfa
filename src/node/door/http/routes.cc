#include "node/door/http/routes.h"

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
#include "node/door/http/page.h"
#include "node/door/http/parameters.h"

namespace cairn::door {
namespace {

using net::http::Reply;
using text::Json;

constexpr Slot kBlocksAtOnce = 50;
constexpr std::uint64_t kEntriesAtOnce = 100;
constexpr char kMetricsText[] = "text/plain; version=0.0.4; charset=utf-8";

constexpr int kNotFound = 404;
constexpr int kWrongMethod = 405;
constexpr int kUnavailable = 503;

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

Reply JsonReply(const Json& json) { return {.body = text::Dump(json) + "\n"}; }
Reply TextReply(int status, std::string text) {
  return {.status = status, .type = "text/plain; charset=utf-8", .body = std::move(text)};
}
Reply Hangs(Micros since) {
  return TextReply(kUnavailable,
                   "the node's loop has done nothing for " + text::SecondsText(since) + "\n");
}

/// Replies with the first error among `statuses`. Returns whether there was one.
bool Refuses(Errand& errand, std::initializer_list<Status> statuses) {
  const auto* const why = std::ranges::find_if_not(statuses, &Status::ok);
  if (why != statuses.end()) {
    Json error{
        {"error", std::string(CodeName(why->code()))},
        {"message", why->message().empty() ? api::DescribeOutcome(why->code()) : why->message()}};
    if (why->reason() == Reason::kKeyExists) {
      error["reason"] = "key_exists";
    }
    errand.Send({.status = StatusOf(why->code()), .body = text::Dump(error) + "\n"});
  }
  return why != statuses.end();
}
void Refuse(Errand& errand, const Status& why) { (void)Refuses(errand, {why}); }
void RefuseReply(Errand& errand, const ops::Call& call) {
  Refuse(errand,
         call.status().ok() ? Status::Other("the node gave an unexpected answer") : call.status());
}

/// Makes one call, and passes a reply of the expected type to `callback`. Otherwise sends an error.
template <typename Expected, typename Then>
void AskFor(Errand& errand, api::CallBody body, Then then, Errand::Size size = Errand::kSmall) {
  errand.Run(std::make_unique<ops::Call>(std::move(body)), size,
             [&errand, then = std::move(then)](ops::Call& call) {
               if (auto* const reply = std::get_if<Expected>(&call.reply())) {
                 then(*reply);
               } else {
                 RefuseReply(errand, call);
               }
             });
}

using Kind = api::FaultCall::Kind;
constexpr std::array<std::pair<std::string_view, Kind>, 15> kFaults = {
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
     {"wipe", Kind::kWipe}}};

void ServeAlive(Errand& errand) {
  const Micros since = errand.bridge().SinceLastTurn();
  errand.Send(since < kStuck ? TextReply(200, "ok\n") : Hangs(since));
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

void ServeReady(Errand& errand) {
  if (const Micros since = errand.bridge().SinceLastTurn(); since >= api::kLoopHangs) {
    return errand.Send(Hangs(since));
  }
  errand.Run(
      std::make_unique<ops::Call>(api::StatusCall{}, ops::Terms{.patience = api::kLoopHangs}),
      Errand::kSmall, [&errand](ops::Call& call) {
        const auto* report = std::get_if<api::StatusReport>(&call.reply());
        errand.Send(
            report == nullptr
                ? TextReply(kUnavailable, "the node does not answer\n")
                : ReadinessReply(*report, errand.request().Parameter("verbose").has_value()));
      });
}

void ServeMetrics(Errand& errand) {
  errand.Send({.type = kMetricsText, .body = errand.facts().metrics()});
}

void ServeStatus(Errand& errand) {
  AskFor<api::StatusReport>(errand, api::StatusCall{}, [&errand](const api::StatusReport& report) {
    Json node = json::LiveNodeJson(errand.facts().self, &report);
    node["start"] = StartJson(errand.facts().start);
    errand.Send(JsonReply(node));
  });
}

void ServeCluster(Errand& errand) { errand.Send(JsonReply(ClusterJson(errand.facts()))); }

/// Denies a client that is limited to prefixes, because log lines and events may name any key.
Status MaySeeAll(const CallerPtr& caller) {
  return caller == nullptr || !caller->is_limited()
             ? Status::Ok()
             : Status::Denied("log and events are not for the key \"" + caller->name +
                              "\", because it has prefixes");
}

void ServeLog(Errand& errand) {
  const Result<std::uint64_t> after = NumberIn(errand.request(), "after", 0);
  if (Refuses(errand, {MaySeeAll(errand.caller()), after.status()})) {
    return;
  }
  Json lines = Json::array();
  for (const LogLine& line : errand.facts().log(after.value())) {
    lines.push_back(LogJson(line));
  }
  errand.Send(JsonReply({{"lines", std::move(lines)}}));
}

void ServeEvents(Errand& errand) {
  if (!Refuses(errand, {MaySeeAll(errand.caller())}) && !errand.JoinFeed()) {
    Refuse(errand, Status::Unavailable("too many viewers: ask for /status instead"));
  }
}

void SendBlocks(Errand& errand, const api::ChainPart& part) {
  const bool summary = errand.request().Parameter("summary").has_value();
  Json about{{"tip", part.tip}, {"decided", part.decided}};
  if (part.base != 0) {
    about["base"] = part.base;
  }
  errand.SendList(about, "blocks", part.blocks.size(), [&errand, &part, summary](std::size_t i) {
    return json::MarkUnchanged(summary ? json::BlockSummary(*part.blocks[i])
                                       : json::BlockJson(*part.blocks[i], errand.facts().name_of),
                               part.unchanged);
  });
}

/// If the request has no `from` and the range begins with pruned blocks, starts at the node's base.
void AskForBlocks(Errand& errand, api::ChainCall range) {
  // A client with prefixes must not learn the outcomes of other clients' writes.
  range.with_unchanged = MaySeeAll(errand.caller()).ok();
  errand.Run(std::make_unique<ops::Call>(range), Errand::kLarge, [&errand, range](ops::Call& call) {
    const auto* const refusal = std::get_if<api::Answer>(&call.reply());
    if (const auto* const part = std::get_if<api::ChainPart>(&call.reply())) {
      SendBlocks(errand, *part);
    } else if (refusal != nullptr && refusal->code == Code::kCompacted &&
               !errand.request().Parameter("from") && refusal->slot > range.first &&
               refusal->slot <= range.last) {
      AskForBlocks(errand, {refusal->slot, range.last});
    } else {
      RefuseReply(errand, call);
    }
  });
}

void ServeBlocksUpTo(Errand& errand, Slot decided) {
  const auto to = NumberIn(errand.request(), "to", decided);
  const Slot last = to.ok() ? to.value() : 0;
  const auto from = NumberIn(errand.request(), "from", last - std::min(last, kBlocksAtOnce - 1));
  if (!Refuses(errand, {to.status(), from.status()})) {
    AskForBlocks(errand, {from.value(), std::min(last, from.value() + kBlocksAtOnce - 1)});
  }
}

void ServeChain(Errand& errand) {
  if (errand.request().Parameter("to")) {
    return ServeBlocksUpTo(errand, 0);
  }
  AskFor<api::Welcome>(errand, api::Hello{}, [&errand](const api::Welcome& welcome) {
    ServeBlocksUpTo(errand, welcome.decided);
  });
}

void ServeBlock(Errand& errand) {
  const Result<std::uint64_t> number = NumberIn(errand.request(), "slot", 0);
  if (Refuses(errand, {number.status()})) {
    return;
  }
  const Slot slot = number.value();
  const auto send = [&errand, slot](const api::ChainPart& part) {
    if (part.blocks.empty()) {
      return Refuse(errand, Status::NotFound("this node has no block " + std::to_string(slot)));
    }
    errand.Send({.type = "application/octet-stream", .body = part.blocks.front()->encoded});
  };
  AskFor<api::ChainPart>(errand, api::ChainCall{slot, slot}, send, Errand::kLarge);
}

/// `part` must stay alive until the reply is sent.
void SendEntries(Errand& errand, const api::RangePart& part, bool are_versions) {
  errand.SendList({{"revision", part.revision},
                   {"slot", part.slot},
                   {"next", part.next.empty() ? Json(nullptr) : text::BytesJson(part.next)}},
                  "entries", part.entries.size(), [&part, are_versions](std::size_t i) {
                    const api::Entry& entry = part.entries[i];
                    Json one = json::EntryJson(entry, !entry.deleted());
                    if (are_versions) {
                      one["time"] = entry.time;
                      one["deleted"] = entry.deleted();
                    }
                    return one;
                  });
}

void ServeKeys(Errand& errand) {
  const std::string prefix = errand.request().Parameter("prefix").value_or("");
  const std::string from = errand.request().Parameter("from").value_or(prefix);
  if (prefix.size() > kMaxKeyBytes || from.size() > kMaxKeyBytes + 1) {
    return Refuse(errand, Status::Usage("a key has 4 KiB at most"));
  }
  // A page is the first part that has entries. The scan continues only to find the next key.
  const auto page = std::make_shared<api::RangePart>();
  auto whole = std::make_unique<ops::Scan>(
      ops::Query{.from = std::max(from, prefix),
                 .to = api::EndOfPrefix(prefix),
                 .shape = {.limit = kEntriesAtOnce, .finds_next = true}});
  errand.Run(std::move(whole), Errand::kLarge, [&errand, page](ops::Scan& scan) {
    if (scan.entries().empty()) {
      if (Refuses(errand, {scan.status()})) {
        return;
      }
      page->next = scan.summary().next.value_or("");
    } else if (page->entries.empty()) {
      page->entries = std::move(scan.entries());
      return errand.Resume();
    } else {
      page->next = scan.entries().front().key;
    }
    page->revision = scan.summary().revision;
    page->slot = scan.summary().slot;
    SendEntries(errand, *page, false);
  });
}

void ServeHistory(Errand& errand) {
  const std::string key = errand.request().Parameter("key").value_or("");
  const Result<std::uint64_t> below = NumberIn(errand.request(), "below", 0);
  if (Refuses(errand, {api::CheckKey(key), below.status()})) {
    return;
  }
  AskFor<api::RangePart>(
      errand,
      api::RangeCall{.from = key,
                     .to = api::KeyAfter(key),
                     .limit = kEntriesAtOnce,
                     .view = api::View::kVersions,
                     .revision = below.value()},
      [&errand](const api::RangePart& part) { SendEntries(errand, part, true); }, Errand::kLarge);
}

/// Requests a proof, and sends it as an attachment called `name`, which must be a literal. If
/// `only_key` is not empty, a receipt hides the values of all other keys.
template <typename Call>
void SendProof(Errand& errand, Call call, std::string_view name, const std::string& only_key = "") {
  const Result<std::uint64_t> after = NumberIn(errand.request(), "after", 0);
  if (Refuses(errand, {after.status()})) {
    return;
  }
  call.after = after.value();
  AskFor<api::ProofFile>(
      errand, std::move(call),
      [&errand, name, only_key](api::ProofFile& proof) {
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
        errand.Send(std::move(reply));
      },
      Errand::kLarge);
}

void ServeProof(Errand& errand) {
  const std::optional<std::string> key = errand.request().Parameter("key");
  const std::optional<std::string> prefix = errand.request().Parameter("prefix");
  const std::optional<std::string> from = errand.request().Parameter("from");
  if (key.has_value() == prefix.has_value() || (key && from)) {
    return Refuse(errand,
                  Status::Usage("write key=KEY, or prefix=PREFIX with an optional from=KEY"));
  }
  if (prefix && (prefix->size() > kMaxKeyBytes || from.value_or("").size() > kMaxKeyBytes)) {
    return Refuse(errand, Status::Usage("a key has 4 KiB at most"));
  }
  if (from && !from->starts_with(*prefix)) {
    return Refuse(errand, Status::Usage("`from` must begin with the prefix"));
  }
  const Result<std::uint64_t> revision = NumberIn(errand.request(), "revision", 0);
  const Result<std::uint64_t> hash_only = NumberIn(errand.request(), "hash_only", 0);
  const Result<std::uint64_t> changes = NumberIn(errand.request(), "changes", 0);
  const Result<std::uint64_t> first = NumberIn(errand.request(), "from_revision", 0);
  const Result<std::uint64_t> offset = NumberIn(errand.request(), "offset", 0);
  if (Refuses(errand, {key ? api::CheckKey(*key) : Status::Ok(), revision.status(),
                       hash_only.status(), changes.status(), first.status(), offset.status()})) {
    return;
  }
  const bool of_changes = changes.value() != 0;
  if ((of_changes ? from.has_value() : first.value() != 0) ||
      (offset.value() != 0 && first.value() == 0)) {
    return Refuse(errand, Status::Usage("entries begin at from=KEY; with changes=1, write "
                                        "from_revision=R and an optional offset=N"));
  }
  api::EntriesQuery query{.from = key ? *key : from.value_or(*prefix),
                          .to = key ? api::KeyAfter(*key) : api::EndOfPrefix(*prefix),
                          .revision = revision.value(),
                          .hash_only = hash_only.value() != 0,
                          .of_changes = of_changes,
                          .first = first.value(),
                          .offset = offset.value()};
  SendProof(errand, api::HeadCall{.entries = std::move(query)}, of_changes ? "changes" : "entries");
}

void ServeHead(Errand& errand) {
  const Result<std::uint64_t> since = NumberIn(errand.request(), "since", 0);
  if (!Refuses(errand, {since.status()})) {
    SendProof(errand, api::HeadCall{.older = since.value()}, "head");
  }
}

void ServeReceipt(Errand& errand) {
  const std::string key = errand.request().Parameter("key").value_or("");
  const Result<std::uint64_t> revision = NumberIn(errand.request(), "revision", 0);
  const Result<std::uint64_t> hash_only = NumberIn(errand.request(), "hash_only", 0);
  const Result<std::uint64_t> no_outcome = NumberIn(errand.request(), "no_outcome", 0);
  const Result<std::uint64_t> whole = NumberIn(errand.request(), "whole_request", 0);
  if (Refuses(errand, {api::CheckKey(key), revision.status(), hash_only.status(),
                       no_outcome.status(), whole.status()})) {
    return;
  }
  errand.Run(std::make_unique<ops::FindWrite>(key, revision.value()), Errand::kSmall,
             [&errand, hides = hash_only.value() != 0, only_key = whole.value() == 0 ? key : "",
              with_outcome = no_outcome.value() == 0](ops::FindWrite& write) {
               if (Refuses(errand, {write.status()})) {
                 return;
               }
               api::ReceiptCall call = write.found();
               call.hash_only = hides;
               call.with_outcome = with_outcome;
               SendProof(errand, std::move(call), "receipt", only_key);
             });
}

void SendOutcome(Errand& errand, ops::Write& write) {
  const api::Answer& answer = write.answer();
  if (answer.code == Code::kConditionFailed) {
    const bool by_header = errand.request().Header("if-match").has_value() ||
                           errand.request().Header("if-none-match").has_value();
    Refuse(errand, Status(answer.code,
                          by_header ? "the condition does not hold for the key; nothing was written"
                                    : "the key was changed in the meantime; nothing was written"));
  } else if (!Refuses(errand, {write.status()})) {
    errand.Send(JsonReply({{"ok", true}, {"slot", answer.slot}, {"revision", answer.revision}}));
  }
}

template <Op kOp>
void ServeWrite(Errand& errand) {
  Request write;
  write.op = kOp;
  write.key = errand.request().Parameter("key").value_or("");
  write.value = errand.request().body;
  const Result<std::vector<api::Compare>> compares = ConditionsOf(errand.request(), write.key);
  if (Refuses(errand, {api::CheckKey(write.key), api::CheckOperation(kOp, write.key, write.value),
                       compares.status()})) {
    return;
  }
  if (!compares->empty()) {
    api::Transaction transaction{.compares = compares.value()};
    if (api::FindOperation(kOp)->has_value) {
      transaction.then.emplace_back(api::TxnPut{.key = write.key, .value = write.value});
    } else {
      transaction.then.emplace_back(api::TxnDelete{.keys = {write.key, {}}});
    }
    write.op = Op::kTxn;
    write.key.clear();
    write.value = api::EncodeTransaction(transaction);
  }
  errand.Run(std::make_unique<ops::Write>(errand.session(), std::move(write)), Errand::kSmall,
             [&errand](ops::Write& done) { SendOutcome(errand, done); });
}

void ServeFault(Errand& errand) {
  const std::string name = errand.request().Parameter("do").value_or("");
  const auto* const fault = std::ranges::find(kFaults, name, &decltype(kFaults)::value_type::first);
  std::array<std::uint64_t, 3> numbers{};
  constexpr std::array kNames = {"a", "b", "ms"};
  for (std::size_t i = 0; i < kNames.size(); ++i) {
    const Result<std::uint64_t> number = NumberIn(errand.request(), kNames.at(i), 0);
    if (!number.ok() || number.value() > (i < 2 ? kMaxNodes : 60'000)) {
      return Refuse(errand, Status::Usage(std::string(kNames.at(i)) + " is out of range"));
    }
    numbers.at(i) = number.value();
  }
  if (fault == kFaults.end()) {
    return Refuse(errand, Status::Usage("there is no fault " + text::Quote(name)));
  }
  const api::FaultCall call{.kind = fault->second,
                            .a = static_cast<NodeId>(numbers[0]),
                            .b = static_cast<NodeId>(numbers[1]),
                            .ms = static_cast<std::uint32_t>(numbers[2])};
  AskFor<api::FaultDone>(errand, call, [&errand](const api::FaultDone& done) {
    errand.Send(JsonReply({{"ok", true}, {"message", done.words}}));
  });
}

struct Route {
  std::string method;
  std::string path;
  void (*serve)(Errand& errand) = nullptr;
  std::vector<std::string> parameters = {};  ///< If empty, unknown parameters are ignored.
};

const std::vector<Route>& AllRoutes() {
  static const std::vector<Route> routes = {
      {"GET", "/livez", ServeAlive},
      {"GET", "/readyz", ServeReady},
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
      {"POST", "/put", ServeWrite<Op::kPut>, {"key", "revision"}},
      {"POST", "/del", ServeWrite<Op::kDel>, {"key", "revision"}},
      {"POST", "/fault", ServeFault, {"do", "a", "b", "ms"}},
  };
  return routes;
}

}  // namespace

void ServeRoute(Errand& errand) {
  const net::http::Request& request = errand.request();
  const bool looks =
      request.method == "HEAD" || (request.method == "OPTIONS" && IsForMachines(request));
  const std::string method = looks ? "GET" : request.method;
  const auto& routes = AllRoutes();
  const auto route = std::ranges::find(routes, request.path, &Route::path);
  if (route == routes.end()) {
    const PageFile* file = method == "GET" ? FindPageFile(request.path) : nullptr;
    errand.Send(file != nullptr ? PageReply(*file, OriginsOf(AllSites(errand.facts())))
                                : JsonError(kNotFound, "not_found",
                                            "nothing is served at " + text::Quote(request.path) +
                                                "; the page is at /"));
  } else if (method != route->method) {
    Reply reply =
        JsonError(kWrongMethod, "usage", request.path + " is asked for by " + route->method);
    reply.headers.emplace_back("Allow", route->method == "GET" ? "GET, HEAD" : route->method);
    errand.Send(std::move(reply));
  } else if (route->parameters.empty() ||
             !Refuses(errand, {CheckParameters(request, route->parameters)})) {
    route->serve(errand);
  }
}

}  // namespace cairn::door

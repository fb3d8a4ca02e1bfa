#include "cli/shell/shell.h"

#include <algorithm>
#include <array>
#include <limits>
#include <string>
#include <utility>

#include "api/json/entry_json.h"
#include "api/transaction_format.h"
#include "base/text/mistake.h"
#include "base/text/nearest.h"
#include "base/text/text.h"
#include "cli/admin/member_orders.h"
#include "cli/admin/retention_orders.h"
#include "cli/render/entry_text.h"
#include "cli/render/transaction_text.h"
#include "client/admin.h"
#include "client/cluster_faults.h"

namespace cairn::cli {
namespace {

/// The options of a typed line. Each of them except --stale has a number as its value.
struct LineOptions {
  NodeId node = 0;
  std::optional<Slot> from;
  std::optional<Slot> to;
  bool stale = false;
};

/// Reads the arguments from `first` on. False if they are not a list of options.
bool ReadOptions(const std::vector<std::string>& arguments, std::size_t first,
                 LineOptions* options) {
  for (std::size_t i = first; i < arguments.size(); ++i) {
    if (terminal::SameWord(arguments[i], "--stale")) {
      options->stale = true;
      continue;
    }
    const std::string& name = arguments[i];
    const std::optional<std::uint64_t> number =
        ++i < arguments.size()
            ? terminal::ParseNumber(arguments[i], std::numeric_limits<Slot>::max())
            : std::nullopt;
    if (!number) {
      return false;
    }
    if (terminal::SameWord(name, "--node") && *number >= 1 && *number <= kMaxNodes) {
      options->node = static_cast<NodeId>(*number);
    } else if (terminal::SameWord(name, "--from")) {
      options->from = number;
    } else if (terminal::SameWord(name, "--to")) {
      options->to = number;
    } else {
      return false;
    }
  }
  return true;
}

std::string OkText(const client::OperationResult& result) {
  return "ok, decided at slot " + std::to_string(result.slot);
}

/// Words of a server's console that people type here, and what to use instead.
constexpr std::array<std::pair<const char*, const char*>, 8> kServerWords = {
    {{"printBlockchain", "chain prints the blocks (as `cairn chain` does)"},
     {"pb", "chain prints the blocks (as `cairn chain` does)"},
     {"printKVStore", "scan prints all keys and their values"},
     {"pkv", "scan prints all keys and their values"},
     {"printQueue", "there is no queue: each operation finishes before the next one starts"},
     {"pq", "there is no queue: each operation finishes before the next one starts"},
     {"state", "status shows the state of all nodes"},
     {"crash", "failProcess(N) kills the process of node N"}}};

}  // namespace

const std::vector<Shell::Command>& Shell::Commands() {
  static const std::vector<Command> commands = {
      {"Operation", "Operation(put, key, value), Operation(get, key) or Operation(del, key)",
       "the same as put, get and del; cas, scan and history work, too", &Shell::RunOperation},
      {"put", "put KEY VALUE", "writes the value", &Shell::RunPut},
      {"get", "get KEY [--stale --node N]", "reads the value (--stale: what node N has)",
       &Shell::RunGet},
      {"scan", "scan [PREFIX]", "the keys that begin with PREFIX, and their values",
       &Shell::RunScan},
      {"del", "del KEY", "deletes the key", &Shell::RunDel},
      {"cas", "cas KEY OLD NEW", "writes NEW if the key has the value OLD", &Shell::RunCas},
      {"history", "history KEY", "the versions of the key, newest first", &Shell::RunHistory},
      {"status", "status", "the state of the nodes, and the leader", &Shell::RunStatus},
      {"chain", "chain [--node N] [--from SLOT] [--to SLOT]", "the blocks, as a node has them",
       &Shell::RunChain},
      {"member",
       "member list [--toml], member add N [--learner], or member "
       "promote|update|remove|replace|lead N",
       "shows or changes the members; with --no-wait, add, promote and replace do not wait for N",
       &Shell::RunMember},
      {"retain", "retain [all | compacted | PERIOD [CLUSTER_NAME]] [--drop-hashes]",
       "shows or sets which blocks the cluster keeps; the name confirms that older blocks are "
       "deleted",
       &Shell::RunRetain},
      {"prune", "prune CLUSTER_NAME", "deletes all blocks up to now; the present keys stay",
       &Shell::RunPrune},
      {"fault",
       "fault failLink A B, fault fixLink A B, fault failProcess N, fault partition N..., fault "
       "heal, or another fault with its node, as in fault pause 2",
       "injects a fault, if the cluster file allows it; `cairn help fault` lists the faults",
       &Shell::RunFault},
      {"failLink", "failLink(A, B)", "cuts the link between two nodes", &Shell::RunFailLink},
      {"fixLink", "fixLink(A, B)", "restores the link", &Shell::RunFixLink},
      {"failProcess", "failProcess(N)", "kills the process of a node", &Shell::RunFailProcess},
      {"reconnect", "reconnect N", "talks to node N first from now on", &Shell::RunReconnect},
      {"verify", "cairn verify DIR, typed outside this console", "checks a stopped directory",
       &Shell::RunVerify},
      {"help", "help", "this list", &Shell::RunHelp},
      {"?", "?", "this list", &Shell::RunHelp},
      {"e", "e", "exits", &Shell::RunExit},
      {"exit", "exit", "exits", &Shell::RunExit},
      {"quit", "quit", "exits", &Shell::RunExit},
  };
  return commands;
}

std::vector<std::string> Shell::CommandNames() {
  std::vector<std::string> names;
  for (const Command& command : Commands()) {
    const std::string name = command.name;
    const bool call = std::string(command.form).find(name + "(") == 0;
    names.push_back(call ? name + "(" : name);
  }
  return names;
}

Shell::Reply Shell::Wrong(const std::string& op, std::string message) {
  Reply reply;
  reply.asked.op = op;
  reply.result = client::ResultOf(Status::Usage(std::move(message)));
  return reply;
}

Shell::Reply Shell::WrongForm(const std::string& op) {
  for (const Command& command : Commands()) {
    if (terminal::SameWord(op, command.name)) {
      return Wrong(op, std::string("write ") + command.form +
                           "; put text with commas, spaces or quotes between quotes");
    }
  }
  return Wrong(op, "help lists the commands");
}

Shell::Reply Shell::RunOperation(const Arguments& arguments) {
  if (!arguments.empty()) {
    const Arguments rest(arguments.begin() + 1, arguments.end());
    if (terminal::SameWord(arguments[0], "put") && rest.size() == 2) {
      return RunPut(rest);
    }
    if (terminal::SameWord(arguments[0], "get") && rest.size() == 1) {
      return RunGet(rest);
    }
    if (terminal::SameWord(arguments[0], "scan")) {
      return RunScan(rest);
    }
    if (terminal::SameWord(arguments[0], "del") && rest.size() == 1) {
      return RunDel(rest);
    }
    if (terminal::SameWord(arguments[0], "cas") && rest.size() == 3) {
      return RunCas(rest);
    }
    if (terminal::SameWord(arguments[0], "history") && rest.size() == 1) {
      return RunHistory(rest);
    }
  }
  return WrongForm("Operation");
}

Shell::Reply Shell::RunPut(const Arguments& arguments) {
  if (arguments.size() != 2) {
    return WrongForm("put");
  }
  Reply reply;
  reply.asked = {"put", arguments[0], arguments[1]};
  reply.result = client_->Put(arguments[0], arguments[1]);
  reply.text = reply.result.ok() ? OkText(reply.result) + "\n" : "";
  return reply;
}

Shell::Reply Shell::RunGet(const Arguments& arguments) {
  LineOptions options;
  if (arguments.empty() || !ReadOptions(arguments, 1, &options) || options.from || options.to ||
      options.stale != (options.node != 0)) {
    return WrongForm("get");
  }
  Reply reply;
  reply.asked = {"get", arguments[0], std::nullopt};
  reply.result =
      options.stale ? client_->GetStale(options.node, arguments[0]) : client_->Get(arguments[0]);
  if (reply.result.ok()) {
    reply.asked.value = reply.result.value;
    reply.text = ShownValue(to_terminal_, reply.result.value) + "\n";
  }
  return reply;
}

Shell::Reply Shell::RunScan(const Arguments& arguments) {
  if (arguments.size() > 1) {
    return WrongForm("scan");
  }
  const std::string prefix = arguments.empty() ? "" : arguments[0];
  Reply reply;
  reply.asked.op = "scan";
  text::Json entries = text::Json::array();
  const Status status = client_->Range({.from = prefix, .to = api::EndOfPrefix(prefix)}, 0,
                                       [&](const api::Entry& entry) {
                                         if (json_) {
                                           entries.push_back(json::EntryJson(entry, true));
                                         } else {
                                           print_(EntryText(entry, true));
                                         }
                                       });
  reply.result = client::ResultOf(status);
  reply.more["entries"] = std::move(entries);
  return reply;
}

Shell::Reply Shell::RunDel(const Arguments& arguments) {
  if (arguments.size() != 1) {
    return WrongForm("del");
  }
  Reply reply;
  reply.asked = {"del", arguments[0], std::nullopt};
  reply.result = client_->Del(arguments[0]);
  reply.text = reply.result.ok() ? OkText(reply.result) + "\n" : "";
  return reply;
}

Shell::Reply Shell::RunCas(const Arguments& arguments) {
  if (arguments.size() != 3) {
    return WrongForm("cas");
  }
  const std::string& key = arguments[0];
  Reply reply;
  reply.asked = {"cas", key, arguments[2]};
  reply.result =
      client_->Do({Op::kTxn,
                   {},
                   api::EncodeTransaction({.compares = {api::ValueIs(key, arguments[1])},
                                           .then = {api::TxnPut{.key = key, .value = arguments[2]}},
                                           .otherwise = {api::TxnGet{.keys = {key, {}}}}})});
  const Result<api::TxnResult> returned = api::DecodeResult(reply.result.value);
  if (reply.result.code == Code::kConditionFailed && returned.ok()) {
    reply.result.message = "nothing was changed: " + CurrentText(key, returned->parts.at(0));
  }
  reply.text = reply.result.ok() ? OkText(reply.result) + "\n" : "";
  return reply;
}

Shell::Reply Shell::RunHistory(const Arguments& arguments) {
  if (arguments.size() != 1) {
    return WrongForm("history");
  }
  Reply reply;
  reply.asked = {"history", arguments[0], std::nullopt};
  text::Json versions = text::Json::array();
  reply.result = client_->History(arguments[0], 0, [&](const api::Entry& version) {
    const std::string author = config::AuthorText(client_->cluster(), version.author);
    if (json_) {
      versions.push_back(ChangeJson(version, author));
    } else {
      print_(VersionText(version, author));
    }
  });
  reply.more["versions"] = std::move(versions);
  return reply;
}

Shell::Reply Shell::RunStatus(const Arguments& arguments) {
  if (!arguments.empty()) {
    return WrongForm("status");
  }
  const client::Survey survey = client::SurveyNodes(*client_);
  const Summary summary = Summarize(survey.members);
  Reply reply;
  reply.asked.op = "status";
  reply.result = client::ResultOf(summary.problem);
  reply.result.leader = summary.leader;
  reply.text = StatusText(survey.members, summary, survey.others);
  reply.more = StatusJson(survey.members, summary, survey.others);
  return reply;
}

Shell::Reply Shell::RunChain(const Arguments& arguments) {
  LineOptions options;
  if (!ReadOptions(arguments, 0, &options) || options.stale) {
    return WrongForm("chain");
  }
  Reply reply;
  reply.asked.op = "chain";
  text::Json blocks = text::Json::array();
  const Status status = client::ReadChain(
      *client_, options.node, options.from, options.to, [&](const Block& block, Slot /*decided*/) {
        if (json_) {
          blocks.push_back(BlockJson(block, client_->cluster()));
        } else {
          print_(BlockText(block, client_->cluster()));
        }
      });
  reply.result = client::ResultOf(status);
  reply.more["blocks"] = std::move(blocks);
  return reply;
}

Shell::Reply Shell::RunMember(const Arguments& arguments) {
  Arguments rest = arguments;
  const bool as_file = std::erase(rest, "--toml") > 0;
  const bool learner = std::erase(rest, "--learner") > 0;
  const bool no_wait = std::erase(rest, "--no-wait") > 0;
  const std::string name = rest.empty() ? "" : text::Lower(rest.front());
  const std::optional<std::uint64_t> node = terminal::ParseNumber(
      rest.size() == 2 ? rest.back() : "", std::numeric_limits<NodeId>::max());
  const auto change =
      std::ranges::find_if(kMemberVerbs, [&](const MemberVerb& verb) { return name == verb.name; });
  const bool changes = change != kMemberVerbs.end() && node;
  if ((as_file && name != "list") || (learner && name != "add") ||
      (no_wait && !(changes && change->awaits_node))) {
    return WrongForm("member");
  }
  OrderOutcome done;
  if (changes) {
    done = OrderMemberChange(
        client_, *change, {*node, learner, no_wait},
        [this](const std::string& step) { note_(step + "\n"); }, nullptr);
  } else if (name == "lead" && node) {
    done = OrderLead(client_, static_cast<NodeId>(*node));
  } else if (name == "list" && rest.size() == 1) {
    done = OrderMemberList(client_, as_file);
  } else {
    return WrongForm("member");
  }
  return {.asked = {"member " + name, {}, {}},
          .result = done.result,
          .text = done.text,
          .more = done.more};
}

Shell::Reply Shell::RunRetain(const Arguments& arguments) {
  Arguments words = arguments;
  const bool drop_hashes = std::erase(words, "--drop-hashes") > 0;
  if (words.size() > 2 || (words.size() == 2 && words.back() != client_->cluster().name)) {
    return WrongForm("retain");
  }
  const auto note = [this](const std::string& text) { note_(text + "\n"); };
  const AskForName ask = [&note](const std::string& blocks) {
    note("this deletes all blocks " + blocks + "; add the cluster's name to confirm");
    return std::string();
  };
  const OrderOutcome done =
      OrderRetain(client_, words.empty() ? std::nullopt : std::optional(words.front()), drop_hashes,
                  words.size() == 2 ? nullptr : ask, note);
  return {.asked = {"retain", {}, {}}, .result = done.result, .text = done.text, .more = done.more};
}

Shell::Reply Shell::RunPrune(const Arguments& arguments) {
  if (arguments.size() != 1) {
    return WrongForm("prune");
  }
  const OrderOutcome done = OrderPrune(client_, arguments.front(), true,
                                       [this](const std::string& step) { note_(step + "\n"); });
  return {.asked = {"prune", {}, {}},
          .result = done.result,
          .text = done.text,
          .more = done.more,
          .is_partial = done.is_partial};
}

Shell::Reply Shell::RunReconnect(const Arguments& arguments) {
  const Result<std::vector<NodeId>> ids = terminal::ParseNodeIds(arguments);
  if (!ids.ok() || ids->size() != 1) {
    return WrongForm("reconnect");
  }
  Reply reply;
  reply.asked.op = "reconnect";
  const Status known = client_->FindNode(ids.value()[0]);
  reply.result = client::ResultOf(known.ok() ? client_->Reconnect(ids.value()[0]) : known);
  if (reply.result.ok()) {
    reply.text = "connected to node " + std::to_string(ids.value()[0]) + "\n";
  }
  return reply;
}

Shell::Reply Shell::RunVerify(const Arguments& /*arguments*/) {
  return Wrong("verify",
               "verify is not available in the console; exit with e, and run cairn verify DIR, or "
               "cairn verify --cluster");
}

Shell::Reply Shell::RunHelp(const Arguments& /*arguments*/) {
  Reply reply;
  reply.asked.op = "help";
  for (const Command& command : Commands()) {
    reply.text += std::string(command.form) + "\n    " + command.what + "\n";
  }
  reply.text +=
      "Commands are not case-sensitive. Quotes (\" or ') allow commas, "
      "spaces and \\\" \\n \\xNN. A line that begins with # is a comment.\n";
  reply.more["message"] = reply.text;
  return reply;
}

Shell::Reply Shell::RunExit(const Arguments& /*arguments*/) {
  Reply reply;
  reply.asked.op = "e";
  reply.leave = true;
  return reply;
}

Shell::Reply Shell::RunFault(const Arguments& arguments) {
  if (!arguments.empty()) {
    const Arguments rest(arguments.begin() + 1, arguments.end());
    if (terminal::SameWord(arguments[0], "failLink")) {
      return RunFailLink(rest);
    }
    if (terminal::SameWord(arguments[0], "fixLink")) {
      return RunFixLink(rest);
    }
    if (terminal::SameWord(arguments[0], "failProcess")) {
      return RunFailProcess(rest);
    }
    if (terminal::SameWord(arguments[0], "partition")) {
      const Result<std::vector<NodeId>> side = terminal::ParseNodeIds(rest);
      return FaultReply("partition",
                        side.ok() ? client::Partition(*client_, side.value()) : side.status());
    }
    if (terminal::SameWord(arguments[0], "heal") && rest.empty()) {
      return FaultReply("heal", client::Heal(*client_));
    }
    if (const StopVerb* verb = FindStop(arguments[0])) {
      return RunStop(*verb, rest);
    }
  }
  return WrongForm("fault");
}

Shell::Reply Shell::RunStop(const StopVerb& verb, const Arguments& arguments) {
  const Result<std::vector<NodeId>> node =
      terminal::ParseNodeIds(arguments.empty() ? arguments : Arguments{arguments.front()});
  if (!node.ok() || node->size() != 1) {
    return Wrong("fault", std::string("write fault ") + verb.name + " N " + verb.arguments +
                              ", where N is the node");
  }
  const Result<api::FaultCall> call =
      ParseStop(verb, Arguments(arguments.begin() + 1, arguments.end()));
  return FaultReply(verb.name, call.ok() ? client::Command(*client_, node->front(), call.value())
                                         : call.status());
}

Shell::Reply Shell::FaultReply(const char* op, const Result<std::string>& done) {
  Reply reply;
  reply.asked.op = op;
  reply.result = client::ResultOf(done.status());
  if (done.ok()) {
    reply.text = done.value() + "\n";
    reply.more["message"] = done.value();
  }
  return reply;
}

Shell::Reply Shell::RunFailLink(const Arguments& arguments) {
  return ChangeLink("failLink", api::FaultCall::Kind::kFailLink, arguments);
}

Shell::Reply Shell::RunFixLink(const Arguments& arguments) {
  return ChangeLink("fixLink", api::FaultCall::Kind::kFixLink, arguments);
}

Shell::Reply Shell::ChangeLink(const char* op, api::FaultCall::Kind kind,
                               const Arguments& arguments) {
  const Result<std::vector<NodeId>> ids = terminal::ParseNodeIds(arguments);
  if (!ids.ok() || ids->size() != 2) {
    return WrongForm(op);
  }
  return FaultReply(op, client::FaultLink(*client_, kind, ids.value()[0], ids.value()[1]));
}

Shell::Reply Shell::RunFailProcess(const Arguments& arguments) {
  const Result<std::vector<NodeId>> ids = terminal::ParseNodeIds(arguments);
  if (!ids.ok() || ids->size() != 1) {
    return WrongForm("failProcess");
  }
  return FaultReply("failProcess", client::FailProcess(*client_, ids.value()[0]));
}

Shell::Shell(client::Client* client, bool json, Print print, Print note, bool to_terminal)
    : client_(client),
      json_(json),
      print_(std::move(print)),
      note_(std::move(note)),
      to_terminal_(to_terminal) {}

bool Shell::Execute(const std::string& line, std::size_t number) {
  if (!json_ && text::Trim(line).empty()) {
    return true;
  }
  Reply reply = Answer({line, number});
  if (!reply.result.ok()) {
    exit_code_ = reply.is_partial ? kExitApplied : ExitCode(reply.result.code);
  }
  if (json_) {
    text::Json json = OperationJson(reply.asked, reply.result, true);
    for (auto& [name, value] : reply.more.items()) {
      json[name] = value;
    }
    print_(text::Dump(json) + "\n");
  } else {
    std::string text = std::move(reply.text);
    if (text.empty() && !reply.result.ok()) {
      text = std::string(CodeName(reply.result.code)) + ": " + reply.result.message + "\n";
    }
    print_(text);
    if (reply.result.node != 0) {
      note_("node " + std::to_string(reply.result.node) + " answered\n");
    }
  }
  return !reply.leave;
}

Shell::Reply Shell::Answer(const text::Line& line) {
  if (text::IsComment(line.text)) {
    Reply reply;
    reply.asked.op = "comment";
    return reply;
  }
  std::size_t at = 0;
  const Result<terminal::CommandLine> parsed = terminal::ParseCommandLine(line.text, &at);
  if (!parsed.ok()) {
    return Wrong("", text::Mistake(line, at, parsed.status().message()));
  }
  if (parsed->word.empty()) {
    return Wrong("", "the line is empty; help lists the commands");
  }
  Reply reply = Dispatch(parsed.value());
  if (reply.result.code == Code::kUsage && line.number != 0) {
    reply.result.message = text::Mistake(line, line.text.find(parsed->word), reply.result.message);
  }
  return reply;
}

Shell::Reply Shell::Dispatch(const terminal::CommandLine& line) {
  std::vector<std::string> names;
  for (const Command& command : Commands()) {
    if (line.Is(command.name)) {
      return (this->*command.run)(line.arguments);
    }
    names.emplace_back(command.name);
  }
  for (const auto& [word, instead] : kServerWords) {
    if (line.Is(word)) {
      return Wrong(line.word, line.word + " is a command of a server's console; here, " + instead);
    }
  }
  return Wrong(line.word, "there is no command " + text::QuoteUnlessSecret(line.word) + "; " +
                              text::DidYouMean(line.word, names) + "help lists the commands");
}

bool RunShell(Shell* shell, terminal::LineEditor* editor) {
  while (const std::optional<std::string> line = editor->Next()) {
    if (!shell->Execute(*line, editor->line_number())) {
      return true;
    }
  }
  return false;
}

}  // namespace cairn::cli

#include "cli/shell/shell.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <ostream>
#include <sstream>
#include <string_view>
#include <utility>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/text/input_error.h"
#include "base/text/nearest.h"
#include "base/text/number.h"
#include "base/text/text.h"
#include "cli/common/command.h"
#include "cli/common/help_command.h"
#include "cli/common/parser.h"
#include "cli/data/key_handlers.h"
#include "cli/render/entry_text.h"
#include "cli/render/transaction_text.h"
#include "cli/shell/client_commands.h"
#include "cli/terminal/line_editor.h"

namespace cairn::cli {
namespace {

struct ConsoleCommand {
  std::string_view name;
  std::string_view usage;
  std::string_view description;
  const char* list = nullptr;  ///< The JSON array that collects the command's data lines.
};

constexpr ConsoleCommand kConsoleCommands[] = {
    {"Operation", "Operation(put, key, value), Operation(get, key) or Operation(del, key)",
     "the same as put, get and del; cas, scan and history work, too"},
    {"reconnect", "reconnect N", "asks node N first from now on"},
    {"e", "e", "exits, as do exit and quit"},
    {"help", "help [COMMAND]", "this list, or the options of a command; ? is the same"},
    {"failLink", "failLink(A, B)", "cuts the link between two nodes"},
    {"fixLink", "fixLink(A, B)", "restores the link"},
    {"failProcess", "failProcess(N)", "kills the process of a node"},
    {"put", "put KEY VALUE [OPTIONS]", "writes the value"},
    {"get", "get KEY [OPTIONS]", "reads the value", "entries"},
    {"scan", "scan [PREFIX]", "the keys that begin with PREFIX, and their values", "entries"},
    {"del", "del KEY [OPTIONS]", "deletes the key"},
    {"cas", "cas KEY OLD NEW", "writes NEW if the key has the value OLD"},
    {"history", "history KEY [OPTIONS]", "the versions of the key, newest first", "versions"},
    {"status", "status", "the state of the nodes, and the leader"},
    {"chain", "chain [OPTIONS]", "the blocks, as a node has them", "blocks"},
    {"member", "member COMMAND", "shows or changes the members"},
    {"retain", "retain [POLICY [CLUSTER_NAME]]", "shows or sets which blocks the cluster keeps"},
    {"prune", "prune CLUSTER_NAME", "deletes all blocks up to now; the present keys stay"},
    {"fault", "fault COMMAND", "injects a fault, if the cluster file allows it"},
};

/// Commands of a server's console that people try here, and what to use instead.
constexpr std::pair<std::string_view, std::string_view> kServerCommands[] = {
    {"printBlockchain", "chain prints the blocks"},
    {"pb", "chain prints the blocks"},
    {"printKVStore", "scan prints all keys and their values"},
    {"pkv", "scan prints all keys and their values"},
    {"printQueue", "there is no queue: each operation finishes before the next one starts"},
    {"pq", "there is no queue: each operation finishes before the next one starts"},
    {"state", "status shows the state of all nodes"},
    {"crash", "failProcess(N) kills the process of node N"}};

/// Ignores case. Returns null if there is no such command.
const ConsoleCommand* FindConsoleCommand(std::string_view word) {
  const bool exits =
      terminal::EqualsIgnoreCase(word, "exit") || terminal::EqualsIgnoreCase(word, "quit");
  const std::string_view name = exits ? "e" : word == "?" ? "help" : word;
  const auto* const found = std::ranges::find_if(kConsoleCommands, [name](const auto& each) {
    return terminal::EqualsIgnoreCase(name, each.name);
  });
  return found == std::end(kConsoleCommands) ? nullptr : found;
}

std::string ConsoleUsageHint(const std::string& name) {
  return "write " + std::string(FindConsoleCommand(name)->usage) +
         "; put text with commas, spaces or quotes between quotes";
}

std::string NoSuchConsoleCommand(const terminal::CommandLine& line) {
  for (const auto& [word, instead] : kServerCommands) {
    if (line.Is(word)) {
      return line.name + " is a command of a server's console; here, " + std::string(instead);
    }
  }
  std::vector<std::string> names;
  for (const ConsoleCommand& command : kConsoleCommands) {
    names.emplace_back(command.name);
  }
  return "there is no command " + text::QuoteUnlessSecret(line.name) + " in this console; " +
         text::DidYouMean(line.name, names) + "help lists the commands";
}

std::string ConsoleHelp() {
  std::string help;
  for (const ConsoleCommand& command : kConsoleCommands) {
    help.append(command.usage).append("\n    ").append(command.description).append("\n");
  }
  return help +
         "Commands are not case-sensitive. Quotes (\" or ') allow commas, spaces and \\\" \\n "
         "\\xNN. A line that begins with # is a comment.\n";
}

/// Returns true for an operation without options. Its arguments are data even with a leading dash.
bool IsPlainOperation(std::string_view name, std::size_t arguments) {
  constexpr std::pair<std::string_view, std::size_t> kForms[] = {
      {"put", 2}, {"get", 1}, {"del", 1}, {"cas", 3}, {"history", 1}, {"scan", 0}, {"scan", 1}};
  return std::ranges::count(kForms, std::pair(name, arguments)) > 0;
}

/// Returns N for `get KEY --stale --node N` with the options in any order, and 0 for other lines.
NodeId ParseStaleGetNode(std::string_view name, const std::vector<std::string>& arguments) {
  if (name != "get" || arguments.size() != 4) {
    return 0;
  }
  const std::size_t node = arguments[1] == "--stale" ? 2 : 1;
  return arguments[node] == "--node" && arguments[node == 2 ? 1 : 3] == "--stale"
             ? static_cast<NodeId>(text::ParseNumber(arguments[node + 1], kMaxNodes).value_or(0))
             : 0;
}

/// A stream that passes its text to a callback as soon as a line is complete.
class LineStream : private std::stringbuf, public std::ostream {
 public:
  explicit LineStream(Shell::PrintCallback print) : std::ostream(this), print_(std::move(print)) {
    setf(std::ios::unitbuf);
  }
  /// Terminates a last line that has no newline, as `get --raw` prints it.
  void EndLine() { *this << (view().empty() ? "" : "\n"); }

 private:
  int sync() override {
    if (view().ends_with('\n')) {
      print_(str());
      str("");
    }
    return 0;
  }

  Shell::PrintCallback print_;
};

/// Merges a command's output into the reply's JSON. Data lines go into the array `list`, if set.
void MergeJsonOutput(const std::string& output, const char* list, text::Json* object) {
  const text::Json line = text::Json::parse(output, nullptr, /*allow_exceptions=*/false);
  if (!line.is_object()) {
    (*object)["message"] = object->value("message", "") + output;
  } else if (list != nullptr && !line.contains("ok")) {
    (*object)[list].push_back(line);
  } else {
    object->update(line);
  }
}

int RunClientShell(const Context& context, client::Client* client, NodeId node) {
  const Streams& streams = context.streams;
  terminal::LineEditor editor("client " + std::to_string(node) + "> ", Shell::CommandNames());
  const auto print = [&streams](const std::string& text) {
    *streams.out << text;
    streams.out->flush();
  };
  Shell shell(
      client, context.global->json, print,
      [&streams](const std::string& note) { *streams.err << note << std::flush; },
      streams.to_terminal);
  if (editor.interactive()) {
    const Status status = client->Reconnect(node);
    *streams.err << (status.ok() ? "connected to node " + std::to_string(node) : status.message())
                 << "; type help for the commands, or e to exit\n";
  }
  std::optional<std::string> line = editor.Next();
  while (line && shell.Execute(*line, editor.line_number())) {
    line = editor.Next();
  }
  if (!editor.error().ok()) {
    return ReportError(streams, context.global->json, "client",
                       Status(editor.error().code(),
                              "can't read the commands from standard input: " +
                                  editor.error().message() + "; the earlier lines were executed"));
  }
  if (editor.interactive()) {
    *streams.err << (line ? "goodbye\n" : "\ngoodbye\n");
    return 0;
  }
  const int written = FinishOutput(streams, Code::kOk);
  return written != 0 ? written : shell.exit_code();
}

}  // namespace

std::vector<std::string> Shell::CommandNames() {
  std::vector<std::string> names = {"exit", "quit"};
  for (const ConsoleCommand& command : kConsoleCommands) {
    const std::string name(command.name);
    names.push_back(command.usage.starts_with(name + "(") ? name + "(" : name);
  }
  return names;
}

Shell::Shell(client::Client* client, bool json, PrintCallback print, PrintCallback note,
             bool to_terminal)
    : client_(client),
      json_(json),
      print_(std::move(print)),
      note_(std::move(note)),
      to_terminal_(to_terminal) {}

bool Shell::Execute(const std::string& line, std::size_t number) {
  if (!json_ && text::Trim(line).empty()) {
    return true;
  }
  Reply reply = HandleLine({line, number});
  if (reply.exit_code != 0 || !reply.result.ok()) {
    exit_code_ = reply.exit_code != 0 ? reply.exit_code : ExitCode(reply.result.code);
  }
  if (reply.result.code == Code::kUnknownOutcome ||
      reply.exit_code == ExitCode(Code::kUnknownOutcome)) {
    // Closing tells the nodes that nobody awaits the reply, so their traces show no
    // acknowledgement.
    for (const config::NodeAddress& node : client_->nodes()) {
      client_->link(node.id).Close();
    }
  }
  if (json_) {
    text::Json json = OperationJson(reply.request, reply.result, true);
    json.update(reply.extra_json);
    print_(text::Dump(json) + "\n");
  } else {
    print_(reply.result.ok()
               ? reply.text
               : std::string(CodeName(reply.result.code)) + ": " + reply.result.message + "\n");
    if (reply.result.node != 0) {
      note_("node " + std::to_string(reply.result.node) + " answered\n");
    }
  }
  return !reply.should_exit;
}

Shell::Reply Shell::UsageErrorReply(const std::string& op, std::string message) {
  return {.request = {op, {}, {}},
          .result = client::ToOperationResult(Status::Usage(std::move(message)))};
}

Shell::Reply Shell::HandleLine(const text::Line& line) {
  if (text::IsComment(line.text)) {
    return {.request = {"comment", {}, {}}};
  }
  std::size_t offset = 0;
  const Result<terminal::CommandLine> parsed = terminal::ParseCommandLine(line.text, &offset);
  if (!parsed.ok()) {
    return UsageErrorReply("", text::FormatLineError(line, offset, parsed.status().message()));
  }
  if (parsed->name.empty()) {
    return UsageErrorReply("", "the line is empty; help lists the commands");
  }
  const ConsoleCommand* const command = FindConsoleCommand(parsed->name);
  Reply reply = command == nullptr
                    ? UsageErrorReply(parsed->name, NoSuchConsoleCommand(parsed.value()))
                    : Dispatch(std::string(command->name), parsed->arguments);
  offset = line.text.find(parsed->name);
  if (line.number != 0 && reply.result.code == Code::kUsage) {
    reply.result.message = text::FormatLineError(line, offset, reply.result.message);
  } else if (line.number != 0 && reply.exit_code == ExitCode(Code::kUsage)) {
    reply.text = text::FormatLineError(line, offset, "this line was refused") + "\n";
  }
  return reply;
}

Shell::Reply Shell::Dispatch(const std::string& name, const Arguments& arguments) {
  if (name == "Operation") {
    const std::string operation = arguments.empty() ? "" : text::Lower(arguments.front());
    return IsPlainOperation(operation, arguments.size() - 1)
               ? RunOperation(operation, {arguments.begin() + 1, arguments.end()})
               : UsageErrorReply(name, ConsoleUsageHint(name));
  }
  if (IsPlainOperation(name, arguments.size())) {
    return RunOperation(name, arguments);
  }
  if (const NodeId node = ParseStaleGetNode(name, arguments); node != 0) {
    return RunOperation(name, arguments, node);
  }
  if (name == "scan") {
    return UsageErrorReply(name, ConsoleUsageHint(name));
  }
  if (name == "reconnect" || name == "failLink" || name == "fixLink" || name == "failProcess") {
    return RunOnNodes(name, arguments);
  }
  if (name == "e") {
    return {.request = {name, {}, {}}, .should_exit = true};
  }
  if (name == "help" && arguments.empty()) {
    return {.request = {name, {}, {}},
            .text = ConsoleHelp(),
            .extra_json = {{"message", ConsoleHelp()}}};
  }
  Arguments args = arguments;
  args.insert(args.begin(), name);
  return RunCommandLine(name, std::move(args));
}

// Bypasses the parser: scripts pipe thousands of these, and building a parser costs more than each.
Shell::Reply Shell::RunOperation(const std::string& name, const Arguments& arguments,
                                 NodeId stale_node) {
  const std::string key = arguments.empty() ? "" : arguments.front();
  if (name == "scan") {
    return RunCommand(name, [&key](const Invocation& command) {
      return RunRange(command, {.from = key, .to = api::EndOfPrefix(key)}, 0, /*descending=*/false);
    });
  }
  if (name == "history") {
    return RunCommand(name,
                      [&key](const Invocation& command) { return RunHistory(command, key, 0); });
  }
  Reply reply{.request = {name, key, {}}};
  if (name == "get") {
    reply.result = stale_node == 0 ? client_->Get(key) : client_->GetStale(stale_node, key);
    reply.request.value = reply.result.ok() ? std::optional(reply.result.value) : std::nullopt;
    reply.text = QuoteIfTerminal(to_terminal_, reply.result.value) + "\n";
    return reply;
  }
  if (name == api::NameOf(Op::kDel)) {
    reply.result = client_->Del(key);
  } else if (name == api::NameOf(Op::kPut)) {
    reply.request.value = arguments[1];
    reply.result = client_->Put(key, arguments[1]);
  } else {
    reply.request.value = arguments[2];
    const api::Transaction swap{.compares = {api::ValueIs(key, arguments[1])},
                                .then = {api::TxnPut{.key = key, .value = arguments[2]}},
                                .otherwise = {api::TxnGet{.keys = {key, {}}}}};
    reply.result = client_->Do({Op::kTxn, {}, api::EncodeTransaction(swap)});
    const Result<api::TxnResult> returned = api::DecodeResult(reply.result.value);
    if (reply.result.code == Code::kConditionFailed && returned.ok()) {
      reply.result.message = "nothing was changed: " + CurrentValueText(key, returned->parts.at(0));
    }
  }
  reply.text = "ok, decided at slot " + std::to_string(reply.result.slot) + "\n";
  return reply;
}

Shell::Reply Shell::RunOnNodes(const std::string& name, const Arguments& arguments) {
  const Result<std::vector<NodeId>> nodes = terminal::ParseNodeIds(arguments);
  if (!nodes.ok() || nodes->size() != (name.ends_with("Link") ? 2U : 1U)) {
    return UsageErrorReply(name, ConsoleUsageHint(name));
  }
  if (name != "reconnect") {
    return RunCommandLine(name, {"fault", name, CLI::detail::join(nodes.value())});
  }
  const Status found = client_->FindNode(nodes->front());
  return {
      .request = {name, {}, {}},
      .result = client::ToOperationResult(found.ok() ? client_->Reconnect(nodes->front()) : found),
      .text = "connected to node " + std::to_string(nodes->front()) + "\n"};
}

Shell::Reply Shell::RunCommandLine(const std::string& name, Arguments args) {
  if (json_ && name != "help") {
    args.insert(args.begin(), "--json");
  }
  return RunCommand(name, [&args](const Invocation& command) {
    CLI::App app;
    app.require_subcommand(1)->ignore_case();
    GlobalOptions global;
    int code = 0;
    AddClientCommands(&app, &global, &code, command.streams);
    AddHelp(&app, &code, command.streams);
    ParseAndRun(&app, args, command.streams, &code);
    return code;
  });
}

Shell::Reply Shell::RunCommand(const std::string& name,
                               const std::function<int(const Invocation&)>& run) {
  Reply reply{.request = {name, {}, {}}};
  const char* const list = FindConsoleCommand(name)->list;
  if (list != nullptr) {
    reply.extra_json[list] = text::Json::array();
  }
  const PrintCallback merge = [&](const std::string& output) {
    MergeJsonOutput(output, list, &reply.extra_json);
  };
  LineStream out(json_ ? merge : print_);
  LineStream err(json_ ? note_ : print_);
  const auto no_input = [](std::size_t) -> Result<std::string> {
    return Status::Usage("a console has no input for a command");
  };
  const Streams streams{.read = no_input,
                        .out = &out,
                        .err = &err,
                        .environment = nullptr,
                        .to_terminal = to_terminal_,
                        .console_client = client_};
  reply.exit_code = run({client_, streams, json_});
  if (reply.exit_code != 0 && reply.extra_json.value("ok", true)) {
    reply.extra_json.update({{"ok", false}, {"error", CodeName(Code::kOther)}});
  }
  out.EndLine();
  return reply;
}

void AddShell(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams) {
  auto context = std::make_shared<Context>(Context{global, exit_code, streams});
  auto node = std::make_shared<NodeId>(0);
  auto only = std::make_shared<bool>(false);
  CLI::App* command = app->add_subcommand(
      "client", "Open a console that reads commands from the terminal or a pipe");
  AddGlobalOptions(command, global);
  AddNode(command, "ID", node.get(), "the node to talk to first")->required();
  command->add_flag("--only", *only, "talk to no other node, even if this one fails");
  command->callback([context, node, only] {
    const Result<std::unique_ptr<client::Client>> client = OpenClient(*context, *node);
    if (client.ok() && *only) {
      client.value()->UseOnly(*node);
    }
    *context->exit_code = client.ok() ? RunClientShell(*context, client.value().get(), *node)
                                      : ReportError(context->streams, context->global->json,
                                                    "client", client.status());
  });
}

}  // namespace cairn::cli

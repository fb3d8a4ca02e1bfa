// The client console: from a line to its command, and from the reply to the output.

#include <array>
#include <utility>

#include "cli/shell/shell.h"
#include "text/mistake.h"
#include "text/nearest.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

/// Words of a server's console that people type here, and what to use instead.
constexpr std::array<std::pair<const char*, const char*>, 8> kServerWords = {
    {{"printBlockchain", "chain prints the blocks (as `cairn chain` does)"},
     {"pb", "chain prints the blocks (as `cairn chain` does)"},
     {"printKVStore", "scan prints all keys and their values"},
     {"pkv", "scan prints all keys and their values"},
     {"printQueue", "an operation that waits is one that has not been answered yet"},
     {"pq", "an operation that waits is one that has not been answered yet"},
     {"state", "status says how all nodes are"},
     {"crash", "failProcess(N) kills the process of node N"}}};

}  // namespace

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
  last_failure_ = reply.result.ok() ? last_failure_ : reply.result.code;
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
  return Wrong(line.word, "there is no command " + text::Quote(line.word) + "; " +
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

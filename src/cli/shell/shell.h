#pragma once
// The client's console, `cairn client ID`. It runs the operations on one key itself, and passes the other
// lines to the parser of the command line, so that they take the same options as in a shell.
//
// With --json, each line gets exactly one JSON object, even an empty line or a comment. Its fields are those of
// OperationJson and those of the command.

#include <functional>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "base/text/lines.h"
#include "cli/invocation.h"
#include "cli/render/render.h"
#include "cli/streams.h"
#include "cli/terminal/command_line.h"
#include "client/client.h"

namespace cairn::cli {

class Shell {
 public:
  using Print = std::function<void(const std::string& text)>;

  /// `print` gets complete answers with their newlines, and flushes. `note` gets additional
  /// remarks. The client is not owned. `to_terminal`: see ShownValue.
  Shell(client::Client* client, bool json, Print print, Print note, bool to_terminal = false);

  /// Executes one line. False if it was the command to leave. With a `number`, a mistake is shown
  /// with its line.
  bool Execute(const std::string& line, std::size_t number = 0);
  /// The exit code of the last command that failed; 0 if none did.
  [[nodiscard]] int exit_code() const { return exit_code_; }

  /// For completion with TAB.
  [[nodiscard]] static std::vector<std::string> CommandNames();

 private:
  /// A request and its result; `text` is for people, `more` for JSON.
  struct Reply {
    Asked asked = {};
    client::OperationResult result = {};
    std::string text = {};
    text::Json more = text::Json::object();
    int exit_code = 0;  ///< Of a line that RunCommand has run.
    bool leave = false;
  };
  using Arguments = std::vector<std::string>;

  static Reply Wrong(const std::string& op, std::string message);
  Reply Answer(const text::Line& line);
  Reply Dispatch(const std::string& name, const Arguments& arguments);
  Reply RunOperation(const std::string& name, const Arguments& arguments, NodeId stale_node = 0);
  Reply RunOnNodes(const std::string& name, const Arguments& arguments);
  /// Runs `cairn WORDS` with the console's client.
  Reply RunCommandLine(const std::string& name, Arguments words);
  /// Turns the output and the exit code of `run` into the console's reply.
  Reply RunCommand(const std::string& name, const std::function<int(const Invocation&)>& run);

  client::Client* client_;
  bool json_;
  Print print_;
  Print note_;
  bool to_terminal_;
  int exit_code_ = 0;
};

/// Adds `cairn client`. The pointers must stay valid until the parsing ends.
void AddShell(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams);

}  // namespace cairn::cli

#pragma once
// The client's console, `cairn client ID`. It runs simple operations itself, and passes other lines
// to the command-line parser, so that they take the same options as in a shell.
//
// With --json, each line gets exactly one JSON object, even an empty line or a comment. The object
// has the fields of OperationJson and those of the command.

#include <functional>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "base/text/lines.h"
#include "cli/common/invocation.h"
#include "cli/common/streams.h"
#include "cli/render/render.h"
#include "cli/terminal/command_line.h"
#include "client/client.h"

namespace cairn::cli {

class Shell {
 public:
  using PrintCallback = std::function<void(const std::string& text)>;

  /// `print` receives complete replies with their newlines, and must flush. `note` receives side
  /// remarks. `to_terminal` quotes values that have control characters. Does not own `client`.
  Shell(client::Client* client, bool json, PrintCallback print, PrintCallback note,
        bool to_terminal = false);

  /// Executes one line, and returns false if it was the exit command. If `number` is not 0, a usage
  /// error shows the line and this number.
  bool Execute(const std::string& line, std::size_t number = 0);
  /// Returns the exit code of the last command that failed, or 0.
  [[nodiscard]] int exit_code() const { return exit_code_; }

  /// Returns the names that TAB completes.
  [[nodiscard]] static std::vector<std::string> CommandNames();

 private:
  /// A request and its result. `text` is for people, and `extra_json` for --json.
  struct Reply {
    Asked request = {};
    client::OperationResult result = {};
    std::string text = {};
    text::Json extra_json = text::Json::object();
    int exit_code = 0;  ///< Set only by RunCommand.
    bool should_exit = false;
  };
  using Arguments = std::vector<std::string>;

  static Reply UsageErrorReply(const std::string& op, std::string message);
  Reply HandleLine(const text::Line& line);
  Reply Dispatch(const std::string& name, const Arguments& arguments);
  Reply RunOperation(const std::string& name, const Arguments& arguments, NodeId stale_node = 0);
  Reply RunOnNodes(const std::string& name, const Arguments& arguments);
  /// Runs `cairn ARGS` with the console's client.
  Reply RunCommandLine(const std::string& name, Arguments args);
  /// Turns the output and the exit code of `run` into the console's reply.
  Reply RunCommand(const std::string& name, const std::function<int(const Invocation&)>& run);

  client::Client* client_;
  bool json_;
  PrintCallback print_;
  PrintCallback note_;
  bool to_terminal_;
  int exit_code_ = 0;
};

/// Adds `cairn client`. The pointers must stay valid until parsing ends.
void AddShell(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams);

}  // namespace cairn::cli

#pragma once
// The client console, `cairn client ID`: each line gets one answer. If a line is invalid, the
// answer shows the right form, and the shell continues.
//
// With --json every line, even an empty or invalid one or a comment, is answered with exactly one
// JSON object on one line.
// Its fields are op key value ok error slot leader, and those of the command (status:
// quorum, nodes; chain: blocks; others: message).

#include <functional>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "base/text/lines.h"
#include "cli/render/render.h"
#include "cli/render/stop_words.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/line_editor.h"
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
    Asked asked;
    client::OperationResult result;
    std::string text;
    text::Json more = text::Json::object();
    bool leave = false;
    bool is_partial = false;  ///< As in OrderOutcome.
  };
  using Arguments = std::vector<std::string>;
  struct Command {
    const char* name;
    const char* form;
    const char* what;
    Reply (Shell::*run)(const Arguments& arguments);
  };
  static const std::vector<Command>& Commands();

  Reply Answer(const text::Line& line);
  Reply Dispatch(const terminal::CommandLine& line);
  static Reply Wrong(const std::string& op, std::string message);
  static Reply WrongForm(const std::string& op);

  Reply RunOperation(const Arguments& arguments);
  Reply RunPut(const Arguments& arguments);
  Reply RunGet(const Arguments& arguments);
  Reply RunScan(const Arguments& arguments);
  Reply RunDel(const Arguments& arguments);
  Reply RunCas(const Arguments& arguments);
  Reply RunHistory(const Arguments& arguments);
  Reply RunStatus(const Arguments& arguments);
  Reply RunChain(const Arguments& arguments);
  Reply RunMember(const Arguments& arguments);
  Reply RunRetain(const Arguments& arguments);
  Reply RunPrune(const Arguments& arguments);
  Reply RunFault(const Arguments& arguments);
  Reply RunFailLink(const Arguments& arguments);
  Reply RunFixLink(const Arguments& arguments);
  Reply RunFailProcess(const Arguments& arguments);
  Reply RunReconnect(const Arguments& arguments);
  Reply RunVerify(const Arguments& arguments);
  Reply RunHelp(const Arguments& arguments);
  Reply RunExit(const Arguments& arguments);
  Reply RunStop(const StopVerb& verb, const Arguments& arguments);
  static Reply FaultReply(const char* op, const Result<std::string>& done);
  Reply ChangeLink(const char* op, api::FaultCall::Kind kind, const Arguments& arguments);

  client::Client* client_;
  bool json_;
  Print print_;
  Print note_;
  bool to_terminal_;
  int exit_code_ = 0;
};

/// Reads lines until the input ends (returns false) or the user leaves (returns true).
bool RunShell(Shell* shell, terminal::LineEditor* editor);

}  // namespace cairn::cli

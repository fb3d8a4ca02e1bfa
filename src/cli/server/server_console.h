#pragma once
// Executes the commands of a server's console inside the node's event loop. The thread that reads
// the input is in server.cc.

#include <functional>
#include <string>
#include <vector>

#include "cli/render/fault_syntax.h"
#include "cli/server/console_channel.h"
#include "cli/terminal/command_line.h"
#include "node/node.h"

namespace cairn::cli {

class ServerConsole {
 public:
  /// `node` is not owned.
  explicit ServerConsole(node::Node* node) : node_(node) {}

  /// Executes a line and returns the first page of its reply.
  ConsolePage Execute(const std::string& line);
  /// Returns the next page of the reply. Requires: the last page had `more`.
  ConsolePage NextPage();

  /// Returns the names for tab completion.
  [[nodiscard]] static std::vector<std::string> CommandNames();

 private:
  using Arguments = std::vector<std::string>;
  struct CommandSpec {
    const char* name;
    const char* usage;
    const char* description;
    ConsolePage (ServerConsole::*run)(const Arguments& arguments);
  };
  static const std::vector<CommandSpec>& Commands();

  ConsolePage PrintBlockchain(const Arguments& arguments);
  ConsolePage PrintKvStore(const Arguments& arguments);
  ConsolePage PrintQueue(const Arguments& arguments);
  ConsolePage PrintStatus(const Arguments& arguments);
  ConsolePage FailLink(const Arguments& arguments);
  ConsolePage FixLink(const Arguments& arguments);
  ConsolePage FailProcess(const Arguments& arguments);
  ConsolePage Trace(const Arguments& arguments);
  ConsolePage Reconnect(const Arguments& arguments);
  ConsolePage PrintConnections(const Arguments& arguments);
  ConsolePage Quit(const Arguments& arguments);
  ConsolePage Help(const Arguments& arguments);
  [[nodiscard]] ConsolePage ClientCommandHint(const std::string& word) const;
  static ConsolePage UnknownCommand(const std::string& word);
  ConsolePage ChangeLink(bool cut, const Arguments& arguments);
  ConsolePage InjectFault(const FaultCommand& fault, const Arguments& arguments);
  ConsolePage BlocksPage();
  [[nodiscard]] ConsolePage BlocksFooter() const;
  ConsolePage EntriesPage();

  node::Node* node_;
  std::function<ConsolePage()> next_page_;
  Slot next_slot_ = 0;
  Slot last_slot_ = 0;
  std::string next_key_;
  std::size_t entries_ = 0;
  Revision first_revision_ = 0;  // the store's revision at the first page
};

}  // namespace cairn::cli

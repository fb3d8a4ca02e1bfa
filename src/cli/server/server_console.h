#pragma once
// Executes the commands of a server's console inside the node's event loop. The thread that reads
// the input is in server.cc.

#include <functional>
#include <string>
#include <vector>

#include "cli/render/stop_words.h"
#include "cli/server/console_channel.h"
#include "cli/terminal/command_line.h"
#include "node/node.h"

namespace cairn::cli {

class Console {
 public:
  /// `node` is not owned.
  explicit Console(node::Node* node) : node_(node) {}

  /// Executes a line and returns the first page of its reply.
  Page Execute(const std::string& line);
  /// Returns the next page of the reply. Requires: the last page had `more`.
  Page NextPage();

  /// Returns the names for tab completion.
  [[nodiscard]] static std::vector<std::string> CommandNames();

 private:
  using Arguments = std::vector<std::string>;
  struct Command {
    const char* name;
    const char* form;
    const char* what;
    Page (Console::*run)(const Arguments& arguments);
  };
  static const std::vector<Command>& Commands();

  Page PrintBlockchain(const Arguments& arguments);
  Page PrintKvStore(const Arguments& arguments);
  Page PrintQueue(const Arguments& arguments);
  Page PrintStatus(const Arguments& arguments);
  Page FailLink(const Arguments& arguments);
  Page FixLink(const Arguments& arguments);
  Page FailProcess(const Arguments& arguments);
  Page Trace(const Arguments& arguments);
  Page Reconnect(const Arguments& arguments);
  Page Connect(const Arguments& arguments);
  Page Leave(const Arguments& arguments);
  Page Help(const Arguments& arguments);
  [[nodiscard]] Page ForClients(const std::string& word) const;
  static Page Unknown(const std::string& word);
  Page ChangeLink(bool cut, const Arguments& arguments);
  Page Stop(const StopVerb& verb, const Arguments& arguments);
  Page BlocksPage();
  [[nodiscard]] Page BlocksEnd() const;
  Page EntriesPage();

  node::Node* node_;
  std::function<Page()> next_page_;
  Slot next_slot_ = 0;
  Slot last_slot_ = 0;
  std::string next_key_;
  std::size_t entries_ = 0;
  Revision first_revision_ = 0;  // the store's revision at the first page
};

}  // namespace cairn::cli

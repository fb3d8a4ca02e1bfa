#pragma once
// Helps to define a client command: registers it with the parser, adds its options, and opens the
// client that it uses.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/invocation.h"
#include "cli/common/option_rules.h"
#include "cli/common/streams.h"

namespace cairn::cli {

/// The state that the callbacks of all commands share.
struct Context {
  GlobalOptions* global;
  int* exit_code;
  Streams streams;
  NodeId node = 0;  ///< The node to ask first, if an option of the command sets it; 0 means any.
};

/// One key, or a range that begins at it; see AddRange.
struct KeyRangeArgs {
  std::string key;
  std::string end;
  bool prefix = false;
  bool from_key = false;

  [[nodiscard]] bool is_range() const { return prefix || from_key || !end.empty(); }
  /// Returns the exclusive end of the range; empty means no upper bound.
  [[nodiscard]] std::string range_end() const { return prefix ? api::EndOfPrefix(key) : end; }
  /// Returns range_end() for a range, and the successor of `key` for a single key.
  [[nodiscard]] std::string span_end() const {
    return is_range() ? range_end() : api::KeyAfter(key);
  }
};

/// Creates a client that asks `node` first (0 means any). Fails if the cluster file or the key
/// can't be loaded, or if the timeout or the node is invalid.
[[nodiscard]] Result<std::unique_ptr<client::Client>> OpenClient(const Context& context,
                                                                 NodeId node);
/// Returns the timeout of a command that waits for the cluster: that of the user, or else 30 s.
[[nodiscard]] Micros WaitTimeout(const GlobalOptions& global, const client::Client& client);
/// Adds a subcommand with the global options. Its callback opens a client and calls `run`.
CLI::App* AddCommand(CLI::App* app, const std::shared_ptr<Context>& context,
                     const std::string& name, const std::string& description,
                     const std::function<int(const Invocation&)>& run);
/// Also passes `args` to `run`, and keeps it alive for the options that fill it.
template <typename Args, typename Run>
CLI::App* AddCommand(CLI::App* app, const std::shared_ptr<Context>& context,
                     const std::string& name, const std::string& description,
                     const std::shared_ptr<Args>& args, Run run) {
  return AddCommand(app, context, name, description,
                    [args, run](const Invocation& command) { return run(command, *args); });
}
CLI::Option* AddNode(CLI::App* command, const char* name, NodeId* node, const char* description);
/// Adds an option or a positional argument that takes one or more nodes, as `1,2` or as `1 2`.
/// With `takes_all`, the word `all` gives no nodes.
CLI::Option* AddNodes(CLI::App* command, const char* name, std::vector<NodeId>* nodes,
                      const char* description, bool takes_all = false);
/// Rejects a lease's TTL unless it is a whole number of seconds, from 1 s to 365 days.
[[nodiscard]] CLI::Validator LeaseSeconds();
/// Adds an option that takes a revision.
CLI::Option* AddRevisionOption(CLI::App* command, std::optional<Revision>* revision,
                               const char* name, const char* description);
/// Adds a key or value that is taken exactly as typed; the parser's conversion would change some.
CLI::Option* AddBytes(CLI::App* command, const char* name, std::string* bytes,
                      const char* description);
/// Adds the options that turn one key into a range.
void AddRange(CLI::App* command, KeyRangeArgs* args);

}  // namespace cairn::cli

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

#include "cli/data/transaction_handlers.h"
#include "cli/option_rules.h"
#include "cli/proofs/proof_file.h"
#include "cli/streams.h"

namespace cairn::cli {

/// The state that the callbacks of all commands share.
struct Context {
  GlobalOptions* global;
  int* exit_code;
  Streams streams;
};

/// The parsed arguments of a command. Each command uses only some of the fields.
struct CommandArgs {
  std::string key;
  std::string value;
  NodeId node = 0;  // The node to ask first; 0 means any.
  NodeId target_node = 0;
  Slot from = 0;  // --from of history, or --at-least of head.
  std::optional<Slot> from_slot;
  std::optional<Slot> to_slot;
  bool raw = false;
  bool stale = false;
  // Ranges of keys.
  bool prefix = false;
  bool from_key = false;
  bool all = false;  // Confirms that del may delete all keys.
  bool descending = false;
  std::string end;
  api::RangeCall range;
  // Changes of one key.
  std::string old;  // The value that cas expects, or --after of backup.
  Condition condition;
  bool previous = false;
  std::string lease;
  std::uint32_t ttl = 0;       // Seconds; 0 means no new lease.
  std::optional<Revision> at;  // The revision that AddRevisionOption sets.
  // Proofs.
  std::string receipt_file;    // The file for the receipt.
  std::string receipt_target;  // SLOT, SLOT:INDEX or "refresh".
  std::string file;
  std::string archive;
  bool hash_only = false;
  bool no_outcome = false;
  bool whole_request = false;
  std::optional<std::uint64_t> since_size;  // --since: the size of an older head, in blocks.
  TrustArgs trust;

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
/// Adds a subcommand with the global options. Its callback calls `run` with a client and `args`.
CLI::App* AddCommand(CLI::App* app, const std::shared_ptr<Context>& context,
                     const std::string& name, const std::string& description,
                     const std::shared_ptr<CommandArgs>& args,
                     const std::function<int(const Invocation&, const CommandArgs&)>& run);
CLI::Option* AddNode(CLI::App* command, const char* name, NodeId* node, const char* description);
/// Adds an option or a positional argument that takes one or more nodes, as `1,2` or as `1 2`.
/// With `takes_all`, the word `all` gives no nodes.
CLI::Option* AddNodes(CLI::App* command, const char* name, std::vector<NodeId>* nodes,
                      const char* description, bool takes_all = false);
/// Rejects a lease's TTL unless it is a whole number of seconds, from 1 s to 365 days.
[[nodiscard]] CLI::Validator LeaseSeconds();
/// Adds an option that takes a revision and stores it in `args->at`.
CLI::Option* AddRevisionOption(CLI::App* command, const std::shared_ptr<CommandArgs>& args,
                               const char* name, const char* description);
/// Adds --after (the proof file that an audit continues) and --accept-unlinked. Returns the former.
CLI::Option* AddAuditOptions(CLI::App* command, TrustArgs* args);
/// Adds a key or value that is taken exactly as typed; the parser's conversion would change some.
CLI::Option* AddBytes(CLI::App* command, const char* name, std::string* bytes,
                      const char* description);
/// Adds the options that turn one key into a range.
void AddRange(CLI::App* command, const std::shared_ptr<CommandArgs>& args);

}  // namespace cairn::cli

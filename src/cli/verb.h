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

#include "cli/data/transaction_verbs.h"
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
struct Words {
  std::string key;
  std::string value;
  NodeId node = 0;  // The node to ask first; 0 means any.
  NodeId other = 0;
  Slot from = 0;  // --from of history, or --at-least of head.
  std::optional<Slot> first;
  std::optional<Slot> to;
  bool raw = false;
  bool stale = false;
  // Ranges of keys.
  bool prefix = false;
  bool from_key = false;
  bool all = false;
  bool descending = false;
  std::string end;
  api::RangeCall range;
  // Changes of one key.
  std::string old;
  Condition condition;
  bool previous = false;
  std::string lease;
  std::uint32_t ttl = 0;       // Seconds; 0 means no new lease.
  std::optional<Revision> at;  // The revision that AddAt sets.
  // Proofs.
  std::string receipt;  // The file for the receipt.
  std::string what;     // SLOT, SLOT:INDEX or "refresh".
  std::string file;
  std::string archive;
  bool hash_only = false;
  bool no_outcome = false;
  bool whole_request = false;
  std::optional<std::uint64_t> older;  // --since: the size of an older head, in blocks.
  TrustWords trust;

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
/// Adds a subcommand with the global options. Its callback calls `run` with a client and `args`.
CLI::App* AddVerb(CLI::App* app, const std::shared_ptr<Context>& context, const std::string& name,
                  const std::string& what, const std::shared_ptr<Words>& words,
                  const std::function<int(const Invocation&, const Words&)>& run);
CLI::Option* AddNode(CLI::App* verb, const char* name, NodeId* node, const char* what);
/// Adds an option or a positional argument that takes one or more nodes, as `1,2` or as `1 2`.
CLI::Option* AddNodes(CLI::App* verb, const char* name, std::vector<NodeId>* nodes,
                      const char* what);
/// Rejects a negative number, because CLI11 would read -1 as the largest unsigned value.
[[nodiscard]] CLI::Validator NotNegative();
/// Checks the TIME of a lease.
[[nodiscard]] CLI::Validator LeaseSeconds();
/// Adds an option that sets `args->at`.
CLI::Option* AddAt(CLI::App* verb, const std::shared_ptr<Words>& words, const char* name,
                   const char* what);
/// Adds `--after`, which it returns, and `--accept-unlinked`.
CLI::Option* AddAfter(CLI::App* verb, TrustWords* words);
/// Adds a key or value that is taken exactly as typed; the parser's conversion would change some.
void AddBytes(CLI::App* verb, const char* name, std::string* bytes, const char* what);
/// Rejects an empty argument, as from an unset shell variable. `hint` says what to write instead.
[[nodiscard]] CLI::Validator NotEmpty(const std::string& hint);
/// Adds the options that turn one key into a range.
void AddRange(CLI::App* verb, const std::shared_ptr<Words>& words);

}  // namespace cairn::cli

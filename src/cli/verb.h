#pragma once
// How the client's verbs are added to the command line: their arguments, and the client that they
// use.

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

/// Shared by the callbacks of all verbs.
struct Context {
  GlobalOptions* global;
  int* exit_code;
  Streams streams;
};

/// The arguments of one verb.
struct Words {
  std::string key;
  std::string value;
  NodeId node = 0;
  NodeId other = 0;
  Slot from = 0;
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
  std::uint32_t ttl = 0;       // seconds; 0: no lease of its own
  std::optional<Revision> at;  // of the past
  // Proofs.
  std::string receipt;  // the file that gets it
  std::string what;     // SLOT, SLOT:INDEX or "refresh"
  std::string file;
  std::string archive;
  bool hash_only = false;
  bool no_outcome = false;
  bool whole_request = false;
  std::optional<std::uint64_t> older;  // blocks in the head that somebody has
  TrustWords trust;

  [[nodiscard]] bool is_range() const { return prefix || from_key || !end.empty(); }
  /// The first key behind the range; empty: there is no end.
  [[nodiscard]] std::string range_end() const { return prefix ? api::EndOfPrefix(key) : end; }
  /// The same if it is a range; else the first key behind KEY.
  [[nodiscard]] std::string span_end() const {
    return is_range() ? range_end() : api::KeyAfter(key);
  }
};

/// Unavailable or Usage if the cluster file can't be used. `node`: ask this one first; 0: any.
[[nodiscard]] Result<std::unique_ptr<client::Client>> OpenClient(const Context& context,
                                                                 NodeId node);
/// Adds a verb that calls `run` with its arguments.
CLI::App* AddVerb(CLI::App* app, const std::shared_ptr<Context>& context, const std::string& name,
                  const std::string& what, const std::shared_ptr<Words>& words,
                  const std::function<int(const Invocation&, const Words&)>& run);
CLI::Option* AddNode(CLI::App* verb, const char* name, NodeId* node, const char* what);
/// Adds an option or a positional argument that takes one or more nodes, as `1,2` or as `1 2`.
CLI::Option* AddNodes(CLI::App* verb, const char* name, std::vector<NodeId>* nodes,
                      const char* what);
/// CLI11 reads -1 as the greatest number.
[[nodiscard]] CLI::Validator NotNegative();
/// Checks the TIME of a lease.
[[nodiscard]] CLI::Validator LeaseSeconds();
/// Adds an option that sets `words->at`.
CLI::Option* AddAt(CLI::App* verb, const std::shared_ptr<Words>& words, const char* name,
                   const char* what);
/// Adds `--after`, which it returns, and `--accept-unlinked`.
CLI::Option* AddAfter(CLI::App* verb, TrustWords* words);
/// Adds a key or value that is taken exactly as typed: the parser's conversion would change some.
void AddBytes(CLI::App* verb, const char* name, std::string* bytes, const char* what);
/// Refuses an empty word, such as a shell makes of a variable that is not set. `hint`: what to write instead.
[[nodiscard]] CLI::Validator NotEmpty(const std::string& hint);
/// Adds the options that turn one key into a range.
void AddRange(CLI::App* verb, const std::shared_ptr<Words>& words);

}  // namespace cairn::cli

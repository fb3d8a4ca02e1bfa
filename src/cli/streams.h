#pragma once
// Shared by all verbs: their common options, and the streams that they read and write.

#include <CLI/CLI.hpp>
#include <cstddef>
#include <functional>
#include <iosfwd>
#include <optional>
#include <string>

#include "client/link/transport.h"

namespace cairn::client {
class Client;
}  // namespace cairn::client

namespace cairn::cli {

/// Options that every verb has.
struct GlobalOptions {
  std::string config;             ///< --config; empty: the file that config::FindClusterFile finds.
  std::string key;                ///< --key; empty: the file that config::LoadClientKey finds.
  std::optional<double> timeout;  ///< --timeout: seconds.
  bool json = false;              ///< --json
};

/// Where a verb reads and writes, and how it reaches the cluster. Tests replace the real streams.
struct Streams {
  /// Reads standard input to its end, but at most `most` bytes. Not ok if that fails.
  std::function<Result<std::string>(std::size_t most)> read;
  std::ostream* out;
  std::ostream* err;
  std::function<client::Environment(const config::Cluster& cluster)> environment;
  bool to_terminal = false;  ///< `out` is a terminal, which would obey control characters.
  /// Like `read`, but returns what is there when the input pauses; nothing only at its end.
  std::function<Result<std::string>(std::size_t most)> read_some = read;
  /// The client of the console at which the command was typed; null outside a console. Such a command
  /// must not handle signals, and has no standard input.
  client::Client* console = nullptr;
  /// Waits until `read_some` would not block. Returns false if the timeout ends first.
  std::function<bool(Micros timeout)> await_input = [](Micros /*timeout*/) { return true; };
};
[[nodiscard]] Streams RealStreams();

/// A value as a person reads it: on a terminal, one with control characters is quoted.
[[nodiscard]] std::string ShownValue(const Streams& streams, const std::string& value);

/// --timeout, else $CAIRN_TIMEOUT, else five seconds. Usage if the value is invalid.
[[nodiscard]] Result<Micros> TimeoutOf(const GlobalOptions& global);

/// The cluster of the file that --config names, or of the file that is found without it, with the
/// key of this client if the cluster has keys.
[[nodiscard]] Result<config::Cluster> ClusterOf(const GlobalOptions& global);

/// Adds --config, --key, --timeout and --json to a verb. `global` must stay valid until the parsing ends.
void AddGlobalOptions(CLI::App* verb, GlobalOptions* global);

/// Flushes the output of a verb and returns its exit code. Output that can't be written is an error
/// of its own.
[[nodiscard]] int Written(const Streams& streams, Code code);

/// Prints why a verb (empty: unknown) could not start. Returns the exit code.
int Refuse(const Streams& streams, bool json, const std::string& op, const Status& status);

}  // namespace cairn::cli

#pragma once
// Defines what the commands share: their common options, and the streams that they read and write.

#include <CLI/CLI.hpp>
#include <cstddef>
#include <functional>
#include <iosfwd>
#include <optional>
#include <string>

#include "base/text/json.h"
#include "client/link/transport.h"

namespace cairn::client {
class Client;
}  // namespace cairn::client

namespace cairn::cli {

/// The options that all client commands have.
struct GlobalOptions {
  std::string config;             ///< --config; if empty, config::FindClusterFile searches.
  std::string key;                ///< --key; if empty, config::WithClientKey searches.
  std::optional<double> timeout;  ///< --timeout, in seconds.
  bool json = false;              ///< --json
};

/// A command's input, output and network environment. Tests substitute their own.
struct Streams {
  /// Reads standard input to its end, but at most `max_bytes`.
  std::function<Result<std::string>(std::size_t max_bytes)> read;
  std::ostream* out;
  std::ostream* err;
  std::function<client::Environment(const config::Cluster& cluster)> environment;
  bool to_terminal = false;  ///< `out` is a terminal, which would interpret control characters.
  /// Like `read`, but returns as soon as the input pauses. Returns "" only at the end of the input.
  std::function<Result<std::string>(std::size_t max_bytes)> read_some = read;
  /// The client of the console in which the command was typed, or null outside a console. A command
  /// in a console must not handle signals, and has no standard input.
  client::Client* console_client = nullptr;
  /// Waits until `read_some` would not block. Returns false on timeout.
  std::function<bool(Micros timeout)> await_input = [](Micros /*timeout*/) { return true; };
};
[[nodiscard]] Streams RealStreams();

/// Returns `value`, quoted if it has control characters and the output is a terminal.
[[nodiscard]] std::string FormatValueForOutput(const Streams& streams, const std::string& value);

/// Returns --timeout, else $CAIRN_TIMEOUT, else 5 s. Returns kUsage if the value is invalid.
[[nodiscard]] Result<Micros> ResolveTimeout(const GlobalOptions& global);

/// Loads the cluster file that --config names or the search finds, and this client's key if the
/// cluster has keys.
[[nodiscard]] Result<config::Cluster> LoadClientCluster(const GlobalOptions& global);

/// Adds --config, --key, --timeout and --json. `global` must stay valid until parsing ends.
void AddGlobalOptions(CLI::App* command, GlobalOptions* global);

/// Flushes the output and returns the exit code for `code`. If the output can't be written, reports
/// that and returns 1.
[[nodiscard]] int FinishOutput(const Streams& streams, Code code);

/// Ends the command `op`, whose job is done except for what the sentence `undone` names. Prints
/// `json`, if there is one. Unless `undone` is empty, reports it there or as an error, and returns 8.
[[nodiscard]] int FinishJob(const Streams& streams, const std::string& op,
                            const std::string& undone,
                            std::optional<text::Json> json = std::nullopt);
/// Returns the exit code of a command that writes. If the write was `applied` but the command
/// failed, warns against a retry and returns 8, so that no script writes twice.
[[nodiscard]] int ExitCodeAfterWrite(const Streams& streams, bool applied, int exit_code);

/// Prints an error of the command `op`, which is empty if unknown. Returns the exit code.
int ReportError(const Streams& streams, bool json, const std::string& op, const Status& status);

}  // namespace cairn::cli

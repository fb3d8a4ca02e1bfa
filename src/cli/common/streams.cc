#include "cli/common/streams.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/file.h"
#include "base/system/setting.h"
#include "base/text/text.h"
#include "cli/common/option_rules.h"
#include "cli/render/entry_text.h"
#include "cli/render/render.h"
#include "client/link/cluster_pin.h"
#include "config/find_cluster_file.h"
#include "config/own_key.h"

namespace cairn::cli {
namespace {

constexpr double kMaxTimeoutSeconds = 86'400;
constexpr int kExitPartlyDone = 8;

}  // namespace

// The parser must not read CAIRN_TIMEOUT: other commands share --timeout, and through them the
// variable would override the flag of the command that runs.
Result<Micros> ResolveTimeout(const GlobalOptions& global) {
  const char* const name = global.timeout ? "--timeout" : "CAIRN_TIMEOUT";
  const Result<std::string> variable =
      global.timeout ? std::string() : system::ReadSetting("", name);
  CAIRN_RETURN_IF_ERROR(variable.status());
  double seconds = global.timeout.value_or(5);
  if (std::string word = variable.value(); !word.empty()) {
    seconds = DurationToSeconds(word).empty() ? std::strtod(word.c_str(), nullptr) : 0;
  }
  if (!(seconds > 0) || seconds > kMaxTimeoutSeconds) {
    return Status::Usage(std::string(name) +
                         " is not a valid timeout; write seconds or a duration such as 5s, more "
                         "than 0 and up to 24h");
  }
  return std::max<Micros>(1, static_cast<Micros>(seconds * 1e6));
}

Result<config::Cluster> LoadClientCluster(const GlobalOptions& global) {
  const Result<std::string> path = config::FindClusterFileForClient(global.config);
  CAIRN_RETURN_IF_ERROR(path.status());
  Result<config::Cluster> cluster = config::LoadCluster(path.value());
  return cluster.ok() ? config::WithClientKey(std::move(cluster).value(), global.key)
                      : std::move(cluster);
}

Streams RealStreams() {
  return {[](std::size_t max_bytes) { return system::ReadAll(STDIN_FILENO, max_bytes); },
          &std::cout,
          &std::cerr,
          client::PersistentEnvironment,
          ::isatty(STDOUT_FILENO) == 1,
          [](std::size_t max_bytes) { return system::ReadSome(STDIN_FILENO, max_bytes); },
          nullptr,
          [](Micros timeout) {
            pollfd input{STDIN_FILENO, POLLIN, 0};
            return ::poll(&input, 1, static_cast<int>(timeout * 1000 / kSecond)) > 0;
          }};
}

std::string FormatValueForOutput(const Streams& streams, const std::string& value) {
  return QuoteIfTerminal(streams.to_terminal, value);
}

void AddGlobalOptions(CLI::App* command, GlobalOptions* global) {
  command
      ->add_option(
          "--config", global->config,
          "the cluster file (default: $CAIRN_CONFIG, else ./cluster.toml, a running `cairn dev` "
          "or /etc/cairn/cluster.toml; data/cluster.toml in a clone)")
      ->type_name("FILE");
  command
      ->add_option("--key", global->key,
                   "this client's key file, if the cluster has keys (default: $CAIRN_KEY, else "
                   "keys/client.key beside the cluster file)")
      ->type_name("FILE");
  command
      ->add_option("--timeout", global->timeout,
                   "how long to wait for an answer (default: $CAIRN_TIMEOUT, else 5s)")
      ->type_name("TIME");
  command->add_flag("--json", global->json, "print JSON");
}

int FinishOutput(const Streams& streams, Code code) {
  streams.out->flush();
  if (!*streams.out) {
    *streams.err
        << "cairn: can't write to standard output; the disk may be full, or the pipe closed\n";
    return ExitCode(Code::kOther);
  }
  return ExitCode(code);
}

int FinishJob(const Streams& streams, const std::string& op, const std::string& undone,
              std::optional<text::Json> json) {
  if (json && !undone.empty()) {
    json->update({{"ok", false}, {"error", CodeName(Code::kOther)}, {"message", undone}});
  }
  if (json) {
    *streams.out << text::Dump(*json) << "\n";
  }
  const int code = FinishOutput(streams, Code::kOk);
  if (!json && !undone.empty()) {
    *streams.err << "cairn " << op << ": " << undone << "\n";
  }
  return code == 0 && !undone.empty() ? kExitPartlyDone : code;
}

int ExitCodeAfterWrite(const Streams& streams, bool applied, int exit_code) {
  if (!applied || exit_code == 0) {
    return exit_code;
  }
  *streams.err << "cairn: the write was applied; do not repeat it\n";
  return kExitPartlyDone;
}

int ReportError(const Streams& streams, bool json, const std::string& op, const Status& status) {
  if (json) {
    *streams.out << text::Dump(
                        OperationJson({op, {}, {}}, client::ToOperationResult(status), false))
                 << "\n";
    streams.out->flush();
  } else {
    *streams.err << "cairn" << (op.empty() ? "" : " ") << op << ": " << status.message() << "\n";
  }
  return ExitCode(status.code());
}

}  // namespace cairn::cli

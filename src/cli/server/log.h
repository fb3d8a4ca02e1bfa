#pragma once
// The server's log, which goes to standard error with UTC timestamps. On a terminal, lines are
// drawn above the console's prompt. A log file can be reopened after rotation. A stalled terminal
// (Ctrl-S) or pipe does not block logging threads: lines are queued, and dropped on overflow.

#include <array>
#include <string>
#include <vector>

#include "api/status_report.h"
#include "api/trace.h"
#include "base/common/types.h"
#include "cli/terminal/line_editor.h"
#include "node/observe/log_emphasis.h"
#include "node/ports/http/http_config.h"

namespace cairn::cli {

struct LogStyle {
  /// Writes each line as a JSON object with time, level, node and message, and the node's current
  /// ballot, slot and leader. `peer` is the other node that the line is about, if there is exactly
  /// one (base/system/log_context.h).
  bool json = false;
  std::string level = "trace";  ///< The minimum level: "trace", "info", "warning" or "error".
  bool verbose = false;         ///< Shows dim lines on a terminal, too.
  /// Writes all lines with their emphasis, even to a pipe. The reader must call TakeEmphasis.
  bool force_emphasis = false;
};

/// Makes this node's log spdlog's default logger.
void InitLog(NodeId id, const LogStyle& style = {});
/// Returns true if a line with this emphasis is shown: a brief log omits kDim, a full one kSummary.
[[nodiscard]] bool IsShown(system::Emphasis emphasis, bool is_brief);
/// Returns the node whose label, such as "node 3", starts the line or follows its time; else 0.
[[nodiscard]] NodeId NodeOfLogLine(std::string_view line);
/// Sets the ballot, slot and leader that later JSON lines report.
void SetLogState(const api::ReplicaStatus& status);
/// Logs a trace event with the event's own timestamp.
void LogTrace(const api::TraceEvent& event);
/// Draws log lines above the editor's prompt if both use a terminal. `editor` must never be freed.
void AttachLogEditor(terminal::LineEditor* editor);
/// Returns the last line drawn above the prompt since the previous call, without time and level, or
/// "" if there was none. Ignores trace lines.
[[nodiscard]] std::string TakeLastDrawnLine();

/// Returns the recent log lines with numbers above `after`, for the web page. Thread-safe.
[[nodiscard]] std::vector<ports::LogLine> RecentLog(std::uint64_t after);

/// Reopens standard output and standard error after log rotation, if they are files.
class LogFiles {
 public:
  /// Records the current paths of the files.
  LogFiles();
  /// Reopens the files by their recorded paths, as logrotate expects, and logs the result.
  void Reopen() const;

 private:
  struct File {
    int fd;
    std::string path;  // Empty if `fd` is not a regular file, or was unlinked.
  };
  std::array<File, 2> files_;
};

}  // namespace cairn::cli

#pragma once
// The log of a server: lines with date and time in UTC on standard error. On a terminal the lines
// are drawn above the console's prompt and the typed text. If the log is a file that was moved
// away, a new file can be opened. A terminal or pipe that does not read (Ctrl-S) blocks no thread
// that logs: lines are queued, and dropped when there are too many.

#include <array>
#include <string>
#include <vector>

#include "api/status_report.h"
#include "api/trace.h"
#include "base/common/types.h"
#include "base/system/log_context.h"
#include "cli/terminal/line_editor.h"
#include "node/door/http/node_facts.h"

namespace cairn::cli {

struct LogStyle {
  /// Each line is a JSON object: time level node message, and what the node knew when it wrote the
  /// line: ballot slot leader. `peer` is the other node that the line is about, if there is exactly one
  /// (base/system/log_context.h).
  bool json = false;
  std::string level = "trace";  ///< "trace", "info", "warning" or "error": this and all above.
  bool verbose = false;         ///< A terminal shows the dim lines, too.
  /// Writes all lines with their emphasis, also if the log is no terminal. The reader then calls TakeEmphasis.
  bool always_emphasizes = false;
};

/// From now on spdlog's default logger writes the log of this node.
void BeginLog(NodeId id, const LogStyle& style = {});
/// Removes the escape sequences of a line's emphasis, and returns that emphasis.
system::Emphasis TakeEmphasis(std::string* line);
/// Returns the escape sequence that begins the emphasis; empty for kNone.
[[nodiscard]] std::string_view EscapeOf(system::Emphasis emphasis);
/// Returns true if such a line belongs in a brief log, or else in a complete one.
[[nodiscard]] bool IsShown(system::Emphasis emphasis, bool is_brief);
/// Returns the node whose label, such as "node 3", begins the line or follows its time; 0 if there is no label.
[[nodiscard]] NodeId NodeOfLogLine(std::string_view line);
/// Later lines carry this state in their JSON.
void NoteState(const api::ReplicaStatus& status);
/// Logs an event of a trace, with the event's time.
void LogTrace(const api::TraceEvent& event);
/// Sets the console's editor, which draws on the same terminal as the log. It must outlive the
/// process.
void DrawLogBeside(terminal::LineEditor* editor);
/// Returns the last line that was drawn there since the last call, without date and level; empty if
/// there was none. Trace lines don't count.
[[nodiscard]] std::string TakeDrawn();

/// The last lines of the log after the line with this number, for the page. Any thread may call it.
[[nodiscard]] std::vector<door::LogLine> RecentLog(std::uint64_t after);

/// Standard output and standard error, if they are files.
class LogFiles {
 public:
  /// Remembers the current paths of the files.
  LogFiles();
  /// Opens the files again by their paths, as logrotate expects after it has moved them away, and
  /// logs where the lines go from now on.
  void Reopen() const;

 private:
  struct File {
    int fd;
    std::string path;  // Empty: not a file, or a file without a path.
  };
  std::array<File, 2> files_;
};

}  // namespace cairn::cli

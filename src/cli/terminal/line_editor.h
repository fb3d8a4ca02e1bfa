#pragma once
// Reads the lines of a console. On a terminal it uses libedit, with a prompt, a history in memory
// and completion of the commands by TAB. From a pipe or a file it reads by base/text/lines.h, up to its
// limit, with no prompt and no echo, so that scripts can drive a console.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"

namespace cairn::terminal {

/// Restores the mode that the terminal had when an editor opened it. Call it before the process ends while
/// another thread edits a line. Does nothing in the background.
void RestoreTerminal();

/// Blocks SIGWINCH and SIGCONT in this thread and in those that it starts. libedit's handlers for them crash
/// beside other threads, so the editor reads them from a descriptor. Call this first if threads start before
/// the editor is constructed.
void BlockRedrawSignals();

class LineEditor {
 public:
  /// Reads standard input. `commands` are the words that TAB completes at the start of a line, in
  /// the spelling to be written. A command that takes arguments in parentheses ends with "(".
  LineEditor(std::string prompt, std::vector<std::string> commands);
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  /// Returns the next line without its newline; nothing at the end of the input, or if it can't be
  /// read. Blocks.
  std::optional<std::string> Next();
  /// Prints while a line is being edited. It removes the prompt and the typed text from the
  /// terminal, calls `write`, and draws them again below. If no line is being edited, or in the
  /// background, it only calls `write`. Any thread may call it.
  void Beside(const std::function<void()>& write);
  /// Of the last line from a pipe or a file; 0 on a terminal.
  [[nodiscard]] std::size_t line_number() const;
  /// Why the input could not be read any more; ok at the end of the input. Usage for a line that is
  /// too long or can't be decoded.
  [[nodiscard]] const Status& error() const;
  /// True if standard input and output are a terminal.
  [[nodiscard]] bool interactive() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

/// How TAB completes the beginning of a line.
struct Completion {
  std::string text;                  ///< Replaces the beginning: all that is certain.
  std::vector<std::string> choices;  ///< The commands that begin with it, if there are several.
};

/// Upper and lower case count as equal. If no command begins with `start`, text is `start`.
[[nodiscard]] Completion Complete(const std::string& start,
                                  const std::vector<std::string>& commands);

}  // namespace cairn::terminal

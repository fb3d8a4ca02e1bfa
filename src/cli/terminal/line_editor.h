#pragma once
// Reads the lines of a console. On a terminal it uses libedit, with a prompt, an in-memory history
// and TAB completion. From a pipe or a file it uses text::LineReader, with that class's length
// limit and without prompt or echo, so that scripts can drive a console.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"

namespace cairn::terminal {

class LineEditor {
 public:
  /// Reads standard input. `commands` are the names that TAB completes at the start of a line,
  /// spelled as they are inserted. A command that takes arguments in parentheses ends with "(".
  LineEditor(std::string prompt, std::vector<std::string> commands);
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  /// Blocks for the next line and returns it without its newline. Returns nullopt at the end of the
  /// input or on an error.
  std::optional<std::string> Next();
  /// Erases the prompt and the typed text, calls `write`, and redraws them below. Only calls
  /// `write` if no line is being edited, or in a background job. Thread-safe.
  void PrintAbovePrompt(const std::function<void()>& write);
  /// Returns the number of the last line from a pipe or a file, or 0 on a terminal.
  [[nodiscard]] std::size_t line_number() const;
  /// Returns why Next failed, or ok at the end of the input. The code is kUsage for a line that is
  /// too long or can't be decoded.
  [[nodiscard]] const Status& error() const;
  /// Returns true if standard input and output are a terminal.
  [[nodiscard]] bool interactive() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn::terminal

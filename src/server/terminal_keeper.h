#pragma once
// Restores the settings of the terminal, however a console leaves them.

#include <termios.h>
#include <unistd.h>

#include "terminal/line_editor.h"

namespace cairn::cli {

class TerminalKeeper {
 public:
  TerminalKeeper() : kept_(::tcgetattr(STDIN_FILENO, &before_) == 0) {}
  ~TerminalKeeper() { Restore(); }
  TerminalKeeper(const TerminalKeeper&) = delete;
  TerminalKeeper& operator=(const TerminalKeeper&) = delete;

  void Restore() const {
    if (kept_ && !terminal::IsInBackground()) {
      ::tcsetattr(STDIN_FILENO, TCSANOW, &before_);
    }
  }

 private:
  termios before_{};
  bool kept_;
};

}  // namespace cairn::cli

#pragma once
// Lets a verb end in order when it is told to: by Ctrl-C, SIGTERM or SIGHUP.

namespace cairn::cli {

/// From now on these signals are only noted. Those that are ignored stay ignored, as nohup wants it.
void CatchEnd();
/// From now on these signals write `words` to standard error, and end the process as they do by default.
/// Those that are ignored stay ignored. Requires: `words` is a constant.
void SayAtEnd(const char* words);
/// The signal that came since the last call; 0: none.
[[nodiscard]] int TakeEnd();
/// Whether the last signal was a Ctrl-C on the terminal, which the whole process group gets.
[[nodiscard]] bool EndWasTyped();

}  // namespace cairn::cli

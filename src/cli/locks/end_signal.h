#pragma once
// Lets a command shut down cleanly on an interrupt: SIGINT (Ctrl-C), SIGTERM or SIGHUP. Signals
// that the process ignores stay ignored, as nohup expects.

namespace cairn::cli {

/// Makes interrupts only record their signal, for TakeInterrupt.
void CatchEnd();
/// Makes interrupts write `message` to standard error and then terminate the process as usual.
/// `message` must stay valid for the rest of the process.
void SayAtEnd(const char* words);
/// Returns the signal that has arrived since the last call, or 0.
[[nodiscard]] int TakeEnd();
/// Returns true if the last signal was Ctrl-C on the terminal, which the whole process group gets.
[[nodiscard]] bool EndWasTyped();

}  // namespace cairn::cli

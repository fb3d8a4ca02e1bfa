#pragma once
// Lets a command shut down cleanly on an interrupt: SIGINT (Ctrl-C), SIGTERM or SIGHUP. Signals
// that the process ignores stay ignored, as nohup expects.

namespace cairn::process {

/// Makes interrupts only record their signal, for TakeInterrupt.
void CatchInterrupts();
/// Makes interrupts write `message` to standard error and then terminate the process as usual.
/// `message` must stay valid for the rest of the process.
void PrintOnInterrupt(const char* message);
/// Returns the signal that has arrived since the last call, or 0.
[[nodiscard]] int TakeInterrupt();
/// Returns true if the last signal was Ctrl-C on the terminal, which the whole process group gets.
[[nodiscard]] bool InterruptWasCtrlC();

}  // namespace cairn::process

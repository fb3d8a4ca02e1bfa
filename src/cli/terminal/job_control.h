#pragma once
// Keeps the terminal's mode correct while the process is stopped, runs in the background, or ends.

#include <sys/types.h>

#include <csignal>
#include <functional>
#include <mutex>
#include <string>

namespace cairn::terminal {

/// Restores the terminal mode from before the first editor opened it. Call this before exiting
/// while another thread may be editing a line. Does nothing in a background job.
void RestoreTerminal();

/// Blocks these signals in this thread and in the threads that it starts. Call this before starting
/// any thread that precedes the editor.
/// - SIGWINCH and SIGCONT: the editor reads them from a signalfd, and redraws the line.
/// - SIGTTIN: a read in the background then fails with EIO instead of stopping the process.
void BlockTerminalSignals();

// The rest is for the line editor.

inline constexpr int kForegroundCheckMillis = 100;

// Held while an editor draws on the terminal or changes its mode; RestoreTerminal doesn't need it.
// The thread that edits a line holds it, except while it waits for a key.
inline std::mutex terminal_mutex;
inline std::function<void()>
    redraw_after_stop;  // Set by the open editor. Guarded by `terminal_mutex`.

/// Saves the mode for RestoreTerminal. Later calls do nothing.
void SaveTerminalMode();
/// Returns the signals that require a redraw: a resize, and a continue after a stop.
sigset_t RedrawSignals();
/// Returns true if another job has the terminal, whose keys and mode then belong to that job.
bool IsInBackground();
/// Reads standard input like read(2), but waits while another job has the terminal.
ssize_t ReadInForeground(std::string* buffer);
/// Makes signals restore the terminal before they stop or end the process. libedit's handlers
/// (EL_SIGNAL) can't do this: they crash if they run in another thread while el_gets returns.
void RestoreTerminalOnSignals();

}  // namespace cairn::terminal

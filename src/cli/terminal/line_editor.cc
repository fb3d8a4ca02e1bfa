#include "cli/terminal/line_editor.h"

#include <histedit.h>
#include <langinfo.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <cwchar>
#include <mutex>
#include <string_view>
#include <utility>

#include "base/system/file.h"
#include "base/text/lines.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/job_control.h"

namespace cairn::terminal {
namespace {

constexpr int kHistorySize = 1000;
constexpr std::size_t kTabColumns = 8;
constexpr std::size_t kReadChunkBytes = std::size_t{64} << 10;

/// libedit accepts bytes beyond ASCII only in a UTF-8 locale.
void UseUtf8() {
  if (std::setlocale(LC_CTYPE, "") == nullptr || std::strcmp(nl_langinfo(CODESET), "UTF-8") != 0) {
    std::setlocale(LC_CTYPE, "C.UTF-8");
  }
}

/// Returns the width of UTF-8 text in columns, on rows of `row_width`. Double-width characters count
/// as one.
std::size_t Columns(std::string_view text, std::size_t row_width) {
  std::size_t width = 0;
  for (const char byte : text) {
    width += (static_cast<unsigned char>(byte) & 0xC0) != 0x80 ? 1 : 0;
    while (byte == '\t' && width % row_width % kTabColumns != 0) {
      ++width;
    }
  }
  return width;
}

}  // namespace

struct LineEditor::Impl {
  std::string prompt;
  std::vector<std::string> commands;
  // On a terminal.
  bool is_terminal = false;
  EditLine* edit = nullptr;  // Created for the first line.
  History* line_history = nullptr;
  system::FileDescriptor redraw_signals;
  // From a pipe.
  text::LineReader reader;
  std::size_t number = 0;
  bool is_waiting_for_key = false;
  bool continued = false;  // SIGCONT has arrived since the last redraw.
  Status error;

  ~Impl() {
    if (line_history != nullptr) {
      history_end(line_history);
    }
    if (edit != nullptr) {
      const std::lock_guard<std::mutex> lock(terminal_mutex);
      redraw_after_stop = nullptr;
      el_end(edit);
    }
  }

  static Impl* FromEditLine(EditLine* edit) {
    void* data = nullptr;
    el_get(edit, EL_CLIENTDATA, &data);
    return static_cast<Impl*>(data);
  }
  static char* Prompt(EditLine* edit) { return FromEditLine(edit)->prompt.data(); }

  static unsigned char OnTab(EditLine* edit, int /*key*/) {
    const LineInfo* line = el_line(edit);
    const std::string start(line->buffer, line->cursor);
    const Completion completion = Complete(start, FromEditLine(edit)->commands);
    // A tab is text if it completes nothing, or if the rest of a pasted line follows an ambiguous word.
    pollfd input = {STDIN_FILENO, POLLIN, 0};
    if (completion.choices.empty() ? completion.text == start : ::poll(&input, 1, 0) > 0) {
      return el_insertstr(edit, "\t") == 0 ? CC_REFRESH : CC_ERROR;
    }
    if (completion.text != start) {
      el_deletestr(edit, static_cast<int>(start.size()));
      return el_insertstr(edit, completion.text.c_str()) == 0 ? CC_REFRESH : CC_ERROR;
    }
    std::string list = "\n";
    for (const std::string& choice : completion.choices) {
      list += choice + "  ";
    }
    std::printf("%s\n", list.c_str());
    std::fflush(stdout);
    return CC_REDISPLAY;
  }

  /// Returns 1 for a character, 0 at the end of the input, -1 for an error.
  static int GetCharacter(EditLine* edit, wchar_t* character) {
    Impl* impl = FromEditLine(edit);
    std::mbstate_t state{};
    for (;;) {
      char byte = 0;
      const ssize_t bytes_read = impl->ReadByte(&byte);
      if (bytes_read <= 0) {
        return static_cast<int>(bytes_read);
      }
      const std::size_t used = std::mbrtowc(character, &byte, 1, &state);
      if (used == static_cast<std::size_t>(-2)) {
        continue;  // The character has more bytes.
      }
      if (used == static_cast<std::size_t>(-1)) {
        *character = L'?';
      }
      return 1;
    }
  }

  /// Reads one byte like read(2), and returns only in the foreground. Requires: this thread holds
  /// `terminal_mutex`. Releases it while waiting, so that others may draw.
  ssize_t ReadByte(char* byte) {
    std::array<pollfd, 2> items = {{{STDIN_FILENO, POLLIN, 0}, {redraw_signals.get(), POLLIN, 0}}};
    std::optional<ssize_t> result;
    while (!result || IsInBackground()) {
      // In the background, the keys belong to the shell. No signal announces that a running job has
      // returned to the foreground, so poll for it.
      const bool wants_key = !result && !IsInBackground();
      items[0].fd = wants_key ? STDIN_FILENO : -1;
      is_waiting_for_key = true;
      terminal_mutex.unlock();
      if (::poll(items.data(), items.size(), wants_key ? -1 : kForegroundCheckMillis) > 0 &&
          items[0].revents != 0) {
        const ssize_t bytes_read = ::read(STDIN_FILENO, byte, 1);
        // Unless the terminal has hung up, EIO means that this job has moved to the background.
        if (bytes_read >= 0 ||
            (errno != EINTR && (errno != EIO || ::tcgetpgrp(STDIN_FILENO) <= 0))) {
          result = bytes_read;
        }
      }
      terminal_mutex.lock();
      is_waiting_for_key = false;
      RedrawAfterSignals();
    }
    return *result;
  }

  void RedrawAfterSignals() {
    bool resized = false;
    for (signalfd_siginfo info{}; ::read(redraw_signals.get(), &info, sizeof info) > 0;) {
      (info.ssi_signo == SIGCONT ? continued : resized) = true;
    }
    if ((!resized && !continued) || IsInBackground()) {
      return;
    }
    el_resize(edit);
    if (std::exchange(continued, false)) {
      // The shell may have changed the terminal's mode. libedit skips a change to the mode that it
      // set last, so switch raw mode off and on.
      el_set(edit, EL_PREP_TERM, 0);
      el_set(edit, EL_PREP_TERM, 1);
      std::printf("\r\x1b[J");  // The rows above belong to the shell.
      std::fflush(stdout);
    } else {
      Erase();
    }
    el_set(edit, EL_REFRESH);
  }

  /// Erases the prompt and the typed text, and moves the cursor to their beginning.
  void Erase() {
    const LineInfo* line = el_line(edit);
    winsize window{};
    const bool known = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_col > 0;
    const std::size_t columns = known ? window.ws_col : 80;
    const std::size_t rows =
        Columns(prompt + std::string(line->buffer, line->cursor), columns) / columns;
    if (rows > 0) {
      std::printf("\r\x1b[%zuA\x1b[J", rows);
    } else {
      std::printf("\r\x1b[J");
    }
    std::fflush(stdout);
  }

  void Open() {
    SaveTerminalMode();
    edit = el_init("cairn", stdin, stdout, stderr);
    if (edit == nullptr) {
      return;
    }
    el_set(edit, EL_CLIENTDATA, this);
    el_set(edit, EL_PROMPT, &Impl::Prompt);
    el_set(edit, EL_EDITOR, "emacs");
    el_set(edit, EL_GETCFN, &Impl::GetCharacter);
    const sigset_t set = RedrawSignals();
    redraw_signals = system::FileDescriptor(::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC));
    redraw_after_stop = [this] {
      if (is_waiting_for_key) {
        RedrawAfterSignals();
      }
    };
    el_set(edit, EL_ADDFN, "cairn-complete", "complete a command", &Impl::OnTab);
    el_set(edit, EL_BIND, "^I", "cairn-complete", nullptr);
    line_history = history_init();
    HistEvent event;
    if (line_history != nullptr && history(line_history, &event, H_SETSIZE, kHistorySize) >= 0) {
      el_set(edit, EL_HIST, history, line_history);
    }
  }

  std::optional<std::string> NextFromTerminal() {
    // libedit changes the terminal's mode when it opens and before each line.
    std::unique_lock<std::mutex> lock(terminal_mutex);
    while (IsInBackground()) {
      lock.unlock();
      ::poll(nullptr, 0, kForegroundCheckMillis);
      lock.lock();
    }
    if (edit == nullptr) {
      Open();
    }
    if (edit == nullptr) {
      error = Status::Other("libedit can't open the terminal");
      return std::nullopt;
    }
    int length = 0;
    const char* line = el_gets(edit, &length);
    if (line == nullptr || length <= 0) {
      return std::nullopt;
    }
    std::string text(line, static_cast<std::size_t>(length));
    if (text.find_first_not_of(" \t\r\n") != std::string::npos && line_history != nullptr) {
      HistEvent event;
      history(line_history, &event, H_ENTER, text.c_str());
    }
    return text;
  }

  std::optional<std::string> NextFromPipe() {
    for (;;) {
      if (const std::optional<text::Line> line = reader.Next()) {
        number = line->number;
        return std::string(line->text);
      }
      if (reader.ended()) {
        error = reader.error();
        return std::nullopt;
      }
      std::string chunk(kReadChunkBytes, '\0');
      const ssize_t bytes_read = ReadInForeground(&chunk);
      if (bytes_read >= 0) {
        reader.Add({chunk.data(), static_cast<std::size_t>(bytes_read)});
      } else if (errno != EINTR) {
        error = Status::Other(std::strerror(errno));  // The line may be incomplete.
        return std::nullopt;
      }
    }
  }
};

LineEditor::LineEditor(std::string prompt, std::vector<std::string> commands)
    : impl_(std::make_unique<Impl>()) {
  impl_->prompt = std::move(prompt);
  impl_->commands = std::move(commands);
  impl_->is_terminal = isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1;
  if (impl_->is_terminal) {
    UseUtf8();
    BlockTerminalSignals();
    static std::once_flag once;
    std::call_once(once, RestoreTerminalOnSignals);
  }
}

LineEditor::~LineEditor() = default;

std::optional<std::string> LineEditor::Next() {
  std::optional<std::string> line =
      interactive() ? impl_->NextFromTerminal() : impl_->NextFromPipe();
  if (line && !line->empty() && line->back() == '\n') {
    line->pop_back();
  }
  return line;
}

void LineEditor::PrintAbovePrompt(const std::function<void()>& write) {
  const std::lock_guard<std::mutex> lock(terminal_mutex);
  if (!impl_->is_waiting_for_key || IsInBackground()) {
    write();
    return;
  }
  impl_->RedrawAfterSignals();  // After SIGCONT, Erase would remove the shell's rows.
  impl_->Erase();
  write();
  el_set(impl_->edit, EL_REFRESH);
}

std::size_t LineEditor::line_number() const { return impl_->number; }

const Status& LineEditor::error() const { return impl_->error; }

bool LineEditor::interactive() const { return impl_->is_terminal; }

}  // namespace cairn::terminal

#include "cli/server/log.h"

#include <fcntl.h>
#include <spdlog/details/log_msg.h>
#include <spdlog/details/log_msg_buffer.h>
#include <spdlog/formatter.h>
#include <spdlog/sinks/ansicolor_sink.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <bit>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <list>
#include <memory>
#include <mutex>
#include <string_view>
#include <utility>

#include "base/text/controls.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "cli/render/colours.h"
#include "cli/server/async_writer.h"

namespace cairn::cli {
namespace {

/// The node's current state, which is added to each JSON line.
struct LogState {
  std::atomic<std::uint64_t> round = 0;  ///< The ballot's round; 0 if there is no ballot.
  std::atomic<NodeId> ballot_node = 0;
  std::atomic<Slot> slot = 0;  ///< The newest decided slot.
  std::atomic<NodeId> leader = 0;
};

/// Formats each message as one JSON object per line (see LogStyle::json), omitting unknown fields.
/// A message's `source.line` must hold the logging thread's system::ScopedLogPeers::current().
class JsonFormatter final : public spdlog::formatter {
 public:
  /// `state` is not owned.
  JsonFormatter(NodeId node, const LogState* state) : node_(node), state_(state) {}

  void format(const spdlog::details::log_msg& message, spdlog::memory_buf_t& to) override;
  [[nodiscard]] std::unique_ptr<spdlog::formatter> clone() const override {
    return std::make_unique<JsonFormatter>(node_, state_);
  }

 private:
  NodeId node_;
  const LogState* state_;
};

/// Returns text such as "2024-05-01T12:00:00.000123Z".
std::string Rfc3339Time(const spdlog::details::log_msg& message) {
  const auto micros =
      std::chrono::duration_cast<std::chrono::microseconds>(message.time.time_since_epoch());
  std::string time = text::TimeText(static_cast<Micros>(micros.count()));
  time.replace(time.find(' '), 1, "T");
  return time.replace(time.find(' '), std::string::npos, "Z");
}

void JsonFormatter::format(const spdlog::details::log_msg& message, spdlog::memory_buf_t& to) {
  const std::string_view payload(message.payload.data(), message.payload.size());
  const auto level = spdlog::level::to_string_view(message.level);
  text::Json json{{"time", Rfc3339Time(message)},
                  {"level", std::string_view(level.data(), level.size())},
                  {"node", node_},
                  {"message", payload}};
  if (state_->round != 0) {
    json["ballot"] = std::to_string(state_->round) + "." + std::to_string(state_->ballot_node);
    json["slot"] = state_->slot.load();
  }
  if (state_->leader != 0) {
    json["leader"] = state_->leader.load();
  }
  const std::uint32_t peers = static_cast<std::uint32_t>(message.source.line) & ~(1U << node_);
  if (std::has_single_bit(peers)) {
    json["peer"] = std::countr_zero(peers);
  }
  const std::string line = text::Dump(json) + "\n";
  to.append(line.data(), line.data() + line.size());
}

using system::Emphasis;

constexpr std::size_t kTimeBytes = std::string_view("2024-05-01T12:00:00.000Z ").size();
constexpr const char* kLogPattern = "%Y-%m-%dT%H:%M:%S.%eZ %n %^%l%$ %v";

std::atomic<terminal::LineEditor*> log_editor = nullptr;

LogState log_state;

std::mutex last_drawn_mutex;
std::string last_drawn_line;

// The web page uses the recent lines to show how a node recovered.
constexpr std::size_t kMaxRecentLines = 200;
std::mutex recent_mutex;
std::list<ports::LogLine> recent_lines;

void AddRecentLine(const spdlog::details::log_msg& message) {
  using std::chrono::duration_cast;
  const auto time = duration_cast<std::chrono::microseconds>(message.time.time_since_epoch());
  const auto level = spdlog::level::to_string_view(message.level);
  const std::lock_guard<std::mutex> lock(recent_mutex);
  recent_lines.push_back({.number = recent_lines.empty() ? 1 : recent_lines.back().number + 1,
                          .time = static_cast<Micros>(time.count()),
                          .level = {level.data(), level.size()},
                          .text = {message.payload.data(), message.payload.size()}});
  if (recent_lines.size() > kMaxRecentLines) {
    recent_lines.pop_front();
  }
}

using StandardError = spdlog::sinks::ansicolor_stderr_sink<spdlog::details::console_mutex>;

class ServerLogSink : public StandardError {
 public:
  ServerLogSink(NodeId id, const LogStyle& style)
      : StandardError(spdlog::color_mode::automatic),
        emphasizes_(!style.json && (style.force_emphasis || should_color())),
        filters_(!style.force_emphasis),
        is_brief_(!style.json && !style.verbose && ::isatty(STDERR_FILENO) == 1) {
    set_color(spdlog::level::trace, NodeColour(id));
    struct stat file{};
    if (::fstat(STDERR_FILENO, &file) != 0 || !S_ISREG(file.st_mode)) {
      writer_ = new AsyncWriter;  // Never freed, because its thread runs until exit.
    }
  }

  void log(const spdlog::details::log_msg& logged) override {
    // Another thread may format the line, so pass the peers in a field that is otherwise unused.
    spdlog::details::log_msg message = logged;
    message.source.line = static_cast<int>(system::ScopedLogPeers::current());
    const Emphasis emphasis = message.level == spdlog::level::info
                                  ? system::ScopedLogEmphasis::current()
                                  : Emphasis::kNone;
    if (message.level != spdlog::level::trace && IsShown(emphasis, /*is_brief=*/false)) {
      AddRecentLine(message);
    }
    if (filters_ && !IsShown(emphasis, is_brief_)) {
      return;
    }
    if (writer_ == nullptr) {
      Write(message, emphasis);
      return;
    }
    const auto write = [this, emphasis,
                        copy = spdlog::details::log_msg_buffer(message)](std::uint64_t dropped) {
      if (dropped > 0) {
        const std::string notice =
            std::to_string(dropped) + " lines are missing here: the log was not read fast enough";
        Write({copy.logger_name, spdlog::level::warn, notice}, Emphasis::kNone);
      }
      Write(copy, emphasis);
    };
    writer_->Write(write, message.level != spdlog::level::trace);
  }

 private:
  void Write(const spdlog::details::log_msg& message, Emphasis emphasis) {
    spdlog::details::log_msg shown = message;
    const std::string style(emphasizes_ ? node::EmphasisEscape(emphasis) : "");
    const std::string styled =
        style + text::EscapeControls({message.payload.data(), message.payload.size()}) +
        std::string(style.empty() ? "" : node::kEndOfEmphasis);
    shown.payload = styled;
    const auto write = [&] { StandardError::log(shown); };
    if (terminal::LineEditor* editor = log_editor.load()) {
      editor->PrintAbovePrompt(write);
      if (message.level != spdlog::level::trace) {
        const std::lock_guard<std::mutex> lock(last_drawn_mutex);
        last_drawn_line.assign(message.payload.data(), message.payload.size());
      }
    } else {
      write();
    }
  }

  const bool emphasizes_;
  const bool filters_;  // If false, the log's reader filters the lines.
  const bool is_brief_;
  AsyncWriter* writer_ = nullptr;  // Null if the log is a file, which never stalls.
};

/// Returns the path of the descriptor's file, or "" if it is not a regular file or was unlinked.
std::string PathOf(int fd) {
  struct stat file{};
  if (::fstat(fd, &file) != 0 || !S_ISREG(file.st_mode) || file.st_nlink == 0) {
    return {};
  }
  std::error_code error;
  const auto path = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), error);
  return error ? std::string() : path.string();
}

/// Redirects `fd` to append to `path`, creating the file if necessary. Returns false and sets errno
/// on failure.
bool ReopenFile(int fd, const std::string& path) {
  struct stat before{};
  const mode_t mode = ::fstat(fd, &before) == 0 ? before.st_mode & 0777 : 0644;
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, mode);
  if (file < 0) {
    return false;
  }
  const bool done = ::dup2(file, fd) >= 0;
  const int error = errno;
  ::close(file);
  errno = error;
  return done;
}

}  // namespace

void InitLog(NodeId id, const LogStyle& style) {
  auto logger = std::make_shared<spdlog::logger>("node " + std::to_string(id),
                                                 std::make_shared<ServerLogSink>(id, style));
  if (style.json) {
    logger->set_formatter(std::make_unique<JsonFormatter>(id, &log_state));
  } else {
    logger->set_pattern(kLogPattern, spdlog::pattern_time_type::utc);
  }
  logger->set_level(spdlog::level::from_str(style.level));
  spdlog::set_default_logger(std::move(logger));
}

bool IsShown(Emphasis emphasis, bool is_brief) {
  return emphasis != (is_brief ? Emphasis::kDim : Emphasis::kSummary);
}

NodeId NodeOfLogLine(std::string_view line) {
  constexpr std::string_view kLabel = "node ";
  const bool has_time = line.size() > kTimeBytes && line.substr(kTimeBytes - 2, 2) == "Z ";
  line.remove_prefix(has_time ? kTimeBytes : 0);
  const char id =
      line.starts_with(kLabel) && line.size() > kLabel.size() ? line[kLabel.size()] : '0';
  return id >= '1' && id <= '9' ? static_cast<NodeId>(id - '0') : 0;
}

void SetLogState(const api::ReplicaStatus& status) {
  log_state.round = status.ballot.round;
  log_state.ballot_node = status.ballot.node;
  log_state.slot = status.decided;
  log_state.leader = status.leader;
}

void LogTrace(const api::TraceEvent& event) {
  using Clock = std::chrono::system_clock;
  const Clock::time_point at{std::chrono::microseconds(event.time)};
  spdlog::default_logger_raw()->log(at, spdlog::source_loc{}, spdlog::level::trace,
                                    api::Describe(event));
}

void AttachLogEditor(terminal::LineEditor* editor) {
  // If only the console is on the terminal, the log does not draw there.
  if (editor->interactive() && ::isatty(STDERR_FILENO) == 1) {
    log_editor = editor;
  }
}

std::string TakeLastDrawnLine() {
  const std::lock_guard<std::mutex> lock(last_drawn_mutex);
  return std::exchange(last_drawn_line, {});
}

std::vector<ports::LogLine> RecentLog(std::uint64_t after) {
  const std::lock_guard<std::mutex> lock(recent_mutex);
  const auto first = std::ranges::upper_bound(recent_lines, after, {}, &ports::LogLine::number);
  return {first, recent_lines.end()};
}

LogFiles::LogFiles()
    : files_{{{STDOUT_FILENO, PathOf(STDOUT_FILENO)}, {STDERR_FILENO, PathOf(STDERR_FILENO)}}} {}

void LogFiles::Reopen() const {
  if (std::ranges::all_of(files_, [](const File& file) { return file.path.empty(); })) {
    spdlog::info(
        "SIGHUP: the log is not a file that can be reopened; this node keeps running (SIGTERM "
        "stops it)");
    return;
  }
  for (const File& file : files_) {
    if (file.path.empty()) {
      continue;
    }
    const bool log = file.fd == STDERR_FILENO;
    if (log) {
      spdlog::info("SIGHUP: reopening the log, which continues in {}", file.path);
    }
    if (!ReopenFile(file.fd, file.path)) {
      spdlog::error(
          "SIGHUP: could not reopen {}: {}. The old file stays open. Check that this user may "
          "write there",
          file.path, std::strerror(errno));
    } else if (log) {
      spdlog::info("SIGHUP: the log was reopened; earlier lines are in the previous file");
    }
  }
}

}  // namespace cairn::cli

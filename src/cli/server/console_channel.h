#pragma once
// Connects the console thread, which blocks on a terminal or a pipe, with the node's event loop,
// which must not block. The console sends a line and pulls the reply page by page, so the loop
// never waits for a slow reader. A file descriptor wakes the loop.

#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>

namespace cairn::cli {

/// One part of a reply.
struct ConsolePage {
  std::string text;
  bool more = false;  ///< Another page follows.
  bool quit = false;  ///< The console and the node must exit.
};

class ConsoleChannel {
 public:
  ConsoleChannel();
  ~ConsoleChannel();
  ConsoleChannel(const ConsoleChannel&) = delete;
  ConsoleChannel& operator=(const ConsoleChannel&) = delete;

  // Called by the console thread.
  /// Sends a line and blocks until the first page of the reply arrives.
  ConsolePage Send(const std::string& line);
  /// Returns the next page of the same reply. Requires: the last page had `more`.
  ConsolePage Next();

  // Called by the event loop.
  /// Returns a descriptor that is readable while a request is pending.
  [[nodiscard]] int fd() const { return fd_; }
  struct ConsoleRequest {
    std::string line;
    bool next = false;  ///< Asks for the next page of the last reply; `line` is empty.
  };
  /// Returns the pending request, if any. The console thread blocks until Reply is called.
  std::optional<ConsoleRequest> TakeRequest();
  void Reply(ConsolePage page);

 private:
  ConsolePage Exchange(ConsoleRequest request);

  int fd_;
  std::mutex mutex_;
  std::condition_variable replied_;
  std::optional<ConsoleRequest> request_;
  std::optional<ConsolePage> page_;
};

}  // namespace cairn::cli

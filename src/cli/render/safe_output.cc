#include "cli/render/safe_output.h"

#include <unistd.h>

#include <iostream>
#include <string>

#include "base/text/controls.h"
#include "cli/render/colours.h"

namespace cairn::cli {
namespace {

/// Has no buffer and no state, so threads may share it, and its order with stdio is kept.
class EscapingBuffer : public std::streambuf {
 public:
  explicit EscapingBuffer(std::streambuf* target) : target_(target) {}
  [[nodiscard]] std::streambuf* target() const { return target_; }

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize count) override {
    const std::string shown = text::EscapeControls({bytes, static_cast<std::size_t>(count)});
    return target_->sputn(shown.data(), std::ssize(shown)) == std::ssize(shown) ? count : 0;
  }
  int overflow(int byte) override {
    const char character = static_cast<char>(byte);
    return byte == EOF || xsputn(&character, 1) == 1 ? 0 : EOF;
  }
  int sync() override { return target_->pubsync(); }

  std::streambuf* target_;
};

/// The filter is never destroyed, because threads may print until the process ends.
EscapingBuffer* OutputFilter() {
  static auto* const filter = new EscapingBuffer(std::cout.rdbuf());
  return filter;
}

}  // namespace

void ProtectTerminal() {
  if (::isatty(STDOUT_FILENO) == 1) {
    std::cout.rdbuf(OutputFilter());
  }
  if (::isatty(STDERR_FILENO) == 1) {
    std::cerr.rdbuf(new EscapingBuffer(std::cerr.rdbuf()));
  }
}

void AllowRawOutput() { std::cout.rdbuf(OutputFilter()->target()); }

void PrintStyled(std::string_view style, std::string_view text) {
  std::ostream(OutputFilter()->target()) << style << text::EscapeControls(text) << kNoColour;
}

}  // namespace cairn::cli

#include "cli/server/console_channel.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

#include "base/common/check.h"

namespace cairn::cli {

ConsoleChannel::ConsoleChannel() : fd_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  CAIRN_CHECK(fd_ >= 0, "a file descriptor can be had at the start");
}

ConsoleChannel::~ConsoleChannel() { ::close(fd_); }

ConsolePage ConsoleChannel::Send(const std::string& line) { return Exchange({line, false}); }

ConsolePage ConsoleChannel::Next() { return Exchange({{}, true}); }

ConsolePage ConsoleChannel::Exchange(ConsoleRequest request) {
  std::unique_lock lock(mutex_);
  request_ = std::move(request);
  const std::uint64_t one = 1;
  CAIRN_CHECK(::write(fd_, &one, sizeof one) == sizeof one, "the loop can be woken");
  replied_.wait(lock, [&] { return page_.has_value(); });
  return *std::exchange(page_, std::nullopt);
}

std::optional<ConsoleChannel::ConsoleRequest> ConsoleChannel::TakeRequest() {
  std::uint64_t count = 0;
  if (::read(fd_, &count, sizeof count) != sizeof count) {
    return std::nullopt;
  }
  const std::lock_guard lock(mutex_);
  return std::exchange(request_, std::nullopt);
}

void ConsoleChannel::Reply(ConsolePage page) {
  {
    const std::lock_guard lock(mutex_);
    page_ = std::move(page);
  }
  replied_.notify_one();
}

}  // namespace cairn::cli

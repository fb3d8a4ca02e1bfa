#include "net/wire/host_lookup.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <condition_variable>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "net/wire/endpoint.h"

namespace cairn::net {
namespace {

constexpr auto kHostLookupInterval = std::chrono::seconds(1);

bool IsIpAddress(const std::string& host) {
  in6_addr any{};
  return ::inet_pton(AF_INET, host.c_str(), &any) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &any) == 1;
}

}  // namespace

struct HostLookup::SharedState {
  std::mutex mutex;
  std::condition_variable done;
  bool busy = false;
  bool has_ended = false;  // At least one lookup has ended.
  Result<std::string> found = Status::Unavailable("the address is being looked up");
};

HostLookup::HostLookup(std::string host)
    : host_(std::move(host)),
      is_address_(IsIpAddress(host_)),
      shared_(std::make_shared<SharedState>()) {}

Result<std::string> HostLookup::Address(std::chrono::milliseconds timeout) {
  if (is_address_) {
    return host_;
  }
  const auto now = std::chrono::steady_clock::now();
  std::unique_lock lock(shared_->mutex);
  if (!shared_->busy && now - last_lookup_ > kHostLookupInterval) {
    last_lookup_ = now;
    shared_->busy = Start();
    shared_->done.wait_for(lock, timeout, [this] { return !shared_->busy; });
  }
  return shared_->found;
}

bool HostLookup::IsPending() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->busy && !shared_->has_ended;
}

bool HostLookup::Start() const {
  try {
    // The thread is detached, so that neither the destructor nor the process's exit waits for it.
    std::thread([shared = shared_, host = host_] {
      Result<std::string> found = ResolveAddress(host);
      const std::lock_guard lock(shared->mutex);
      shared->busy = false;
      shared->has_ended = true;
      if (found.ok() || !shared->found.ok()) {
        shared->found = std::move(found);
      }
      shared->done.notify_all();
    }).detach();
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

}  // namespace cairn::net

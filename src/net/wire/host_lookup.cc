#include "net/wire/host_lookup.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <set>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "base/system/file.h"
#include "net/wire/endpoint.h"
#include "net/wire/tcp.h"

namespace cairn::net {
namespace {

constexpr auto kHostLookupInterval = std::chrono::seconds(1);
constexpr auto kAddressProbeTimeout = std::chrono::seconds(2);
// If no address answers within this time, the first one is dialled while the probes continue.
constexpr int kAddressProbeStepMs = 50;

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
  bool has_result = false;
  std::vector<std::string> addresses;  // In order of preference.
  std::set<std::string> listening;
  Result<std::string> chosen = Status::Unavailable("the address is being looked up");

  [[nodiscard]] bool Has(const std::string& address) const {
    return std::ranges::count(addresses, address) > 0;
  }

  /// Known addresses keep their order, because a name server may shuffle them in each reply.
  void SetAddresses(const std::vector<std::string>& found) {
    std::erase_if(addresses, [&](const auto& old) { return std::ranges::count(found, old) == 0; });
    std::erase_if(listening, [this](const auto& old) { return !Has(old); });
    for (const std::string& address : found) {
      if (!Has(address)) {
        addresses.push_back(address);
      }
    }
  }

  void Choose() {
    has_result = true;
    if (const auto first = std::ranges::find_first_of(addresses, listening);
        first != addresses.end()) {
      chosen = *first;
    } else if (!addresses.empty() && !(chosen.ok() && Has(chosen.value()))) {
      chosen = addresses.front();
    }
  }

  /// Updates the choice as the answers arrive, so that a silent address delays no other.
  void Probe(const std::vector<std::string>& targets, std::uint16_t port) {
    std::vector<system::FileDescriptor> sockets;
    std::vector<pollfd> items;
    items.reserve(targets.size());
    for (const std::string& target : targets) {
      items.push_back({sockets.emplace_back(StartConnection(target, port)).get(), POLLOUT, 0});
    }
    const auto deadline = std::chrono::steady_clock::now() + kAddressProbeTimeout;
    while (std::ranges::any_of(items, [](const pollfd& item) { return item.fd >= 0; })) {
      const bool is_late = std::chrono::steady_clock::now() >= deadline;
      (void)::poll(items.data(), items.size(), kAddressProbeStepMs);
      const std::lock_guard lock(mutex);
      for (std::size_t i = 0; i < items.size(); ++i) {
        if (items[i].revents == POLLOUT) {
          listening.insert(targets[i]);
        } else if (items[i].revents != 0 || (items[i].fd >= 0 && is_late)) {
          listening.erase(targets[i]);
        }
        items[i].fd = items[i].revents != 0 || is_late ? -1 : items[i].fd;
      }
      Choose();
    }
  }

  void LookUp(const std::string& host, std::uint16_t port, bool probes) {
    const Result<std::vector<std::string>> found = ResolveAddresses(host);
    std::unique_lock lock(mutex);
    if (found.ok()) {
      SetAddresses(found.value());
    } else if (addresses.empty()) {
      chosen = found.status();
    }
    if (const std::vector<std::string> targets = addresses; probes && targets.size() > 1) {
      lock.unlock();
      Probe(targets, port);
      lock.lock();
    }
    Choose();
    busy = false;
    done.notify_all();
  }
};

HostLookup::HostLookup(std::string host, std::uint16_t port)
    : host_(std::move(host)),
      port_(port),
      is_name_(!IsIpAddress(host_)),
      shared_(std::make_shared<SharedState>()) {}

HostLookup HostLookup::AtPort(std::uint16_t port) const {
  const std::lock_guard lock(shared_->mutex);
  HostLookup other(host_, port);
  other.shared_->addresses = shared_->addresses;
  other.shared_->chosen = shared_->chosen;
  return port == port_ ? *this : other;
}

Result<std::string> HostLookup::Address(std::chrono::milliseconds timeout,
                                        const std::string& connected) {
  if (!is_name_) {
    return host_;
  }
  const auto now = std::chrono::steady_clock::now();
  std::unique_lock lock(shared_->mutex);
  if (!shared_->busy && now - last_lookup_ > kHostLookupInterval) {
    last_lookup_ = now;
    shared_->busy = Start(/*probes=*/!shared_->Has(connected));
    shared_->done.wait_for(lock, timeout, [this] { return !shared_->busy; });
  }
  return shared_->Has(connected) ? Result<std::string>(connected) : shared_->chosen;
}

void HostLookup::Avoid(const std::string& address) {
  const std::lock_guard lock(shared_->mutex);
  if (std::erase(shared_->addresses, address) > 0) {
    shared_->addresses.push_back(address);
    shared_->Choose();
  }
}

bool HostLookup::IsPending() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->busy && !shared_->has_result;
}

std::string HostLookup::Describe() const {
  const std::lock_guard lock(shared_->mutex);
  std::string list;
  for (const std::string& address :
       std::set(shared_->addresses.begin(), shared_->addresses.end())) {
    list += (list.empty() ? "" : ", ") + address;
  }
  return host_ + ":" + std::to_string(port_) +
         (is_name_ ? " (" + (list.empty() ? "no known address" : list) + ")" : "");
}

bool HostLookup::Start(bool probes) const {
  try {
    // The thread is detached, so that neither the destructor nor the process's exit waits for it.
    std::thread(&SharedState::LookUp, shared_, host_, port_, probes).detach();
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

}  // namespace cairn::net

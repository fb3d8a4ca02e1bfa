#include "node/ports/client_ports.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/common/check.h"

namespace cairn::ports {

ClientPorts::ClientPorts(std::vector<std::unique_ptr<ClientPort>> ports)
    : ports_(std::move(ports)), epoll_fd_(::epoll_create1(EPOLL_CLOEXEC)) {
  CAIRN_CHECK(!ports_.empty(), "a node has a port");
  CAIRN_CHECK(epoll_fd_ >= 0, "a start has descriptors to spare");
  for (const auto& port : ports_) {
    epoll_event event{.events = EPOLLIN, .data = {}};
    CAIRN_CHECK(::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, port->descriptor(), &event) == 0,
                "a port has a descriptor of its own");
  }
}

ClientPorts::~ClientPorts() { ::close(epoll_fd_); }

bool ClientPorts::MayReceive() {
  return std::ranges::any_of(ports_, [](const auto& port) { return port->MayReceive(); });
}

void ClientPorts::Poll() {
  for (const auto& port : ports_) {
    port->Poll();
  }
}

void ClientPorts::Tick() {
  for (const auto& port : ports_) {
    port->Tick();
  }
}

void ClientPorts::StayAlive() {
  for (const auto& port : ports_) {
    port->StayAlive();
  }
}

void ClientPorts::Flush() {
  for (const auto& port : ports_) {
    port->Flush();
  }
}

std::optional<InboundCall> ClientPorts::Next() {
  for (std::size_t i = 0; i < ports_.size(); ++i) {
    const std::size_t index = next_port_;
    next_port_ = (next_port_ + 1) % ports_.size();
    if (std::optional<InboundCall> call = ports_[index]->Next()) {
      call->address.port = index;
      return call;
    }
  }
  return std::nullopt;
}

void ClientPorts::Reply(const ReturnAddress& to, const api::ReplyBody& body) {
  ports_[to.port]->Reply(to, body);
}

void ClientPorts::ReplyWithRange(const ReturnAddress& to, api::RangePart&& part) {
  ports_[to.port]->ReplyWithRange(to, std::move(part));
}

void ClientPorts::SetCallers(const access::CallerTablePtr& callers) {
  for (const auto& port : ports_) {
    port->SetCallers(callers);
  }
}

void ClientPorts::ListOutages(std::vector<std::string>* notes) const {
  for (const auto& port : ports_) {
    port->ListOutages(notes);
  }
}

void ClientPorts::SetFormed(const Hash& block_1) {
  for (const auto& port : ports_) {
    port->SetFormed(block_1);
  }
}

void ClientPorts::SetFacts(const NodeFacts& facts) {
  for (const auto& port : ports_) {
    port->SetFacts(facts);
  }
}

void ClientPorts::SetReplyObserver(const ReplyObserver& observer) {
  for (const auto& port : ports_) {
    port->SetReplyObserver(observer);
  }
}

void ClientPorts::CutClients(std::span<const std::uint64_t> spared) {
  for (const auto& port : ports_) {
    port->CutClients(spared);
  }
}

bool ClientPorts::MayLoseReply(const ReturnAddress& to) const {
  return ports_[to.port]->MayLoseReply(to);
}

bool ClientPorts::IsDraining() const {
  return std::ranges::any_of(ports_, [](const auto& port) { return port->IsDraining(); });
}

void ClientPorts::ListInterrupted(std::vector<ReturnAddress>* calls) {
  for (std::size_t index = 0; index < ports_.size(); ++index) {
    std::size_t next = calls->size();
    ports_[index]->ListInterrupted(calls);
    for (; next < calls->size(); ++next) {
      (*calls)[next].port = index;
    }
  }
}

bool ClientPorts::CanReply(const ReturnAddress& to) const { return ports_[to.port]->CanReply(to); }

void ClientPorts::ReserveReply(ReturnAddress* to, std::size_t bytes) {
  ports_[to->port]->ReserveReply(to, bytes);
}

void ClientPorts::Defer(InboundCall call) {
  const std::size_t port = call.address.port;
  ports_[port]->Defer(std::move(call));
}

void ClientPorts::ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                                const std::function<bool()>& time_is_up) {
  first_deferred_port_ = (first_deferred_port_ + 1) % ports_.size();
  for (std::size_t i = 0; i < ports_.size(); ++i) {
    ClientPort& port = *ports_[(first_deferred_port_ + i) % ports_.size()];
    if (port.CanServeDeferred()) {
      port.ServeDeferred(serve, time_is_up);
    }
  }
}

bool ClientPorts::CanServeDeferred() const {
  return std::ranges::any_of(ports_, [](const auto& port) { return port->CanServeDeferred(); });
}

net::Traffic ClientPorts::traffic() const {
  net::Traffic sum;
  for (const auto& port : ports_) {
    sum += port->traffic();
  }
  return sum;
}

std::uint64_t ClientPorts::dropped() const {
  std::uint64_t sum = 0;
  for (const auto& port : ports_) {
    sum += port->dropped();
  }
  return sum;
}

std::uint64_t ClientPorts::unsent() const {
  std::uint64_t sum = 0;
  for (const auto& port : ports_) {
    sum += port->unsent();
  }
  return sum;
}

}  // namespace cairn::ports

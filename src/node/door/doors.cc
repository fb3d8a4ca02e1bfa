#include "node/door/doors.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/common/check.h"

namespace cairn::door {

Doors::Doors(std::vector<std::unique_ptr<Door>> doors)
    : doors_(std::move(doors)), any_(::epoll_create1(EPOLL_CLOEXEC)) {
  CAIRN_CHECK(!doors_.empty(), "a node has a door");
  CAIRN_CHECK(any_ >= 0, "a start has descriptors to spare");
  for (const auto& door : doors_) {
    epoll_event event{.events = EPOLLIN, .data = {}};
    CAIRN_CHECK(::epoll_ctl(any_, EPOLL_CTL_ADD, door->descriptor(), &event) == 0,
                "a door has a descriptor of its own");
  }
}

Doors::~Doors() { ::close(any_); }

bool Doors::MayReceive() {
  return std::ranges::any_of(doors_, [](const auto& door) { return door->MayReceive(); });
}

void Doors::Look() {
  for (const auto& door : doors_) {
    door->Look();
  }
}

void Doors::Tend() {
  for (const auto& door : doors_) {
    door->Tend();
  }
}

void Doors::StayAlive() {
  for (const auto& door : doors_) {
    door->StayAlive();
  }
}

void Doors::Flush() {
  for (const auto& door : doors_) {
    door->Flush();
  }
}

std::optional<InboundCall> Doors::Next() {
  for (std::size_t i = 0; i < doors_.size(); ++i) {
    const std::size_t at = next_;
    next_ = (next_ + 1) % doors_.size();
    if (std::optional<InboundCall> call = doors_[at]->Next()) {
      call->address.port = at;
      return call;
    }
  }
  return std::nullopt;
}

void Doors::Reply(const ReturnAddress& to, const api::ReplyBody& body) {
  doors_[to.port]->Reply(to, body);
}

void Doors::ReplyWithRange(const ReturnAddress& to, api::RangePart&& part) {
  doors_[to.port]->ReplyWithRange(to, std::move(part));
}

void Doors::SetCallers(Callers callers, bool plain_links) {
  for (const auto& door : doors_) {
    door->SetCallers(callers, plain_links);
  }
}

void Doors::ListOutages(std::vector<std::string>* notes) const {
  for (const auto& door : doors_) {
    door->ListOutages(notes);
  }
}

void Doors::SetFormed(const Hash& block_1) {
  for (const auto& door : doors_) {
    door->SetFormed(block_1);
  }
}

void Doors::SetFacts(const NodeFacts& facts) {
  for (const auto& door : doors_) {
    door->SetFacts(facts);
  }
}

void Doors::SetReplyObserver(const ReplyObserver& observer) {
  for (const auto& door : doors_) {
    door->SetReplyObserver(observer);
  }
}

void Doors::CutClients(std::span<const std::uint64_t> spared) {
  for (const auto& door : doors_) {
    door->CutClients(spared);
  }
}

bool Doors::IsDraining() const {
  return std::ranges::any_of(doors_, [](const auto& door) { return door->IsDraining(); });
}

void Doors::ListInterrupted(std::vector<ReturnAddress>* calls) {
  for (std::size_t at = 0; at < doors_.size(); ++at) {
    std::size_t next = calls->size();
    doors_[at]->ListInterrupted(calls);
    for (; next < calls->size(); ++next) {
      (*calls)[next].port = at;
    }
  }
}

void Doors::ReportIdleWatches(Revision revision,
                              const std::function<bool(const ReturnAddress&)>& is_waiting) {
  for (std::size_t at = 0; at < doors_.size(); ++at) {
    doors_[at]->ReportIdleWatches(revision, [at, &is_waiting](ReturnAddress call) {
      call.port = at;
      return is_waiting(call);
    });
  }
}

bool Doors::CanReply(const ReturnAddress& to) const { return doors_[to.port]->CanReply(to); }

void Doors::ReserveReply(ReturnAddress* to, std::size_t bytes) {
  doors_[to->port]->ReserveReply(to, bytes);
}

void Doors::Defer(InboundCall call) {
  const std::size_t door = call.address.port;
  doors_[door]->Defer(std::move(call));
}

void Doors::ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                          const std::function<bool()>& time_is_up) {
  first_paid_ = (first_paid_ + 1) % doors_.size();
  for (std::size_t i = 0; i < doors_.size(); ++i) {
    Door& door = *doors_[(first_paid_ + i) % doors_.size()];
    if (door.CanServeDeferred()) {
      door.ServeDeferred(serve, time_is_up);
    }
  }
}

bool Doors::CanServeDeferred() const {
  return std::ranges::any_of(doors_, [](const auto& door) { return door->CanServeDeferred(); });
}

net::Traffic Doors::traffic() const {
  net::Traffic sum;
  for (const auto& door : doors_) {
    sum += door->traffic();
  }
  return sum;
}

std::uint64_t Doors::dropped() const {
  std::uint64_t sum = 0;
  for (const auto& door : doors_) {
    sum += door->dropped();
  }
  return sum;
}

std::uint64_t Doors::unsent() const {
  std::uint64_t sum = 0;
  for (const auto& door : doors_) {
    sum += door->unsent();
  }
  return sum;
}

}  // namespace cairn::door

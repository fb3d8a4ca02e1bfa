#include "node/faults/client_faults.h"

#include <utility>

#include "base/system/clock.h"

namespace cairn::node {
namespace {

/// Long enough to catch a watch that is between two calls.
constexpr Micros kBreakTime = kSecond / 2;

}  // namespace

ClientFaults::CallId ClientFaults::IdOf(const door::ReturnAddress& address) {
  return {address.port, address.connection, address.call_id};
}

const api::RangeCall* ClientFaults::WatchIn(const door::InboundCall& call) {
  const auto* range = std::get_if<api::RangeCall>(&call.body);
  return range != nullptr && range->view == api::View::kChanges ? range : nullptr;
}

api::Answer ClientFaults::InjectedRefusal(Code code) {
  return api::AnswerOf({code, "an injected fault has failed the call", Reason::kInjectedFault});
}

void ClientFaults::CutClients(std::span<const std::uint64_t> spared) {
  std::vector<std::uint64_t> all(spared.begin(), spared.end());
  all.push_back(std::exchange(cutting_connection_, 0));
  Doors::CutClients(all);
}

void ClientFaults::BreakWatches() { breaks_watches_until_ = system::MonotonicNow() + kBreakTime; }

bool ClientFaults::BreaksWatches() const { return system::MonotonicNow() < breaks_watches_until_; }

void ClientFaults::ListInterrupted(std::vector<door::ReturnAddress>* calls) {
  Doors::ListInterrupted(calls);
  if (BreaksWatches()) {  // The engine then defers these calls, and ServeDeferred refuses them.
    for (const auto& [id, address] : watches_) {
      calls->push_back(address);
    }
  }
}

void ClientFaults::Defer(door::InboundCall call) {
  watches_.erase(IdOf(call.address));
  Doors::Defer(std::move(call));
}

void ClientFaults::ServeDeferred(const std::function<std::size_t(door::InboundCall&)>& serve,
                                 const std::function<bool()>& time_is_up) {
  const auto serve_or_break = [&](door::InboundCall& call) -> std::size_t {
    if (WatchIn(call) != nullptr) {
      if (BreaksWatches()) {
        Reply(call.address, InjectedRefusal());
        return 0;
      }
      watches_[IdOf(call.address)] = call.address;
    }
    return serve(call);
  };
  Doors::ServeDeferred(serve_or_break, time_is_up);
}

std::optional<door::InboundCall> ClientFaults::Next() {
  std::optional<door::InboundCall> call = Doors::Next();
  const auto* const fault = call ? std::get_if<api::FaultCall>(&call->body) : nullptr;
  if (fault != nullptr && fault->kind == api::FaultCall::Kind::kCutClients &&
      call->address.port == 0) {
    cutting_connection_ = call->address.connection;
  }
  return call;
}

void ClientFaults::ReplyWithRange(const door::ReturnAddress& to, api::RangePart&& part) {
  watches_.erase(IdOf(to));
  Doors::ReplyWithRange(to, std::move(part));
}

void ClientFaults::Reply(const door::ReturnAddress& to, const api::ReplyBody& body) {
  watches_.erase(IdOf(to));
  Doors::Reply(to, body);
}

}  // namespace cairn::node

#include "node/faults/client_faults.h"

#include <utility>

#include "base/system/clock.h"

namespace cairn::node {
namespace {

/// Long enough to catch a watch that is between two calls.
constexpr Micros kWatchBreakDuration = kSecond / 2;

}  // namespace

ClientFaults::CallId ClientFaults::IdOf(const ports::ReturnAddress& address) {
  return {address.port, address.connection, address.call_id};
}

const api::RangeCall* ClientFaults::AsWatchCall(const ports::InboundCall& call) {
  const auto* range = std::get_if<api::RangeCall>(&call.body);
  return range != nullptr && range->view == api::View::kChanges ? range : nullptr;
}

api::Answer ClientFaults::InjectedError(Code code) {
  return api::AnswerFromStatus(
      {code, "an injected fault has failed the call", Reason::kInjectedFault});
}

void ClientFaults::CutClients(std::span<const std::uint64_t> spared) {
  std::vector<std::uint64_t> all_spared(spared.begin(), spared.end());
  all_spared.push_back(std::exchange(requesting_connection_, 0));
  ClientPorts::CutClients(all_spared);
}

void ClientFaults::BreakWatches() {
  breaks_watches_until_ = system::MonotonicNow() + kWatchBreakDuration;
}

bool ClientFaults::IsBreakingWatches() const {
  return system::MonotonicNow() < breaks_watches_until_;
}

void ClientFaults::ListInterrupted(std::vector<ports::ReturnAddress>* calls) {
  ClientPorts::ListInterrupted(calls);
  if (IsBreakingWatches()) {  // The engine then defers these calls, and ServeDeferred refuses them.
    for (const auto& [id, address] : watches_) {
      calls->push_back(address);
    }
  }
}

void ClientFaults::Defer(ports::InboundCall call) {
  watches_.erase(IdOf(call.address));
  ClientPorts::Defer(std::move(call));
}

void ClientFaults::ServeDeferred(const std::function<std::size_t(ports::InboundCall&)>& serve,
                                 const std::function<bool()>& time_is_up) {
  const auto serve_or_break = [&](ports::InboundCall& call) -> std::size_t {
    if (AsWatchCall(call) != nullptr) {
      if (IsBreakingWatches()) {
        Reply(call.address, InjectedError());
        return 0;
      }
      watches_[IdOf(call.address)] = call.address;
    }
    return serve(call);
  };
  ClientPorts::ServeDeferred(serve_or_break, time_is_up);
}

std::optional<ports::InboundCall> ClientFaults::Next() {
  std::optional<ports::InboundCall> call = ClientPorts::Next();
  const auto* const fault = call ? std::get_if<api::FaultCall>(&call->body) : nullptr;
  if (fault != nullptr && fault->kind == api::FaultCall::Kind::kCutClients &&
      call->address.port == 0) {
    requesting_connection_ = call->address.connection;
  }
  return call;
}

void ClientFaults::ReplyWithRange(const ports::ReturnAddress& to, api::RangePart&& part) {
  watches_.erase(IdOf(to));
  ClientPorts::ReplyWithRange(to, std::move(part));
}

void ClientFaults::Reply(const ports::ReturnAddress& to, const api::ReplyBody& body) {
  watches_.erase(IdOf(to));
  ClientPorts::Reply(to, body);
}

}  // namespace cairn::node

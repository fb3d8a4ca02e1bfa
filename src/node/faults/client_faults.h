#pragma once
// ClientFaults cuts client connections and breaks watches. It sits between a node's client ports
// and its engine, and so behind the ports' own retries. A node uses it in place of
// ports::ClientPorts only if its cluster allows faults. No fault violates a guarantee.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include "node/ports/client_ports.h"

namespace cairn::node {

class ClientFaults : public ports::ClientPorts {
 public:
  /// Requires: the first port is the native port.
  using ClientPorts::ClientPorts;

  /// Also spares the connection that has requested the cut.
  void CutClients(std::span<const std::uint64_t> spared) override;
  void BreakWatches() override;

  std::optional<ports::InboundCall> Next() override;
  void Reply(const ports::ReturnAddress& to, const api::ReplyBody& body) override;
  void ReplyWithRange(const ports::ReturnAddress& to, api::RangePart&& part) override;
  void Defer(ports::InboundCall call) override;
  void ServeDeferred(const std::function<std::size_t(ports::InboundCall&)>& serve,
                     const std::function<bool()>& time_is_up) override;
  void ListInterrupted(std::vector<ports::ReturnAddress>* calls) override;

 protected:
  using CallId = std::tuple<std::size_t, std::uint64_t, std::uint64_t>;  // Port, connection, call.

  [[nodiscard]] static CallId IdOf(const ports::ReturnAddress& address);
  /// Returns null unless the call asks for the events of a watch.
  [[nodiscard]] static const api::RangeCall* AsWatchCall(const ports::InboundCall& call);
  [[nodiscard]] static api::Answer InjectedError(Code code = Code::kUnavailable);
  [[nodiscard]] virtual bool IsBreakingWatches() const;
  /// Returns the watch calls that are open in the engine.
  [[nodiscard]] const std::map<CallId, ports::ReturnAddress>& watches() const { return watches_; }

 private:
  std::uint64_t requesting_connection_ = 0;
  std::map<CallId, ports::ReturnAddress> watches_;
  Micros breaks_watches_until_ = 0;
};

}  // namespace cairn::node

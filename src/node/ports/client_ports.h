#pragma once
// ClientPorts combines several ports into one, so that the node serves all protocols fairly.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/ports/client_port.h"

namespace cairn::ports {

class ClientPorts : public ClientPort {
 public:
  /// Requires: `ports` is not empty.
  explicit ClientPorts(std::vector<std::unique_ptr<ClientPort>> ports);
  ~ClientPorts() override;
  ClientPorts(const ClientPorts&) = delete;
  ClientPorts& operator=(const ClientPorts&) = delete;

  /// Returns a descriptor that is readable whenever the descriptor of any port is.
  [[nodiscard]] int descriptor() const override { return epoll_fd_; }
  [[nodiscard]] bool MayReceive() override;
  void Poll() override;
  void Tick() override;
  void StayAlive() override;
  void Flush() override;

  std::optional<InboundCall> Next() override;
  void Reply(const ReturnAddress& to, const api::ReplyBody& body) override;
  void ReplyWithRange(const ReturnAddress& to, api::RangePart&& part) override;
  void SetCallers(const access::CallerTablePtr& callers) override;
  void ListOutages(std::vector<std::string>* notes) const override;
  void SetFormed(const Hash& block_1) override;
  void SetFacts(const NodeFacts& facts) override;
  void SetReplyObserver(const ReplyObserver& observer) override;
  void CutClients(std::span<const std::uint64_t> spared) override;
  void ListInterrupted(std::vector<ReturnAddress>* calls) override;
  [[nodiscard]] bool CanReply(const ReturnAddress& to) const override;
  void ReserveReply(ReturnAddress* to, std::size_t bytes) override;
  void Defer(InboundCall call) override;
  void ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                     const std::function<bool()>& time_is_up) override;
  [[nodiscard]] bool CanServeDeferred() const override;
  [[nodiscard]] bool MayLoseReply(const ReturnAddress& to) const override;
  [[nodiscard]] bool IsDraining() const override;
  [[nodiscard]] net::Traffic traffic() const override;
  [[nodiscard]] std::uint64_t dropped() const override;
  [[nodiscard]] std::uint64_t unsent() const override;

 protected:
  [[nodiscard]] const std::vector<std::unique_ptr<ClientPort>>& ports() const { return ports_; }

 private:
  std::vector<std::unique_ptr<ClientPort>> ports_;
  int epoll_fd_;
  std::size_t next_port_ = 0;            // The port that Next tries first.
  std::size_t first_deferred_port_ = 0;  // The port that ServeDeferred last started with.
};

}  // namespace cairn::ports

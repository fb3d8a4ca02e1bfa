#pragma once
// ServerPort is the base class of the ports that use HTTP. It combines a Bridge to the node, a
// Runner for ops and an HTTP server, all on one event loop.

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/http/server.h"
#include "net/wire/local_user.h"
#include "node/ports/bridge.h"
#include "node/ports/task.h"

namespace cairn::ports {

class ServerPort : public Bridge {
 public:
  void SetCallers(const access::CallerTablePtr& callers) override {
    const bool required_certificate = this->callers()->file().requires_certificate;
    Bridge::SetCallers(callers);
    if (callers->file().requires_certificate && !required_certificate) {
      server_->CloseConnections();  // Their open calls may have been admitted without one.
    }
    server_->Start();
  }
  void ListOutages(std::vector<std::string>* notes) const override {
    if (std::string outage = server_->listen_error(); !outage.empty()) {
      notes->push_back(std::move(outage));
    }
  }
  void SetFacts(const NodeFacts& facts) override {
    Bridge::SetFacts(facts);
    is_intercepted_ = facts.is_intercepted;
    if (facts.leaving && !std::exchange(is_draining_, true)) {
      server_->Drain();
    }
    SetFrozen(facts.is_frozen);
    if (facts.is_silenced && !std::exchange(is_silenced_, true)) {
      server_->CloseConnections(/*is_silent=*/true);
    }
  }
  void CutClients(std::span<const std::uint64_t> /*spared*/) override {
    server_->CloseConnections();
  }
  [[nodiscard]] bool IsDraining() const override { return server_->draining(); }
  [[nodiscard]] net::Traffic traffic() const override { return server_->traffic(); }
  [[nodiscard]] std::uint64_t dropped() const override { return server_->refused(); }

 protected:
  explicit ServerPort(const Options& options) : Bridge(options) {}

  /// Opens the port. The derived constructor must call this last. If the cluster has keys,
  /// connections wait until SetCallers is called.
  void Listen(net::http::ServerOptions options) {
    options.waits_for_start = has_keys();
    server_ = std::make_unique<net::http::Server>(&loop(), std::move(options));
  }
  /// Ends all exchanges and stops the loop. The derived destructor must call this first.
  void Close() {
    SetFrozen(false);
    server_->Stop();
    loop().Stop();
  }
  [[nodiscard]] Runner* runner() { return &runner_; }

 private:
  [[nodiscard]] std::string DescribeRemote(const void* connection) const override {
    return is_intercepted_ ? net::PeerSocketName(server_->FindDescriptor(connection)) : "";
  }
  void SetFrozen(bool is_frozen) {
    if (is_frozen != is_frozen_) {
      is_frozen_ = is_frozen;
      is_frozen_.notify_one();
      loop().Post([this] { is_frozen_.wait(true); });
    }
  }

  std::atomic<bool> is_frozen_ = false;
  std::atomic<bool> is_intercepted_ = false;
  Runner runner_{this};
  std::unique_ptr<net::http::Server> server_;
  bool is_draining_ = false;
  bool is_silenced_ = false;
};

}  // namespace cairn::ports

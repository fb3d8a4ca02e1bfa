#pragma once
// Relays requests from the page of `cairn dev` to the nodes' HTTP ports, so that a tunnel needs
// only the page's port. A browser opens at most six connections to a port, and event streams and
// pending writes would use them up. So all replies share one stream, the page's channel. See
// docs/internals/page.md for the protocol.

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "config/cluster.h"
#include "net/http/exchange.h"
#include "net/http/loop.h"
#include "net/wire/host_lookup.h"

namespace cairn::dev {

/// Must be used only on the loop's thread.
class DevRelay {
 public:
  explicit DevRelay(net::http::Loop* loop) : loop_(loop) {}

  /// Serves a POST to /relay. If it returns an error, the caller must send the reply.
  Status Serve(const net::http::ExchangePtr& exchange, const config::Cluster& file);

 private:
  // The channel, and the page's number for the call.
  using CallId = std::pair<std::string, std::uint64_t>;
  struct Call {
    Call(net::http::Loop* loop, int fd, std::string request)
        : socket(loop, fd), unsent(std::move(request)) {}
    net::http::FdMonitor socket;
    std::string unsent;
    net::http::Loop::Timer retry_timer;
  };

  void OpenChannel(const net::http::ExchangePtr& exchange);
  /// Sends the next chunk of the request, or copies the next chunk of the reply to the channel.
  void Advance(const CallId& id);

  net::http::Loop* const loop_;
  std::map<std::string, net::http::ExchangePtr> channels_;
  std::map<CallId, Call> calls_;
  std::map<std::pair<std::string, std::uint16_t>, net::HostLookup> lookups_;
};

}  // namespace cairn::dev

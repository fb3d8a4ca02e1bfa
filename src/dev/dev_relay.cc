#include "dev/dev_relay.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "net/wire/tcp.h"
#include "node/ports/http/parameters.h"

namespace cairn::dev {
namespace {

constexpr std::size_t kMaxRelayedCalls = 256;
constexpr Micros kFullChannelRetryDelay = 20'000;
constexpr std::chrono::milliseconds kRelayLookupTime{200};

std::string ChannelEvent(const text::Json& data) { return "data: " + text::Dump(data) + "\n\n"; }

}  // namespace

Status DevRelay::Serve(const net::http::ExchangePtr& exchange, const config::Cluster& file) {
  const net::http::Request& request = exchange->request();
  if (request.parameters.empty()) {
    OpenChannel(exchange);
    return Status::Ok();
  }
  const Result<std::uint64_t> number = ports::ParseNumberParameter(request, "call", 0);
  CAIRN_RETURN_IF_ERROR(number.status());
  const CallId id{request.Parameter("channel").value_or(""), number.value()};
  if (!channels_.contains(id.first)) {
    return Status::Usage("the connection to `cairn dev` broke, so nothing was sent; try again");
  }
  if (const auto name = request.Parameter("node")) {
    const auto node = std::ranges::find(
        file.nodes, *name, [](const config::NodeAddress& each) { return std::to_string(each.id); });
    if (node == file.nodes.end() || node->http_port == 0 || node->tls.enabled()) {
      return Status::Usage("the cluster file has no such node with a plain http_port");
    }
    const Result<std::string> address =
        lookups_.try_emplace({node->host, node->http_port}, node->host, node->http_port)
            .first->second.Address(kRelayLookupTime);
    CAIRN_RETURN_IF_ERROR(address.status());
    const int fd = calls_.size() < kMaxRelayedCalls && !calls_.contains(id)
                       ? net::StartConnection(address.value(), node->http_port)
                       : -1;
    if (fd < 0) {
      return Status::Usage("`cairn dev` can't open another connection; close some of its pages");
    }
    calls_.try_emplace(id, loop_, fd, request.body);
    Advance(id);
  } else {
    calls_.erase(id);
  }
  exchange->Send({.body = "{}"});
  return Status::Ok();
}

void DevRelay::OpenChannel(const net::http::ExchangePtr& exchange) {
  const std::string channel = std::to_string(system::RandomBits());
  channels_[channel] = exchange;
  exchange->OnCancel([this, channel] {
    channels_.erase(channel);
    std::erase_if(calls_, [&](const auto& call) { return call.first.first == channel; });
  });
  exchange->Begin({.type = "text/event-stream", .body = ChannelEvent(channel)});
}

void DevRelay::Advance(const CallId& id) {
  Call& call = calls_.at(id);
  net::http::Exchange& channel = *channels_.at(id.first);
  const auto again = [this, id] { Advance(id); };
  if (!channel.IsWritable()) {
    call.retry_timer = loop_->After(kFullChannelRetryDelay, again);
    return;
  }
  std::array<char, 32 * 1024> chunk{};
  const ssize_t transferred =
      call.unsent.empty()
          ? ::recv(call.socket.fd(), chunk.data(), chunk.size(), 0)
          : ::send(call.socket.fd(), call.unsent.data(), call.unsent.size(), MSG_NOSIGNAL);
  if (transferred == 0 || (transferred < 0 && errno != EAGAIN)) {
    channel.Write(ChannelEvent({{"call", id.second}}));
    calls_.erase(id);
    return;
  }
  if (const auto size = static_cast<std::size_t>(transferred);
      transferred > 0 && call.unsent.empty()) {
    channel.Write(
        ChannelEvent({{"call", id.second}, {"base64", text::Base64({chunk.data(), size})}}));
  } else if (transferred > 0) {
    call.unsent.erase(0, size);
  }
  using For = net::http::FdMonitor::Event;
  call.socket.Wait(call.unsent.empty() ? For::kRead : For::kWrite, again);
}

}  // namespace cairn::dev

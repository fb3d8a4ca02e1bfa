#include "client/link/direct_call.h"

#include <algorithm>
#include <set>
#include <utility>

#include "client/link/wait_times.h"

namespace cairn::client {
namespace {

/// How long to wait for the connection to a single node, which may not be running.
constexpr Micros kDirectConnectTimeout = 1'000'000;

}  // namespace

Result<api::ReplyBody> CallDirectly(Link& link, const api::CallBody& body, bool repeat,
                                    const Options& options, const Environment& environment) {
  const Micros began = environment.now();
  const Micros deadline = began + options.timeout;
  Micros connect_timeout = std::min(kDirectConnectTimeout, options.timeout);
  Micros sent_at = began;
  std::set<std::uint64_t> sent;
  for (Micros now = began; now < deadline; now = environment.now()) {
    if (sent.empty() || (repeat && now >= link.RetryAt(sent_at, options.try_timeout))) {
      if (const Result<std::uint64_t> id = link.Send(body); id.ok()) {
        sent.insert(id.value());
        sent_at = now;
      }
    }
    const std::optional<api::ClientReply> reply =
        link.Receive(std::min(deadline, now + kConnectionCheckInterval));
    if (reply && (reply->id == 0 || sent.count(reply->id) > 0)) {
      Status sender = link.CheckSender(*reply);
      return sender.ok() ? Result<api::ReplyBody>(reply->body) : std::move(sender);
    }
    const bool has_waited = environment.now() >= link.RetryAt(began, connect_timeout);
    if (!reply && !link.Connected() && (has_waited || (!repeat && !sent.empty()))) {
      // A node that is blocked on its disk completes no handshake, but still listens.
      if (!has_waited || !link.IsListening()) {
        break;
      }
      connect_timeout = options.timeout;
    }
  }
  if (!repeat && !link.Connected()) {
    link.Close();  // A queued call must not reach the node after a restart.
  }
  return link.NoAnswer();
}

}  // namespace cairn::client

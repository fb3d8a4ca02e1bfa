#pragma once
// RequestContext holds one HTTP request for its route handler, from authentication to the reply.
// The exchange owns it, so a client that disconnects destroys the context and cancels its op.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/text/json.h"
#include "net/http/exchange.h"
#include "node/ports/http/event_feed.h"
#include "node/ports/http/http_config.h"
#include "node/ports/task.h"

namespace cairn::ports {

class RequestContext : public std::enable_shared_from_this<RequestContext> {
 public:
  /// The op for a large reply starts only once the server has capacity for the reply.
  enum ReplySize : std::uint8_t { kSmall, kLarge };

  /// `config`, `runner` and `feed` must outlive the context. For /receipt, /proof and /head, which
  /// the etcd port also serves, `config` and `feed` may be null.
  RequestContext(net::http::ExchangePtr exchange, CallerPtr caller, const HttpConfig* config,
                 Runner* runner, EventFeed* feed);

  [[nodiscard]] const net::http::Request& request() const { return exchange_->request(); }
  [[nodiscard]] const CallerPtr& caller() const { return task_.caller(); }
  [[nodiscard]] ops::Session* session() const { return task_.session(); }
  [[nodiscard]] const HttpConfig& config() const { return *config_; }
  [[nodiscard]] Bridge& bridge() const { return *bridge_; }

  /// Runs `op`, and passes it to `callback` at each output and at its end. The context keeps both
  /// until it is destroyed or Run is called again.
  template <typename OpType, typename Callback>
  void Run(std::unique_ptr<OpType> op, ReplySize size, Callback callback) {
    OpType* const typed = op.get();
    StartOp(std::move(op), size, [typed, callback = std::move(callback)] { callback(*typed); });
  }
  /// Continues the op after an output.
  void Resume() { task_.Resume(); }

  void Send(net::http::Reply reply);
  /// Sends `object` with an extra field `name`, a list of `count` elements that is built over
  /// several turns of the loop. Requires: `object` is not empty.
  void SendList(const text::Json& object, const std::string& name, std::size_t count,
                std::function<text::Json(std::size_t index)> make_element);
  /// Replies with the event stream. Returns false if the feed has too many viewers.
  [[nodiscard]] bool SubscribeToFeed() { return feed_->Subscribe(exchange_); }

 private:
  void StartOp(std::unique_ptr<ops::Op> op, ReplySize size, std::function<void()> callback);
  void ExtendList(std::size_t index, std::size_t count);

  const net::http::ExchangePtr exchange_;
  const HttpConfig* const config_;
  Bridge* const bridge_;
  EventFeed* const feed_;
  std::string list_;
  std::function<text::Json(std::size_t index)> make_element_;
  std::unique_ptr<ops::Op> op_;
  Task task_;
};

}  // namespace cairn::ports

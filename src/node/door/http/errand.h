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
#include "node/door/http/feed.h"
#include "node/door/http/node_facts.h"
#include "node/door/task.h"

namespace cairn::door {

class Errand : public std::enable_shared_from_this<Errand> {
 public:
  /// The op for a large reply starts only once the server has capacity for the reply.
  enum Size : std::uint8_t { kSmall, kLarge };

  /// `config`, `runner` and `feed` must outlive the context. For /receipt, which the etcd port also
  /// serves, `config` and `feed` may be null.
  Errand(net::http::ExchangePtr exchange, CallerPtr caller, const HttpFacts* facts, Runner* runner,
         Feed* feed);

  [[nodiscard]] const net::http::Request& request() const { return exchange_->request(); }
  [[nodiscard]] const CallerPtr& caller() const { return task_.caller(); }
  [[nodiscard]] ops::Session* session() const { return task_.session(); }
  [[nodiscard]] const HttpFacts& facts() const { return *facts_; }
  [[nodiscard]] Bridge& bridge() const { return *bridge_; }

  /// Runs `op`, and passes it to `callback` at each output and at its end. The context keeps both
  /// until it is destroyed or Run is called again.
  template <typename SomeOp, typename Then>
  void Run(std::unique_ptr<SomeOp> op, Size size, Then then) {
    SomeOp* const typed = op.get();
    Begin(std::move(op), size, [typed, then = std::move(then)] { then(*typed); });
  }
  /// Continues the op after an output.
  void Resume() { task_.Resume(); }

  void Send(net::http::Reply reply);
  /// Sends `object` with an extra field `name`, a list of `count` elements that is built over
  /// several turns of the loop. Requires: `object` is not empty.
  void SendList(const text::Json& object, const std::string& name, std::size_t count,
                std::function<text::Json(std::size_t index)> element);
  /// Replies with the event stream. Returns false if the feed has too many viewers.
  [[nodiscard]] bool JoinFeed() { return feed_->Add(exchange_); }

 private:
  void Begin(std::unique_ptr<ops::Op> op, Size size, std::function<void()> then);
  void Extend(std::size_t index, std::size_t count);

  const net::http::ExchangePtr exchange_;
  const HttpFacts* const facts_;
  Bridge* const bridge_;
  Feed* const feed_;
  std::string list_;
  std::function<text::Json(std::size_t index)> element_;
  std::unique_ptr<ops::Op> op_;
  Task task_;
};

}  // namespace cairn::door

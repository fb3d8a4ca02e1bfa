#pragma once
// One request at the HTTP door, as its route sees it, from the guard to the reply. Its exchange owns it:
// when the client goes, the errand ends, and its op with it.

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
  /// Of the reply. The op for a large one begins when the server has room for it.
  enum Size : std::uint8_t { kSmall, kLarge };

  /// `facts`, `runner` and `feed` must outlive the errand. For /receipt, which the etcd port serves too,
  /// `facts` and `feed` may be null.
  Errand(net::http::ExchangePtr exchange, CallerPtr caller, const HttpFacts* facts, Runner* runner,
         Feed* feed);

  [[nodiscard]] const net::http::Request& request() const { return exchange_->request(); }
  [[nodiscard]] const CallerPtr& caller() const { return task_.caller(); }
  [[nodiscard]] ops::Session* session() const { return task_.session(); }
  [[nodiscard]] const HttpFacts& facts() const { return *facts_; }
  [[nodiscard]] Bridge& bridge() const { return *bridge_; }

  /// Runs the op, and calls `then` with it at each output and at its end. The errand keeps both until its
  /// own end, or until the next Run.
  template <typename SomeOp, typename Then>
  void Run(std::unique_ptr<SomeOp> op, Size size, Then then) {
    SomeOp* const typed = op.get();
    Begin(std::move(op), size, [typed, then = std::move(then)] { then(*typed); });
  }
  /// Goes on after an output.
  void Resume() { task_.Resume(); }

  void Send(net::http::Reply reply);
  /// Sends the object with one more field, a list of `count` elements. It builds the list over several
  /// turns of the loop. Requires: the object has a field.
  void SendList(const text::Json& object, const std::string& name, std::size_t count,
                std::function<text::Json(std::size_t index)> element);
  /// The reply is the stream of events. False: the feed has too many viewers.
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

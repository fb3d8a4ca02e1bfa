#include "node/door/http/errand.h"

#include "base/common/limits.h"

namespace cairn::door {
namespace {

using net::http::Loop;

// Limits the time spent on one list per turn. Each turn adds at least one element.
constexpr Micros kListSlice = 250;

}  // namespace

Errand::Errand(net::http::ExchangePtr exchange, CallerPtr caller, const HttpFacts* facts,
               Runner* runner, Feed* feed)
    : exchange_(std::move(exchange)),
      facts_(facts),
      bridge_(&runner->bridge()),
      feed_(feed),
      task_(runner, std::move(caller)) {}

void Errand::Begin(std::unique_ptr<ops::Op> op, Size size, std::function<void()> then) {
  task_.Stop();
  op_ = std::move(op);
  exchange_->OnGone([self = shared_from_this()] {
    self->task_.Stop();
    self->op_->Cancel();
  });
  auto run = [this, then = std::move(then)] {
    task_.Run(op_.get(), [this, then](Task::Event /*event*/) {
      const auto self = shared_from_this();  // Sending the reply drops the exchange's reference.
      then();
    });
  };
  if (size == kLarge) {
    exchange_->WhenRoom(kMaxValueBytes, std::move(run));
  } else {
    run();
  }
}

void Errand::Send(net::http::Reply reply) {
  exchange_->Send(WithCors(request(), std::move(reply)));
}

void Errand::SendList(const text::Json& object, const std::string& name, std::size_t count,
                      std::function<text::Json(std::size_t index)> element) {
  list_ = text::Dump(object);
  list_.back() = ',';
  list_ += "\"" + name + "\":[";
  element_ = std::move(element);
  Extend(0, count);
}

void Errand::Extend(std::size_t index, std::size_t count) {
  for (const Micros until = Loop::now() + kListSlice; index < count;) {
    list_ += index == 0 ? "" : ",";
    list_ += text::Dump(element_(index++));
    if (index < count && Loop::now() >= until) {
      bridge_->loop().Post([weak = weak_from_this(), index, count] {
        if (const auto self = weak.lock(); self != nullptr && self->exchange_->open()) {
          self->Extend(index, count);
        }
      });
      return;
    }
  }
  list_ += "]}\n";
  Send({.body = std::move(list_)});
}

}  // namespace cairn::door

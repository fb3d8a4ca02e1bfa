#include "node/ports/http/request_context.h"

#include "base/common/limits.h"

namespace cairn::ports {
namespace {

using net::http::Loop;

// Limits the time spent on one list per turn. Each turn adds at least one element.
constexpr Micros kListSlice = 250;

}  // namespace

RequestContext::RequestContext(net::http::ExchangePtr exchange, CallerPtr caller,
                               const HttpConfig* config, Runner* runner, EventFeed* feed)
    : exchange_(std::move(exchange)),
      config_(config),
      bridge_(&runner->bridge()),
      feed_(feed),
      task_(runner, std::move(caller), exchange_->request().connection) {}

void RequestContext::StartOp(std::unique_ptr<ops::Op> op, ReplySize size,
                             std::function<void()> callback) {
  task_.Stop();
  op_ = std::move(op);
  exchange_->OnCancel([self = shared_from_this()] {
    self->task_.Stop();
    self->op_->Cancel();
  });
  auto run = [this, callback = std::move(callback)] {
    task_.Run(op_.get(), [this, callback](Task::Event /*event*/) {
      const auto self = shared_from_this();  // Sending the reply drops the exchange's reference.
      callback();
    });
  };
  if (size == kLarge) {
    exchange_->WhenWritable(kMaxValueBytes, std::move(run));
  } else {
    run();
  }
}

void RequestContext::Send(net::http::Reply reply) {
  exchange_->Send(WithCors(request(), std::move(reply)));
}

void RequestContext::SendList(const text::Json& object, const std::string& name, std::size_t count,
                              std::function<text::Json(std::size_t index)> make_element) {
  list_ = text::Dump(object);
  list_.back() = ',';
  list_ += "\"" + name + "\":[";
  make_element_ = std::move(make_element);
  ExtendList(0, count);
}

void RequestContext::ExtendList(std::size_t index, std::size_t count) {
  for (const Micros until = Loop::now() + kListSlice; index < count;) {
    list_ += index == 0 ? "" : ",";
    list_ += text::Dump(make_element_(index++));
    if (index < count && Loop::now() >= until) {
      bridge_->loop().Post([weak = weak_from_this(), index, count] {
        if (const auto self = weak.lock(); self != nullptr && self->exchange_->open()) {
          self->ExtendList(index, count);
        }
      });
      return;
    }
  }
  list_ += "]}\n";
  Send({.body = std::move(list_)});
}

}  // namespace cairn::ports

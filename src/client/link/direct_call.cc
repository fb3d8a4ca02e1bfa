#include "client/link/direct_call.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "client/link/wait_times.h"

namespace cairn::client {
namespace {

/// How long to wait for the connection to a single node, which may not be running.
constexpr Micros kDirectConnectTimeout = 1'000'000;

class DirectCall final : public Task {
 public:
  DirectCall(Loop* loop, Link* link, const api::CallBody* call, bool repeat, const Options& options,
             Callback<DirectReply> done)
      : loop_(loop),
        link_(link),
        call_(call),
        repeat_(repeat),
        options_(options),
        done_(std::move(done)) {}

  std::optional<Micros> Advance(Micros now) override {
    const Micros deadline = began_ + options_.timeout;
    if (!reply_ && now < deadline && MayAnswer(now)) {
      if (!sent_at_ || (repeat_ && now >= link_->RetryAt(*sent_at_, options_.try_timeout))) {
        sent_at_ = loop_->Send(*link_, *call_, this).ok() ? now : sent_at_;
      }
      return std::min(deadline, now + kConnectionCheckInterval);
    }
    if (!reply_ && !repeat_ && !link_->Connected()) {
      link_->Close();  // A queued call must not reach the node after a restart.
    }
    done_(reply_ ? *std::move(reply_) : DirectReply{NoReplyError()});
    return std::nullopt;
  }

  void OnReply(Link& link, api::ClientReply& reply) override {
    if (&link == link_ && !reply_) {
      const Status sender = link.CheckSender(reply);
      reply_ = {sender.ok() ? Result<api::ReplyBody>(reply.body) : sender,
                link.was_dropped() && link.refusal().code() == Code::kIntegrity};
    }
  }

 private:
  Status NoReplyError() {
    if (repeat_ || !sent_at_) {
      return link_->NoAnswer();
    }
    return Status::Unknown(config::NodeText(link_->address()) +
                           (link_->Connected() ? " is connected but did not answer"
                                               : " disconnected before it answered") +
                           ", so the command may have taken effect; check or repeat it");
  }

  bool MayAnswer(Micros now) {
    if (now < began_ + kConnectionCheckInterval || link_->Connected()) {
      return true;
    }
    if (now < link_->RetryAt(began_, connect_timeout_)) {
      return repeat_ || !sent_at_;
    }
    connect_timeout_ = options_.timeout;
    return link_->IsListening();  // A node that is blocked on its disk completes no handshake.
  }

  Loop* const loop_;
  Link* const link_;
  const api::CallBody* const call_;
  const bool repeat_;
  const Options options_;
  const Callback<DirectReply> done_;
  const Micros began_ = loop_->now();
  Micros connect_timeout_ = std::min(kDirectConnectTimeout, options_.timeout);
  std::optional<Micros> sent_at_;
  std::optional<DirectReply> reply_;
};

}  // namespace

void StartDirectCall(Loop* loop, Link* link, const api::CallBody* call, bool repeat,
                     const Options& options, Callback<DirectReply> done) {
  loop->Start(std::make_unique<DirectCall>(loop, link, call, repeat, options, std::move(done)));
}

}  // namespace cairn::client

#include "node/door/etcd/keep_alives.h"

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "api/lease.h"
#include "api/ops/call.h"

namespace cairn::door::etcd {
namespace {

constexpr std::size_t kMostOpenKeepAlives = 1024;
// A keep-alive that is lost between two nodes would block its stream until the leases expire, so it
// is retried with a doubling timeout. The timeouts add up to the timeout of any other call.
constexpr Micros kFirstKeepAliveTimeout = kSecond;
constexpr Micros kLastKeepAliveTimeout = 4 * kSecond;

class KeepAliveStream final : public Receiver {
 public:
  KeepAliveStream(Port* port, std::shared_ptr<Channel> channel)
      : port_(port), channel_(std::move(channel)) {}
  ~KeepAliveStream() override { Cancel(); }

  void Receive(Incoming request) override {
    waiting_.push_back(std::move(request));
    Advance();
  }
  void ReceiveEnd() override {
    has_ended_ = true;
    Advance();
  }
  void Cancel() override {
    is_over_ = true;
    port_->keep_alives.Release(client(), open_.empty() ? 0 : open_.size() - 1);
    open_.clear();
    waiting_.clear();
  }

 private:
  struct KeepAlive {
    KeepAlive(Runner* runner, const CallerPtr& caller) : task(runner, caller) {}

    std::int64_t id = 0;
    std::optional<Refusal> outcome;
    std::optional<ops::Call> call;
    Task task;
  };

  [[nodiscard]] const api::Caller* client() const { return channel_->context().caller.get(); }

  /// Sends the responses that are next in order, and starts as many waiting requests as allowed.
  void Advance() {
    while (!is_over_) {
      if (!open_.empty() && open_.front().outcome) {
        Respond();
      } else if (!waiting_.empty() && MayBegin()) {
        Begin();
      } else if (has_ended_ && open_.empty() && waiting_.empty()) {
        End({});
      } else {
        return;
      }
    }
  }

  /// A stream uses no more of the port's budget than it leaves, so busy streams get equal shares.
  [[nodiscard]] bool MayBegin() const {
    return !awaits_reader_ && open_.size() < kMostOpenKeepAlives &&
           (open_.empty() || port_->keep_alives.Allows(client(), open_.size()));
  }

  void Begin() {
    port_->keep_alives.Take(client(), open_.empty() ? 0 : 1);
    KeepAlive& one = open_.emplace_back(port_->runner, channel_->context().caller);
    etcdserverpb::LeaseKeepAliveRequest request;
    const Refusal refusal = channel_->Parse(waiting_.front(), &request);
    waiting_.pop_front();
    one.id = request.id();
    if (refusal.ok()) {
      Ask(&one, kFirstKeepAliveTimeout);
    } else {
      one.outcome = refusal;
    }
  }

  void Ask(KeepAlive* one, Micros timeout) {
    if (channel_->context().needs_leader && port_->IsLeaderless()) {
      one->outcome = port_->RefuseWithoutLeader("keep-alive");
      return;
    }
    // No lease has id 0, and a LeaseCall with that id would list all leases.
    one->call.emplace(one->id == 0 ? api::CallBody(api::Hello{})
                                   : api::LeaseCall{static_cast<api::LeaseId>(one->id), true},
                      ops::Terms{.patience = timeout});
    one->task.Run(&*one->call, [this, one, timeout](Task::Event /*end*/) {
      const Status& status = one->call->status();
      if (status.code() == Code::kUnavailable && status.reason() != Reason::kInjectedFault &&
          timeout < kLastKeepAliveTimeout) {
        Ask(one, 2 * timeout);
      } else {
        one->outcome = RefusalOf(status);
      }
      Advance();
    });
  }

  /// Never waits for the client, so a client that does not read holds none of the port's budget.
  void Respond() {
    KeepAlive& one = open_.front();
    if (!one.outcome->ok()) {
      return End(*std::exchange(one.outcome, std::nullopt));
    }
    etcdserverpb::LeaseKeepAliveResponse response;
    response.set_id(one.id);
    if (const auto* const answer = std::get_if<api::Answer>(&one.call->reply())) {
      const std::vector<api::LeaseState> leases = api::DecodeLeases(answer->value);
      response.set_ttl(leases.empty() ? 0 : leases.front().seconds);
      port_->Head(answer->revision, response.mutable_header());
    } else {
      port_->Head(port_->bridge().facts().revision, response.mutable_header());
    }
    channel_->Send(response);
    open_.pop_front();
    port_->keep_alives.Release(client(), open_.empty() ? 0 : 1);
    if (!std::exchange(awaits_reader_, true)) {
      channel_->AwaitRoom(0, [this] {
        awaits_reader_ = false;
        Advance();
      });
    }
  }

  void End(const Refusal& status) {
    Cancel();
    channel_->End(status);
  }

  Port* const port_;
  const std::shared_ptr<Channel> channel_;
  std::list<Incoming> waiting_;  // The channel bounds their number.
  std::list<KeepAlive> open_;    // All but the first count toward PortState::keep_alives.
  bool awaits_reader_ = false;
  bool has_ended_ = false;
  bool is_over_ = false;
};

}  // namespace

std::shared_ptr<Receiver> BeginKeepAlives(Port* port, std::shared_ptr<Channel> channel) {
  return std::make_shared<KeepAliveStream>(port, std::move(channel));
}

}  // namespace cairn::door::etcd

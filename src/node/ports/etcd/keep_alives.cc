#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "api/lease.h"
#include "api/ops/call.h"
#include "node/ports/etcd/handlers.h"

namespace cairn::ports::etcd {
namespace {

constexpr std::size_t kMaxKeepAlivesPerStream = 1024;
// A keep-alive that is lost between two nodes would block its stream until the leases expire, so it
// is retried with a doubling timeout. The timeouts add up to the timeout of any other call.
constexpr Micros kMinKeepAliveTimeout = kSecond;
constexpr Micros kMaxKeepAliveTimeout = 4 * kSecond;

class KeepAliveStream final : public Receiver {
 public:
  KeepAliveStream(PortState* port, std::shared_ptr<Channel> channel)
      : port_(port), channel_(std::move(channel)) {}
  ~KeepAliveStream() override { Cancel(); }

  void Receive(RawRequest request) override {
    pending_.push_back(std::move(request));
    Advance();
  }
  void ReceiveEnd() override {
    is_half_closed_ = true;
    Advance();
  }
  void Cancel() override {
    is_closed_ = true;
    port_->keep_alives.Release(client(), in_flight_.empty() ? 0 : in_flight_.size() - 1);
    in_flight_.clear();
    pending_.clear();
  }

 private:
  struct KeepAlive {
    KeepAlive(Runner* runner, const Channel::Context& context)
        : task(runner, context.caller, context.connection) {}

    std::int64_t id = 0;
    std::optional<RpcStatus> outcome;
    std::optional<ops::Call> call;
    Task task;
  };

  [[nodiscard]] const api::Caller* client() const { return channel_->context().caller.get(); }

  /// Sends the responses that are next in order, and starts as many waiting requests as allowed.
  void Advance() {
    while (!is_closed_) {
      if (!in_flight_.empty() && in_flight_.front().outcome) {
        Respond();
      } else if (!pending_.empty() && CanStartNext()) {
        StartNext();
      } else if (is_half_closed_ && in_flight_.empty() && pending_.empty()) {
        End({});
      } else {
        return;
      }
    }
  }

  /// A stream uses no more of the port's budget than it leaves, so busy streams get equal shares.
  [[nodiscard]] bool CanStartNext() const {
    return !awaits_capacity_ && in_flight_.size() < kMaxKeepAlivesPerStream &&
           (in_flight_.empty() || port_->keep_alives.Allows(client(), in_flight_.size()));
  }

  void StartNext() {
    port_->keep_alives.Acquire(client(), in_flight_.empty() ? 0 : 1);
    KeepAlive& keep_alive = in_flight_.emplace_back(port_->runner, channel_->context());
    etcdserverpb::LeaseKeepAliveRequest request;
    const RpcStatus status = channel_->Parse(pending_.front(), &request);
    pending_.pop_front();
    keep_alive.id = request.id();
    if (status.ok()) {
      SendToNode(&keep_alive, kMinKeepAliveTimeout);
    } else {
      keep_alive.outcome = status;
    }
  }

  void SendToNode(KeepAlive* keep_alive, Micros timeout) {
    if (channel_->context().needs_leader && port_->IsLeaderless()) {
      keep_alive->outcome = port_->RejectWithoutLeader("keep-alive");
      return;
    }
    // No lease has id 0, and a LeaseCall with that id would list all leases.
    keep_alive->call.emplace(keep_alive->id == 0
                                 ? api::CallBody(api::Hello{})
                                 : api::LeaseCall{static_cast<api::LeaseId>(keep_alive->id), true},
                             ops::Timeouts{.timeout = timeout});
    keep_alive->task.Run(&*keep_alive->call, [this, keep_alive, timeout](Task::Event /*end*/) {
      const Status& status = keep_alive->call->status();
      if (status.code() == Code::kUnavailable && status.reason() != Reason::kInjectedFault &&
          timeout < kMaxKeepAliveTimeout) {
        SendToNode(keep_alive, 2 * timeout);
      } else {
        keep_alive->outcome = ToRpcStatus(status);
      }
      Advance();
    });
  }

  /// Never waits for the client, so a client that does not read holds none of the port's budget.
  void Respond() {
    KeepAlive& keep_alive = in_flight_.front();
    if (!keep_alive.outcome->ok()) {
      return End(*std::exchange(keep_alive.outcome, std::nullopt));
    }
    etcdserverpb::LeaseKeepAliveResponse response;
    response.set_id(keep_alive.id);
    if (const auto* const answer = std::get_if<api::Answer>(&keep_alive.call->reply())) {
      const std::vector<api::LeaseState> leases = api::DecodeLeases(answer->value);
      response.set_ttl(leases.empty() ? 0 : leases.front().seconds);
      port_->FillHeader(answer->revision, response.mutable_header());
    } else {
      port_->FillHeader(port_->bridge().facts().revision, response.mutable_header());
    }
    channel_->Send(response);
    in_flight_.pop_front();
    port_->keep_alives.Release(client(), in_flight_.empty() ? 0 : 1);
    if (!std::exchange(awaits_capacity_, true)) {
      channel_->AwaitCapacity(0, [this] {
        awaits_capacity_ = false;
        Advance();
      });
    }
  }

  void End(const RpcStatus& status) {
    Cancel();
    channel_->End(status);
  }

  PortState* const port_;
  const std::shared_ptr<Channel> channel_;
  std::list<RawRequest> pending_;   // The channel bounds their number.
  std::list<KeepAlive> in_flight_;  // All but the first count toward PortState::keep_alives.
  bool awaits_capacity_ = false;
  bool is_half_closed_ = false;
  bool is_closed_ = false;
};

}  // namespace

std::shared_ptr<Receiver> BeginKeepAlives(PortState* port, std::shared_ptr<Channel> channel) {
  return std::make_shared<KeepAliveStream>(port, std::move(channel));
}

}  // namespace cairn::ports::etcd

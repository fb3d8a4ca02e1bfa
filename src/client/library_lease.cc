// The leases of the library.

#include <atomic>
#include <utility>

#include "api/operation.h"
#include "client/library.h"
#include "client/library_types.h"
#include "client/recipes/place.h"
#include "system/clock.h"

namespace cairn {
namespace {

cairn::Status CheckLife(std::chrono::seconds life) {
  return life.count() < api::kMinLeaseSeconds || life.count() > api::kMaxLeaseSeconds
             ? cairn::Status::Usage("a lease lives for 1 s to 365 days")
             : cairn::Status::Ok();
}

}  // namespace

class Lease::Impl {
 public:
  /// Requires: a life that CheckLife allows.
  Impl(std::unique_ptr<client::Client> client, const Client::LeaseOptions& options)
      : client_(std::move(client)),
        lease_(static_cast<std::uint32_t>(options.life.count()), client_.get()),
        lost_(options.lost) {}
  ~Impl() {
    if (thread_.joinable()) {
      {
        const std::lock_guard lock(mutex_);
        ended_ = true;
      }
      end_.notify_all();
      thread_.join();
    }
    lease_.End();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  cairn::Status Grant() { return lease_.Grant(); }
  cairn::Status EnterQueue(const std::string& name, Micros patience) {
    client::Place place(name, "waits", &lease_, client_.get());
    const Micros until = system::MonotonicNow() + patience;
    const Result<bool> first = place.Enter([until] { return system::MonotonicNow() < until; });
    token_ = place.revision();
    return first.ok() && !first.value()
               ? cairn::Status::Unavailable("the lock was not free within that time")
               : first.status();
  }
  void Start() {
    lost_at_ = lease_.LostAt();
    thread_ = std::thread([this] { Keep(); });
  }

  [[nodiscard]] std::uint64_t id() const { return lease_.id(); }
  [[nodiscard]] bool held() const { return system::MonotonicNow() < lost_at_; }
  [[nodiscard]] Revision token() const { return token_; }

 private:
  void Keep() {
    std::unique_lock lock(mutex_);
    while (!end_.wait_for(lock, std::chrono::microseconds(client::KeptLease::kKeepEvery),
                          [this] { return ended_; })) {
      lock.unlock();
      const bool kept = lease_.Keep();
      lost_at_ = kept ? lease_.LostAt() : 0;
      if (!kept) {
        if (lost_) {
          lost_();
        }
        return;
      }
      lock.lock();
    }
  }

  std::unique_ptr<client::Client> client_;
  client::KeptLease lease_;
  std::function<void()> lost_;
  Revision token_ = 0;
  std::atomic<Micros> lost_at_ = 0;
  std::mutex mutex_;
  std::condition_variable end_;
  bool ended_ = false;
  std::thread thread_;
};

Lease::Lease(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Lease::~Lease() = default;
std::uint64_t Lease::id() const { return impl_->id(); }
bool Lease::held() const { return impl_->held(); }
std::uint64_t Lease::token() const { return impl_->token(); }

Client::Reply Client::HoldLease(const LeaseOptions& options, std::unique_ptr<Lease>* lease) {
  cairn::Status status = CheckLife(options.life);
  if (status.ok()) {
    auto impl = std::make_unique<Lease::Impl>(impl_->Another(), options);
    status = impl->Grant();
    if (status.ok()) {
      impl->Start();
      *lease = std::make_unique<Lease>(std::move(impl));
    }
  }
  return ReplyOf(status);
}

Client::Reply Client::Lock(const std::string& name, std::chrono::microseconds patience,
                           const LeaseOptions& options, std::unique_ptr<Lease>* lock) {
  cairn::Status status = CheckLife(options.life);
  if (status.ok()) {
    auto impl = std::make_unique<Lease::Impl>(impl_->Another(), options);
    status =
        impl->EnterQueue(name, static_cast<Micros>(std::max<std::int64_t>(patience.count(), 1)));
    if (status.ok()) {
      impl->Start();
      *lock = std::make_unique<Lease>(std::move(impl));
    }
  }
  return ReplyOf(status);
}

Client::Reply Client::GrantLease(std::chrono::seconds life, std::uint64_t* lease) {
  if (const cairn::Status wrong = CheckLife(life); !wrong.ok()) {
    return ReplyOf(wrong);
  }
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    *lease = client.NewLeaseId();
    reply = ReplyOf(client.Do(
        {Op::kLease, {}, api::EncodeGrant({*lease, static_cast<std::uint32_t>(life.count())})}));
  });
  return reply;
}

Client::Reply Client::KeepAlive(std::uint64_t lease) {
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    reply = ReplyOf(client.AskLease({lease, true}));
    const std::string answer = std::exchange(reply.value, {});
    if (reply.ok() && api::DecodeLeases(answer).empty()) {
      reply.outcome = Outcome::kNoLease;
      reply.message = api::DescribeOutcome(Code::kNoLease);
    }
  });
  return reply;
}

Client::Reply Client::Leases(std::vector<LeaseState>* leases) {
  leases->clear();
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    reply = ReplyOf(client.AskLease({}));
    for (const api::LeaseState& lease : api::DecodeLeases(std::exchange(reply.value, {}))) {
      leases->push_back(
          {lease.id, std::chrono::seconds(lease.seconds), std::chrono::microseconds(lease.left)});
    }
  });
  return reply;
}

Client::Reply Client::EndLease(std::uint64_t lease) {
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    reply = ReplyOf(client.Do({Op::kRevoke, {}, api::EncodeRevoke({lease, 0})}));
  });
  return reply;
}

}  // namespace cairn

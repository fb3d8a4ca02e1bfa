#include "cli/load/load_connection.h"

#include <utility>

#include "client/link/outcome.h"

namespace cairn::load {
namespace {

constexpr Micros kHelloInterval = 500'000;
constexpr Micros kProgressCheckDelay = 50'000;

}  // namespace

LoadConnection::LoadConnection(config::NodeAddress address,
                               std::unique_ptr<client::Transport> transport)
    : address_(std::move(address)), transport_(std::move(transport)) {}

void LoadConnection::Tick(Micros now) {
  // One check is not enough: a connection with a full queue appears to be down.
  missed_ticks_ = transport_->Connected() ? 0 : missed_ticks_ + 1;
  if (in_flight > 0 &&
      now > last_reply_at_ + kProgressCheckDelay) {  // Saves a system call if replies come quickly.
    progress_at_ = transport_->ProgressAt().value_or(0);
  }
  if (!is_alive()) {
    ready_ = false;
    next_hello_ = 0;
  } else if (missed_ticks_ == 0 && !ready_ && now >= next_hello_ &&
             transport_->Send(kHelloId, api::Hello{}).ok()) {
    next_hello_ = now + kHelloInterval;
  }
}

void LoadConnection::OnWelcome(const api::Welcome& welcome) {
  refusal_ = client::CheckWelcome(address_, welcome);
  ready_ = refusal_.ok();
}

void LoadConnection::OnRefusal(Status reason) {
  refusal_ = std::move(reason);
  ready_ = false;
}

}  // namespace cairn::load

#include "client/link/link.h"

#include <algorithm>
#include <utility>

#include "client/link/outcome.h"
#include "client/link/wait_times.h"

namespace cairn::client {
namespace {

/// For this long a node that was silent is asked only after the others.
constexpr Micros kQuietTime = 2'000'000;
/// One of two addresses has this long to connect. A distant node with keys needs several round trips.
constexpr Micros kTurnOfAnAddress = 900'000;
/// Bytes a second. A node that answers gets the time to replicate a write at this rate.
constexpr std::size_t kSlowestReplication = std::size_t{64} * 1024;

bool IsSameWay(const config::NodeAddress& a, const config::NodeAddress& b) {
  return a.host == b.host && a.client_port == b.client_port && a.key == b.key;
}

}  // namespace

Link::Link(config::NodeAddress address, const Environment* environment, ClusterView* view)
    : address_(std::move(address)), environment_(environment), view_(view) {}

Result<std::uint64_t> Link::Send(const api::CallBody& body) {
  if (transport_ == nullptr) {
    Result<std::unique_ptr<Transport>> transport = environment_->connect(address_);
    if (!transport.ok()) {
      return transport.status();
    }
    transport_ = std::move(transport).value();
    told_ = false;
    opened_at_ = environment_->now();
  }
  if (!told_ && view_->formed) {
    transport_->MeantFor(*view_->formed);
    told_ = true;
  }
  const std::uint64_t id = ++last_id_;
  sent_at_ = environment_->now();
  if (Status status = transport_->Send(id, body); !status.ok()) {
    return status;
  }
  return id;
}

std::optional<api::ClientReply> Link::Receive(Micros until) {
  was_dropped_ = false;
  const Micros now = environment_->now();
  const Micros wait = until > now ? until - now : 0;
  if (transport_ == nullptr) {
    environment_->sleep(wait);
    return std::nullopt;
  }
  std::optional<api::ClientReply> reply =
      transport_->Receive(static_cast<int>((wait + 999) / 1000));
  was_dropped_ = reply && transport_->WasDropped();
  if (was_dropped_) {
    NoteDropped(*reply);
  } else if (reply) {
    Note(*reply);
  }
  return reply;
}

Status Link::CheckSender(const api::ClientReply& reply) const {
  return client::CheckSender(address_, *view_, reply);
}

void Link::NoteDropped(const api::ClientReply& reply) {
  // The answer to a call from before the last Hello may be out of date.
  if (reply.id >= hello_.value_or(0)) {
    Refuse(RefusalStatus(std::get<api::Answer>(reply.body)));
  }
}

void Link::Refuse(Status refusal) {
  greeted_ = false;
  greeting_since_.reset();
  refusal_ = std::move(refusal);
  ++failures_;
}

void Link::Note(const api::ClientReply& reply) {
  if (Status sender = CheckSender(reply); !sender.ok()) {
    return Refuse(std::move(sender));
  }
  if (view_->Learn(reply.formed) && environment_->keep) {
    environment_->keep(*reply.formed);
  }
  members_at_ = reply.members_at;
  answered_id_ = reply.id;
  answered_at_ = environment_->now();
  if (reply.id == last_id_) {
    round_trip_ = std::min(round_trip_.value_or(kSecond), answered_at_ - sent_at_);
  }
  if (reply.id == members_call_) {
    members_call_.reset();
  }
  if (const auto* report = std::get_if<api::StatusReport>(&reply.body);
      report != nullptr && view_->LearnMembers(*report) && environment_->keep_members) {
    environment_->keep_members({report->members.table, report->era});
  }
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  if (answer != nullptr && reply.id == hello_) {
    greeting_since_.reset();
    refusal_ = RefusalStatus(*answer);
  }
  if (const auto* welcome = std::get_if<api::Welcome>(&reply.body)) {
    if (Status sender = CheckWelcome(address_, *welcome); !sender.ok()) {
      return Refuse(std::move(sender));
    }
    refusal_ = Status::Ok();
    greeted_ = was_greeted_ = true;
    greeting_since_.reset();
    quiet_until_ = 0;
    welcomed_at_ = answered_at_;
    view_->Learn(*welcome);
  }
}

Micros Link::RetryAt(Micros since, Micros timeout, std::size_t bytes) {
  const Micros now = environment_->now();
  Micros alive_at = std::max(since, ProgressAt().value_or(0));
  if (now + timeout < since + bytes * kSecond / kSlowestReplication) {
    alive_at = std::max(alive_at, welcomed_at_);
    if (now >= std::max(alive_at, sent_at_) + timeout / 3) {
      (void)Send(api::Hello{});
    }
  }
  // TCP pauses for longer on a congested line, and more is lost by a retry after a long transfer.
  return alive_at + timeout + std::min((alive_at - since) / 4, timeout) + round_trip_.value_or(0);
}

bool Link::IsBroken() { return was_greeted_ && !Connected(); }

bool Link::Connected() {
  if (transport_ != nullptr && !(is_in_turn_ && connected_in_turn_)) {
    connected_in_turn_ = transport_->Connected();
  }
  return transport_ != nullptr && connected_in_turn_ == true;
}

std::optional<Micros> Link::ProgressAt() {
  if (transport_ != nullptr && !(is_in_turn_ && progress_in_turn_)) {
    progress_in_turn_ = transport_->ProgressAt();
  }
  return transport_ == nullptr ? std::nullopt : progress_in_turn_.value_or(std::nullopt);
}

void Link::BeginTurn() {
  is_in_turn_ = true;
  connected_in_turn_.reset();
  progress_in_turn_.reset();
}

Status Link::NoAnswer() {
  return Status::Unavailable(config::NodeText(address_) +
                             (Connected()
                                  ? " is connected but does not answer"
                                  : " does not answer" + TriedAddresses() + "; is `cairn server " +
                                        std::to_string(node()) + "` running there?"));
}

std::string Link::TriedAddresses() const {
  const std::string name = transport_ == nullptr ? "" : transport_->DescribeName();
  return name.empty() ? "" : "; tried " + name;
}

void Link::Close() {
  transport_.reset();
  connected_in_turn_.reset();
  progress_in_turn_.reset();
  greeting_since_.reset();
  ++failures_;
  was_greeted_ = false;
  greeted_ = false;
  quiet_until_ = 0;
  members_at_ = 0;
  asked_at_ = 0;
  members_call_.reset();
}

void Link::Greet(const Options& options) {
  if (greeted_ || (greeting_since_ && PollGreeting(options))) {
    return;
  }
  LeaveFailedAddress();
  greeting_since_ = environment_->now();
  is_hello_sent_ = false;
  refusal_ = Status::Ok();
}

bool Link::PollGreeting(const Options& options) {
  if (!greeting_since_) {
    return false;
  }
  const Micros now = environment_->now();
  // The handshake with a distant node takes several round trips.
  const Micros progress_at = was_greeted_ ? 0 : ProgressAt().value_or(0);
  const bool is_connecting = progress_at != 0 && now < progress_at + 2 * HelloTimeout(options);
  // A connection that broke is being made again in the background: other nodes answer sooner.
  const bool is_late = now >= *greeting_since_ + HelloTimeout(options) + round_trip_.value_or(0) ||
                       (now >= *greeting_since_ + options.connect_timeout && !Connected());
  if ((is_late && !is_connecting) || (is_hello_sent_ && IsBroken())) {
    return false;
  }
  if (!is_hello_sent_) {
    const Result<std::uint64_t> id = Send(api::Hello{});
    is_hello_sent_ = id.ok();
    hello_ = id.ok() ? id.value() : hello_;
  }
  return true;
}

void Link::Silent() {
  greeted_ = false;
  greeting_since_.reset();
  quiet_until_ = environment_->now() + kQuietTime;
  if (std::exchange(members_call_, std::nullopt)) {
    asked_at_ = 0;  // That call may be lost.
  }
}

bool Link::IsQuiet() const { return environment_->now() < quiet_until_; }

void Link::AskForMembers() {
  const Slot known = view_->members ? view_->members->table.changed_slot : 0;
  if (members_at_ == 0 || members_at_ == known || members_at_ == asked_at_) {
    return;
  }
  if (const Result<std::uint64_t> id = Send(api::StatusCall{}); id.ok()) {
    members_call_ = id.value();
    asked_at_ = members_at_;
  }
}

void Link::Follow(const config::NodeAddress& in_table, const config::NodeAddress* listed) {
  if (in_table_ && IsSameWay(*in_table_, in_table)) {
    return;
  }
  const bool is_outdated = in_table_.has_value() || listed == nullptr;
  in_table_ = in_table;
  if (!IsSameWay(address_, in_table) && (is_outdated || IsQuiet() || !refusal_.ok())) {
    MoveTo(in_table);
  }
  other_.reset();
  if (!IsSameWay(address_, in_table)) {
    other_ = in_table;
  } else if (listed != nullptr && !IsSameWay(address_, *listed)) {
    other_ = *listed;
  }
}

bool Link::TryOtherAddress() {
  if (!other_) {
    return false;
  }
  const config::NodeAddress next = std::exchange(*other_, address_);
  MoveTo(next);
  return true;
}

bool Link::LeaveFailedAddress() {
  if (!other_ || transport_ == nullptr) {
    return false;
  }
  const bool has_failed =
      IsPermanentRefusal(refusal_) ||
      (environment_->now() >= RetryAt(opened_at_, kTurnOfAnAddress) && !Connected());
  return has_failed && TryOtherAddress();
}

void Link::MoveTo(const config::NodeAddress& address) {
  Close();
  address_ = address;
  refusal_ = Status::Ok();
}

}  // namespace cairn::client

#include "client/link/link.h"

#include <algorithm>
#include <utility>

#include "client/link/outcome.h"
#include "client/link/wait_times.h"

namespace cairn::client {
namespace {

/// For this long a node that was silent is asked only after the others.
constexpr Micros kQuietTime = 2'000'000;
/// A wait for a reply looks at the connection after a short time, and then ever less often. A
/// look costs system calls, and most replies come sooner.
constexpr Micros kFirstConnectionLook = 5'000;
constexpr Micros kLongestConnectionLook = 80'000;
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
    greeted_ = false;
    refusal_ = RefusalStatus(std::get<api::Answer>(reply.body));
  }
}

void Link::Note(const api::ClientReply& reply) {
  if (Status sender = CheckSender(reply); !sender.ok()) {
    greeted_ = false;
    refusal_ = std::move(sender);
    return;
  }
  if (view_->Learn(reply.formed) && environment_->keep) {
    environment_->keep(*reply.formed);
  }
  members_at_ = reply.members_at;
  if (reply.id == last_id_) {
    round_trip_ = std::min(round_trip_.value_or(kSecond), environment_->now() - sent_at_);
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
    refusal_ = RefusalStatus(*answer);
  }
  if (const auto* welcome = std::get_if<api::Welcome>(&reply.body)) {
    refusal_ = CheckWelcome(address_, *welcome);
    greeted_ = refusal_.ok();
    if (greeted_) {
      was_greeted_ = true;
      quiet_until_ = 0;
      welcomed_at_ = environment_->now();
      view_->Learn(*welcome);
    }
  }
}

void Link::Listen(Micros until, const Take& take) {
  bool enough = false;
  while (!enough) {
    const std::optional<api::ClientReply> reply = Receive(until);
    enough = reply ? take(*reply) : environment_->now() >= until;
  }
}

void Link::Await(Micros until, Micros timeout, std::size_t bytes, const Take& take) {
  const Micros since = environment_->now();
  Micros end = std::min(until, since + timeout);
  bool enough = false;
  Micros look = kFirstConnectionLook;
  do {
    Listen(std::min(end, environment_->now() + look),
           [&](const api::ClientReply& reply) { return enough = take(reply); });
    look = std::min(2 * look, kLongestConnectionLook);
    end = enough ? 0 : std::min(until, RetryAt(since, timeout, bytes));
  } while (environment_->now() < end && !IsBroken());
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

bool Link::Connected() { return transport_ != nullptr && transport_->Connected(); }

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
  was_greeted_ = false;
  greeted_ = false;
  quiet_until_ = 0;
  members_at_ = 0;
  asked_at_ = 0;
  members_call_.reset();
}

void Link::Greet(const Options& options, Micros until, const Take& take) {
  LeaveFailedAddress();
  const Micros began = environment_->now();
  const Micros hello_until = began + HelloTimeout(options) + round_trip_.value_or(0);
  bool sent = false;
  bool enough = false;
  refusal_ = Status::Ok();
  for (Micros now = began; !enough && !greeted_ && refusal_.ok() && now < until;
       now = environment_->now()) {
    // The handshake with a distant node takes several round trips.
    const Micros progress_at = was_greeted_ ? 0 : ProgressAt().value_or(0);
    const bool is_connecting = progress_at != 0 && now < progress_at + 2 * HelloTimeout(options);
    // A connection that broke is being made again in the background: other nodes answer sooner.
    const bool is_late =
        now >= hello_until || (now >= began + options.connect_timeout && !Connected());
    if ((is_late && !is_connecting) || (sent && IsBroken())) {
      return;
    }
    if (!sent) {
      if (const Result<std::uint64_t> id = Send(api::Hello{}); id.ok()) {
        hello_ = id.value();
        sent = true;
      }
    }
    if (const auto reply = Receive(std::min(until, now + kConnectionCheckInterval))) {
      enough = take(*reply);
    }
  }
}

void Link::Silent() {
  greeted_ = false;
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

void Link::AwaitMembers(Micros until, Micros timeout, const Take& take) {
  // A node that is about to stop refuses the Hello, and still gives its status.
  if (!greeted_ && refusal_.code() != Code::kUnavailable) {
    return;
  }
  AskForMembers();
  if (members_call_) {
    Await(until, timeout, 0,
          [&](const api::ClientReply& reply) { return take(reply) || !members_call_; });
    members_call_.reset();  // Nobody waits for it again.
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

#include "net/peers/removal_notifier.h"

#include <algorithm>
#include <string>

namespace cairn::net {
namespace {

constexpr auto kRemovalNoticeInterval = std::chrono::seconds(1);
// Notices stop this long after the last contact. A refused node retries within a second.
constexpr auto kRemovalContactTimeout = std::chrono::seconds(5);
// A node answers a notice with one refusal at most.
constexpr int kMaxNoticeReplies = 16;

template <typename Predicate>
const FormerPeer* FindFormerPeer(const std::vector<FormerPeer>& former, const Predicate& matches) {
  const auto found = std::ranges::find_if(former, matches);
  return found == former.end() ? nullptr : &*found;
}

}  // namespace

void RemovalNotifier::SetFormerPeers(std::vector<FormerPeer> former,
                                     std::optional<keys::LinkKeys> own_keys) {
  former_ = std::move(former);
  std::ranges::reverse(former_);
  own_keys_ = std::move(own_keys);
  targets_.clear();
}

const FormerPeer* RemovalNotifier::FindByKey(const keys::PublicKey& key) const {
  return FindFormerPeer(former_, [&](const FormerPeer& each) { return each.address.key == key; });
}

const FormerPeer* RemovalNotifier::FindRemoved(NodeId id, Incarnation incarnation) const {
  return FindFormerPeer(former_, [&](const FormerPeer& each) {
    return each.removed && each.address.id == id && each.incarnation == incarnation;
  });
}

const FormerPeer* RemovalNotifier::FindRemoved(NodeId id) const {
  return FindFormerPeer(
      former_, [&](const FormerPeer& each) { return each.removed && each.address.id == id; });
}

void RemovalNotifier::OnContact(const FormerPeer& former) {
  if (!former.removed || former.address.host.empty() || (own_keys_ && !former.address.key)) {
    return;
  }
  const std::pair name(former.address.id, former.until);
  if (!targets_.contains(name)) {
    targets_.emplace(name,
                     Target{former, HostLookup(former.address.host, former.address.peer_port)});
  }
  targets_.at(name).last_contact = std::chrono::steady_clock::now();
}

void RemovalNotifier::Tick(PeerHeader header) {
  const Time now = std::chrono::steady_clock::now();
  std::erase_if(targets_, [now](const auto& each) {
    return now - each.second.last_contact > kRemovalContactTimeout;
  });
  for (auto& [name, target] : targets_) {
    Poll(&target);
    if (!target.dealer) {
      Dial(&target, now);
    } else if (target.dealer->state() == Dealer::State::kOpen && now >= target.next_notice) {
      target.next_notice = now + kRemovalNoticeInterval;
      header.to = target.peer.address.id;
      zmq::message_t frame;
      if (encoder_.Encode(header, Unheeded{.removed_at = target.peer.until}, InFrame(frame)).ok()) {
        (void)target.dealer->socket().Send(frame);
      }
    }
  }
}

void RemovalNotifier::Poll(Target* target) {
  if (!target->dealer) {
    return;
  }
  target->dealer->Poll();
  int replies = 0;
  for (zmq::message_t frame;
       replies <= kMaxNoticeReplies && target->dealer->socket().Receive(frame);) {
    ++replies;
  }
  const Dealer::State state = target->dealer->state();
  if (replies > kMaxNoticeReplies || state == Dealer::State::kRefused ||
      state == Dealer::State::kEnded) {
    target->host.Avoid(target->dealer->address());
    target->dealer.reset();
  } else if (state == Dealer::State::kConnecting && target->dealer->IsOutdated(&target->host)) {
    target->dealer.reset();
  }
}

void RemovalNotifier::Dial(Target* target, Time now) {
  if (now < target->next_dial) {
    return;
  }
  const Result<std::string> address = target->host.Address();
  if (!address.ok()) {
    return;
  }
  target->next_dial = now + kRemovalNoticeInterval;
  const PeerAddress& to = target->peer.address;
  auto dealer = Dealer::Open(
      sockets_, address.value(), to.peer_port,
      own_keys_ && to.key ? std::optional(DialKeys{*own_keys_, *to.key}) : std::nullopt);
  if (dealer.ok()) {
    target->dealer = std::move(dealer).value();
  }
}

}  // namespace cairn::net

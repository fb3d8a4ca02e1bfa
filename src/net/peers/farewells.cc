#include "net/peers/farewells.h"

#include <algorithm>
#include <string>

namespace cairn::net {
namespace {

constexpr auto kBetweenFarewells = std::chrono::seconds(1);
// Notices stop this long after the last contact. A refused node retries within a second.
constexpr auto kFarewellsEndAfter = std::chrono::seconds(5);
// A node answers a notice with one refusal at most.
constexpr int kMostAnswersToFarewells = 16;

template <typename Fits>
const FormerPeer* FirstFormer(const std::vector<FormerPeer>& former, const Fits& fits) {
  const auto found = std::ranges::find_if(former, fits);
  return found == former.end() ? nullptr : &*found;
}

}  // namespace

void Farewells::Set(std::vector<FormerPeer> former, std::optional<keys::LinkKeys> own) {
  former_ = std::move(former);
  std::ranges::reverse(former_);
  own_ = std::move(own);
  visits_.clear();
}

const FormerPeer* Farewells::WithKey(const keys::PublicKey& key) const {
  return FirstFormer(former_, [&](const FormerPeer& each) { return each.address.key == key; });
}

const FormerPeer* Farewells::Removed(NodeId id, Incarnation incarnation) const {
  return FirstFormer(former_, [&](const FormerPeer& each) {
    return each.removed && each.address.id == id && each.incarnation == incarnation;
  });
}

const FormerPeer* Farewells::Removed(NodeId id) const {
  return FirstFormer(former_,
                     [&](const FormerPeer& each) { return each.removed && each.address.id == id; });
}

void Farewells::Meet(const FormerPeer& former) {
  if (!former.removed || former.address.host.empty() || (own_ && !former.address.key)) {
    return;
  }
  const std::pair name(former.address.id, former.until);
  if (!visits_.contains(name)) {
    visits_.emplace(name, Visit{former, HostLookup(former.address.host)});
  }
  visits_.at(name).met_at = std::chrono::steady_clock::now();
}

void Farewells::Tend(PeerHeader header) {
  const Time now = std::chrono::steady_clock::now();
  std::erase_if(visits_,
                [now](const auto& each) { return now - each.second.met_at > kFarewellsEndAfter; });
  for (auto& [name, visit] : visits_) {
    Look(&visit);
    if (!visit.dealer) {
      Dial(&visit, now);
    } else if (visit.dealer->state() == Dealer::State::kOpen && now >= visit.tell_at) {
      visit.tell_at = now + kBetweenFarewells;
      header.to = visit.whom.address.id;
      zmq::message_t frame;
      if (encoder_.Encode(header, Unheeded{.removed_at = visit.whom.until}, InFrame(frame)).ok()) {
        (void)visit.dealer->socket().Send(frame);
      }
    }
  }
}

void Farewells::Look(Visit* visit) {
  if (!visit->dealer) {
    return;
  }
  visit->dealer->Look();
  int answers = 0;
  for (zmq::message_t frame;
       answers <= kMostAnswersToFarewells && visit->dealer->socket().Receive(frame);) {
    ++answers;
  }
  const Dealer::State state = visit->dealer->state();
  if (answers > kMostAnswersToFarewells || state == Dealer::State::kRefused ||
      state == Dealer::State::kEnded) {
    visit->dealer.reset();
  }
}

void Farewells::Dial(Visit* visit, Time now) {
  if (now < visit->dial_at) {
    return;
  }
  const Result<std::string> address = visit->host.Address();
  if (!address.ok()) {
    return;
  }
  visit->dial_at = now + kBetweenFarewells;
  const PeerAddress& to = visit->whom.address;
  auto dealer =
      Dealer::Open(sockets_, address.value(), to.peer_port,
                   own_ && to.key ? std::optional(DialKeys{*own_, *to.key}) : std::nullopt);
  if (dealer.ok()) {
    visit->dealer = std::move(dealer).value();
  }
}

}  // namespace cairn::net

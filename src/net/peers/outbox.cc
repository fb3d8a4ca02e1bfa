#include "net/peers/outbox.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/common/limits.h"
#include "base/system/log_context.h"
#include "net/peers/multipart.h"
#include "net/wire/local_user.h"

namespace cairn::net {
namespace {

// Short, so that a restarted node is found quickly.
constexpr auto kOpenEvery = std::chrono::milliseconds(50);
// Each consecutive refusal adds to the backoff, because an attempt costs both sides a handshake.
constexpr Micros kMoreRest = 25'000;
constexpr Micros kLongestRest = kSecond;
// A longer gap between two ticks means that the loop was stalled.
constexpr auto kLongestStep = std::chrono::milliseconds(200);
// How often a socket is read even though it has not signalled and no echo is expected.
constexpr auto kReadAllEvery = std::chrono::milliseconds(10);
// A real node never has this many replies in flight.
constexpr int kMostAnswers = 1024;
// While more bytes than this are pending for a peer, no forward answers are added.
constexpr std::size_t kMostBesideAnswers = kMaxPeerQueueBytes / 2;
// At this many pending bytes, even messages that the replica does not retransmit are dropped.
constexpr std::size_t kMostWaiting = kMaxPeerQueueBytes + kMaxQueuedBytes;

std::size_t Index(replica::Lane lane) { return static_cast<std::size_t>(lane); }

std::string HostAndPort(const PeerAddress& address) {
  return address.host + ":" + std::to_string(address.peer_port);
}

}  // namespace

void Outbox::Way::Close() {
  for (Connection& connection : lanes) {
    connection = Connection{};
  }
  answerer = Answerer::kNobody;
}

const Outbox::Way* Outbox::Peer::Best() const {
  const Way* misleading = nullptr;  // Leads to another node, but the mistake may get corrected.
  for (const Way& way : ways) {
    if (way.IsOpen() && way.answerer != Answerer::kAnother) {
      return &way;
    }
    misleading = misleading == nullptr && way.IsOpen() ? &way : misleading;
  }
  return misleading;
}

Dealer* Outbox::Peer::DealerOf(replica::Lane lane) const {
  const Way* const way = Best();
  return way == nullptr ? nullptr : way->lanes[Index(lane)].open();
}

Outbox::Outbox(PeerHeader header, SocketSet* sockets, const Membership* membership, Links* links,
               WarnLimiter* limiter)
    : header_(std::move(header)),
      sockets_(sockets),
      membership_(membership),
      links_(links),
      limiter_(limiter) {}

void Outbox::SetKeys(std::optional<keys::LinkKeys> own, bool plain) {
  keys_ = std::move(own);
  plain_ = plain;
}

void Outbox::Connect(const std::vector<PeerAddress>& ways) {
  std::map<NodeId, Peer> before = std::exchange(peers_, {});
  for (const PeerAddress& address : ways) {
    Peer& old = before[address.id];
    Peer& peer = peers_[address.id];
    peer.id = address.id;
    if (address.host.empty() || std::ranges::count(peer.ways, address, &Way::address) > 0) {
      continue;
    }
    // Keeps the host's resolved address, because its name server may be down.
    const auto known = std::ranges::find_if(
        old.ways, [&](const Way& way) { return way.address.host == address.host; });
    peer.ways.push_back(
        {address, known == old.ways.end() ? HostLookup(address.host) : known->host});
    if (const auto same = std::ranges::find(old.ways, address, &Way::address);
        same != old.ways.end()) {
      peer.ways.back().lanes = std::move(same->lanes);
      peer.ways.back().answerer = same->answerer;
    }
  }
  for (auto& [id, peer] : peers_) {
    Tend(&peer);
  }
}

void Outbox::Close() {
  for (auto& [id, peer] : peers_) {
    for (Way& way : peer.ways) {
      way.Close();
    }
  }
}

bool Outbox::Reaches(NodeId id) const {
  const auto peer = peers_.find(id);
  const Way* const way = peer == peers_.end() ? nullptr : peer->second.Best();
  return way != nullptr && way->answerer != Answerer::kAnother;
}

std::string Outbox::AddressesOf(NodeId id) const {
  std::string text;
  if (const auto peer = peers_.find(id); peer != peers_.end()) {
    for (const Way& way : peer->second.ways) {
      if (const std::string at = HostAndPort(way.address);
          (" " + text + " ").find(" " + at + " ") == std::string::npos) {
        text += (text.empty() ? "" : " or ") + at;
      }
    }
  }
  return text;
}

void Outbox::Heard(NodeId id) {
  const auto peer = peers_.find(id);
  if (peer == peers_.end()) {
    return;
  }
  const Way* const best = peer->second.Best();
  for (Way& way : peer->second.ways) {
    for (Connection& connection : way.lanes) {
      if (best == nullptr || best == &way) {
        connection.open_at = 0;
      }
    }
  }
}

void Outbox::Tend() {
  const Time now = std::chrono::steady_clock::now();
  if (now - tended_at_ < kOpenEvery) {
    return;
  }
  const auto step = std::min<Time::duration>(now - std::exchange(tended_at_, now), kLongestStep);
  clock_ += std::chrono::duration_cast<std::chrono::microseconds>(step).count();
  for (auto& [id, peer] : peers_) {
    Tend(&peer);
  }
}

void Outbox::Tend(Peer* peer) {
  bool found = false;
  for (Way& way : peer->ways) {
    if (found) {
      way.Close();
      continue;
    }
    for (Connection& connection : way.lanes) {
      Tend(&way, &connection);
    }
    found = way.answerer == Answerer::kThePeer && way.IsOpen();
  }
}

void Outbox::Tend(Way* way, Connection* connection) {
  if (Dealer* const dealer = connection->open()) {
    connection->rest = 0;
    if (!dealer->credit().IsLost(clock_)) {
      return;
    }
  } else if (connection->dealer && connection->dealer->state() == Dealer::State::kRefused) {
    connection->with_keys = !connection->with_keys;
    connection->open_at = clock_ + connection->rest;
    connection->rest = std::min(connection->rest + kMoreRest, kLongestRest);
  } else if (connection->dealer && connection->dealer->state() == Dealer::State::kConnecting) {
    const Result<std::string> address = way->host.Address();
    if (!address.ok() || address.value() == connection->dealer->address()) {
      return;
    }
  }
  // Another process may listen there next. A wrong responder is remembered until it disconnects.
  if (way->answerer == Answerer::kThePeer ||
      (connection->dealer && connection->dealer->state() == Dealer::State::kEnded)) {
    way->answerer = Answerer::kNobody;
  }
  connection->dealer.reset();
  if (clock_ >= connection->open_at) {
    Open(way, connection);
  }
}

void Outbox::Open(Way* way, Connection* connection) {
  const PeerAddress& to = way->address;
  const system::LogPeer about{to.id};
  if (keys_ && !plain_ && !to.key) {
    limiter_->Warn("no link to node " + std::to_string(to.id) +
                   ": neither the chain nor the cluster file has its key");
    return;
  }
  const Result<std::string> address = way->host.Address();
  if (!address.ok()) {
    if (address.status().code() != Code::kUnavailable) {
      limiter_->Warn("no link to node " + std::to_string(to.id) + ": " +
                     address.status().message());
    }
    return;
  }
  std::optional<DialKeys> keys;
  if (keys_ && to.key && (!plain_ || connection->with_keys)) {
    keys = DialKeys{*keys_, *to.key};
  }
  auto dealer = Dealer::Open(sockets_, address.value(), to.peer_port, keys);
  if (!dealer.ok()) {
    limiter_->Warn("can't connect to node " + std::to_string(to.id) + " at " + address.value() +
                   ": " + dealer.status().message());
    return;
  }
  connection->dealer = std::move(dealer).value();
  if (checks_users_ && !keys) {
    connection->dealer->SetCheck([this, id = to.id](int fd) {
      const Status user = CheckLocalUser(fd);
      if (user.code() == Code::kDenied) {
        const system::LogPeer peer{id};
        limiter_->Warn("no link to node " + std::to_string(id) + ": " + user.message());
      }
      return user.ok();
    });
  }
}

void Outbox::Look() {
  const Time now = std::chrono::steady_clock::now();
  const bool all = now - read_all_at_ >= kReadAllEvery;
  read_all_at_ = all ? now : read_all_at_;
  for (auto& [id, peer] : peers_) {
    for (Way& way : peer.ways) {
      Look(&way, all);
    }
  }
}

void Outbox::Look(Way* way, bool all) {
  for (Connection& connection : way->lanes) {
    Dealer* const dealer = connection.dealer.get();
    if (dealer == nullptr) {
      continue;
    }
    dealer->Look();
    if ((all || dealer->socket().signalled() || dealer->credit().awaits_echo()) &&
        !ReadAnswers(way, dealer)) {
      const system::LogPeer about{way->address.id};
      limiter_->Warn("what answers at the address of node " + std::to_string(way->address.id) +
                     " is no peer port of cairn: compare the addresses in the cluster files");
      way->answerer = Answerer::kAnother;
      connection.dealer.reset();
    }
  }
}

bool Outbox::ReadAnswers(Way* way, Dealer* dealer) {
  zmq::message_t frame;
  for (int count = 0; dealer->socket().Receive(frame); ++count) {
    traffic_.received += frame.size();
    if (count == kMostAnswers || !ReadAnswer(way, dealer, View(frame))) {
      return false;
    }
  }
  return true;
}

bool Outbox::ReadAnswer(Way* way, Dealer* dealer, std::string_view frame) {
  const Result<PeerHeader> header = decoder_.Open(frame);
  if (!header.ok()) {
    return false;
  }
  if (decoder_.left() > 0) {
    const Result<PeerBody> body = decoder_.Next();
    if (const auto* echo = body.ok() ? std::get_if<Echo>(&body.value()) : nullptr) {
      dealer->credit().Hear(echo->offset, clock_);
      way->answerer = Answerer::kThePeer;
      return true;
    }
    // A socket that the kernel happened to connect to its own port receives its own frames.
    if (!body.ok() || !std::holds_alternative<Unheeded>(body.value())) {
      return false;
    }
  }
  // The other side ignores this node, and its header shows why.
  const PeerAddress& peer = way->address;
  const std::string at = HostAndPort(peer);
  const Result<NodeId> sender = SenderOf(header.value(), at, *membership_);
  if (!sender.ok() || sender.value() != peer.id) {
    way->answerer = Answerer::kAnother;
  }
  const system::LogPeer about{header->from, sender.ok() ? peer.id : 0};
  if (!sender.ok()) {
    limiter_->Warn(sender.status().message());
  } else if (sender.value() != peer.id) {
    limiter_->Warn("who answers at " + at + ", the address of node " + std::to_string(peer.id) +
                   " in this node's cluster file, is node " + std::to_string(sender.value()) +
                   ": compare the addresses in the cluster files");
  }
  return true;
}

bool Outbox::SendFrame(const Peer& peer, Dealer* dealer, zmq::message_t& frame, bool is_tracked) {
  const std::size_t bytes = frame.size();
  // A small first frame identifies the connection, so the peer knows whose large frame is arriving.
  if (zmq::message_t first; bytes > kLargeMessageBytes && dealer->credit().is_unused() &&
                            encoder_.Encode(header_, AskEcho{0}, InFrame(first)).ok()) {
    (void)dealer->socket().Send(first);
  }
  if (!SendInParts(&dealer->socket(), frame)) {
    return false;
  }
  traffic_.sent += bytes;
  sent_[peer.id].bytes += bytes;
  dealer->credit().Sent(bytes, is_tracked);
  if (const std::optional<std::uint64_t> offset = dealer->credit().Ask(clock_)) {
    if (encoder_.Encode(header_, AskEcho{*offset}, InFrame(frame)).ok()) {
      (void)dealer->socket().Send(frame);
    }
  }
  return true;
}

template <typename Body>
bool Outbox::SendNow(const Peer& peer, Dealer* dealer, const Body& body) {
  header_.to = peer.id;
  zmq::message_t frame;
  return dealer != nullptr && dealer->waiting() < kMostWaiting &&
         encoder_.Encode(header_, body, dealer->queued().InFrame(frame)).ok() &&
         SendFrame(peer, dealer, frame);
}

void Outbox::Tell(NodeId id, const Unheeded& why) {
  const auto peer = peers_.find(id);
  if (peer != peers_.end() && !links_->IsCut(id)) {
    (void)SendNow(peer->second, peer->second.DealerOf(replica::Lane::kQuick), why);
  }
}

void Outbox::Announce(NodeId id) {
  if (const auto peer = peers_.find(id); peer != peers_.end()) {
    Announce(peer->second, peer->second.DealerOf(replica::Lane::kQuick));
  }
}

// Retried with every frame to the peer until the notice is sent.
void Outbox::Announce(const Peer& peer, Dealer* dealer) {
  const NodeId id = peer.id;
  const std::optional<bool> cut = links_->Untold(id);
  if (cut && SendNow(peer, dealer, LinkFault{.cut = *cut, .reminder = links_->IsReminder(id)})) {
    links_->Told(id);
  }
}

std::size_t Outbox::AnswerRoom(NodeId id) const {
  std::size_t waiting = 0;
  const auto peer = peers_.find(id);
  if (const Way* const way = peer == peers_.end() ? nullptr : peer->second.Best()) {
    for (const Connection& connection : way->lanes) {
      waiting += connection.open() == nullptr ? 0 : connection.open()->waiting();
    }
  }
  return kMostBesideAnswers - std::min(waiting, kMostBesideAnswers);
}

bool Outbox::HasBlocksInTransit(NodeId id) const {
  const auto peer = peers_.find(id);
  Dealer* const dealer =
      peer == peers_.end() ? nullptr : peer->second.DealerOf(replica::Lane::kLarge);
  return dealer != nullptr && dealer->credit().has_tracked_unread();
}

void Outbox::Send(std::span<const replica::Outbound> messages, const replica::Stamp& stamp,
                  const std::function<replica::Seen(NodeId)>& seen_of) {
  header_.stamp = stamp;
  for (auto& [id, peer] : peers_) {
    for (Batch& batch : batches_) {
      batch.clear();
    }
    for (const replica::Outbound& message : messages) {
      if (message.to == id) {
        batches_[Index(replica::LaneOf(message.message))].push_back(&message.message);
      }
    }
    for (const replica::Lane lane : {replica::Lane::kQuick, replica::Lane::kLarge}) {
      if (!batches_[Index(lane)].empty()) {
        header_.seen = seen_of(id);
        const std::uint64_t before = unsent_;
        SendBatch(peer, peer.DealerOf(lane), batches_[Index(lane)]);
        sent_[id].unsent += unsent_ - before;
      }
    }
  }
}

void Outbox::SendBatch(const Peer& peer, Dealer* dealer,
                       std::span<const replica::Message* const> batch) {
  const NodeId id = peer.id;
  Announce(peer, dealer);
  if (links_->IsCut(id)) {
    return;
  }
  // Checked before encoding, so that no work is spent on a node that is down.
  if (dealer == nullptr) {
    unsent_ += batch.size();
    return;
  }
  header_.to = id;
  std::span<const replica::Message* const> rest = batch;
  while (!rest.empty()) {
    if (dealer->waiting() >=
        (replica::IsSaidAgain(*rest.front()) ? kMaxPeerQueueBytes : kMostWaiting)) {
      ++unsent_;
      rest = rest.subspan(1);
      continue;
    }
    zmq::message_t frame;
    const Result<std::size_t> taken =
        encoder_.Encode(header_, rest, dealer->queued().InFrame(frame));
    if (!taken.ok()) {
      ++unsent_;
      const system::LogPeer about{id};
      limiter_->Warn("to node " + std::to_string(id) + ": " + taken.status().message());
      rest = rest.subspan(1);
      continue;
    }
    const bool has_blocks = std::ranges::any_of(
        rest.first(taken.value()), [](const auto* each) { return replica::HasLargeBlocks(*each); });
    if (!SendFrame(peer, dealer, frame, has_blocks)) {
      unsent_ += taken.value();
    }
    rest = rest.subspan(taken.value());
  }
}

}  // namespace cairn::net

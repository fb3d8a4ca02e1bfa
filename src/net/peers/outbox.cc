#include "net/peers/outbox.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/common/limits.h"
#include "base/system/clock.h"
#include "base/system/log_context.h"
#include "net/peers/multipart.h"
#include "net/wire/local_user.h"

namespace cairn::net {
namespace {

// Short, so that a restarted node is found quickly.
constexpr auto kRedialInterval = std::chrono::milliseconds(50);
// Each consecutive refusal adds to the backoff, because an attempt costs both sides a handshake.
constexpr Micros kRedialBackoffStep = 25'000;
constexpr Micros kMaxRedialBackoff = kSecond;
// A name's addresses are logged once per outage, after this time without a connection.
constexpr Micros kNoLinkWarningDelay = 5 * kSecond;
// A longer gap between two ticks means that the loop was stalled.
constexpr auto kMaxOutboxClockStep = std::chrono::milliseconds(200);
// How often a socket is read even though it has not signalled and no echo is expected.
constexpr auto kFullPollInterval = std::chrono::milliseconds(10);
// A real node never has this many replies in flight.
constexpr int kMaxRepliesPerPoll = 1024;
// While more bytes than this are pending for a peer, no forward answers are added.
constexpr std::size_t kAnswerQueueLimit = kMaxPeerQueueBytes / 2;
// At this many pending bytes, even messages that the replica does not retransmit are dropped.
constexpr std::size_t kHardQueueLimit = kMaxPeerQueueBytes + kMaxQueuedBytes;

std::size_t Index(replica::Lane lane) { return static_cast<std::size_t>(lane); }

std::string HostAndPort(const PeerAddress& address) {
  return address.host + ":" + std::to_string(address.peer_port);
}

}  // namespace

void Outbox::Route::Close() {
  for (Connection& connection : lanes) {
    connection = Connection{};
  }
  responder = Responder::kUnknown;
}

const Outbox::Route* Outbox::Peer::Best() const {
  const Route* fallback = nullptr;  // Leads to another node, but the mistake may get corrected.
  for (const Route& route : routes) {
    if (route.IsOpen() && route.responder != Responder::kUnexpected) {
      return &route;
    }
    fallback = fallback == nullptr && route.IsOpen() ? &route : fallback;
  }
  return fallback;
}

Dealer* Outbox::Peer::DealerOf(replica::Lane lane) const {
  const Route* const route = Best();
  return route == nullptr ? nullptr : route->lanes[Index(lane)].open();
}

Outbox::Outbox(PeerHeader header, SocketSet* sockets, const Membership* membership, Links* links,
               WarnLimiter* limiter)
    : header_(std::move(header)),
      sockets_(sockets),
      membership_(membership),
      links_(links),
      limiter_(limiter),
      // A random start keeps the ids of process runs apart. JavaScript's numbers have 53 bits.
      next_message_id_((system::RandomBits() >> 12) + 1) {}

void Outbox::SetKeys(std::optional<keys::LinkKeys> own_keys, bool plain) {
  keys_ = std::move(own_keys);
  plain_ = plain;
}

void Outbox::Connect(const std::vector<PeerAddress>& routes) {
  std::map<NodeId, Peer> before = std::exchange(peers_, {});
  for (const PeerAddress& address : routes) {
    Peer& old = before[address.id];
    Peer& peer = peers_[address.id];
    peer.id = address.id;
    peer.warn_at = old.id == 0 ? clock_ + kNoLinkWarningDelay : old.warn_at;
    if (address.host.empty() || std::ranges::count(peer.routes, address, &Route::address) > 0) {
      continue;
    }
    // Keeps the host's resolved address, because its name server may be down.
    const auto known = std::ranges::find_if(
        old.routes, [&](const Route& route) { return route.address.host == address.host; });
    peer.routes.push_back({address, known == old.routes.end()
                                        ? HostLookup(address.host, address.peer_port)
                                        : known->host.AtPort(address.peer_port)});
    if (const auto same = std::ranges::find(old.routes, address, &Route::address);
        same != old.routes.end()) {
      peer.routes.back().lanes = std::move(same->lanes);
      peer.routes.back().responder = same->responder;
    }
  }
  for (auto& [id, peer] : peers_) {
    Tick(&peer);
  }
}

void Outbox::Close() {
  for (auto& [id, peer] : peers_) {
    for (Route& route : peer.routes) {
      route.Close();
    }
  }
}

bool Outbox::Reaches(NodeId id) const {
  const auto peer = peers_.find(id);
  const Route* const route = peer == peers_.end() ? nullptr : peer->second.Best();
  return route != nullptr && route->responder != Responder::kUnexpected;
}

std::string Outbox::AddressesOf(NodeId id) const {
  std::string text;
  if (const auto peer = peers_.find(id); peer != peers_.end()) {
    for (const Route& route : peer->second.routes) {
      if (const std::string at = route.host.Describe();
          (" " + text + " ").find(" " + at + " ") == std::string::npos) {
        text += (text.empty() ? "" : " or ") + at;
      }
    }
  }
  return text;
}

void Outbox::OnFrameFrom(NodeId id) {
  const auto peer = peers_.find(id);
  if (peer == peers_.end()) {
    return;
  }
  const Route* const best = peer->second.Best();
  for (Route& route : peer->second.routes) {
    for (Connection& connection : route.lanes) {
      if (best == nullptr || best == &route) {
        connection.retry_at = 0;
      }
    }
  }
}

void Outbox::Tick() {
  const Time now = std::chrono::steady_clock::now();
  if (now - last_tick_ < kRedialInterval) {
    return;
  }
  const auto step =
      std::min<Time::duration>(now - std::exchange(last_tick_, now), kMaxOutboxClockStep);
  clock_ += std::chrono::duration_cast<std::chrono::microseconds>(step).count();
  for (auto& [id, peer] : peers_) {
    Tick(&peer);
  }
}

void Outbox::Tick(Peer* peer) {
  bool found = false;
  for (Route& route : peer->routes) {
    if (found) {
      route.Close();
      continue;
    }
    for (Connection& connection : route.lanes) {
      Tick(&route, &connection);
    }
    found = route.responder == Responder::kExpectedPeer && route.IsOpen();
  }
  if (peer->Best() != nullptr) {
    peer->warn_at = clock_ + kNoLinkWarningDelay;
  } else if (peer->warn_at && clock_ >= *peer->warn_at &&
             std::ranges::any_of(peer->routes, &HostLookup::is_name, &Route::host)) {
    peer->warn_at.reset();
    const system::ScopedLogPeers log_peer{peer->id};
    limiter_->Warn("no link to node " + std::to_string(peer->id) + " at " + AddressesOf(peer->id) +
                   ": check that it runs, and listens at an address that this machine reaches");
  }
}

void Outbox::Tick(Route* route, Connection* connection) {
  if (Dealer* const dealer = connection->open()) {
    connection->backoff = 0;
    if (!dealer->credit().IsEchoOverdue(clock_)) {
      return;
    }
  } else if (connection->dealer && connection->dealer->state() == Dealer::State::kRefused) {
    connection->with_keys = !connection->with_keys;
    connection->retry_at = clock_ + connection->backoff;
    connection->backoff = std::min(connection->backoff + kRedialBackoffStep, kMaxRedialBackoff);
  } else if (connection->dealer && connection->dealer->state() == Dealer::State::kConnecting &&
             !connection->dealer->IsOutdated(&route->host)) {
    return;
  }
  if (connection->dealer) {
    route->host.Avoid(connection->dealer->address());
  }
  // Another process may listen there next. A wrong responder is remembered until it disconnects.
  if (route->responder == Responder::kExpectedPeer ||
      (connection->dealer && connection->dealer->state() == Dealer::State::kEnded)) {
    route->responder = Responder::kUnknown;
  }
  connection->dealer.reset();
  if (clock_ >= connection->retry_at) {
    Open(route, connection);
  }
}

void Outbox::Open(Route* route, Connection* connection) {
  const PeerAddress& to = route->address;
  const system::ScopedLogPeers log_peer{to.id};
  if (keys_ && !plain_ && !to.key) {
    limiter_->Warn("no link to node " + std::to_string(to.id) +
                   ": neither the chain nor the cluster file has its key");
    return;
  }
  const Result<std::string> address = route->host.Address();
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
        const system::ScopedLogPeers peer{id};
        limiter_->Warn("no link to node " + std::to_string(id) + ": " + user.message());
      }
      return user.ok();
    });
  }
}

void Outbox::Poll() {
  const Time now = std::chrono::steady_clock::now();
  const bool read_all = now - last_full_poll_ >= kFullPollInterval;
  last_full_poll_ = read_all ? now : last_full_poll_;
  for (auto& [id, peer] : peers_) {
    for (Route& route : peer.routes) {
      Poll(&route, read_all);
    }
  }
}

void Outbox::Poll(Route* route, bool read_all) {
  for (Connection& connection : route->lanes) {
    Dealer* const dealer = connection.dealer.get();
    if (dealer == nullptr) {
      continue;
    }
    dealer->Poll();
    if ((read_all || dealer->socket().signalled() || dealer->credit().awaits_echo()) &&
        !ReadReplies(route, dealer)) {
      const system::ScopedLogPeers log_peer{route->address.id};
      limiter_->Warn("what answers at the address of node " + std::to_string(route->address.id) +
                     " is no peer port of cairn: compare the addresses in the cluster files");
      route->responder = Responder::kUnexpected;
      route->host.Avoid(dealer->address());
      connection.dealer.reset();
    }
  }
}

bool Outbox::ReadReplies(Route* route, Dealer* dealer) {
  zmq::message_t frame;
  for (int count = 0; dealer->socket().Receive(frame); ++count) {
    traffic_.received += frame.size();
    if (count == kMaxRepliesPerPoll || !ReadReply(route, dealer, View(frame))) {
      return false;
    }
  }
  return true;
}

bool Outbox::ReadReply(Route* route, Dealer* dealer, std::string_view frame) {
  const Result<PeerHeader> header = decoder_.Open(frame);
  if (!header.ok()) {
    return false;
  }
  if (decoder_.left() > 0) {
    const Result<PeerBody> body = decoder_.Next();
    if (const auto* echo = body.ok() ? std::get_if<Echo>(&body.value()) : nullptr) {
      dealer->credit().OnEcho(echo->offset, clock_);
      route->responder = Responder::kExpectedPeer;
      return true;
    }
    // A socket that the kernel happened to connect to its own port receives its own frames.
    if (!body.ok() || !std::holds_alternative<Unheeded>(body.value())) {
      return false;
    }
  }
  // The other side ignores this node, and its header shows why.
  const PeerAddress& peer = route->address;
  const std::string at = HostAndPort(peer);
  const Result<NodeId> sender = SenderOf(header.value(), at, *membership_);
  if (!sender.ok() || sender.value() != peer.id) {
    route->responder = Responder::kUnexpected;
  }
  const system::ScopedLogPeers log_peer{header->from, sender.ok() ? peer.id : 0};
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
  stats_[peer.id].bytes += bytes;
  dealer->credit().OnSent(bytes, is_tracked);
  if (const std::optional<std::uint64_t> offset = dealer->credit().NextEchoRequest(clock_)) {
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
  return dealer != nullptr && dealer->pending_bytes() < kHardQueueLimit &&
         encoder_.Encode(header_, body, dealer->queued().InFrame(frame)).ok() &&
         SendFrame(peer, dealer, frame);
}

void Outbox::SendRejection(NodeId id, const Unheeded& reason) {
  const auto peer = peers_.find(id);
  if (peer != peers_.end() && !links_->IsCut(id)) {
    (void)SendNow(peer->second, peer->second.DealerOf(replica::Lane::kQuick), reason);
  }
}

void Outbox::AnnounceLinkFault(NodeId id) {
  if (const auto peer = peers_.find(id); peer != peers_.end()) {
    AnnounceLinkFault(peer->second, peer->second.DealerOf(replica::Lane::kQuick));
  }
}

// Retried with every frame to the peer until the notice is sent.
void Outbox::AnnounceLinkFault(const Peer& peer, Dealer* dealer) {
  const NodeId id = peer.id;
  const std::optional<bool> cut = links_->Untold(id);
  if (cut && SendNow(peer, dealer, LinkFault{.cut = *cut, .reminder = links_->IsReminder(id)})) {
    links_->Told(id);
  }
}

std::size_t Outbox::AnswerCapacity(NodeId id) const {
  std::size_t waiting = 0;
  const auto peer = peers_.find(id);
  if (const Route* const route = peer == peers_.end() ? nullptr : peer->second.Best()) {
    for (const Connection& connection : route->lanes) {
      waiting += connection.open() == nullptr ? 0 : connection.open()->pending_bytes();
    }
  }
  return kAnswerQueueLimit - std::min(waiting, kAnswerQueueLimit);
}

bool Outbox::HasBlocksInTransit(NodeId id) const {
  const auto peer = peers_.find(id);
  Dealer* const dealer =
      peer == peers_.end() ? nullptr : peer->second.DealerOf(replica::Lane::kLarge);
  return dealer != nullptr && dealer->credit().has_tracked_unconfirmed();
}

void Outbox::Send(std::span<const replica::Outbound> messages, const replica::Stamp& stamp,
                  const std::function<replica::SeenStamp(NodeId)>& seen_of) {
  header_.stamp = stamp;
  for (auto& [id, peer] : peers_) {
    for (Batch& batch : batches_) {
      batch.messages.clear();
      batch.ids.clear();
    }
    for (std::size_t i = 0; i < messages.size(); ++i) {
      if (messages[i].to == id) {
        Batch& batch = batches_[Index(replica::LaneOf(messages[i].message))];
        batch.messages.push_back(&messages[i].message);
        batch.ids.push_back(next_message_id_ + i);
      }
    }
    for (const replica::Lane lane : {replica::Lane::kQuick, replica::Lane::kLarge}) {
      if (!batches_[Index(lane)].messages.empty()) {
        header_.seen = seen_of(id);
        const std::uint64_t before = unsent_;
        SendBatch(peer, peer.DealerOf(lane), batches_[Index(lane)]);
        stats_[id].unsent += unsent_ - before;
      }
    }
  }
  next_message_id_ += messages.size();
}

void Outbox::SendBatch(const Peer& peer, Dealer* dealer, const Batch& batch) {
  const NodeId id = peer.id;
  AnnounceLinkFault(peer, dealer);
  if (links_->IsCut(id)) {
    return;
  }
  // Checked before encoding, so that no work is spent on a node that is down.
  if (dealer == nullptr) {
    unsent_ += batch.messages.size();
    return;
  }
  header_.to = id;
  std::span<const replica::Message* const> rest = batch.messages;
  while (!rest.empty()) {
    if (dealer->pending_bytes() >=
        (replica::IsRetransmitted(*rest.front()) ? kMaxPeerQueueBytes : kHardQueueLimit)) {
      ++unsent_;
      rest = rest.subspan(1);
      continue;
    }
    zmq::message_t frame;
    const Result<std::size_t> encoded = encoder_.Encode(
        header_, rest, dealer->queued().InFrame(frame), std::span(batch.ids).last(rest.size()));
    if (!encoded.ok()) {
      ++unsent_;
      const system::ScopedLogPeers log_peer{id};
      limiter_->Warn("to node " + std::to_string(id) + ": " + encoded.status().message());
      rest = rest.subspan(1);
      continue;
    }
    const bool has_blocks = std::ranges::any_of(rest.first(encoded.value()), [](const auto* each) {
      return replica::HasLargeBlocks(*each);
    });
    if (!SendFrame(peer, dealer, frame, has_blocks)) {
      unsent_ += encoded.value();
    }
    rest = rest.subspan(encoded.value());
  }
}

}  // namespace cairn::net

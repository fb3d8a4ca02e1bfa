#include "net/peers/peer_network.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <unordered_map>
#include <utility>

#include "base/system/log_context.h"
#include "net/codec/sender.h"
#include "net/peers/links.h"
#include "net/peers/outbox.h"
#include "net/peers/peer_codec.h"
#include "net/peers/removal_notifier.h"
#include "net/peers/router.h"
#include "net/wire/admission.h"
#include "net/wire/tcp.h"
#include "net/wire/warn_limiter.h"

namespace cairn::net {
namespace {

using Clock = std::chrono::steady_clock;

// How often one unknown sender gets an answer.
constexpr Clock::duration kBetweenAnswers = std::chrono::seconds(1);
// Lives of one node whose addresses are kept. Normally no more than two are heard at a time.
constexpr std::size_t kLivesWithAddress = 4;
// Messages that one call of NextFromPeer checks, so that garbage can't keep the loop from its work.
constexpr int kMostLooks = 64;
// Connections of unknown senders whose last answer is remembered.
constexpr std::size_t kMostAnswered = 1024;
// Connections of one node that get signs of life: those of two lanes and two lives.
constexpr std::size_t kAskersOfANode = 4;
constexpr Clock::duration kBetweenSignsOfLife = std::chrono::milliseconds(500);

/// Ascending, and each once. `dialled`: only of those that have an address.
std::vector<NodeId> IdsOfPeers(const std::vector<PeerAddress>& peers, bool dialled) {
  std::set<NodeId> ids;
  for (const PeerAddress& peer : peers) {
    if (!dialled || !peer.host.empty()) {
      ids.insert(peer.id);
    }
  }
  return {ids.begin(), ids.end()};
}

std::string WordsOfRemoval(const FormerPeer& former, const std::string& remote) {
  return "node " + std::to_string(former.address.id) + " at " + remote + " was removed at slot " +
         std::to_string(former.until) + " and still runs: it is refused, and may be switched off";
}

// The header of all frames to peers.
PeerHeader HeaderOf(const PeerNetworkOptions& options) {
  PeerHeader header;
  header.cluster = {.genesis = options.cluster, .name = options.cluster_name};
  header.from = options.self;
  header.incarnation = options.incarnation;
  return header;
}

}  // namespace

struct PeerNetwork::Impl {
  explicit Impl(PeerNetworkOptions given)
      : options(std::move(given)),
        membership{.self = options.self,
                   .cluster = {.genesis = options.cluster, .name = options.cluster_name},
                   .peers = {}},
        links(membership.peers),
        limiter(options.warn) {}

  Status Bind();
  /// Makes both sides of the links follow `options`, `former` and `left_out`.
  Status Follow();
  void FollowOrWarn();
  [[nodiscard]] PeerHeader OwnHeader() const;

  void Drop(const std::string& why);
  void DropRemoved(const FormerPeer& removed, const std::string& remote);
  void Deny(const std::string& remote, const keys::PublicKey& key);
  /// Tells the sender if it was removed. Returns whether that is why its frame is dropped.
  bool RefuseRemoved(const PeerHeader& header, const std::string& remote, bool is_peer);
  std::optional<replica::Inbound> NextFromPeer();
  void OpenFromPeer();
  void AnswerStranger(const PeerHeader& header);
  template <typename Body>
  void Answer(const std::string& connection, NodeId to, const Body& body);
  void AnswerAsk(const AskEcho& ask);
  void SendSignsOfLife();
  void NoteAddress();
  std::optional<replica::Inbound> TakeFromPeer();
  void HearFault(NodeId peer, const LinkFault& fault);

  void SetLink(NodeId peer, bool cut);

  PeerNetworkOptions options;  // Only peers and plain_links change.
  std::vector<FormerPeer> former;
  Membership membership;
  std::vector<NodeId> dialled;

  Links links;
  WarnLimiter limiter;
  std::uint64_t dropped = 0;
  std::map<NodeId, std::uint64_t> received;                     // bytes
  std::vector<NodeId> left_out;                                 // by the last Reconnect
  bool replaced = false;                                        // according to a peer
  Slot removed_at = 0;                                          // likewise
  std::unordered_map<std::string, Clock::time_point> answered;  // last answers to unknown senders
  std::map<Slot, Clock::time_point> first_refused;  // removed nodes, by the slot of the removal
  PeerEncoder peer_encoder;
  std::map<NodeId, std::vector<std::string>> askers;  // the last connections that asked for an echo
  Clock::time_point sign_of_life_at;

  std::unique_ptr<SocketSet> sockets;  // Before the sockets, which it must outlive.
  std::unique_ptr<Router> router;
  std::optional<Outbox> outbox;  // Since the port is open, like the next.
  std::optional<RemovalNotifier> farewells;
  PeerHeader said;  // The header of the frame whose messages peer_decoder returns.
  std::map<NodeId, std::vector<std::pair<std::uint64_t, std::string>>> addresses;  // by life
  PeerDecoder peer_decoder;
};

Status PeerNetwork::Impl::Bind() {
  auto set = SocketSet::Open();
  if (!set.ok()) {
    return set.status();
  }
  sockets = std::move(set).value();
  auto port = Router::Open(
      sockets.get(), options.host, options.peer_port, [this](const std::string& why) { Drop(why); },
      [this](const std::string& remote, const keys::PublicKey& key) { Deny(remote, key); });
  if (!port.ok()) {
    return port.status();
  }
  router = std::move(port).value();
  outbox.emplace(HeaderOf(options), sockets.get(), &membership, &links, &limiter);
  farewells.emplace(sockets.get());
  if (options.checks_users) {
    router->CheckUsers();
    outbox->CheckUsers();
  }
  return Follow();
}

Status PeerNetwork::Impl::Follow() {
  membership.peers = IdsOfPeers(options.peers, false);
  dialled = IdsOfPeers(options.peers, true);
  links.SetPeers(membership.peers);
  std::erase_if(askers, [this](const auto& asker) {
    return std::ranges::count(membership.peers, asker.first) == 0;
  });
  const std::optional<keys::LinkKeys> own = options.plain_links ? std::nullopt : options.key;
  farewells->SetFormerPeers(former, own);
  std::optional<Router::Keys> keys;
  if (own) {
    keys = Router::Keys{.own = own->secret, .owners = {}};
    for (const PeerAddress& peer : options.peers) {
      if (peer.key) {
        keys->owners.emplace(*peer.key, peer.id);
      }
    }
  }
  Status listening = router->SetKeys(keys);
  std::vector<PeerAddress> ways = options.peers;
  std::erase_if(
      ways, [this](const PeerAddress& way) { return std::ranges::count(left_out, way.id) > 0; });
  outbox->SetKeys(options.key, options.plain_links);
  outbox->Connect(ways);
  return listening;
}

void PeerNetwork::Impl::FollowOrWarn() {
  if (const Status status = Follow(); !status.ok()) {
    limiter.Warn(status.message());
  }
  // The frame whose messages are being returned may be of a key or an incarnation that is gone now.
  const bool is_sealed = options.key && !options.plain_links;
  if (peer_decoder.left() > 0 && ((is_sealed && router->authenticated_node() != said.from) ||
                                  farewells->FindRemoved(said.from, said.incarnation) != nullptr)) {
    peer_decoder.Skip();
  }
}

PeerHeader PeerNetwork::Impl::OwnHeader() const {
  PeerHeader own = HeaderOf(options);
  own.cluster = membership.cluster;
  return own;
}

void PeerNetwork::Impl::Deny(const std::string& remote, const keys::PublicKey& key) {
  const FormerPeer* const owner = farewells->FindByKey(key);
  if (owner == nullptr) {
    Drop(DescribeDenial(remote, "peer port", key));
  } else if (owner->removed) {
    farewells->OnContact(*owner);
    DropRemoved(*owner, remote);
  } else {
    const system::ScopedLogPeers about{owner->address.id};
    Drop("refused a connection from " + remote + " to the peer port: it has the key that node " +
         std::to_string(owner->address.id) + " had until slot " + std::to_string(owner->until) +
         ". Stop that process, or start it with the node's present key");
  }
}

bool PeerNetwork::Impl::RefuseRemoved(const PeerHeader& header, const std::string& remote,
                                      bool is_peer) {
  const ClusterTag& own = membership.cluster;
  if (former.empty() || header.cluster.genesis != own.genesis ||
      (header.cluster.formed && own.formed && header.cluster.formed != own.formed)) {
    return false;
  }
  const FormerPeer* const voter = farewells->FindRemoved(header.from, header.incarnation);
  const bool is_dialled = std::ranges::count(dialled, header.from) > 0;
  const FormerPeer* const removed =
      voter != nullptr || is_dialled ? voter : farewells->FindRemoved(header.from);
  if (removed == nullptr) {
    return false;
  }
  farewells->OnContact(*removed);
  // Another incarnation may be a new node with that id, of which this one has not learned yet.
  if (voter == nullptr && is_peer) {
    return false;
  }
  DropRemoved(*removed, remote);
  return true;
}

void PeerNetwork::Impl::Drop(const std::string& why) {
  ++dropped;
  limiter.Warn(why);
}

void PeerNetwork::Impl::DropRemoved(const FormerPeer& removed, const std::string& remote) {
  ++dropped;
  const Clock::time_point now = Clock::now();
  if (now - first_refused.try_emplace(removed.until, now).first->second >= options.removal_grace) {
    const system::ScopedLogPeers about{removed.address.id};
    limiter.Warn(WordsOfRemoval(removed, remote));
  }
}

std::optional<replica::Inbound> PeerNetwork::Impl::NextFromPeer() {
  for (int looks = 0; looks < kMostLooks; ++looks) {
    if (peer_decoder.left() > 0) {
      if (std::optional<replica::Inbound> message = TakeFromPeer()) {
        return message;
      }
      continue;
    }
    if (!router->Receive()) {
      break;
    }
    OpenFromPeer();
  }
  return std::nullopt;
}

void PeerNetwork::Impl::OpenFromPeer() {
  const std::string remote = router->remote();
  Result<PeerHeader> opened = peer_decoder.Open(router->body());
  if (!opened.ok()) {
    Drop("dropped a message from " + remote + " to the peer port: " + opened.status().message());
    return;
  }
  const Result<NodeId> sender =
      SenderOf(opened.value(), remote, membership, router->authenticated_node());
  if (RefuseRemoved(opened.value(), remote, sender.ok())) {
    peer_decoder.Skip();
    return;
  }
  if (!sender.ok()) {
    peer_decoder.Skip();
    AnswerStranger(opened.value());
    const system::ScopedLogPeers about{opened->from, router->authenticated_node()};
    Drop(sender.status().message());
    return;
  }
  said = std::move(opened).value();
  received[said.from] += router->body().size();
  router->MarkAuthenticated(said.from);
  outbox->OnFrameFrom(said.from);
  links.Met(said.from, said.stamp.run_id);
  NoteAddress();
}

void PeerNetwork::Impl::AnswerStranger(const PeerHeader& header) {
  const Clock::time_point now = Clock::now();
  if (answered.size() >= kMostAnswered) {
    answered.clear();  // most of these connections are gone
  }
  const auto [last, first] = answered.try_emplace(router->from(), now);
  if (!first && now - last->second < kBetweenAnswers) {
    return;
  }
  last->second = now;
  // Another version may name no node.
  Answer(router->from(), header.from == 0 ? options.self : header.from, Unheeded{});
}

template <typename Body>
void PeerNetwork::Impl::Answer(const std::string& connection, NodeId to, const Body& body) {
  PeerHeader own = OwnHeader();
  own.to = to;
  zmq::message_t frame;
  if (peer_encoder.Encode(own, body, InFrame(frame)).ok()) {
    router->Send(connection, frame);
  }
}

void PeerNetwork::Impl::AnswerAsk(const AskEcho& ask) {
  const std::string connection = router->from();
  Answer(connection, said.from, Echo{ask.offset});
  std::vector<std::string>& connections = askers[said.from];
  std::erase(connections, connection);
  if (connections.size() >= kAskersOfANode) {
    connections.erase(connections.begin());
  }
  connections.push_back(connection);
}

void PeerNetwork::Impl::SendSignsOfLife() {
  const Clock::time_point now = Clock::now();
  if (now - sign_of_life_at < kBetweenSignsOfLife) {
    return;
  }
  sign_of_life_at = now;
  for (const auto& [node, connections] : askers) {
    for (const std::string& connection : connections) {
      Answer(connection, node, Echo{});
    }
  }
}

void PeerNetwork::Impl::NoteAddress() {
  auto& lives = addresses[said.from];
  const auto same = [&](const auto& known) { return known.first == said.stamp.run_id; };
  if (said.stamp.run_id == 0 || std::ranges::any_of(lives, same)) {
    return;
  }
  if (lives.size() >= kLivesWithAddress) {
    lives.erase(lives.begin());
  }
  lives.emplace_back(said.stamp.run_id, router->remote_endpoint());
}

std::optional<replica::Inbound> PeerNetwork::Impl::TakeFromPeer() {
  Result<PeerBody> body = peer_decoder.Next();
  if (!body.ok()) {
    const system::ScopedLogPeers about{said.from};
    Drop("dropped a message of node " + std::to_string(said.from) + ": " + body.status().message());
    return std::nullopt;
  }
  PeerBody taken = std::move(body).value();
  if (const auto* fault = std::get_if<LinkFault>(&taken)) {
    HearFault(said.from, *fault);
    return std::nullopt;
  }
  if (const auto* ask = std::get_if<AskEcho>(&taken)) {
    AnswerAsk(*ask);
    return std::nullopt;
  }
  if (std::holds_alternative<Echo>(taken) || links.IsCut(said.from) ||
      !outbox->HasPeer(said.from)) {
    return std::nullopt;
  }
  if (const auto* why = std::get_if<Unheeded>(&taken)) {
    replaced = replaced || why->replaced == options.incarnation;
    removed_at = std::max(removed_at, why->removed_at);
    return std::nullopt;
  }
  return replica::Inbound{.from = said.from,
                          .incarnation = said.incarnation,
                          .message = std::get<replica::Message>(std::move(taken)),
                          .stamp = said.stamp,
                          .seen = said.seen,
                          .era = said.era};
}

void PeerNetwork::Impl::HearFault(NodeId peer, const LinkFault& fault) {
  const system::ScopedLogPeers about{peer};
  if (!options.allow_faults) {
    Drop("node " + std::to_string(peer) +
         " asks to cut or restore its link to this node, whose cluster file does not allow faults");
    return;
  }
  const bool was_cut = links.IsCut(peer);
  links.Hear(peer, fault.cut, fault.reminder);
  if (links.IsCut(peer) != was_cut) {
    limiter.Warn("node " + std::to_string(peer) + (fault.cut ? " cuts" : " restores") +
                 " its link to this node");
  }
}

void PeerNetwork::Impl::SetLink(NodeId peer, bool cut) {
  links.Set(peer, cut);
  outbox->AnnounceLinkFault(peer);
}

Result<std::unique_ptr<PeerNetwork>> PeerNetwork::Open(PeerNetworkOptions options) {
  RaiseFileLimit();
  auto impl = std::make_unique<Impl>(std::move(options));
  if (Status status = impl->Bind(); !status.ok()) {
    return status;
  }
  return std::unique_ptr<PeerNetwork>(new PeerNetwork(std::move(impl)));
}

PeerNetwork::PeerNetwork(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
PeerNetwork::~PeerNetwork() = default;

int PeerNetwork::descriptor() const { return impl_->sockets->descriptor(); }
bool PeerNetwork::MayReceive() {
  return impl_->peer_decoder.left() > 0 || impl_->router->MayReceive();
}
void PeerNetwork::Poll() { impl_->sockets->Poll(); }
void PeerNetwork::Flush() { impl_->outbox->Poll(); }
void PeerNetwork::Tick() {
  impl_->router->Tick(Router::HandshakePolicy::kAuthenticate);
  impl_->outbox->Poll();
  impl_->outbox->Tick();
  if (impl_->farewells->busy()) {
    impl_->farewells->Tick(impl_->OwnHeader());
  }
}

std::optional<replica::Inbound> PeerNetwork::Next() { return impl_->NextFromPeer(); }

std::map<NodeId, Micros> PeerNetwork::SlowSenders(Micros now) {
  return impl_->router->SlowSenders(now);
}

void PeerNetwork::StayAlive() {
  Poll();
  impl_->router->Tick(Router::HandshakePolicy::kKeepWaiting);
  impl_->outbox->Poll();
  impl_->SendSignsOfLife();
}

void PeerNetwork::StayPaused() {
  Poll();
  impl_->router->Tick(Router::HandshakePolicy::kRefuse);
  impl_->outbox->Poll();
}

void PeerNetwork::Send(std::span<const replica::Outbound> messages, const replica::Stamp& stamp,
                       const std::function<replica::SeenStamp(NodeId)>& seen_of) {
  impl_->outbox->Send(messages, stamp, seen_of);
}

void PeerNetwork::Send(const replica::Outbound& message, const replica::Stamp& stamp,
                       const replica::SeenStamp& seen) {
  Send({&message, 1}, stamp, [&](NodeId) { return seen; });
}

std::uint64_t PeerNetwork::next_message_id() const { return impl_->outbox->next_message_id(); }
std::uint64_t PeerNetwork::received_message_id() const { return impl_->peer_decoder.last_id(); }

const std::vector<NodeId>& PeerNetwork::peers() const { return impl_->dialled; }
std::size_t PeerNetwork::AnswerRoom(NodeId peer) const {
  return impl_->outbox->AnswerCapacity(peer);
}
bool PeerNetwork::HasBlocksInTransit(NodeId peer) const {
  return impl_->outbox->HasBlocksInTransit(peer);
}

bool PeerNetwork::Reaches(NodeId peer) const { return impl_->outbox->Reaches(peer); }
std::string PeerNetwork::AddressesOf(NodeId peer) const { return impl_->outbox->AddressesOf(peer); }

void PeerNetwork::SetPeers(std::vector<PeerAddress> peers, std::vector<FormerPeer> former) {
  impl_->options.peers = std::move(peers);
  impl_->former = std::move(former);
  impl_->FollowOrWarn();
}

void PeerNetwork::SetPlainLinks(bool plain_links) {
  if (std::exchange(impl_->options.plain_links, plain_links) != plain_links) {
    impl_->peer_decoder.Skip();
    impl_->outbox->Close();
    impl_->FollowOrWarn();
  }
}

void PeerNetwork::SetFormed(const Hash& block_1) {
  impl_->membership.cluster.formed = block_1;
  impl_->outbox->SetFormed(block_1);
}

void PeerNetwork::SetEra(const Hash& era) { impl_->outbox->SetEra(era); }

void PeerNetwork::FailLink(NodeId peer) { impl_->SetLink(peer, true); }
void PeerNetwork::FixLink(NodeId peer) { impl_->SetLink(peer, false); }
bool PeerNetwork::IsCut(NodeId peer) const { return impl_->links.IsCut(peer); }
void PeerNetwork::Reconnect(const std::vector<NodeId>& leave_out) {
  impl_->left_out = leave_out;
  impl_->outbox->Close();
  impl_->FollowOrWarn();
}

std::string PeerNetwork::AddressOf(NodeId node, std::uint64_t life) const {
  if (const auto lives = impl_->addresses.find(node); lives != impl_->addresses.end()) {
    for (const auto& [known, address] : lives->second) {
      if (known == life) {
        return address;
      }
    }
  }
  return "an address that is not known any more";
}

void PeerNetwork::TellReplaced(NodeId node, Incarnation incarnation) {
  impl_->outbox->SendRejection(node, {.replaced = incarnation});
}
bool PeerNetwork::TakeReplaced() { return std::exchange(impl_->replaced, false); }
Slot PeerNetwork::TakeRemoved() { return std::exchange(impl_->removed_at, 0); }

Traffic PeerNetwork::traffic() const {
  return impl_->router->traffic() += impl_->outbox->traffic();
}
PeerTraffic PeerNetwork::TrafficWith(NodeId peer) const {
  const Outbox::SendStats sent = impl_->outbox->StatsFor(peer);
  return {.sent = sent.bytes, .received = impl_->received[peer], .unsent = sent.unsent};
}
std::uint64_t PeerNetwork::dropped() const { return impl_->dropped; }
std::uint64_t PeerNetwork::unsent() const { return impl_->outbox->unsent(); }

}  // namespace cairn::net

#include "start/fetch_links.h"

#include <algorithm>
#include <array>
#include <variant>

#include "common/limits.h"
#include "config/members_file.h"
#include "door/native/client_door.h"
#include "node/peer_plan.h"
#include "node/settings.h"
#include "storage/checkpoints/checkpoint_store.h"
#include "system/clock.h"

namespace cairn::start {
namespace {

constexpr int kWaitMs = 50;
// A peer that asks without pause must not keep the loop from opening its own connections.
constexpr int kFetcherMessagesATurn = 64;
/// For so long a leader with a majority is heard, and nothing comes, before a node gives up.
constexpr Micros kLeaderWithoutBlock = 3'000'000;
constexpr Micros kAccusedFor = 5'000'000;

/// The state may be far behind, so the nodes of the file count even if its table lacks them.
replica::Contacts ContactsAtStart(const config::Cluster& cluster, const Members& members,
                                  NodeId self) {
  replica::Contacts contacts;
  contacts.members = members;
  for (NodeId id = 1; id <= kMaxNodes; ++id) {
    const Member* const member = members.changed != 0 ? members.Find(id) : nullptr;
    const config::NodeAddress* const listed = cluster.Find(id);
    if (id != self && (member != nullptr || listed != nullptr)) {
      contacts.peers.push_back(member != nullptr ? *member : config::MemberOf(*listed));
    }
  }
  return contacts;
}

}  // namespace

bool FetchLinks::IsAlone(const config::Cluster& cluster, const Members& members,
                         const storage::DataDirectory& directory) {
  return ContactsAtStart(cluster, members, directory.identity().node).peers.empty();
}

Result<std::unique_ptr<FetchLinks>> FetchLinks::Open(const config::Cluster& cluster,
                                                     const Members& members,
                                                     const storage::DataDirectory& directory,
                                                     const storage::Ledger* ledger) {
  const storage::Identity& identity = directory.identity();
  net::PeerNetworkOptions options = node::PeerOptions(cluster, identity);
  options.peers = node::PlanPeers(ContactsAtStart(cluster, members, identity.node), cluster,
                                  identity.node, identity.incarnation)
                      .peers;
  auto network = net::PeerNetwork::Open(std::move(options));
  if (!network.ok()) {
    return network.status();
  }
  network.value()->SetEra(ledger->era());
  auto door = door::ClientDoor::Open(node::DoorOptions(cluster, directory.identity()));
  if (!door.ok()) {
    return door.status();
  }
  door.value()->SetCallers(node::CallersOf(cluster, members), cluster.plain_links);
  return std::unique_ptr<FetchLinks>(new FetchLinks(std::move(network).value(),
                                                    std::move(door).value(), ledger,
                                                    directory.identity().incarnation));
}

FetchLinks::FetchLinks(std::unique_ptr<net::PeerNetwork> network, std::unique_ptr<door::Door> door,
                       const storage::Ledger* ledger, Incarnation incarnation)
    : network_(std::move(network)),
      door_(std::move(door)),
      ledger_(ledger),
      incarnation_(incarnation),
      stamp_{system::RandomBits() | 1, ledger->commits(), ledger->commits()} {}

void FetchLinks::Turn(const std::function<void(const replica::Inbound&)>& take) {
  const std::array<net::Port*, 2> ports = {network_.get(), door_.get()};
  net::WaitFor(ports, kWaitMs, {});
  for (int i = 0; i < kFetcherMessagesATurn; ++i) {
    const auto message = network_->Next();
    if (!message) {
      break;
    }
    if (message->era != ledger_->era()) {
      continue;
    }
    if (replica::SpeaksAgainst(message->seen, incarnation_, stamp_)) {
      accused_at_ = system::MonotonicNow();
    }
    if (const auto* fetch = std::get_if<paxos::Fetch>(&message->message)) {
      Serve(message->from, *fetch);
    } else if (const auto* ask = std::get_if<replica::FetchPart>(&message->message)) {
      Send({message->from, storage::PartFor(*ask, file_.get())});
    } else if (const auto* beat = std::get_if<paxos::Heartbeat>(&message->message)) {
      Hear(*beat);
    } else {
      take(*message);
    }
  }
  while (const auto call = door_->Next()) {
    door_->Reply(call->address,
                 api::Answer{Code::kUnavailable,
                             "this node is fetching blocks that its disk has lost, and "
                             "serves nothing until it has them",
                             0,
                             {},
                             0});
  }
}

bool FetchLinks::LedInVain() const { return led_last_ - led_since_ >= kLeaderWithoutBlock; }

bool FetchLinks::IsAccused() const {
  return accused_at_ && system::MonotonicNow() - *accused_at_ < kAccusedFor;
}

void FetchLinks::Hear(const paxos::Heartbeat& beat) {
  greatest_base_ = std::max(greatest_base_, beat.base);
  if (beat.leading && beat.satisfied) {
    const Micros now = system::MonotonicNow();
    led_since_ = led_last_ == 0 || now - led_last_ > kSecond ? now : led_since_;
    led_last_ = now;
  }
}

void FetchLinks::Serve(NodeId to, const paxos::Fetch& fetch) {
  const replica::LedgerHead& head = ledger_->head();
  const Slot last = std::min(fetch.last, fetch.by_hash ? head.tip : head.decided);
  if (fetch.from == 0 || fetch.from > last) {
    return;
  }
  const Slot base = ledger_->base();
  if ((fetch.by_hash ? last : fetch.from) < base) {
    if (const Result<BlockPtr> block = ledger_->Read(base); block.ok() && file_ != nullptr) {
      Send({to, replica::Base{base, block.value()->hash, ledger_->base_digest(),
                              file_->index()->version()}});
    }
    return;
  }
  const Slot from = std::max(fetch.from, base);
  auto blocks = fetch.by_hash
                    ? ledger_->ReadUpperEnd(from, last, kMaxCatchUpBlocks, kMaxCatchUpBytes)
                    : ledger_->ReadRange(from, last, kMaxCatchUpBlocks, kMaxCatchUpBytes);
  if (blocks.ok()) {
    Send({to, paxos::Blocks{std::move(blocks).value(), head.decided, fetch.by_hash}});
  }
}

}  // namespace cairn::start

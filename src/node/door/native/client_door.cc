#include "node/door/native/client_door.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "net/wire/tcp.h"

namespace cairn::door {
namespace {

// Limits the work of one call of Next, so that invalid messages can't starve the event loop.
constexpr int kMostLooks = 64;
// The memory limits for all connections together: for incoming data, and for queued replies.
constexpr std::size_t kMostHeld = std::size_t{32} << 20;
constexpr std::size_t kMostUnsent = std::size_t{64} << 20;
// Limits the total size of unanswered calls. One connection may use a quarter of the remainder,
// which is much if there are few connections and little if there are many.
constexpr std::size_t kMostOpen = kMaxQueuedBytes / 4 * 3;
constexpr std::size_t kPart = 4;
// Limits per connection: twice the open requests of a session, and the bytes of unread replies.
constexpr std::size_t kMostCalls = 2 * kMaxOpenRequests;
constexpr std::size_t kMostUnread = std::size_t{1} << 20;
// If a client leaves this many bytes unread, further replies to it are dropped.
constexpr std::size_t kMostLeft = std::size_t{16} << 20;
// Limits the bytes of replies that ServeDeferred creates in one turn. They are copied twice.
constexpr std::size_t kBytesATurn = std::size_t{4} << 20;
constexpr std::uint64_t kRefusalsAtOnce = 1024;

std::size_t BytesOf(const api::CallBody& body) {
  constexpr std::size_t kCall = 256;
  return kCall + std::visit(
                     [](const auto& call) -> std::size_t {
                       if constexpr (requires { call.request; }) {
                         return call.request.key.size() + call.request.value.size();
                       } else if constexpr (requires { call.key; }) {
                         return call.key.size();
                       } else if constexpr (requires { call.keys_only; }) {
                         return call.from.size() + call.to.size() + call.transaction.size();
                       } else {
                         return 0;
                       }
                     },
                     body);
}

}  // namespace

Result<std::unique_ptr<ClientDoor>> ClientDoor::Open(ClientDoorOptions options) {
  net::RaiseFileLimit();
  auto listener = net::Listener::Open({.max_frame_bytes = net::kMaxCallFrameBytes,
                                       .most_held = kMostHeld,
                                       .most_unsent = kMostUnsent,
                                       .most_connections = options.most_connections},
                                      options.host, options.client_port, "client_port");
  CAIRN_RETURN_IF_ERROR(listener.status());
  return std::unique_ptr<ClientDoor>(
      new ClientDoor(std::move(listener).value(), std::move(options)));
}

ClientDoor::ClientDoor(std::unique_ptr<net::Listener> port, ClientDoorOptions options)
    : port_(std::move(port)),
      key_(std::move(options.key)),
      membership_{.self = options.self,
                  .cluster = {.genesis = options.cluster, .name = options.cluster_name},
                  .peers = {}},
      limiter_(std::move(options.warn)),
      replies_({.cluster = membership_.cluster, .node = membership_.self}, port_.get(), &limiter_) {
  if (options.checks_users) {
    port_->CheckUsers();
  }
  if (key_) {
    // Nobody is admitted before SetCallers.
    port_->SetAdmission(std::make_shared<const net::Admission>(
        net::Admission{.own = *key_, .known = {}, .plain = false, .says_why = false}));
  }
}

void ClientDoor::Drop(const std::string& why) {
  ++dropped_;
  limiter_.Warn(why);
}

void ClientDoor::SetCallers(Callers callers, bool plain_links) {
  if (!key_) {
    return;
  }
  const Callers before = std::exchange(callers_, std::move(callers));
  net::Admission admission{.own = *key_, .known = {}, .plain = plain_links, .says_why = true};
  for (const auto& [key, caller] : callers_) {
    if (const auto old = before.find(key); old != before.end() && *old->second == *caller) {
      admission.known.insert(key);
    }
  }
  port_->SetAdmission(std::make_shared<net::Admission>(admission));
  for (const auto& [key, caller] : callers_) {
    admission.known.insert(key);
  }
  port_->SetAdmission(std::make_shared<net::Admission>(std::move(admission)));
  TakeNews();
}

void ClientDoor::SetFormed(const Hash& block_1) {
  membership_.cluster.formed = block_1;
  replies_.SetFormed(block_1);
}

void ClientDoor::SetFacts(const NodeFacts& facts) {
  if (facts.members_at != facts_.members_at) {
    replies_.SetMembersAt(facts.members_at);
  }
  facts_ = facts;
}

void ClientDoor::Look() {
  port_->Look();
  TakeNews();
}

void ClientDoor::TakeNews() {
  for (const std::uint64_t connection : port_->TakeNews()) {
    if (!port_->Has(connection)) {
      Close(connection);
      continue;
    }
    Weigh(connection);
  }
  if (!crowded_.empty() && Unread() < kMostUnsent) {
    for (const std::uint64_t connection : std::exchange(crowded_, {})) {
      if (const auto account = accounts_.find(connection); account != accounts_.end()) {
        TakeTurn(connection, account->second);
      }
    }
  }
}

void ClientDoor::Tend() {
  port_->Tend();
  TakeNews();
}

std::optional<InboundCall> ClientDoor::Next() {
  for (int looks = 0; looks < kMostLooks; ++looks) {
    if (decoder_.left() > 0) {
      if (std::optional<InboundCall> call = TakeCall()) {
        return call;
      }
      continue;
    }
    switch (port_->Receive()) {
      case net::Listener::Next::kNone:
        return std::nullopt;
      case net::Listener::Next::kRefused:
        Drop("dropped a message to the client port: it has the wrong number of frames");
        break;
      case net::Listener::Next::kDenied:
        Drop(net::DeniedText(port_->remote(), "client port", port_->key()));
        break;
      case net::Listener::Next::kMessage:
        OpenFrame();
        break;
    }
  }
  return std::nullopt;
}

void ClientDoor::OpenFrame() {
  remote_ = port_->remote();
  said_ = {.connection = port_->from(), .delimited = port_->delimited()};
  caller_ = nullptr;
  if (const auto& key = port_->key()) {
    const auto caller = callers_.find(*key);
    CAIRN_CHECK(caller != callers_.end(), "the port admits only callers");
    caller_ = caller->second;
  }
  const Result<net::ClientHeader> opened = decoder_.Open(port_->body());
  if (!opened.ok()) {
    Drop("dropped a message from " + remote_ + " to the client port: " + opened.status().message());
    return;
  }
  may_be_astray_ = opened->cluster.formed && !membership_.cluster.formed;
  Status allowed = port_->access();
  if (allowed.ok()) {
    allowed = net::ClientAllowed(opened.value(), membership_);
  }
  if (allowed.ok() && decoder_.left() == 0) {
    allowed = Status::Usage("it holds no call");
  }
  if (!allowed.ok()) {
    Drop("dropped a message of a client at " + remote_ + ": " + allowed.message());
    while (decoder_.left() > 0) {
      Refuse(decoder_.Next().id, allowed);
    }
  }
}

std::optional<InboundCall> ClientDoor::TakeCall() {
  net::ReceivedCall call = decoder_.Next();
  if (!call.body.ok()) {
    const Status why = Status::Usage("the call is refused: " + call.body.status().message());
    Drop("dropped a call of a client at " + remote_ + ": " + why.message());
    Refuse(call.id, why);
    return std::nullopt;
  }
  if (facts_.leaving && !std::holds_alternative<api::StatusCall>(call.body.value())) {
    Refuse(call.id, Status::Unavailable("the node is stopping"), facts_.leader);
    return std::nullopt;
  }
  ReturnAddress client = AddressOf(call.id);
  client.bytes = BytesOf(call.body.value());
  Account& account = accounts_[client.connection];
  ++account.calls;
  account.bytes += client.bytes;
  open_bytes_ += client.bytes;
  if (Overdrawn(client.connection, account)) {
    port_->Pause(client.connection, true);
  }
  std::optional<InboundCall> taken(std::in_place);
  taken->address = client;
  taken->body = std::move(call.body).value();
  taken->caller = caller_;
  taken->cluster_unconfirmed = may_be_astray_;
  if (caller_ != nullptr) {
    taken->remote = remote_;
  }
  return taken;
}

ReturnAddress ClientDoor::AddressOf(std::uint64_t call_id) const {
  ReturnAddress address = said_;
  address.call_id = call_id;
  return address;
}

void ClientDoor::Refuse(std::uint64_t call_id, const Status& why, NodeId leader) {
  api::Answer answer;
  answer.code = why.code();
  answer.message = why.message();
  answer.leader = leader;
  replies_.Add(AddressOf(call_id), answer);
  if (++refused_ % kRefusalsAtOnce == 0) {
    Flush();
    Weigh(said_.connection);
  }
}

void ClientDoor::Reply(const ReturnAddress& to, const api::ReplyBody& body) {
  if (to.is_traced) {
    observer()(to, body, port_->Has(to.connection));
  }
  if (port_->unsent(to.connection) >= kMostLeft || port_->unsent() >= kMostUnsent + kMostLeft) {
    ++lost_;  // The client retries if it is still alive.
  } else {
    replies_.Add(to, body);
  }
  Settle(to);
}

void ClientDoor::Settle(const ReturnAddress& to) {
  const auto account = accounts_.find(to.connection);
  if (account != accounts_.end()) {
    account->second.bytes -= to.bytes;
    open_bytes_ -= to.bytes;
    account->second.awaited -= to.awaited;
    awaited_ -= to.awaited;
    if (--account->second.calls == 0) {
      accounts_.erase(account);
    }
    Weigh(to.connection);
  }
}

void ClientDoor::Close(std::uint64_t connection) {
  if (const auto account = accounts_.find(connection); account != accounts_.end()) {
    for (const InboundCall& call : std::exchange(account->second.owed, {})) {
      Settle(call.address);
    }
  }
}

void ClientDoor::Defer(InboundCall call) {
  const std::uint64_t connection = call.address.connection;
  const auto account = accounts_.find(connection);
  if (account == accounts_.end() || !port_->Has(connection)) {
    ++lost_;
    Settle(call.address);
    return;
  }
  account->second.owed.push_back(std::move(call));
  TakeTurn(connection, account->second);
}

void ClientDoor::TakeTurn(std::uint64_t connection, Account& account) {
  if (account.owed.empty() || account.in_turns || Unread(connection, account) >= kMostUnread) {
    return;  // Resumes when the client has read some replies.
  }
  account.in_turns = true;
  turns_.push_back(connection);
}

std::size_t ClientDoor::Unread(std::uint64_t connection, const Account& account) const {
  return port_->unsent(connection) + account.awaited;
}

bool ClientDoor::CanReply(const ReturnAddress& to) const {
  const auto account = accounts_.find(to.connection);
  return account == accounts_.end() || (account->second.owed.empty() && Unread() < kMostUnsent &&
                                        Unread(to.connection, account->second) < kMostUnread);
}

void ClientDoor::ReserveReply(ReturnAddress* to, std::size_t bytes) {
  if (const auto account = accounts_.find(to->connection); account != accounts_.end()) {
    to->awaited = bytes;
    account->second.awaited += bytes;
    awaited_ += bytes;
  }
}

void ClientDoor::ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                               const std::function<bool()>& time_is_up) {
  std::size_t bytes = 0;
  while (!turns_.empty() && bytes < kBytesATurn && !time_is_up()) {
    const std::uint64_t connection = turns_.front();
    turns_.pop_front();
    const auto found = accounts_.find(connection);
    if (found == accounts_.end()) {
      continue;
    }
    Account& account = found->second;
    account.in_turns = false;
    if (account.owed.empty() || Unread(connection, account) >= kMostUnread) {
      continue;  // Resumes when the client has read some replies.
    }
    if (Unread() >= kMostUnsent) {
      crowded_.push_back(connection);
      continue;
    }
    InboundCall call = std::move(account.owed.front());
    account.owed.pop_front();
    TakeTurn(connection, account);  // Goes to the back of the queue.
    bytes += serve(call);
  }
}

bool ClientDoor::Overdrawn(std::uint64_t connection, const Account& account) const {
  const std::size_t unsent = port_->unsent(connection);
  const std::size_t left = kMostOpen - std::min(open_bytes_, kMostOpen);
  return account.calls >= kMostCalls || account.bytes > left / kPart || unsent >= kMostUnread ||
         (unsent > 0 && port_->unsent() >= kMostUnsent);
}

void ClientDoor::Weigh(std::uint64_t connection) {
  static const Account kNone;
  const auto account = accounts_.find(connection);
  port_->Pause(connection,
               Overdrawn(connection, account == accounts_.end() ? kNone : account->second));
  if (account != accounts_.end()) {
    TakeTurn(connection, account->second);
  }
}

}  // namespace cairn::door

#include "core/replica/requests.h"

#include <algorithm>
#include <iterator>

#include "api/operation.h"
#include "base/common/check.h"
#include "core/chain/block_format.h"

namespace cairn::replica {
namespace {

std::size_t SizeOf(const WaitingRequest& waiting) {
  return sizeof(WaitingRequest) + waiting.request.key.size() + waiting.request.value.size();
}

std::size_t SizeOf(const Reads::Pending& read) { return sizeof(read) + read.key.size(); }

}  // namespace

void Waiting::Add(Token token, WaitingRequest request) {
  load_.Add(request.request.author, SizeOf(request));
  if (request.handed_to == 0) {
    parked_.emplace(request.parked_at, token);
  }
  arrivals_.push_back(token);
  const bool added = requests_.emplace(token, std::move(request)).second;
  CAIRN_CHECK(added, "a token names one request");
}

const WaitingRequest* Waiting::Find(Token token) const {
  const auto found = requests_.find(token);
  return found == requests_.end() ? nullptr : &found->second;
}

WaitingRequest& Waiting::At(Token token) {
  const auto found = requests_.find(token);
  CAIRN_CHECK(found != requests_.end(), "what is handed on waits");
  return found->second;
}

void Waiting::Remove(Token token, Micros now) {
  const auto found = requests_.find(token);
  CAIRN_CHECK(found != requests_.end(), "a request is answered once");
  ForgetForward(token, found->second.request, now);
  load_.Remove(found->second.request.author, SizeOf(found->second));
  if (found->second.handed_to == 0) {
    parked_.erase({found->second.parked_at, token});
  }
  requests_.erase(found);
}

void Waiting::HandTo(Token token, NodeId node) {
  WaitingRequest& request = At(token);
  if (request.handed_to == 0) {
    parked_.erase({request.parked_at, token});
  }
  request.handed_to = node;
  request.in_play += 1;
}

bool Waiting::JoinEqualWrite(Token token) {
  const Request& request = At(token).request;
  const auto [first, is_new] =
      forwarded_.try_emplace({request.client, request.sequence}, Forwarded{token});
  if (is_new || At(first->second.sent).request != request) {
    return false;
  }
  first->second.repeats.insert(token);
  return true;
}

std::optional<Token> Waiting::FindForwarded(const Request& request) const {
  const auto found = forwarded_.find({request.client, request.sequence});
  return found != forwarded_.end() && requests_.at(found->second.sent).request == request
             ? std::optional(found->second.sent)
             : std::nullopt;
}

std::set<Token> Waiting::RepeatsOf(Token token) const {
  const Request& request = requests_.at(token).request;
  const auto found = forwarded_.find({request.client, request.sequence});
  return found != forwarded_.end() && found->second.sent == token ? found->second.repeats
                                                                  : std::set<Token>();
}

void Waiting::ForgetForward(Token token, const Request& request, Micros now) {
  const auto found = forwarded_.find({request.client, request.sequence});
  if (found == forwarded_.end()) {
    return;
  }
  if (found->second.sent != token) {
    found->second.repeats.erase(token);
    return;
  }
  const std::set<Token> repeats = std::move(found->second.repeats);
  forwarded_.erase(found);
  for (const Token repeat : repeats) {
    Park(repeat, now);
  }
}

void Waiting::TakeBack(Token token, Micros now) {
  ForgetForward(token, At(token).request, now);
  Park(token, now);
}

void Waiting::Park(Token token, Micros now) {
  WaitingRequest& request = At(token);
  if (request.handed_to == 0) {
    parked_.erase({request.parked_at, token});
  }
  request.handed_to = 0;
  request.parked_at = now;
  request.in_play -= std::min(request.in_play, 1U);
  parked_.emplace(now, token);
}

std::vector<Token> Waiting::Parked(std::size_t most) const {
  std::vector<Token> tokens;
  for (auto parked = parked_.begin(); parked != parked_.end() && tokens.size() < most; ++parked) {
    tokens.push_back(parked->second);
  }
  return tokens;
}

void Waiting::ParkAll(Micros now) {
  forwarded_.clear();
  for (auto& [token, request] : requests_) {
    if (request.handed_to != 0) {
      request.handed_to = 0;
      request.parked_at = now;
      parked_.emplace(now, token);
    }
  }
}

std::vector<Token> Waiting::Overdue(Micros now, Micros park, Micros expire, std::size_t most) {
  while (!arrivals_.empty() && Find(arrivals_.front()) == nullptr) {
    arrivals_.pop_front();
  }
  // A large write gets the time to cross a slow line, or its client would send it again.
  const auto has_expired = [&](const WaitingRequest& waiting) {
    constexpr std::size_t kBytesASecond = std::size_t{64} * 1024;
    return now - waiting.since >=
           std::max(expire, waiting.request.value.size() / kBytesASecond * kSecond);
  };
  std::vector<Token> tokens;
  for (const Token token : arrivals_) {
    const WaitingRequest* request = Find(token);
    if (tokens.size() == most || (request != nullptr && now - request->since < expire)) {
      break;
    }
    if (request != nullptr && has_expired(*request)) {
      tokens.push_back(token);
    }
  }
  for (const auto& [since, token] : parked_) {
    if (tokens.size() == most || now - since < park) {
      break;
    }
    if (!has_expired(*Find(token))) {  // otherwise it is in the list already
      tokens.push_back(token);
    }
  }
  return tokens;
}

void Proposals::Add(const Origin& origin, const Request& request, api::UsersRevision checked_at) {
  const auto [open, is_new] = open_.try_emplace({request.client, request.sequence});
  auto& origins = open->second.origins;
  if (std::ranges::find(origins, origin) == origins.end()) {
    origins.push_back(origin);
  }
  if (is_new) {
    open->second.what = api::NameOf(request.op) + " " + request.key;
    open->second.checked_at = checked_at;
    load_.Add(request.author, chain::EncodedSize(request));
    queue_.push_back(request);
  }
}

std::vector<Request> Proposals::TakeBatch(Slot slot, std::size_t max_requests,
                                          std::size_t max_bytes, const Load& load) {
  CAIRN_CHECK(slot > 0, "the genesis block has no requests of clients");
  std::vector<Request> batch;
  std::size_t bytes = 0;
  while (!queue_.empty() && batch.size() < max_requests &&
         (batch.empty() || batch.back().op != Op::kAuth)) {
    Request& next = queue_.front();
    const std::size_t size = chain::EncodedSize(next);
    const std::size_t cost = size + load(next);
    if (!batch.empty() && bytes + cost > max_bytes) {
      break;
    }
    bytes += cost;
    load_.Remove(next.author, size);
    open_.at({next.client, next.sequence}).slot = slot;
    batch.push_back(std::move(next));
    queue_.pop_front();
  }
  return batch;
}

std::vector<Origin> Proposals::Finish(ClientId client, Sequence sequence) {
  const auto found = open_.find({client, sequence});
  // If the request is still queued, an older leader's block decided it. It stays queued, and its
  // session will have the answer.
  if (found == open_.end() || found->second.slot == 0) {
    return {};
  }
  std::vector<Origin> origins = std::move(found->second.origins);
  open_.erase(found);
  return origins;
}

std::vector<Origin> Proposals::Refuse(ClientId client, Sequence sequence, Slot slot) {
  const auto found = open_.find({client, sequence});
  return found != open_.end() && found->second.slot == slot ? Finish(client, sequence)
                                                            : std::vector<Origin>{};
}

std::vector<Origin> Proposals::Clear() {
  std::vector<Origin> unsealed = ClearQueue();
  open_.clear();
  return unsealed;
}

std::vector<Origin> Proposals::ClearQueue(const std::function<bool(const Request&)>& stays) {
  std::vector<Origin> unsealed;
  std::erase_if(queue_, [&](const Request& request) {
    if (stays && stays(request)) {
      return false;
    }
    const auto open = open_.extract({request.client, request.sequence});
    unsealed.insert(unsealed.end(), open.mapped().origins.begin(), open.mapped().origins.end());
    load_.Remove(request.author, chain::EncodedSize(request));
    return true;
  });
  return unsealed;
}

std::vector<api::QueueEntry> Proposals::Describe() const {
  std::vector<api::QueueEntry> entries;
  entries.reserve(open_.size());
  for (const auto& [key, open] : open_) {
    entries.push_back({open.what, open.slot == 0
                                      ? "a place in a block"
                                      : "a quorum for slot " + std::to_string(open.slot)});
  }
  return entries;
}

void Reads::Add(Pending read) {
  load_.Add(read.author, SizeOf(read));
  if (read.lease) {
    of_leases_.push_back(std::move(read));
  } else {
    waiting_.push_back(std::move(read));
  }
}

void Reads::AddConfirmed(Pending read, Slot slot) {
  load_.Add(read.author, SizeOf(read));
  read.slot = slot;
  confirmed_[read.origin.node].push_back(std::move(read));
}

std::size_t Reads::size() const {
  std::size_t size = waiting_.size() + of_leases_.size() + in_round_.size();
  for (const auto& [node, reads] : confirmed_) {
    size += reads.size();
  }
  return size;
}

void Reads::BeginRound(Slot decided) {
  CAIRN_CHECK(in_round_.empty(), "reads are confirmed by one round at a time");
  in_round_ = std::move(waiting_);
  waiting_.clear();
  for (std::size_t left = kMaxRenewalsPerProbe; admits_leases_ && left > 0 && !of_leases_.empty();
       --left) {
    in_round_.push_back(std::move(of_leases_.front()));
    of_leases_.pop_front();
  }
  round_slot_ = decided;
}

void Reads::EndRound(Slot slot) {
  for (Pending& read : in_round_) {
    read.slot = std::max(round_slot_, slot);
    confirmed_[read.origin.node].push_back(std::move(read));
  }
  in_round_.clear();
}

void Reads::Unconfirm(Slot decided, Micros oldest) {
  for (auto& [node, reads] : confirmed_) {
    for (; !reads.empty() && reads.front().slot > decided && reads.front().since < oldest;
         reads.pop_front()) {
      waiting_.push_back(std::move(reads.front()));
    }
  }
  std::erase_if(confirmed_, [](const auto& entry) { return entry.second.empty(); });
}

NodeId Reads::NextReady(Slot applied, const Open& open) const {
  NodeId first = 0;
  for (const auto& [node, reads] : confirmed_) {
    if (applied < reads.front().slot || !open(node)) {
      continue;
    }
    if (node > served_) {
      return node;
    }
    first = first == 0 ? node : first;
  }
  return first;
}

Reads::Pending Reads::TakeFirst(NodeId node) {
  const auto found = confirmed_.find(node);
  Pending read = std::move(found->second.front());
  load_.Remove(read.author, SizeOf(read));
  found->second.pop_front();
  if (found->second.empty()) {
    confirmed_.erase(found);
  }
  return read;
}

std::optional<Reads::Pending> Reads::TakeReady(Slot applied, const Open& open) {
  const NodeId node = NextReady(applied, open);
  if (node == 0) {
    return std::nullopt;
  }
  served_ = node;
  return TakeFirst(node);
}

void Reads::Forget(Micros oldest) {
  while (!of_leases_.empty() && of_leases_.front().since < oldest) {
    load_.Remove(of_leases_.front().author, SizeOf(of_leases_.front()));
    of_leases_.pop_front();
  }
  std::vector<NodeId> nodes;
  nodes.reserve(confirmed_.size());
  for (const auto& [node, reads] : confirmed_) {
    nodes.push_back(node);
  }
  for (const NodeId node : nodes) {
    while (confirmed_.contains(node) && confirmed_[node].front().since < oldest) {
      (void)TakeFirst(node);
    }
  }
}

std::vector<Origin> Reads::Clear() {
  std::vector<Origin> origins;
  const auto take = [&](const auto& reads) {
    for (const Pending& read : reads) {
      origins.push_back(read.origin);
    }
  };
  take(waiting_);
  take(of_leases_);
  take(in_round_);
  for (const auto& [node, reads] : confirmed_) {
    take(reads);
  }
  waiting_.clear();
  of_leases_.clear();
  in_round_.clear();
  confirmed_.clear();
  load_.Clear();
  return origins;
}

}  // namespace cairn::replica

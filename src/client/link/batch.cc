#include "client/link/batch.h"

#include <algorithm>

#include "api/transaction_format.h"
#include "client/link/wait_times.h"
#include "common/limits.h"
#include "text/text.h"

namespace cairn::client {
namespace {

constexpr std::size_t kMostInFlight = 512;
constexpr std::size_t kMostBytesInFlight = std::size_t{4} << 20;

std::size_t SizeOf(const Operation& operation) {
  return operation.key.size() + operation.value.size();
}

}  // namespace

Batch::Batch(Options options, const Environment* environment, Links* links, ClusterView* view,
             ops::Session* session)
    : options_(options),
      environment_(environment),
      links_(links),
      view_(view),
      session_(session),
      route_(options, links, view) {}

std::vector<OperationResult> Batch::Run(const std::vector<Operation>& operations) {
  items_.reserve(operations.size() + 1);
  // An abandoned write keeps an old session from being renewed until a later one is decided.
  fences_ =
      session_->NeedsFence(Now()) &&
      std::ranges::any_of(operations, [](const Operation& one) { return one.write.has_value(); });
  const Operation fence{Op::kTxn, {}, fences_ ? api::EncodeTransaction({}) : ""};
  if (fences_) {
    items_.push_back({&fence});
    waiting_.insert(0);
  }
  for (const Operation& operation : operations) {
    items_.push_back({&operation});
    if (auto wrong = Unsent(Check(operation))) {
      items_.back().result = *std::move(wrong);
    } else {
      waiting_.insert(items_.size() - 1);
    }
  }
  progress_at_ = Now();
  FollowMembers(environment_, view_, links_);
  NodeId node = route_.First();
  links_->at(node).AskForMembers();
  while (!Over() && Now() < Deadline() && AnyToSend() && !Hopeless()) {
    Link& link = links_->at(node);
    Ask(link);
    // A node that has failed may have a new key or address, which the members know.
    if (!Over() || route_.asked().size() > 1) {
      link.AwaitMembers(std::min(Deadline(), Now() + HelloTime(options_)),
                        [&](const api::ClientReply& reply) { return Take(link, reply); });
      FollowMembers(environment_, view_, links_);
    }
    const bool follow = route_.Usable(hint_);
    node = route_.Next(node, hint_);
    if (!Over() && !follow && !(route_.Usable(node) && link.IsBroken())) {
      pause_ = NextPause(pause_);
      Listen(link, std::min(Deadline(), Now() + pause_));
    }
  }
  for (auto& [id, link] : *links_) {
    Listen(link, Now());  // An answer may have come while another node was being asked.
  }
  GiveUp();
  std::vector<OperationResult> results;
  results.reserve(items_.size());
  for (std::size_t i = fences_ ? 1 : 0; i < items_.size(); ++i) {
    results.push_back(std::move(items_[i].result));
  }
  return results;
}

/// Asks the node while it settles operations. Operations without an answer go to the next node.
void Batch::Ask(Link& link) {
  route_.Asked(link.node());
  hint_ = 0;
  refuses_ = false;
  if (!link.greeted()) {
    link.Greet(options_, Deadline(),
               [&](const api::ClientReply& reply) { return Take(link, reply); });
  }
  if (!Over() && !(link.greeted() && Converse(link))) {
    link.Silent();
  }
  waiting_.insert(in_flight_.begin(), in_flight_.end());
  in_flight_.clear();
  bytes_in_flight_ = 0;
}

/// False if the node has fallen silent.
bool Batch::Converse(Link& link) {
  Micros heard = Now();
  while (!Over() && Now() < Deadline()) {
    if (!link.greeted()) {
      return false;  // another node answers there now, or a key is refused
    }
    if (!refuses_ && !Transmit(link)) {
      return false;
    }
    if (in_flight_.empty()) {
      break;  // it has refused all operations
    }
    if (const auto reply = link.Receive(std::min(heard + options_.try_timeout, Now() + kSlice))) {
      heard = Now();
      Take(link, *reply);
    } else if (Now() - heard >= options_.try_timeout || link.IsBroken()) {
      return false;
    }
  }
  return true;
}

/// Earlier transmissions may be answered while other nodes are asked.
void Batch::Listen(Link& link, Micros until) {
  if (!Over()) {
    link.Listen(until, [&](const api::ClientReply& reply) { return Take(link, reply); });
  }
}

/// Sends waiting operations within the bounds. False: the connection accepts nothing.
bool Batch::Transmit(Link& link) {
  for (auto next = waiting_.begin(); next != waiting_.end() && in_flight_.size() < kMostInFlight;) {
    const std::size_t index = *next;
    Item& item = items_[index];
    if (TooLateToSend(item)) {
      ++next;
      continue;
    }
    const std::size_t bytes = SizeOf(*item.operation);
    const bool room = in_flight_.empty() || bytes_in_flight_ + bytes <= kMostBytesInFlight;
    if (!room || !Number(index)) {
      return true;
    }
    const Result<std::uint64_t> id = Send(link, item);
    if (!id.ok()) {
      return !in_flight_.empty();  // if the queue is full, answers make room
    }
    bytes_in_flight_ += bytes;
    transmissions_[{link.node(), id.value()}] = index;
    in_flight_.insert(index);
    next = waiting_.erase(next);
  }
  return true;
}

bool Batch::TooLateToSend(const Item& item) const {
  return refused_ && item.operation->write.has_value() && !item.sent().Doubtful() &&
         Now() + kRefusalTime > Deadline();
}

bool Batch::AnyToSend() const {
  return std::ranges::any_of(waiting_,
                             [this](std::size_t index) { return !TooLateToSend(items_[index]); });
}

bool Batch::Hopeless() const {
  return route_.Hopeless() != nullptr && std::ranges::none_of(waiting_, [this](std::size_t index) {
           return items_[index].sent().Doubtful();
         });
}

/// False: the item is a write that must wait until others are settled.
bool Batch::Number(std::size_t index) {
  Item& item = items_[index];
  if (!item.operation->write) {
    return true;
  }
  if (!item.write) {
    item.write = std::make_unique<ops::Write>(session_, RequestOf(*item.operation));
  }
  return (!fences_ || index == 0 || items_[0].settled) && item.write->Number(Now());
}

Result<std::uint64_t> Batch::Send(Link& link, Item& item) {
  if (!item.write) {
    return link.Send(api::Read{item.operation->key});
  }
  session_->Stamp(&item.write->request(), view_->decided);
  Result<std::uint64_t> id = link.Send(item.write->call());
  if (id.ok()) {
    item.write->Sent(Now());
  }
  return id;
}

/// True if no operation is left to ask for.
bool Batch::Take(Link& link, const api::ClientReply& reply) {
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  const auto sent = transmissions_.find({link.node(), reply.id});
  if (answer == nullptr || sent == transmissions_.end() || !link.CheckSender(reply).ok()) {
    return Over();
  }
  const std::size_t index = sent->second;
  transmissions_.erase(sent);
  if (in_flight_.erase(index) > 0) {
    bytes_in_flight_ -= SizeOf(*items_[index].operation);
    waiting_.insert(index);
  }
  const Item& item = items_[index];
  if (!item.settled && !link.was_dropped()) {
    TakeAnswer(link.node(), index, *answer);
  } else if (item.write) {
    item.write->Take(api::Answer{Code::kUnavailable, {}, 0, {}});
  }
  return Over();
}

/// Handles an answer. The item waits to be sent again, unless the answer settles it.
void Batch::TakeAnswer(NodeId node, std::size_t index, const api::Answer& answer) {
  Item& item = items_[index];
  if (item.write) {
    item.write->Take(answer);
  }
  if (item.write ? item.write->ended() : item.read.Settles(answer)) {
    view_->Learn(node, answer);
    Settle(index, answer);
    item.result.node = node;
    return;
  }
  if (view_->Unlearn(answer)) {
    DropWaitingCalls(links_);
  }
  item.said = answer.message;
  refuses_ = true;
  refused_ = true;
  hint_ = answer.leader != 0 ? answer.leader : hint_;
}

void Batch::Settle(std::size_t index, const api::Answer& answer) {
  Item& item = items_[index];
  item.settled = true;
  item.write.reset();
  item.result = ResultOf(answer);
  Explain(*item.operation, &item.result);
  waiting_.erase(index);
  progress_at_ = Now();
  pause_ = 0;
  refused_ = false;
}

void Batch::GiveUp() {
  const Status* hopeless = route_.Hopeless();
  for (const std::size_t index : waiting_) {
    Item& item = items_[index];
    const std::string why = (item.said.empty() ? "" : item.said + "; ") + route_.Refusals() +
                            "no operation finished within " + text::SecondsText(options_.timeout);
    item.result = hopeless != nullptr && !item.sent().Doubtful()
                      ? ResultOf(*hopeless)
                      : TimedOut(item.sent(), item.operation->write.has_value(),
                                 NameOf(*item.operation), why);
    item.write.reset();
  }
}

}  // namespace cairn::client

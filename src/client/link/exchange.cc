#include "client/link/exchange.h"

#include <algorithm>

#include "api/transaction_format.h"
#include "base/common/check.h"
#include "base/text/text.h"
#include "client/link/wait_times.h"

namespace cairn::client {
namespace {

constexpr std::size_t kMostInFlight = 512;
constexpr std::size_t kMostBytesInFlight = std::size_t{4} << 20;

std::size_t SizeOf(const Operation& operation) {
  return operation.key.size() + operation.value.size();
}

}  // namespace

Exchange::Exchange(Options options, const Environment* environment, Links* links, ClusterView* view)
    : options_(options),
      environment_(environment),
      links_(links),
      view_(view),
      route_(options, links, view) {}

OperationResult Exchange::RunCall(const std::string& name, const api::CallBody& call,
                                  std::function<void()> prepare) {
  call_ = &call;
  prepare_ = std::move(prepare);
  Item item{.is_write = std::holds_alternative<api::Write>(call)};
  Run({&item, 1});
  if (item.settled) {
    return std::move(item.result);
  }
  // The timeout may have cut short one more try at the node whose refusal explains the failure.
  if (silent_.contains(item.refused_by) && links_->at(item.refused_by).Connected() &&
      !item.sent().IsInDoubt()) {
    silent_.erase(item.refused_by);
  }
  const Micros began = deadline_ - options_.timeout;
  return GiveUp(item, name, TimeoutText(Now() - began));
}

/// Tells dead nodes from running ones that have no result, for example because votes are missing.
std::string Exchange::TimeoutText(Micros took) const {
  std::vector<NodeId> running;
  std::vector<NodeId> dead;
  for (const NodeId node : silent_) {
    (reached_.contains(node) && links_->at(node).Connected() ? running : dead).push_back(node);
  }
  std::string nodes;
  if (!running.empty()) {
    nodes = text::NodesText(running) + (running.size() == 1 ? " is" : " are") +
            " connected but did not complete the request" + (dead.empty() ? "" : "; ");
  }
  std::string addresses;
  for (const NodeId node : dead) {
    addresses += links_->at(node).TriedAddresses();
  }
  nodes += dead.empty() ? "" : text::NodesText(dead) + " did not answer";
  return (nodes.empty() ? "tried " + text::NodesText(route_.tried()) + " for "
                        : nodes + " within ") +
         text::SecondsText(took) + addresses;
}

std::vector<OperationResult> Exchange::RunBatch(const std::vector<Operation>& operations,
                                                ops::Session* session) {
  session_ = session;
  std::vector<Item> items;
  items.reserve(operations.size() + 1);
  // An abandoned write keeps an old session from being renewed until a later one is decided.
  fences_ =
      session_->NeedsFence(Now()) &&
      std::ranges::any_of(operations, [](const Operation& one) { return one.write.has_value(); });
  const Operation fence{Op::kTxn, {}, fences_ ? api::EncodeTransaction({}) : ""};
  if (fences_) {
    items.push_back({&fence, true});
    waiting_.insert(0);
  }
  for (const Operation& operation : operations) {
    std::optional<api::RangeCall> read_only = AsReadOnlyCall(operation);
    items.push_back({&operation, operation.write && !read_only});
    items.back().read_only = std::move(read_only);
    if (auto wrong = NotSentError(ValidateOperation(operation))) {
      items.back().settled = true;
      items.back().result = *std::move(wrong);
    } else {
      waiting_.insert(items.size() - 1);
    }
  }
  Run(items);
  for (const std::size_t index : waiting_) {
    Item& item = items[index];
    item.result = GiveUp(item, NameOf(*item.operation),
                         "no operation finished within " + text::SecondsText(options_.timeout));
    item.write.reset();
  }
  std::vector<OperationResult> results;
  results.reserve(items.size());
  for (std::size_t i = fences_ ? 1 : 0; i < items.size(); ++i) {
    results.push_back(std::move(items[i].result));
  }
  return results;
}

void Exchange::Run(std::span<Item> items) {
  CAIRN_CHECK(items_.empty(), "an exchange runs only once");
  items_ = items;
  unsettled_ = static_cast<std::size_t>(std::ranges::count(items, false, &Item::settled));
  deadline_ = Now() + options_.timeout;
  UpdateLinks(environment_, view_, links_);
  NodeId node = route_.First();
  links_->at(node).AskForMembers();
  while (!Over() && Now() < deadline_ && WorthAsking()) {
    Link& link = links_->at(node);
    const Micros began = Now();
    Ask(link);
    // A node that has failed may have a new key or address, which the members know.
    if (!Over() || route_.tried().size() > 1) {
      link.AwaitMembers(deadline_, HelloTimeout(options_), Receiver(link));
      UpdateLinks(environment_, view_, links_);
    }
    const bool follow = route_.IsUsable(hint_);
    node = route_.Next(node, hint_);
    // A broken connection says nothing about the other nodes, so the next one is asked at once.
    if (!Over() && !follow && !(route_.IsUsable(node) && link.IsBroken())) {
      pause_ = NextBackoff(pause_);
      // For a single call, the time spent on this node counts toward the pause.
      link.Listen(std::min(deadline_, (IsBatch() ? Now() : began) + pause_), Receiver(link));
    }
  }
  for (auto& [id, link] : *links_) {
    if (!Over()) {
      link.Listen(Now(), Receiver(link));  // An answer may have come while another node was asked.
    }
  }
}

/// Sends the unsettled requests to one node. Requests without an answer go to the next node.
void Exchange::Ask(Link& link) {
  route_.MarkTried(link.node());
  hint_ = 0;
  refuses_ = false;
  // A command's outcome depends on whether the Welcome names a leader. A broken connection would put a write in doubt.
  if (std::get_if<api::ManageCall>(call_) != nullptr || link.IsBroken()) {
    link.GreetAgain();
  }
  if (!link.greeted()) {
    link.Greet(options_, deadline_, Receiver(link));
  }
  if (Over()) {
    return;
  }
  if (link.greeted() || !link.refusal().ok()) {
    reached_.insert(link.node());
  }
  if (!(link.greeted() && (IsBatch() ? SendBatch(link) : SendCall(link)))) {
    link.Silent();
    if (link.refusal().ok()) {
      silent_.insert(link.node());
    }
  }
  waiting_.merge(in_flight_);
  CAIRN_CHECK(in_flight_.empty(), "no operation is both waiting and in flight");
  bytes_in_flight_ = 0;
}

/// Returns true if all requests are settled.
bool Exchange::Take(Link& link, const api::ClientReply& reply) {
  const NodeId node = link.node();
  silent_.erase(node);
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  const auto* part = std::get_if<api::RangePart>(&reply.body);
  const auto* proof = std::get_if<api::ProofFile>(&reply.body);
  const bool expected = answer != nullptr || (!IsBatch() && (part != nullptr || proof != nullptr));
  const auto sent = transmissions_.find({node, reply.id});
  if (!expected || sent == transmissions_.end() || !link.CheckSender(reply).ok()) {
    return Over();
  }
  const std::size_t index = sent->second;
  transmissions_.erase(sent);
  Item& item = items_[index];
  if (item.settled) {
    return Over();
  }
  if (in_flight_.erase(index) > 0) {
    bytes_in_flight_ -= SizeOf(*item.operation);
    waiting_.insert(index);
  }
  if (answer == nullptr) {
    OperationResult result;
    if (part != nullptr) {
      result.slot = part->slot;
      result.revision = part->revision;
      result.range = *part;
    } else {
      result.value = proof->text;
    }
    Settle(node, index, std::move(result));
  } else if (link.was_dropped()) {
    item.Settles({Code::kUnavailable, {}, 0, {}});
  } else {
    TakeAnswer(node, index, *answer);
  }
  return Over();
}

bool Exchange::Item::Settles(const api::Answer& answer) {
  if (!write) {
    return tracker.RecordAnswer(answer);
  }
  write->OnReply(answer);
  return write->ended();
}

void Exchange::TakeAnswer(NodeId node, std::size_t index, const api::Answer& answer) {
  Item& item = items_[index];
  if (item.Settles(answer)) {
    view_->Learn(node, answer);
    return Settle(node, index, ToOperationResult(answer));
  }
  if (view_->LowerDecidedSlot(answer)) {
    DropQueuedCalls(links_);
  }
  refuses_ = true;
  refused_ = true;
  // A batch gets many refusals from one node, and follows the last one that names a leader.
  hint_ = IsBatch() && answer.leader == 0 ? hint_ : answer.leader;
  if (IsBatch()) {
    item.reason = answer.message;
  } else if (!answer.message.empty()) {
    item.reason = answer.message + " (reported by node " + std::to_string(node) + ")";
    item.refused_by = node;
    item.reason_code = answer.reason;
  }
}

void Exchange::Settle(NodeId node, std::size_t index, OperationResult result) {
  Item& item = items_[index];
  CAIRN_CHECK(!item.settled, "a request is settled only once");
  item.settled = true;
  --unsettled_;
  item.result = std::move(result);
  item.result.node = node;
  if (IsBatch()) {
    item.write.reset();
    SetResultMessage(*item.operation, &item.result);
    waiting_.erase(index);
    deadline_ = Now() + options_.timeout;
    pause_ = 0;
    refused_ = false;
  }
}

/// Returns the result of a request that no node has settled. `why` ends the list of reasons.
OperationResult Exchange::GiveUp(const Item& item, const std::string& name,
                                 const std::string& why) const {
  if (const Status* hopeless = route_.PermanentRefusal();
      hopeless != nullptr && !item.sent().IsInDoubt()) {
    return ToOperationResult(*hopeless);
  }
  OperationResult result = TimeoutResult(
      item.sent(), item.is_write, name,
      (item.reason.empty() ? "" : item.reason + "; ") + route_.DescribeRefusals() + why);
  result.reason = item.is_write ? result.reason : item.reason_code;
  return result;
}

bool Exchange::TooLateToSend(const Item& item) const {
  return refused_ && item.is_write && !item.sent().IsInDoubt() &&
         Now() + kMaxRefusalDelay > deadline_;
}

/// Returns true if some request can still be executed, or is a write with an unknown outcome.
bool Exchange::WorthAsking() const {
  const bool hopeless = route_.PermanentRefusal() != nullptr;
  return std::ranges::any_of(items_, [&](const Item& item) {
    return !item.settled && (hopeless ? item.sent().IsInDoubt() : !TooLateToSend(item));
  });
}

/// Sends the single call and waits for the answer. Returns false if the node does not answer.
bool Exchange::SendCall(Link& link) {
  if (prepare_ && !items_[0].tracker.IsInDoubt()) {
    prepare_();
  }
  const Result<std::uint64_t> id = link.Send(*call_);
  if (!id.ok()) {
    return false;
  }
  const Transmission sent{link.node(), id.value()};
  items_[0].tracker.RecordSent();
  transmissions_[sent] = 0;
  const auto* const write = std::get_if<api::Write>(call_);
  const std::size_t bytes = write == nullptr ? 0 : write->request.value.size();
  link.Await(deadline_, options_.try_timeout, bytes, [&](const api::ClientReply& reply) {
    return Take(link, reply) || !transmissions_.contains(sent) || !link.greeted();
  });
  return Over() || !transmissions_.contains(sent);
}

/// Sends operations for as long as the node settles them. Returns false if it stops answering.
bool Exchange::SendBatch(Link& link) {
  Micros heard = Now();
  while (!Over() && Now() < deadline_) {
    if (!link.greeted()) {
      return false;  // another node answers there now, or a key is refused
    }
    if (!refuses_ && !Transmit(link)) {
      return false;
    }
    if (in_flight_.empty()) {
      break;  // it has refused all operations
    }
    if (const auto reply = link.Receive(Now() + kConnectionCheckInterval)) {
      heard = std::holds_alternative<api::Welcome>(reply->body) ? heard : Now();
      Take(link, *reply);
    } else if (Now() >= link.RetryAt(heard, options_.try_timeout, bytes_in_flight_) ||
               link.IsBroken()) {
      return false;
    }
  }
  return true;
}

/// Sends waiting operations within the bounds. False: the connection accepts nothing.
bool Exchange::Transmit(Link& link) {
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

/// False: the item is a write that must wait until others are settled.
bool Exchange::Number(std::size_t index) {
  Item& item = items_[index];
  if (!item.is_write) {
    return true;
  }
  if (!item.write) {
    item.write = std::make_unique<ops::Write>(session_, ToRequest(*item.operation));
  }
  return (!fences_ || index == 0 || items_[0].settled) && item.write->AssignSequence(Now());
}

Result<std::uint64_t> Exchange::Send(Link& link, Item& item) {
  if (!item.write) {
    return item.read_only ? link.Send(*item.read_only) : link.Send(api::Read{item.operation->key});
  }
  item.write->StampBase(view_->decided);
  Result<std::uint64_t> id = link.Send(item.write->call());
  if (id.ok()) {
    item.write->OnSent(Now());
  }
  return id;
}

}  // namespace cairn::client

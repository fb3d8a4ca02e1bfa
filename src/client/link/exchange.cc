#include "client/link/exchange.h"

#include <algorithm>

#include "client/link/wait_times.h"
#include "text/text.h"

namespace cairn::client {

Exchange::Exchange(std::string verb, bool write, Options options, const Environment* environment,
                   Links* links, ClusterView* view)
    : verb_(std::move(verb)),
      write_(write),
      options_(options),
      environment_(environment),
      links_(links),
      view_(view),
      tracker_(write),
      route_(options, links, view) {}

OperationResult Exchange::Run(const api::CallBody& call, const std::function<void()>& prepare) {
  began_ = Now();
  deadline_ = began_ + options_.timeout;
  const auto* const command = std::get_if<api::ManageCall>(&call);
  command_needs_ = command == nullptr ? 0 : command->needs();
  Micros pause = 0;
  FollowMembers(environment_, view_, links_);
  NodeId node = route_.First();
  links_->at(node).AskForMembers();
  while (!settled_ && Now() < deadline_ && !TooLateToSend() && Hopeless() == nullptr) {
    Link& link = links_->at(node);
    const Micros began = Now();
    hint_ = 0;
    Try(link, call, prepare);
    // A node that has failed may have a new key or address, which the members know.
    if (!settled_ || route_.asked().size() > 1) {
      link.AwaitMembers(std::min(deadline_, Now() + HelloTime(options_)),
                        [&](const api::ClientReply& reply) { return Take(link, reply); });
      FollowMembers(environment_, view_, links_);
    }
    const bool follow = route_.Usable(hint_);
    node = route_.Next(node, hint_);
    // A broken connection says nothing about the other nodes, so the next one is asked at once.
    if (!settled_ && !follow && !(route_.Usable(node) && link.IsBroken())) {
      pause = NextPause(pause);
      Listen(link, std::min(deadline_, began + pause));
    }
  }
  for (auto& [id, link] : *links_) {
    Listen(link, Now());  // An answer may have come while another node was being asked.
  }
  if (settled_) {
    return *std::move(settled_);
  }
  const Status* reason = Hopeless();
  return reason != nullptr ? ResultOf(*reason) : GiveUp();
}

void Exchange::Try(Link& link, const api::CallBody& call, const std::function<void()>& prepare) {
  route_.Asked(link.node());
  if (command_needs_ != 0) {
    link.GreetAgain();  // The Welcome says which program the node runs now.
  }
  if (!link.greeted()) {
    link.Greet(options_, deadline_,
               [&](const api::ClientReply& reply) { return Take(link, reply); });
  }
  if (!settled_ && link.greeted() && too_old_.contains(link.node())) {
    return PassOldNode(link.node());
  }
  if (prepare && link.greeted()) {
    prepare();
  }
  if (!settled_ && !(link.greeted() && Ask(link, call))) {
    link.Silent();
    if (link.refusal().ok()) {
      silent_.insert(link.node());
    }
  }
}

/// False if there is no answer.
bool Exchange::Ask(Link& link, const api::CallBody& body) {
  const Micros until = std::min(deadline_, Now() + options_.try_timeout);
  const Result<std::uint64_t> id = link.Send(body);
  if (!id.ok()) {
    return false;
  }
  const Transmission sent{link.node(), id.value()};
  tracker_.Sent();
  open_.insert(sent);
  link.Await(until, [&](const api::ClientReply& reply) {
    return Take(link, reply) || open_.count(sent) == 0 || !link.greeted();
  });
  return settled_ || open_.count(sent) == 0;
}

/// An earlier transmission may be answered while another node is asked.
void Exchange::Listen(Link& link, Micros until) {
  if (!settled_) {
    link.Listen(until, [&](const api::ClientReply& reply) { return Take(link, reply); });
  }
}

/// True if the request is settled.
bool Exchange::Take(Link& link, const api::ClientReply& reply) {
  silent_.erase(link.node());
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  if (answer != nullptr && link.CheckSender(reply).ok() &&
      open_.erase({link.node(), reply.id}) > 0) {
    if (link.was_dropped()) {
      tracker_.Settles({Code::kUnavailable, {}, 0, {}});
    } else {
      TakeAnswer(link.node(), *answer);
    }
  }
  if (const auto* part = std::get_if<api::RangePart>(&reply.body);
      part != nullptr && link.CheckSender(reply).ok() && open_.erase({link.node(), reply.id}) > 0) {
    settled_.emplace();
    settled_->slot = part->slot;
    settled_->revision = part->revision;
    settled_->node = link.node();
    settled_->range = *part;
  }
  if (const auto* proof = std::get_if<api::ProofFile>(&reply.body);
      proof != nullptr && link.CheckSender(reply).ok() &&
      open_.erase({link.node(), reply.id}) > 0) {
    settled_.emplace();
    settled_->node = link.node();
    settled_->value = proof->text;
  }
  if (const auto* welcome = std::get_if<api::Welcome>(&reply.body);
      welcome != nullptr && command_needs_ != 0 && link.greeted()) {
    if (welcome->speaks < command_needs_) {
      too_old_.insert(link.node());
    } else {
      too_old_.erase(link.node());
    }
  }
  return settled_.has_value();
}

void Exchange::TakeAnswer(NodeId node, const api::Answer& answer) {
  if (tracker_.Settles(answer)) {
    view_->Learn(node, answer);
    settled_ = ResultOf(answer);
    settled_->node = node;
    return;
  }
  if (view_->Unlearn(answer)) {
    DropWaitingCalls(links_);
  }
  refused_ = true;
  hint_ = answer.leader;
  if (!answer.message.empty()) {
    said_ = "node " + std::to_string(node) + " says: " + answer.message;
  }
}

/// Only the leader must know a command, and any other node can forward it.
void Exchange::PassOldNode(NodeId node) {
  const std::string why =
      "node " + std::to_string(node) +
      " runs a program that is too old for this command: restart it with the new program first";
  hint_ = view_->leader;
  if (node == hint_ || too_old_.size() == links_->size() || options_.only_preferred) {
    settled_ = ResultOf(Status::Usage(why));
    settled_->node = node;
  } else if (said_.empty()) {
    said_ = why;
  }
}

bool Exchange::TooLateToSend() const {
  return refused_ && tracker_.SurelyRefused() && Now() + kRefusalTime > deadline_;
}

const Status* Exchange::Hopeless() const {
  return tracker_.Doubtful() ? nullptr : route_.Hopeless();
}

OperationResult Exchange::GiveUp() const {
  std::string why = (said_.empty() ? "" : said_ + "; ") + route_.Refusals();
  why += silent_.empty() ? "tried " + text::NodesText(route_.asked()) + " for "
                         : text::NodesText(silent_) + " did not answer within ";
  why += text::SecondsText(Now() - began_);
  return TimedOut(tracker_, write_, verb_, why);
}

}  // namespace cairn::client

#pragma once
// Executes one request, from its first transmission until it is settled or its time is over.
//
// Nodes are asked one after the other (route.h). The exchange moves to the next node when a node
// does not answer in time or refuses this client. A retransmission has the same client and
// sequence, so the request is applied at most once (R10).
//
// outcome_tracker.h tells what is known of a write when the time is over. A write that every node
// has refused so far is not sent again if too little time is left for a node to refuse it. So its
// outcome stays certain.

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "client/link/outcome_tracker.h"
#include "client/link/route.h"
#include "client/operation.h"
#include "client/options.h"

namespace cairn::client {

class Exchange {
 public:
  /// `verb` names the operation in messages. Only a write can end with an unknown outcome. The
  /// pointers are not owned.
  Exchange(std::string verb, bool write, Options options, const Environment* environment,
           Links* links, ClusterView* view);

  /// `prepare`, if it is set, may update the call before each transmission. Call Run once only.
  OperationResult Run(const api::CallBody& call, const std::function<void()>& prepare = {});

 private:
  /// A transmission: node and call id.
  using Transmission = std::pair<NodeId, std::uint64_t>;

  void Try(Link& link, const api::CallBody& call, const std::function<void()>& prepare);
  bool Ask(Link& link, const api::CallBody& body);
  void Listen(Link& link, Micros until);
  bool Take(Link& link, const api::ClientReply& reply);
  void TakeAnswer(NodeId node, const api::Answer& answer);
  void PassOldNode(NodeId node);
  [[nodiscard]] bool TooLateToSend() const;
  /// Why no node will execute the request; null if some node may still do so, or may have done so.
  [[nodiscard]] const Status* Hopeless() const;
  [[nodiscard]] OperationResult GiveUp() const;
  [[nodiscard]] Micros Now() const { return environment_->now(); }

  std::string verb_;
  bool write_;
  Options options_;
  const Environment* environment_;
  Links* links_;
  ClusterView* view_;

  Micros began_ = 0;
  Micros deadline_ = 0;
  api::Transmissions tracker_;
  std::set<Transmission> open_;  // without an answer
  std::optional<OperationResult> settled_;
  Route route_;
  bool refused_ = false;              // a node has received the request and refused it
  NodeId hint_ = 0;                   // the leader that the last answer named
  std::set<NodeId> silent_;           // nodes that did not answer when last asked
  std::string said_;                  // the last reason that a node gave
  ClusterVersion command_needs_ = 0;  // what a node must speak; 0: the call is no command
  std::set<NodeId> too_old_;          // nodes that do not know the command
};

}  // namespace cairn::client

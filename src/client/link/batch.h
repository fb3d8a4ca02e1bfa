#pragma once
// Runs many operations of one session at once. They may be answered in any order.
//
// All operations go to one node at a time, chosen as in route.h. An operation goes to the next
// node, with the same sequence, when the node refuses it as surely not applied, falls silent, or
// refuses this client. So it is applied at most once (R10). Answers of earlier nodes are accepted
// but not waited for. outcome_tracker.h tells what is known of a write when the time is over. Once
// a node has refused something, a write that is not in doubt is not sent any more, not even for the
// first time, if too little time is left for a node to refuse it.
//
// The operations of a batch have no order: two puts of one key may be applied either way.
//
// The session bounds the open writes (ops/session.h). The number and the bytes of operations in flight
// are bounded too, so that a node's queue has room for other clients.

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/link/outcome_tracker.h"
#include "client/link/route.h"
#include "client/operation.h"
#include "client/options.h"
#include "ops/write.h"

namespace cairn::client {

class Batch {
 public:
  /// The pointers are not owned.
  Batch(Options options, const Environment* environment, Links* links, ClusterView* view,
        ops::Session* session);

  /// Returns the results in the order of the operations. Ends early when no operation was settled
  /// for options.timeout. Call it once only.
  std::vector<OperationResult> Run(const std::vector<Operation>& operations);

 private:
  /// An operation and its progress.
  struct Item {
    const Operation* operation;
    std::unique_ptr<ops::Write> write{};  // from its first transmission until it is settled
    api::Transmissions read{false};
    bool settled = false;
    std::string said{};  // the last reason that a node gave
    OperationResult result{};

    [[nodiscard]] const api::Transmissions& sent() const {
      return write ? write->transmissions() : read;
    }
  };
  using Transmission = std::pair<NodeId, std::uint64_t>;

  void Ask(Link& link);
  bool Converse(Link& link);
  void Listen(Link& link, Micros until);
  bool Transmit(Link& link);
  [[nodiscard]] bool Number(std::size_t index);
  Result<std::uint64_t> Send(Link& link, Item& item);
  bool Take(Link& link, const api::ClientReply& reply);
  void TakeAnswer(NodeId node, std::size_t index, const api::Answer& answer);
  void Settle(std::size_t index, const api::Answer& answer);
  void GiveUp();
  [[nodiscard]] bool TooLateToSend(const Item& item) const;
  [[nodiscard]] bool AnyToSend() const;
  /// All operations are settled.
  [[nodiscard]] bool Over() const { return waiting_.empty() && in_flight_.empty(); }
  /// No node will execute the remaining operations, and none may have applied them.
  [[nodiscard]] bool Hopeless() const;
  [[nodiscard]] Micros Deadline() const { return progress_at_ + options_.timeout; }
  [[nodiscard]] Micros Now() const { return environment_->now(); }

  Options options_;
  const Environment* environment_;
  Links* links_;
  ClusterView* view_;
  ops::Session* session_;
  Route route_;

  std::vector<Item> items_;
  std::set<std::size_t> waiting_;                      // to be sent, lowest first
  std::map<Transmission, std::size_t> transmissions_;  // to items; those without an answer
  std::set<std::size_t> in_flight_;                    // at the current node
  std::size_t bytes_in_flight_ = 0;
  bool fences_ = false;     // the first item is a fence, and other writes wait for it
  Micros progress_at_ = 0;  // when an operation was last settled
  Micros pause_ = 0;        // the last pause since then
  bool refused_ = false;    // an operation was refused since then
  bool refuses_ = false;    // the current node can't execute it
  NodeId hint_ = 0;         // the leader that the current node named
};

}  // namespace cairn::client

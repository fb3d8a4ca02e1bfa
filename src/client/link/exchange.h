#pragma once
// Executes a single call, or a batch of operations of one session, until every request is settled or
// the timeout expires.
//
// Nodes are asked one after the other (route.h). A request goes to the next node when a node refuses
// it, does not answer in time, or refuses this client. Late answers of earlier nodes are accepted but
// not waited for. A retransmission has the same client and sequence, so a write is applied at most
// once (R10).
//
// outcome.h describes what is known of a write after the timeout. Once a node has refused a
// request, a write that is surely not applied is held back if too little time is left for a node to
// refuse it. So its outcome stays certain.

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "api/ops/write.h"
#include "client/link/outcome.h"
#include "client/link/route.h"
#include "client/operation.h"
#include "client/options.h"

namespace cairn::client {

/// An object serves one RunCall or one RunBatch.
class Exchange {
 public:
  /// The pointers are not owned.
  Exchange(Options options, const Environment* environment, Links* links, ClusterView* view);

  /// `name` names the operation in messages. Only an api::Write can end with an unknown outcome.
  /// `prepare`, if it is set, may update the call before each transmission, unless a write is in doubt.
  OperationResult RunCall(const std::string& name, const api::CallBody& call,
                          std::function<void()> prepare = {});

  /// Returns the results in the order of the operations, which may be applied in any order. The
  /// timeout restarts whenever an operation is settled. The session bounds the open writes
  /// (api/ops/session.h). The number and the bytes of operations in flight are bounded too, so that a
  /// node's queue has capacity for other clients.
  std::vector<OperationResult> RunBatch(const std::vector<Operation>& operations,
                                        ops::Session* session);

 private:
  /// A request and its progress.
  struct Item {
    const Operation* operation = nullptr;  // null for a single call
    bool is_write = false;
    std::unique_ptr<ops::Write> write{};   // in a batch, from its numbering until it is settled
    api::Transmissions tracker{is_write};  // used if `write` is null
    bool settled = false;
    std::string reason{};                // the last one that a node gave for a refusal
    Reason reason_code = Reason::kNone;  // of that refusal; single calls only
    NodeId refused_by = 0;               // the node that gave the reason; single calls only
    OperationResult result{};
    std::optional<api::RangeCall> read_only{};  // a transaction that is sent as a read

    [[nodiscard]] const api::Transmissions& sent() const {
      return write ? write->transmissions() : tracker;
    }
    /// Records the answer to a transmission. Returns false if the request must be sent again.
    bool Settles(const api::Answer& answer);
  };
  /// A transmission: node and call id.
  using Transmission = std::pair<NodeId, std::uint64_t>;

  void Run(std::span<Item> items);
  void Ask(Link& link);
  bool Take(Link& link, const api::ClientReply& reply);
  void TakeAnswer(NodeId node, std::size_t index, const api::Answer& answer);
  void Settle(NodeId node, std::size_t index, OperationResult result);
  [[nodiscard]] OperationResult GiveUp(const Item& item, const std::string& name,
                                       const std::string& why) const;
  [[nodiscard]] std::string TimeoutText(Micros took) const;
  [[nodiscard]] bool TooLateToSend(const Item& item) const;
  [[nodiscard]] bool WorthAsking() const;
  [[nodiscard]] Link::Take Receiver(Link& link) {
    return [this, &link](const api::ClientReply& reply) { return Take(link, reply); };
  }
  [[nodiscard]] bool IsBatch() const { return call_ == nullptr; }
  [[nodiscard]] bool Over() const { return unsettled_ == 0; }
  [[nodiscard]] Micros Now() const { return environment_->now(); }

  bool SendCall(Link& link);

  bool SendBatch(Link& link);
  bool Transmit(Link& link);
  [[nodiscard]] bool Number(std::size_t index);
  Result<std::uint64_t> Send(Link& link, Item& item);

  Options options_;
  const Environment* environment_;
  Links* links_;
  ClusterView* view_;
  Route route_;

  std::span<Item> items_;
  std::size_t unsettled_ = 0;
  std::map<Transmission, std::size_t> transmissions_;  // to items; those without an answer
  Micros deadline_ = 0;
  Micros pause_ = 0;          // the last pause since a request was settled
  bool refused_ = false;      // a refusal follows the last settled request
  bool refuses_ = false;      // the current node has refused a request
  NodeId hint_ = 0;           // the leader that the current node named
  std::set<NodeId> silent_;   // nodes that did not answer when last asked
  std::set<NodeId> reached_;  // nodes that have answered a Hello

  // Only for a single call.
  const api::CallBody* call_ = nullptr;
  std::function<void()> prepare_;

  // Only for a batch.
  ops::Session* session_ = nullptr;
  std::set<std::size_t> waiting_;    // to be sent, lowest first
  std::set<std::size_t> in_flight_;  // at the current node
  std::size_t bytes_in_flight_ = 0;
  bool fences_ = false;  // the first item is a fence, and other writes wait for it
};

}  // namespace cairn::client

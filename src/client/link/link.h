#pragma once
// The connection to one node, opened when it is first needed, and the node's health: whether it has
// answered a Hello on this connection, and whether it was silent lately. The client sends a Hello
// before any request, so that a dead node never gets a request. A node that refuses the Hello, or
// another node that answers in its place, is as useless as a silent one. The link keeps the reason,
// so that the client can report why no node served it.
//
// The cluster file and the chain's table of members may have different addresses for a node: it has moved,
// or this client reaches it through a proxy. The link then uses them in turns until one works.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "client/link/cluster_view.h"
#include "client/link/transport.h"
#include "client/options.h"

namespace cairn::client {

class Link {
 public:
  /// The pointers are not owned.
  Link(config::NodeAddress address, const Environment* environment, ClusterView* view);

  [[nodiscard]] NodeId node() const { return address_.id; }
  [[nodiscard]] const config::NodeAddress& address() const { return address_; }

  /// Returns the id of the call. Not ok: surely not sent.
  Result<std::uint64_t> Send(const api::CallBody& body);
  /// Returns the next reply, and waits for it until the time `until`. Replies to a Hello are also
  /// processed here.
  std::optional<api::ClientReply> Receive(Micros until);
  /// True if the last reply answers a call that was not sent, because this node and the client do not accept
  /// each other's keys. Another node may still execute the request.
  [[nodiscard]] bool was_dropped() const { return was_dropped_; }
  /// Not ok if the reply is not from the node that was asked (outcome.h).
  [[nodiscard]] Status CheckSender(const api::ClientReply& reply) const;
  /// Returns when to stop waiting for a reply that is awaited `since` then: after `timeout` and a round trip
  /// without progress. Poll it while waiting. Large writes may be slow between the nodes too, so for a time
  /// that grows with their `bytes` this sends Hellos, and counts each Welcome as progress.
  [[nodiscard]] Micros RetryAt(Micros since, Micros timeout, std::size_t bytes = 0);
  /// As net::ConnectionWatch::ProgressAt.
  [[nodiscard]] std::optional<Micros> ProgressAt();
  [[nodiscard]] bool Connected();
  /// True while the first look-up of the host's name is running.
  [[nodiscard]] bool IsResolving() const {
    return transport_ != nullptr && transport_->IsResolving();
  }
  /// Returns "; tried NAME:PORT (ADDRESSES)" for an error, or an empty string if the host is no name.
  [[nodiscard]] std::string TriedAddresses() const;
  /// Whether a process listens at the node's port, even if it does not answer. May take 200 ms.
  [[nodiscard]] bool IsListening() const {
    return transport_ != nullptr && transport_->IsListening();
  }
  /// The error for a call that got no reply.
  [[nodiscard]] Status NoAnswer();
  /// Looks whether the node has answered on this link before, and its connection is gone now.
  [[nodiscard]] bool IsBroken();
  /// Closes the connection; the next Send opens a new one. Replies to earlier calls are lost.
  void Close();
  /// Returns the connection, or null if it is not open.
  [[nodiscard]] Transport* transport() const { return transport_.get(); }
  /// Between these calls, Connected and ProgressAt ask the connection only once. Asking costs system
  /// calls, and sends the messages that are queued so far.
  void BeginTurn();
  void EndTurn() { is_in_turn_ = false; }
  /// Counts the events after which earlier calls get no usable reply: refusals, and Close.
  [[nodiscard]] std::uint64_t failures() const { return failures_; }
  /// Returns the time of the last reply, if that answered a call before `id`; otherwise 0.
  [[nodiscard]] Micros AnsweredBefore(std::uint64_t id) const {
    return answered_id_ < id ? answered_at_ : 0;
  }

  /// Whether the node has answered a Hello and has not been silent since.
  [[nodiscard]] bool greeted() const { return greeted_; }
  /// Begins a greeting, unless the node is greeted or another call has just begun one.
  void Greet(const Options& options);
  /// Sends the Hello, and returns true until the node answers or refuses it, the connection can't be
  /// established, or the time for a Hello is over.
  [[nodiscard]] bool PollGreeting(const Options& options);
  /// Why the node refuses this client, by its last reply; ok if it does not.
  [[nodiscard]] const Status& refusal() const { return refusal_; }
  /// Notes that the node did not answer. It gets a new Hello before its next request, and other
  /// nodes are preferred for a while.
  void Silent();
  [[nodiscard]] bool IsQuiet() const;
  /// The next request is preceded by a Hello.
  void GreetAgain() { greeted_ = false; }

  /// Asks for the node's table of members if its replies have named one that the client lacks. Receive
  /// gives the table to the view.
  void AskForMembers();
  [[nodiscard]] bool awaits_members() const { return members_call_.has_value(); }
  void StopAwaitingMembers() { members_call_.reset(); }
  /// True unless the known table lacks the node.
  [[nodiscard]] bool is_member() const { return is_member_; }
  void SetMember(bool is_member) { is_member_ = is_member; }
  /// The table has the node at `in_table`. `listed`: its entry in the cluster file; null if there is none,
  /// or its key is retired.
  void Follow(const config::NodeAddress& in_table, const config::NodeAddress* listed);
  /// Closes the connection and changes to the node's other address. False if it has none.
  bool TryOtherAddress();
  /// The same, but only if the present address refuses this client, or has had its time to connect.
  bool LeaveFailedAddress();

 private:
  void MoveTo(const config::NodeAddress& address);
  void Note(const api::ClientReply& reply);
  void NoteDropped(const api::ClientReply& reply);
  void Refuse(Status refusal);

  config::NodeAddress address_;
  const Environment* environment_;
  ClusterView* view_;
  std::unique_ptr<Transport> transport_;
  bool told_ = false;  // the transport knows which cluster is meant
  std::uint64_t last_id_ = 0;
  std::optional<std::uint64_t> hello_;  // id of the last one
  std::optional<Micros> greeting_since_;
  bool is_hello_sent_ = false;
  std::uint64_t failures_ = 0;
  std::uint64_t answered_id_ = 0;
  Micros answered_at_ = 0;
  bool is_in_turn_ = false;
  std::optional<bool> connected_in_turn_;
  std::optional<std::optional<Micros>> progress_in_turn_;
  bool was_dropped_ = false;
  bool greeted_ = false;
  bool was_greeted_ = false;  // at any time since the transport was opened
  Micros welcomed_at_ = 0;
  Micros sent_at_ = 0;                // of the last call
  std::optional<Micros> round_trip_;  // the shortest time that a call has taken; 1 s at most
  Status refusal_;
  Micros quiet_until_ = 0;
  Micros opened_at_ = 0;  // the transport
  bool is_member_ = true;
  std::optional<config::NodeAddress> in_table_;
  std::optional<config::NodeAddress> other_;   // the address that is not in use
  Slot members_at_ = 0;                        // of the node's table, by its last reply
  Slot asked_at_ = 0;                          // members_at_ when the table was last asked for
  std::optional<std::uint64_t> members_call_;  // id of that call, until it is answered
};

}  // namespace cairn::client

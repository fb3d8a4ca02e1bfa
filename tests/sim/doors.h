#pragma once
// The nodes of a world as real clients (src/client) see them: connections in virtual time that
// delay, lose and break, and doors. At a door a node may refuse, repair its disk, speak another
// version, be another node, or answer late or never, while its replica continues behind it.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "client/link/transport.h"
#include "sim/random.h"
#include "sim/world.h"

namespace cairn::sim {

class Doors {
 public:
  enum class Mode : std::uint8_t {
    kOpen,
    kMending,       ///< Answers every call with "unavailable", like a node that repairs itself.
    kOtherCluster,  ///< Refuses every call for good.
    kOtherVersion,  ///< Answers every frame with one that the client can't accept.
    kOtherNode,     ///< Another node of the cluster listens at this address.
    kMute,          ///< Executes calls and does not answer.
    kLate,          ///< Executes calls and answers up to three seconds later.
    kCount,
  };

  /// The callbacks of a client for its connections.
  struct Ear {
    std::function<void()> wake;                ///< A reply has come.
    std::function<void(Micros until)> wait;    ///< Waits until then, or until woken.
    std::function<void(const Request&)> sent;  ///< A write was handed to a connection.
    /// The client receives this answer to a call that is not a write.
    std::function<void(const api::Answer&)> on_read_answer = nullptr;
  };

  /// Does not own the world.
  Doors(World* world, std::uint64_t seed);

  /// Changes the modes of doors from time to time, for `duration`.
  void Trouble(Micros duration);
  /// Ends the trouble and opens all doors.
  void OpenAll();
  void Set(NodeId node, Mode mode) { modes_[node] = mode; }

  [[nodiscard]] config::Cluster cluster() const;
  /// Connects to a node's client port.
  [[nodiscard]] std::unique_ptr<client::Transport> Connect(NodeId node, Ear ear);
  /// Sends one call over a connection of its own. The reply comes later, or never.
  void Ask(NodeId node, const api::CallBody& call, std::function<void(api::ReplyBody)> on_reply);

 private:
  class Line;
  struct State;

  void Change(NodeId node, Micros end);
  void Transmit(const std::shared_ptr<State>& line, const api::ClientCall& call);
  void Arrive(const std::shared_ptr<State>& line, const api::ClientCall& call);
  void Execute(NodeId node, api::CallBody body, std::function<void(api::ReplyBody)> on_reply);
  using OnReply = std::function<void(api::ReplyBody)>;
  void Answer(const std::shared_ptr<State>& line, NodeId from, std::uint64_t id,
              api::ReplyBody body, Micros late);

  World* world_;
  Random random_;
  double loss_;
  std::map<NodeId, Mode> modes_;
  double etcd_share_;  // This share of the calls has the options of etcd's API.
  bool trouble_ = false;
};

}  // namespace cairn::sim

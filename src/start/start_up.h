#pragma once
// The start of a node: opens the directory, verifies the chain, replays it into the state, and
// reports in a few lines what it found. The result is everything that the node remembers.

#include <functional>
#include <string>

#include "config/cluster.h"
#include "node/durable_state.h"
#include "start/restart.h"

namespace cairn::start {

/// `say` receives the lines about damage and its repair, which are warnings. `progress` (done, all) is called now and then while
/// blocks are verified.
struct StartUpTalk {
  std::function<void(const std::string& line)> say;
  std::function<void(Slot done, Slot all)> progress;
  /// Begins this program again; the sentence gives the reason (restart.h). Must not return.
  std::function<void(const std::string& why)> restart = [](const std::string& why) {
    RestartNow(why);
  };
  /// Receives the lines of an ordinary start. Null: `say` does.
  std::function<void(const std::string& line)> inform = nullptr;
  /// Also receives each line that says why the node still waits to join. May be null.
  std::function<void(const std::string& line)> waits = nullptr;
  /// Called after each failed try to join. It may restart the process. May be null.
  std::function<void()> between_tries = nullptr;
};

/// Errors: those of the storage classes, and Integrity if the chain does not verify (the message
/// names the first bad slot, and nothing is changed). A state that does not belong to the chain is
/// moved to quarantine/ and rebuilt. One that is below the base is replaced by the base's. If the file has a
/// cluster key and the directory belongs to no cluster yet, it waits until the node can join (join.h).
[[nodiscard]] Result<node::DurableState> StartUp(const std::string& directory,
                                                 const config::Cluster& cluster, NodeId self,
                                                 const StartUpTalk& talk);

}  // namespace cairn::start

#pragma once
// Records which links of this node failLink has cut, and what the other ends must still be told.
// Pure bookkeeping: no socket, no clock.
//
// Both ends know of a cut, so that each drops both directions and either can mend the link. The
// latest command wins, whichever end it came from. A process that starts again knows of no cut, and
// learns of it from the other end, unless somebody has commanded this end meanwhile. Only if both
// processes start again is the link mended.

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/common/types.h"

namespace cairn::net {

class Links {
 public:
  explicit Links(const std::vector<NodeId>& peers) { SetPeers(peers); }

  /// The links to these peers stay as they are, or begin whole. All others are forgotten.
  void SetPeers(const std::vector<NodeId>& peers);

  /// This end cuts or mends the link, and must tell the other end. No effect if `peer` is no peer.
  void Set(NodeId peer, bool cut);
  /// The other end has cut or mended the link. This cancels what this end still had to tell it.
  /// `reminder`: it only repeats what it knows, because this process has started.
  void Hear(NodeId peer, bool cut, bool reminder = false);

  /// The peer's process has this life. If the life has changed, the peer must be told of a cut
  /// again.
  void Met(NodeId peer, std::uint64_t life);

  /// False if `peer` is no peer.
  [[nodiscard]] bool IsCut(NodeId peer) const;
  /// What the other end must still be told (true: the link is cut), if anything.
  [[nodiscard]] std::optional<bool> Untold(NodeId peer) const;
  /// Whether that is a reminder.
  [[nodiscard]] bool IsReminder(NodeId peer) const;
  /// Notes that the other end was told what Untold returned.
  void Told(NodeId peer);

 private:
  struct Link {
    bool cut = false;
    bool untold = false;
    bool reminder = false;   // what is untold is no command
    bool commanded = false;  // at either end, since this process started
    std::uint64_t life = 0;  // of the peer's process; 0: not yet met
  };
  std::map<NodeId, Link> links_;
};

}  // namespace cairn::net

#pragma once
// The commands of a scenario, one per line. N, A, B are nodes; T is a time such as 50ms or 2s.
//
//   cluster N [recent=R] [chunk=C] [flight=F] [batch=B] [sessions=S] [spares=P] [version=V]
//                          starts a new cluster; R decided blocks stay in memory, a chunk of
//                          catch-up has C blocks, F slots are in flight, a block has B requests;
//                          P more nodes are down; it forms at cluster version V (else 3)
//   form [N]               elects N (else 1) and runs until all nodes know block 1 as decided
//   lead N                 N stands for election, after N and all nodes that it reaches, except
//                          leaders, have heard nobody for long
//   meet N                 N and all nodes that it reaches hear each other and nobody else: a
//                          leader that the others took for dead is back
//   put N KEY VALUE [as C] a write at node N, by client C (else by a new one)
//   retry N [as C]         sends the client's last request again (else of the last active client)
//   get N KEY              a linearizable read;  `local N KEY` a stale one
//   flight [WHICH]         lists the messages in flight
//   deliver WHICH          delivers them; each node receives its messages in one turn
//   deliver all            delivers all messages and those that follow, until none is in flight
//   drop WHICH, duplicate WHICH
//                          WHICH: numbers of the flight, or A->B, *->B, A->*, *->*, and then words
//                          that the message contains, such as `1->* Accept 1.1 slot 3`
//   cut A-B A->B …         messages over these links are lost;  `heal` mends all links
//   only A-B …             cuts all links but these
//   crash N [before-sync|after-sync]   at once, or at its next write
//   start N …              `lose-disk N`: its next life begins with an empty directory
//   slow N, sync N         N's next write takes until `sync N`
//   tick N T               advances the clock by T, and only N notices
//   pass T                 time passes for all nodes; only heartbeats arrive
//   run T                  time passes and all messages arrive;  `quietly run T` without output
//   prune N                an admin at N orders a prune;  `file N …`: its checkpoint becomes durable
//   add N M                an admin at N adds M as a learner;  `promote N M`, `remove N M`
//   log N …, status N …    `status all`
//   verbose on|off         also prints heartbeats

#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "scenarios/stage.h"

namespace cairn::scenarios {

class Script {
 public:
  /// Returns the output of the command, or what is wrong with it.
  [[nodiscard]] Result<std::string> Run(const std::string& line);

 private:
  using Words = std::vector<std::string>;
  [[nodiscard]] Status Do(const Words& words);
  [[nodiscard]] Status DoCluster(const Words& words);
  [[nodiscard]] Status DoMessages(const Words& words);
  [[nodiscard]] Status DoLinks(const Words& words);
  [[nodiscard]] Status DoClient(const Words& words);
  [[nodiscard]] Status DoMembers(const Words& words);
  [[nodiscard]] Status DoTime(const Words& words);
  [[nodiscard]] Status DoNodes(const Words& words);
  [[nodiscard]] Result<NodeId> NodeOf(const std::string& word) const;
  [[nodiscard]] Result<Selection> SelectionOf(const Words& words, std::size_t first) const;

  std::ostringstream out_;
  std::unique_ptr<Stage> stage_;
};

}  // namespace cairn::scenarios

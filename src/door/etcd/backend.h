#pragma once
// What all calls of etcd's API need of the node: reads of any length, writes, and the header of each
// response.

#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/call.h"
#include "door/etcd/dialogues.h"
#include "door/etcd/leader_watch.h"
#include "door/etcd/refusal.h"
#include "door/http/writes.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

struct Member {
  NodeId id = 0;
  std::string peer_url;
  std::string client_url;  ///< Empty: the node has no door for etcd's clients.
};

struct Facts {
  NodeId self = 0;
  Hash cluster;  ///< Hash of the genesis block.
  std::vector<Member> members;
  /// Of the node's files, in bytes. Any thread may call it.
  std::function<std::uint64_t()> size_on_disk = [] { return std::uint64_t{0}; };
  /// The node's metrics in Prometheus' text format. Any thread may call it.
  std::function<std::string()> metrics = [] { return std::string(); };
};

/// Entries of one revision.
struct Picture {
  std::vector<api::Entry> entries = {};
  std::uint64_t count = 0;
  Revision revision = 0;
};

class Backend {
 public:
  /// `later`: asks without waiting, for what nobody waits for; null: `ask` will do.
  Backend(Facts facts, Ask ask, AskLater later = nullptr);

  [[nodiscard]] const Facts& facts() const { return facts_; }
  /// A number that names the node among all nodes of all clusters; 0 for no node.
  [[nodiscard]] std::uint64_t MemberIdOf(NodeId node) const;
  /// The store's revisions: as this node knows them, or the newest.
  Refusal Now(api::RangePart* now, bool stale = true);
  /// Fills the header of a response. `revision`: that of the write, or the store's.
  void Head(Revision revision, etcdserverpb::ResponseHeader* header);
  /// The same with the store's revision, as this node knows it.
  Refusal HeadNow(etcdserverpb::ResponseHeader* header);

  /// False: the node has followed no leader for seconds (leader_watch.h).
  [[nodiscard]] bool HasLeader();
  /// For dialogues.
  [[nodiscard]] Writes* writes() { return &writes_; }

  /// Asks the node for a reply of this type.
  template <typename Reply>
  Refusal Get(const api::CallBody& call, Reply* reply) {
    api::ReplyBody body = AskNode(call);
    if (auto* const got = std::get_if<Reply>(&body)) {
      *reply = std::move(*got);
      return {};
    }
    const auto* const answer = std::get_if<api::Answer>(&body);
    return answer != nullptr ? RefusalOf(*answer)
                             : Refuse(GrpcCode::kUnknown, "the node gave an unexpected answer");
  }
  /// Reads a range to its end, or to call.limit, as it was at one revision: passes on one part after the
  /// other until `take` returns false, or the client has gone (asker.h).
  Refusal Visit(api::RangeCall call, const std::function<bool(api::RangePart&)>& take);
  /// The same as a whole, if it is not too large for one response.
  Refusal Read(api::RangeCall call, Picture* picture);
  /// The answer may say that a transaction ran its other branch.
  Refusal Write(Op op, std::string value, api::Answer* answer, std::string key = {});

 private:
  /// The reply, also one from a script (script.h).
  [[nodiscard]] api::ReplyBody AskNode(const api::CallBody& call);
  /// Looks at the node's status, if that is old.
  void Refresh();
  void Note(const api::ReplyBody& status);

  Facts facts_;
  Ask ask_;
  AskLater later_;
  Writes writes_;
  std::mutex long_read_;  // one at a time, because of their memory
  std::atomic<int> long_reads_ = 0;
  std::atomic<std::uint64_t> term_ = 1;
  LeaderWatch leader_;
  std::atomic<Micros> next_look_ = 0;
};

}  // namespace cairn::door::etcd

#include "sim/liar.h"

#include <array>
#include <functional>
#include <vector>

namespace cairn::sim {
namespace {

constexpr std::uint64_t kRefused = std::uint64_t{1} << 56;  // as in net/codec/wire.h
constexpr std::array<std::uint64_t, 4> kExtremes = {kRefused - 1, kRefused - 2,
                                                    std::uint64_t{1} << 40, 0};

/// The ways to falsify a message.
class Liar {
 public:
  explicit Liar(Random& dice) : dice_(dice) {}

  void Number(std::uint64_t* field) {
    ways_.emplace_back([this, field] { *field = kExtremes[dice_.Below(3)]; });
  }
  void Low(std::uint64_t* field) {
    ways_.emplace_back([field] { *field = 0; });
  }
  void Any(std::uint64_t* field) {
    ways_.emplace_back([this, field] { *field = dice_.Next(); });
  }
  void Flip(bool* field) {
    ways_.emplace_back([field] { *field = !*field; });
  }
  void Ballot(Ballot* ballot) {
    Number(&ballot->round);
    ways_.emplace_back([ballot] { ballot->node = kMaxNodes; });
    Any(&ballot->incarnation);
  }

  void operator()(paxos::Heartbeat& m) {
    Ballot(&m.promised);
    Ballot(&m.accepted);
    Flip(&m.leading);
    Flip(&m.satisfied);
    Flip(&m.full);
    Flip(&m.reserve);
    Flip(&m.taking);
    Any(&m.forked);
    Number(&m.base);
    Number(&m.checkpoint);
    Any(&m.digests.outcomes.value);
    Any(&m.digests.state.value);
    Flip(&m.digests.is_hashing);
    Flip(&m.digests.contests);
    Number(&m.digests.round_slot);
    ways_.emplace_back([&m] { m.digest.bytes[0] ^= 1U; });
    Number(&m.tip);
    Number(&m.decided);
    ways_.emplace_back([&m] { m.tip = m.decided = kRefused - 1; });
    ways_.emplace_back([&m] { m.heard = 0x3fe; });
    ways_.emplace_back([&m] { m.heard = 0; });
    ways_.emplace_back([&m] { m.stuck = 0x3fe; });
    Flip(&m.was_stuck);
    Any(&m.wanted_test);
  }
  void operator()(paxos::Prepare& m) {
    Ballot(&m.ballot);
    Ballot(&m.accepted);
    Number(&m.decided);
    Number(&m.tip);
  }
  void operator()(paxos::Promise& m) {
    Ballot(&m.ballot);
    Number(&m.accepted.round);
    Number(&m.tip);
    Number(&m.decided);
  }
  void operator()(paxos::Refuse& m) { Ballot(&m.promised); }
  void operator()(paxos::AcceptSync& m) {
    Ballot(&m.ballot);
    Number(&m.tip);
    Number(&m.decided);
  }
  void operator()(paxos::Accept& m) {
    Ballot(&m.ballot);
    Number(&m.decided);
  }
  void operator()(paxos::Accepted& m) {
    Ballot(&m.ballot);
    Number(&m.tip);
  }
  void operator()(paxos::Behind& m) {
    Ballot(&m.ballot);
    Ballot(&m.accepted);
    Number(&m.matched);
    Number(&m.decided);
  }
  void operator()(paxos::Fetch& m) {
    Number(&m.from);
    Number(&m.last);
    Low(&m.from);
    Low(&m.last);
  }
  void operator()(paxos::Blocks& m) { Number(&m.decided); }
  void operator()(paxos::Probe& m) {
    Ballot(&m.ballot);
    Number(&m.number);
  }
  void operator()(paxos::ProbeAck& m) {
    Ballot(&m.ballot);
    Number(&m.number);
    Number(&m.durable_tip);
  }
  void operator()(paxos::TakeOver& m) {
    Ballot(&m.ballot);
    Number(&m.tip);
  }
  void operator()(replica::AskAges& m) {
    Ballot(&m.ballot);
    Any(&m.number);
    Any(&m.from);
  }
  void operator()(replica::TellAges& m) {
    Ballot(&m.ballot);
    Any(&m.number);
    Any(&m.page.next);
  }
  void operator()(replica::Base& m) { Number(&m.slot); }
  void operator()(replica::FetchPart& m) {
    Number(&m.slot);
    Number(&m.at);
    Flip(&m.of_index);
  }
  void operator()(replica::Part& m) {
    Number(&m.slot);
    Number(&m.at);
    Number(&m.index_bytes);
    Flip(&m.of_index);
    ways_.emplace_back([&m] { m.bytes.resize(m.bytes.size() / 2); });
  }
  void operator()(replica::ForwardWrite& m) { Any(&m.token); }
  void operator()(replica::ForwardRead& m) {
    Any(&m.token);
    Ballot(&m.promised);
  }
  void operator()(replica::ForwardAnswer& m) { Any(&m.token); }
  void operator()(replica::AskMemory& m) { Any(&m.number); }
  void operator()(replica::TellMemory& m) {
    Any(&m.number);
    Number(&m.seen.commits);
    Any(&m.seen.suspect_run_id);
  }
  void operator()(replica::AskHead& m) {
    Number(&m.size);
    Number(&m.kept);
  }
  void operator()(replica::Cosigned& m) {
    Any(&m.cosignature.seconds);
    ways_.emplace_back([&m] { m.root = {}; });
  }
  void operator()(replica::AskStatement& m) {
    Any(&m.id);
    Number(&m.size);
    Low(&m.size);
    Number(&m.question.slot);
    Low(&m.question.slot);
    Any(&m.question.revision);
    Any(&m.question.begin.revision);
    Any(&m.question.begin.offset);
    ways_.emplace_back([&m] { m.question.index = ~0U; });
    ways_.emplace_back([&m] { m.is_disputed = true; });
  }
  void operator()(replica::StatementReply& m) {
    Any(&m.id);
    ways_.emplace_back([&m] { m.digest = {}; });
  }
  void operator()(replica::KeptHead& m) {
    ways_.emplace_back([&m] { m.note.resize(m.note.size() / 2); });
  }

  void Tell() {
    if (!ways_.empty()) {
      ways_[dice_.Below(ways_.size())]();
    }
  }

 private:
  Random& dice_;
  std::vector<std::function<void()>> ways_;
};

}  // namespace

bool Exaggerate(replica::Inbound* inbound, Incarnation told_incarnation, std::uint64_t told_life,
                Random& dice) {
  Liar liar(dice);
  replica::SeenStamp& seen = inbound->seen;
  if (dice.Chance(0.5)) {
    std::visit(liar, inbound->message);
  } else if (dice.Chance(0.3)) {
    // A `seen` that is entirely false, and credible.
    seen = {told_incarnation, dice.Chance(0.5) ? told_life : 0, dice.Next(), kRefused - 1};
    return true;
  } else {
    liar.Any(&inbound->incarnation);
    liar.Any(&inbound->stamp.run_id);
    liar.Number(&inbound->stamp.commits);
    liar.Low(&inbound->stamp.commits_at_start);
    liar.Number(&inbound->stamp.commits_at_start);
    liar.Any(&seen.incarnation);
    liar.Any(&seen.suspect_run_id);
    liar.Any(&seen.run_id);
    liar.Number(&seen.commits);
  }
  liar.Tell();
  return inbound->stamp.commits_at_start <= inbound->stamp.commits;
}

}  // namespace cairn::sim

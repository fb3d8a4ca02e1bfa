#include "recovery/crash/watched.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/text/text.h"
#include "recovery/crash/lines.h"

namespace cairn::crash {
namespace {

/// The clocks of a machine are corrected now and then, by less than this during the life of a lease.
constexpr Micros kClockError = 50'000;

Seen SeenOf(const Json& json) {
  if (json.contains("until")) {
    return {.lease = FromHex(json.at("lease")), .until = json.at("until")};
  }
  return {.watcher = json.at("watcher"),
          .revision = json.at("revision"),
          .slot = json.at("slot"),
          .key = json.at("key"),
          .value = json.at("value"),
          .told = json.contains("told"),
          .gap = json.contains("gap")};
}

/// The changes that the chain makes, and when each lease ended.
class Story {
 public:
  explicit Story(const std::vector<ChainBlock>& chain) {
    for (const ChainBlock& block : chain) {
      for (const ChainBlock::Entry& entry : block.entries) {
        Apply(block, entry);
      }
    }
  }

  [[nodiscard]] const std::vector<Seen>& changes() const { return changes_; }
  /// 0: it has not ended.
  [[nodiscard]] const std::map<api::LeaseId, Micros>& leases() const { return leases_; }
  /// The slots of restores that do not take the revision forward.
  [[nodiscard]] const std::vector<Slot>& setbacks() const { return setbacks_; }
  /// The number of changes before the last restore.
  [[nodiscard]] std::size_t restored() const { return restored_; }

 private:
  void Apply(const ChainBlock& block, const ChainBlock::Entry& entry) {
    const bool of_client = entry.op == Op::kPut || entry.op == Op::kDel || entry.op == Op::kLease ||
                           (entry.op == Op::kRevoke && entry.client != 0);
    if (of_client &&
        entry.sequence <=
            std::exchange(last_[entry.client], std::max(last_[entry.client], entry.sequence))) {
      return;  // it was sent again
    }
    if (entry.op == Op::kLease) {
      leases_.emplace(entry.lease, 0);
    } else if (entry.op == Op::kSkip) {
      restored_ = changes_.size();
      if (entry.skips_to <= std::exchange(revision_, entry.skips_to)) {
        setbacks_.push_back(block.slot);
      }
    } else if (entry.op == Op::kRevoke) {
      End(block, entry.lease);
    } else if (entry.op == Op::kPut && (entry.lease == 0 || Lives(entry.lease))) {
      Put(block, entry);
    } else if (entry.op == Op::kDel && keys_.erase(entry.key) > 0) {
      Note(++revision_, block.slot, entry.key, "");
    }
  }

  void Put(const ChainBlock& block, const ChainBlock::Entry& entry) {
    if (entry.if_turn && *entry.if_turn != turn_) {
      return;
    }
    keys_[entry.key] = entry.lease;
    Note(++revision_, block.slot, entry.key, entry.value);
    if (entry.if_turn) {
      turn_ = revision_;
      Note(revision_, block.slot, kTurnKey, entry.value);
    }
  }

  [[nodiscard]] bool Lives(api::LeaseId lease) const {
    const auto found = leases_.find(lease);
    return found != leases_.end() && found->second == 0;
  }

  void End(const ChainBlock& block, api::LeaseId lease) {
    if (!Lives(lease)) {
      return;
    }
    leases_[lease] = block.time;
    const auto deleted = [lease](const auto& key) { return key.second == lease; };
    if (std::ranges::any_of(keys_, deleted)) {
      ++revision_;
    }
    for (const auto& key : keys_) {
      if (deleted(key)) {
        Note(revision_, block.slot, key.first, "");
      }
    }
    std::erase_if(keys_, deleted);
  }

  void Note(Revision revision, Slot slot, const std::string& key, const std::string& value) {
    changes_.push_back({.revision = revision, .slot = slot, .key = key, .value = value});
  }

  std::map<ClientId, Sequence> last_;
  std::map<std::string, api::LeaseId> keys_;
  std::map<api::LeaseId, Micros> leases_;
  std::vector<Seen> changes_;
  std::vector<Slot> setbacks_;
  std::size_t restored_ = 0;
  Revision revision_ = 1;
  Revision turn_ = 0;  // the revision of kTurnKey
};

void Breach(const std::string& words, Verdict* verdict) {
  if (++verdict->breach_count <= kMaxBreaches) {
    verdict->breaches.push_back(words);
  }
}

void JudgeTurns(const std::vector<Seen>& seen, const Story& story, Verdict* verdict) {
  std::map<std::string, Revision> turns;  // by value
  for (const Seen& change : story.changes()) {
    if (change.key == kTurnKey) {
      turns[change.value] = change.revision;
    }
  }
  for (const Seen& one : seen) {
    if (one.told && turns[one.value] != one.revision) {
      Breach("W4 transactions: the chain has revision " + std::to_string(turns[one.value]) +
                 ", and a client was told " + LineOf(one),
             verdict);
    }
  }
}

/// Moves a watcher's place among the changes behind the gap.
void PassGap(const Seen& gap, const Story& story, std::size_t* place, Verdict* verdict) {
  const auto next = std::ranges::lower_bound(story.changes(), gap.revision, {}, &Seen::revision);
  const auto behind = static_cast<std::size_t>(next - story.changes().begin());
  if (behind > std::max(*place, story.restored())) {
    Breach("W1 watches: a watcher lost changes that nobody has compacted: " + LineOf(gap), verdict);
  }
  *place = std::max(*place, behind);
}

}  // namespace

std::string LineOf(const Seen& seen) {
  if (seen.lease != 0) {
    return Json{{"lease", text::ClientText(seen.lease)}, {"until", seen.until}}.dump();
  }
  Json json{{"watcher", seen.watcher},
            {"revision", seen.revision},
            {"slot", seen.slot},
            {"key", seen.key},
            {"value", seen.value}};
  if (seen.told) {
    json["told"] = true;
  }
  if (seen.gap) {
    json["gap"] = true;
  }
  return json.dump();
}

Result<std::vector<Seen>> ReadSeen(std::istream& lines) {
  return ReadLines<Seen>(lines, "change or promise", SeenOf);
}

void JudgeSeen(const std::vector<Seen>& seen, std::uint64_t watchers,
               const std::vector<ChainBlock>& chain, Verdict* verdict) {
  const Story story(chain);
  JudgeTurns(seen, story, verdict);
  for (const Slot slot : story.setbacks()) {
    Breach("W5 restores: block " + std::to_string(slot) + " gives revisions out again", verdict);
  }
  std::vector<std::size_t> next(watchers, 0);
  for (Seen one : seen) {
    if (one.told) {
      continue;
    }
    if (one.lease != 0) {
      const auto ended = story.leases().find(one.lease);
      if (ended == story.leases().end() ||
          (ended->second != 0 && ended->second + kClockError < one.until)) {
        Breach("W2 leases: it ended before its time: " + LineOf(one), verdict);
      }
      continue;
    }
    if (one.gap) {
      PassGap(one, story, &next.at(one.watcher), verdict);
      continue;
    }
    ++verdict->watched;
    std::size_t& place = next.at(std::exchange(one.watcher, 0));
    if (place >= story.changes().size() || !(story.changes()[place] == one)) {
      Breach("W1 watches: where the chain has " +
                 (place < story.changes().size() ? LineOf(story.changes()[place]) : "nothing") +
                 ", a watcher saw " + LineOf(one),
             verdict);
    }
    ++place;
  }
  for (const std::size_t place : next) {
    if (place < story.changes().size()) {
      Breach("W1 watches: a watcher saw " + std::to_string(place) + " changes, and the chain has " +
                 std::to_string(story.changes().size()),
             verdict);
    }
  }
  for (const auto& [lease, ended] : story.leases()) {
    ++verdict->leases;
    if (ended == 0) {
      Breach("W3 leases: " + text::ClientText(lease) + " never ended", verdict);
    }
  }
}

}  // namespace cairn::crash

#include "sim/replay.h"

#include <algorithm>
#include <span>
#include <string_view>

#include "base/common/coding.h"

namespace cairn::sim {
namespace {

// The limits of version 1, written out: they must stay as they are, whatever the product's constants say.
constexpr std::size_t kKeysOfOld = 4096;
constexpr std::size_t kValueBytesOfOld = std::size_t{1} << 20;
constexpr std::size_t kPutsOfOld = 128;

bool IsDecided(Code code) {
  return code == Code::kOk || code == Code::kNotFound || code == Code::kConditionFailed ||
         code == Code::kNoLease || code == Code::kCompacted || code == Code::kFutureRevision;
}

std::span<const api::Entry> ChangesAt(const kv::StoreModel& model, Revision revision) {
  return {std::ranges::lower_bound(model.changes(), revision, {}, &api::Entry::revision),
          std::ranges::upper_bound(model.changes(), revision, {}, &api::Entry::revision)};
}

}  // namespace

std::uint64_t DigestOf(const kv::TableView& table, Slot base) {
  std::uint64_t digest = 0;
  const kv::TableView::Visit add = [&digest](std::string_view key, std::string_view value) {
    const std::hash<std::string_view> hash;
    digest = (digest * 31 + hash(key)) * 31 + hash(value);
    return true;
  };
  table.Scan("", "e", add);
  table.Scan(base == 0 ? "e" : "e" + OrderedU64(base + 1), "", add);
  return digest;
}

std::optional<std::string> Replay::Take(const Block& block) {
  const std::vector<kv::Outcome> outcomes = machine_.Apply(block);
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const Request& request = block.requests[i];
    const std::size_t before = model_.changes().size();
    if (request.client == 0) {
      if (const char* wrong = TakeOwn(request, block)) {
        return "block " + std::to_string(block.slot()) + " " + wrong;
      }
    } else if (const char* wrong = TakeRequest(request, outcomes[i], {block.slot(), i})) {
      return "request (" + std::to_string(request.client) + ", " +
             std::to_string(request.sequence) + ") of slot " + std::to_string(block.slot()) + " " +
             wrong;
    }
    if (model_.changes().size() > before) {
      changes_at_.emplace_hint(changes_at_.end(), Place{block.slot(), i},
                               std::pair(before, model_.changes().size() - before));
    }
  }
  if (machine_.revision() != model_.revision() || machine_.version() != version_ ||
      machine_.compacted() != model_.compacted() ||
      machine_.retention().agreed.slot != retention_.agreed().slot) {
    return "revisions, cluster version or agreed checkpoint after slot " +
           std::to_string(block.slot()) + " are not those of the model of the store";
  }
  if (ChangesMembers(block) &&
      (roll_.Take(block) != nullptr || !roll_.Matches(machine_.members()))) {
    return "the members after slot " + std::to_string(block.slot()) +
           " are not those of the simulator's roll";
  }
  revisions_.push_back(model_.revision());
  return std::nullopt;
}

std::span<const api::Entry> Replay::ChangesBy(Place place) const {
  const auto found = changes_at_.find(place);
  return found == changes_at_.end()
             ? std::span<const api::Entry>()
             : std::span(model_.changes()).subspan(found->second.first, found->second.second);
}

const char* Replay::TakeOwn(const Request& request, const Block& block) {
  const Slot slot = block.slot();
  if ((IsRetentionOp(request.op) && version_ < kThirdVersion) ||
      ((request.op == Op::kMembers || IsRegroupRequest(request)) && version_ < kFourthVersion)) {
    return "has a record that its cluster version does not allow";
  }
  if (const char* wrong = retention_.Take(request, block, model_.revision(), model_.compacted())) {
    return wrong;
  }
  if (request.op == Op::kPrune) {
    model_.Apply({.op = Op::kCompact, .value = api::EncodeCompaction(retention_.agreed().revision)},
                 slot);
  }
  if (request.op == Op::kRevoke && model_.Apply(request, slot).code == Code::kOk) {
    expiries_.emplace_back(slot, *api::DecodeRevoke(request.value));
  }
  version_ = std::max(version_, ParseVersionRequest(request).value_or(version_));
  Slot doubted = 0;
  if (const std::optional<Revision> to = ParseSkipRequest(request, &doubted)) {
    const Revision from = model_.revision();
    model_.Skip(*to);
    // A quorum has applied an agreed checkpoint, so no block up to it is in doubt.
    doubted = std::min(doubted, slot - 1 - retention_.agreed().slot);
    skips_.push_back({slot, revisions_.at(slot - 1 - doubted), from, model_.revision()});
    for (; doubted > 0; --doubted) {
      doubted_.insert(slot - doubted);
    }
  }
  return nullptr;
}

const char* Replay::TakeRequest(const Request& request, const kv::Outcome& outcome, Place place) {
  const bool is_old = version_ == kFirstVersion;
  if (is_old && request.value.size() > kValueBytesOfOld) {
    return "has a value that cluster version 1 does not allow";
  }
  // A copy gets the remembered outcome, which names an earlier slot.
  if (outcome.code == Code::kTooLarge && outcome.slot == place.slot &&
      (!is_old || model_.entries().size() + kPutsOfOld <= kKeysOfOld)) {
    return "is refused as too large, and its cluster version allows it";
  }
  const Name name(request.client, request.sequence);
  if (!IsDecided(outcome.code) || applied_.contains(name)) {
    return nullptr;
  }
  const std::size_t changes = model_.changes().size();
  const kv::StoreModel::Answer due = model_.Apply(request, place.slot);
  applied_[name] = {place, due.code, due.revision,
                    request.op == Op::kTxn ? api::EncodeResult(due.result) : ""};
  if (outcome != kv::Outcome{due.code, place.slot, due.revision}) {
    return "has another outcome than the model of the store";
  }
  return is_old && ExceedsFirstVersion(changes) ? "has more keys than cluster version 1 allows"
                                                : nullptr;
}

bool Replay::ExceedsFirstVersion(std::size_t changes_before) const {
  const std::span changes = std::span(model_.changes()).subspan(changes_before);
  if (changes.size() > kKeysOfOld + kPutsOfOld) {
    return true;
  }
  if (changes.empty() || changes.back().lease == 0 || model_.entries().size() <= kKeysOfOld) {
    return false;
  }
  const auto attached = std::ranges::count_if(model_.entries(), [&](const auto& entry) {
    return entry.second.lease == changes.back().lease;
  });
  return static_cast<std::size_t>(attached) > kKeysOfOld;
}

const Replay::Applied* Replay::Find(const Name& name) const {
  const auto found = applied_.find(name);
  return found == applied_.end() ? nullptr : &found->second;
}

bool Replay::Had(Revision revision) const {
  return revision <= model_.revision() && std::ranges::none_of(skips_, [&](const kv::Skip& skip) {
           return skip.from < revision && revision < skip.to;
         });
}

bool Replay::Doubts(Revision revision) const {
  return std::ranges::any_of(skips_, [&](const kv::Skip& skip) {
    return skip.common_until < revision && revision <= skip.from;
  });
}

bool Replay::CutsOff(Revision revision, Revision seen, Revision to) const {
  return std::ranges::any_of(skips_,
                             [&](const kv::Skip& skip) {
                               return skip.to <= to && revision < skip.to &&
                                      seen > skip.common_until;
                             }) &&
         Had(to);
}

std::vector<Revision> Replay::Ambiguities(const Replay& other) const {
  std::vector<Revision> found;
  Revision last = 0;
  for (const api::Entry& change : model_.changes()) {
    const Revision revision = change.revision;
    if (std::exchange(last, revision) != revision && other.Had(revision) &&
        !std::ranges::equal(ChangesAt(model_, revision), ChangesAt(other.model_, revision))) {
      found.push_back(revision);
    }
  }
  return found;
}

}  // namespace cairn::sim

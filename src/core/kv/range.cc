#include "core/kv/range.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "api/transaction_format.h"
#include "base/common/return_if_error.h"
#include "core/kv/change_finder.h"

namespace cairn::kv {
namespace {

/// A part may count this many times as much as it may return: counting is cheaper than sending.
constexpr std::size_t kCountLimitFactor = 4;

/// Returns whether the call uses only options that older releases support.
bool IsPlain(const api::RangeCall& range) {
  return range.filter == api::RevisionFilter{} && !range.counts_rest && range.lease == 0;
}

class PartReader {
 public:
  PartReader(const TableView& table, const api::RangeCall& range, const PartLimits& limits)
      : table_(table), range_(range), limits_(limits), is_plain_(IsPlain(range)) {}

  /// `store`, if not null, must be the store on top of the table.
  api::RangePart Read(const ViewPosition& at, const Store* store) && {
    part_ = {.slot = at.slot, .revision = at.revision, .compacted = at.compacted};
    if (range_.to.empty() || range_.from < range_.to) {
      std::string rest = range_.lease == 0 ? ScanKeys(store) : ScanLease();
      if (!rest.empty() && (!IsFull() || range_.counts_rest)) {
        EndAt(std::move(rest), store);
      }
    }
    return std::move(part_);
  }

 private:
  [[nodiscard]] bool IsFull() const { return range_.limit != 0 && admitted_ >= range_.limit; }

  /// These two return the key to resume at if they stopped at a scan limit, or else "".
  std::string ScanKeys(const Store* store) {
    // A lookup costs a fraction of a scan, and etcd's clients read each key as a range.
    if (store != nullptr && range_.to == api::KeyAfter(range_.from)) {
      const std::string row = kEntryPrefix + range_.from;
      const bool needs_value = !range_.keys_only && !range_.count_only;
      if (const auto record = needs_value ? store->table().Get(row) : store->table().GetHead(row)) {
        Add({range_.from, *record});
      }
      return {};
    }
    const TableView::Take take = [this](const Tally& tally) { return AddTally(tally); };
    const auto add = [this](const EntryView& entry) { return Add(entry); };
    const TableView::Some options{.take = range_.count_only || range_.counts_rest ? take : nullptr,
                                  .most_erased = limits_.tombstones};
    return store != nullptr ? store->ScanSome(range_.from, range_.to, add, options)
                            : ScanSomeEntries(table_, range_.from, range_.to, add, options);
  }

  std::string ScanLease() {
    const std::string prefix = Leases::MemberKey(range_.lease, "");
    std::vector<std::string> members;
    std::string rest;
    const auto collect = [&](std::string_view member, std::string_view /*value*/) {
      const bool has_capacity = members.size() < limits_.lookups;
      (has_capacity ? members.emplace_back() : rest) = member.substr(prefix.size());
      return has_capacity;
    };
    const std::string stopped_at = table_.ScanSome(
        prefix + range_.from, range_.to.empty() ? api::EndOfPrefix(prefix) : prefix + range_.to,
        collect, {.most_erased = limits_.tombstones});
    bool keep_going = true;
    const auto add = [&](const EntryView& entry) {
      // The member row may be stale.
      return keep_going = DecodeHead(entry).lease != range_.lease || Add(entry);
    };
    ScanEntriesForKeys(table_, members, add);
    return !keep_going          ? std::string()
           : stopped_at.empty() ? rest
                                : stopped_at.substr(prefix.size());
  }

  static RecordHead DecodeHead(const EntryView& entry) {
    std::string_view value;
    return DecodeRecord(entry.record, &value);
  }

  [[nodiscard]] bool MatchesFilter(const EntryView& entry) const {
    if (is_plain_) {
      return true;
    }
    const RecordHead head = DecodeHead(entry);
    return range_.filter.Matches(head.revision, head.created);
  }

  bool Add(const EntryView& entry) {
    if (IsFull() && !range_.counts_rest) {
      return false;
    }
    const bool is_admitted = !IsFull() && MatchesFilter(entry);
    const bool is_sent = is_admitted && !range_.count_only;
    const bool omits_value = range_.keys_only || range_.may_omit_values;
    // Unsent values count too, because callers split their reads and deletes where parts end. With
    // counts_rest nothing is split, so only the bytes actually read count.
    const bool is_value_free = range_.counts_rest && (!is_sent || omits_value);
    const std::size_t sent = !is_sent ? 0 : is_value_free ? entry.key.size() : entry.bytes();
    // With a raised limit, a part never exceeds that limit, unless a default-sized part would too.
    const bool has_enough_bytes =
        sent_bytes_ >= limits_.bytes ||
        (sent_bytes_ >= kMaxRangeBytes && sent_bytes_ + sent > limits_.bytes);
    if (part_.count >= kCountLimitFactor * limits_.entries ||
        unsent_bytes_ >= kCountLimitFactor * limits_.bytes ||
        (is_sent && (has_enough_bytes || part_.entries.size() == limits_.entries))) {
      part_.next = entry.key;
      return false;
    }
    ++part_.count;
    admitted_ += is_admitted ? 1 : 0;
    sent_bytes_ += sent;
    unsent_bytes_ +=
        (is_value_free ? entry.key.size() + entry.record.size() : entry.bytes()) - sent;
    if (is_sent) {
      part_.entries.push_back(omits_value ? entry.WithoutValue() : entry.Copy());
      part_.entries.back().omitted_bytes = range_.may_omit_values ? ValueSize(entry.record) : 0;
    }
    return true;
  }

  /// Counts a run of entries without visiting them. A plain part ends at the same key either way.
  bool AddTally(const Tally& tally) {
    const std::uint64_t count = part_.count + tally.entries;
    const bool needs_no_heads =
        range_.counts_rest ? range_.count_only || IsFull()
                           : range_.limit == 0 ||
                                 (range_.filter == api::RevisionFilter{} && count <= range_.limit);
    const std::uint64_t bytes = range_.counts_rest ? 0 : tally.bytes;  // It reads no values.
    if (!needs_no_heads || count > kCountLimitFactor * limits_.entries ||
        unsent_bytes_ + bytes > kCountLimitFactor * limits_.bytes) {
      return false;
    }
    part_.count = count;
    admitted_ += tally.entries;
    unsent_bytes_ += bytes;
    return true;
  }

  /// Ends the part after the scan stopped at `rest`, which need not be an existing key.
  void EndAt(std::string rest, const Store* store) {
    // A client that asks for one extra entry takes `next` to be that entry, so the key must exist.
    const bool next_must_exist = is_plain_ && range_.view == api::View::kPresent &&
                                 !part_.entries.empty() && part_.count + 1 == range_.limit;
    const auto add = [this](const EntryView& entry) { return Add(entry) && !IsFull(); };
    if (!next_must_exist) {
      part_.next = std::move(rest);
    } else if (part_.entries.back().key > range_.from) {
      part_.next = std::move(part_.entries.back().key);
      part_.entries.pop_back();
      --part_.count;
    } else if (store != nullptr) {
      store->ScanViews({rest, range_.to}, add);
    } else {
      ScanEntries(table_, rest, range_.to, add);
    }
  }

  const TableView& table_;
  const api::RangeCall& range_;
  const PartLimits& limits_;
  const bool is_plain_;
  api::RangePart part_;
  std::uint64_t admitted_ = 0;  // entries that count towards range_.limit
  std::size_t sent_bytes_ = 0;
  std::size_t unsent_bytes_ = 0;
};

}  // namespace

bool PrepareRange(const StateMachine& machine, const api::RangeCall& range,
                  const PartLimits& limits) {
  // Only a part whose single entry is at `from` has to scan on to the next key (PartReader::EndAt).
  const bool may_scan_far =
      range.view == api::View::kPresent && range.limit == 2 && !range.count_only && IsPlain(range);
  return !may_scan_far ||
         machine.store().SkipTombstones(api::KeyAfter(range.from), range.to, limits.tombstones);
}

api::RangePart ReadRange(const StateMachine& machine, const api::RangeCall& range,
                         const PartLimits& limits) {
  return PartReader(machine.store().table(), range, limits)
      .Read({machine.applied(), machine.revision(), machine.compacted()}, &machine.store());
}

api::RangePart ReadRange(const TableView& table, const ViewPosition& at,
                         const api::RangeCall& range, const PartLimits& limits) {
  return PartReader(table, range, limits).Read(at, nullptr);
}

Result<api::RangePart> ReadKeys(
    const api::RangeCall& range, const PartLimits& limits,
    const std::function<Result<api::RangePart>(const api::RangeCall&)>& read,
    const std::function<bool()>& time_is_up) {
  api::RangeCall key_call{.stale = true,
                          .view = api::View::kAt,
                          .revision = range.revision,
                          .is_continuation = range.is_continuation};
  api::RangePart part{.revision = range.revision};
  std::size_t bytes = 0;
  for (const std::string& key : range.keys) {
    if (!IsInRange(range, key)) {  // Permissions were checked only for the range.
      return Status::Usage("a key lies outside the range");
    }
    key_call.from = key;
    key_call.to.assign(key).push_back('\0');
    Result<api::RangePart> found = read(key_call);
    CAIRN_RETURN_IF_ERROR(found.status());
    api::RangePart single = std::move(found).value();
    for (api::Entry& entry : single.entries) {
      bytes += entry.key.size() + entry.value.size();
      part.entries.push_back(std::move(entry));
    }
    if (++part.count == limits.entries || bytes >= limits.bytes || time_is_up()) {
      break;
    }
  }
  return part;
}

api::Answer ReadTransaction(StateMachine* machine, std::string_view encoded, bool* is_truncated,
                            std::size_t max_result_bytes) {
  Result<api::Transaction> transaction = api::DecodeTransaction(encoded);
  if (!transaction.ok()) {
    return {Code::kUsage, transaction.status().message(), 0, {}};
  }
  if (!api::IsReadOnly(transaction.value())) {
    return {Code::kUsage, "a transaction with a put or a delete must be sent as a write", 0, {}};
  }
  const TransactionOutcome read = machine->Read(std::move(transaction).value(), max_result_bytes);
  *is_truncated = std::ranges::any_of(read.result.parts, &api::TxnPart::more);
  const bool has_run = read.code == Code::kOk || read.code == Code::kConditionFailed;
  return {.code = read.code,
          .message = api::DescribeOutcome(read.code),
          .slot = machine->applied(),
          .value = has_run ? api::EncodeResult(read.result) : std::string(),
          .revision = machine->revision()};
}

}  // namespace cairn::kv

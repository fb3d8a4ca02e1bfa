#include "node/faults/call_recorder.h"

#include <algorithm>

#include "api/ops/scan_query.h"
#include "base/system/clock.h"
#include "node/faults/call_description.h"

namespace cairn::node {
namespace {

constexpr std::size_t kRecordsPerReply = 256;

}  // namespace

void CallRecorder::ReportArrival(const api::CallBody& call, crashtest::CallRecord* record) {
  ReportEndedLeases();
  const auto* const write = std::get_if<api::Write>(&call);
  if (write != nullptr && write->request.op == Op::kRevoke && leases_.contains(record->lease())) {
    revoked_.insert(record->lease());
  }
  record->set_leases(record->kind() == crashtest::KEEP_ALIVE ? leases_.count(record->lease())
                                                             : leases_.size());
  const Revision changed =
      LastChangeOf(KeysOfSerializableRead(call, record->port() == crashtest::NATIVE_PORT));
  if (changed > std::max<Revision>(machine_->compacted(), 1)) {
    record->set_stale_revision(changed - 1);
  }
  Report(record);
}

void CallRecorder::Report(crashtest::CallRecord* record) {
  if (record->id() == 0) {
    record->set_id(++last_id_);
    record->set_time(system::MonotonicNow());
  }
  if (unconfirmed_.size() < kMaxRecords) {
    unconfirmed_.push_back(*record);
  }
}

crashtest::InterceptedCalls CallRecorder::RecordsAfter(std::uint64_t received) {
  ReportEndedLeases();
  for (; confirmed_ < received && !unconfirmed_.empty(); ++confirmed_) {
    unconfirmed_.pop_front();
  }
  crashtest::InterceptedCalls calls;
  calls.set_has_more(unconfirmed_.size() > kRecordsPerReply);
  for (std::size_t i = 0; i < std::min(unconfirmed_.size(), kRecordsPerReply); ++i) {
    *calls.add_records() = unconfirmed_[i];
  }
  return calls;
}

void CallRecorder::ReportEndedLeases() {
  if (std::exchange(leases_slot_, machine_->applied()) == machine_->applied()) {
    return;
  }
  for (const api::LeaseId id : std::exchange(leases_, {})) {
    if (!machine_->leases().Has(id) && revoked_.erase(id) == 0) {
      crashtest::CallRecord end;
      end.set_kind(crashtest::LEASE_END);
      end.set_lease(id);
      Report(&end);
    }
  }
  for (const auto& [id, lease] : machine_->leases().all()) {
    leases_.insert(id);
  }
}

Revision CallRecorder::LastChangeOf(const std::vector<api::KeySpan>& keys) {
  while (!keys.empty() && changes_slot_ < machine_->applied()) {
    const Result<BlockPtr> block = read_block_(++changes_slot_);
    if (!block.ok()) {
      continue;  // The block was pruned, so no read can see the state before it.
    }
    const kv::Changes changes(*block.value(), machine_->EffectsOf(changes_slot_));
    const auto record_change = [this](std::string_view key, Revision revision) {
      Revision& last = last_changes_[std::string(key)];
      last = std::max(last, revision);
    };
    for (const kv::Change& change : changes.inline_changes()) {
      record_change(change.key, change.revision);
    }
    // For a large delete, the first and last key of each chunk suffice to make a list stale.
    for (const kv::ChunkSpan& chunk : changes.chunks()) {
      record_change(chunk.first_key, chunk.revision);
      record_change(chunk.last_key, chunk.revision);
    }
  }
  Revision last = 0;
  for (const api::KeySpan& span : keys) {
    const std::string end = ops::EndOf(span);
    for (auto at = last_changes_.lower_bound(span.from);
         at != last_changes_.end() && (end.empty() || at->first < end); ++at) {
      last = std::max(last, at->second);
    }
  }
  return last;
}

}  // namespace cairn::node

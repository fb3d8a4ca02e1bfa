#include "crashtest/call_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/system/clock.h"

namespace cairn::crashtest {

const CallRecord* CallLog::Add(CallRecord record) {
  if (record.id() <= last_id_) {
    if (const auto known = indexes_.find(record.id()); known != indexes_.end()) {
      record.clear_leases();  // Keep the count that was corrected below.
      run_->mutable_calls(known->second)->MergeFrom(record);
    }
    return nullptr;
  }
  last_id_ = record.id();
  attached_leases_.insert(record.attached_lease());
  // A restarted node does not recognize the retransmission of a write.
  if (!is_recording || (record.request() != 0 && !seen_requests_.insert(record.request()).second)) {
    return nullptr;
  }
  if (record.kind() == LEASE_END) {
    run_->set_ended_leases(run_->ended_leases() + 1);
    record.set_outcome(fmt::format("lease {:x} ends, and its keys are deleted", record.lease()));
  } else if (record.kind() == KEEP_ALIVE) {
    exempt_leases.erase(record.lease());
  } else {
    record.set_leases(record.leases() -
                      std::min<std::uint64_t>(record.leases(), exempt_leases.size()));
  }
  if (MayBePoint(record)) {
    record.set_number(++counts_.at(static_cast<std::size_t>(record.kind())));
  }
  if (process_names != nullptr && !record.name().empty()) {
    const auto found = process_names->find(record.origin());
    record.set_process(found == process_names->end() ? "unknown" : found->second);
  }
  record.set_mark(mark_);
  indexes_[record.id()] = run_->calls_size();
  return &(*run_->add_calls() = std::move(record));
}

bool CallLog::MayBePoint(const CallRecord& call) {
  if (call.kind() != KEEP_ALIVE) {
    return !CallKindName(call.kind()).empty() && !call.is_outside_prefix();
  }
  return (!has_prefix_ || attached_leases_.contains(call.lease())) &&
         renewed_leases_.insert(call.lease()).second;
}

void CallLog::AddNote(const std::string& text) {
  CallRecord* const note = run_->add_calls();
  note->set_outcome(text);
  note->set_time(system::MonotonicNow());
}

void CallLog::SetMark(std::uint32_t mark) {
  mark_ = mark;
  renewed_leases_.clear();
}

void CallLog::OnNodeRestart() {
  last_id_ = 0;
  indexes_.clear();
}

}  // namespace cairn::crashtest

#include "api/ops/scan.h"

#include "api/ops/forward_scan.h"
#include "api/ops/reverse_scan.h"
#include "api/ops/sorted_scan.h"

namespace cairn::ops {
namespace {

std::unique_ptr<ScanStrategy> MakeStrategy(const ScanQuery& query, const Timeouts& timeouts) {
  const ScanShape& shape = query.shape;
  // A single key has no order.
  if (shape.count_only || (shape.sort == SortBy::kKey && !shape.descending) ||
      query.to == api::KeyAfter(query.from)) {
    return std::make_unique<ForwardScan>(query, timeouts);
  }
  if (shape.sort == SortBy::kKey) {
    return std::make_unique<ReverseScan>(query, timeouts);
  }
  return std::make_unique<SortedScan>(query, timeouts);
}

}  // namespace

Scan::Scan(ScanQuery query, const Timeouts& timeouts)
    : CompositeOp(timeouts), query_(std::move(query)) {}

Scan::~Scan() = default;

bool Scan::IsAtLastOutput() const {
  return strategy_->ended() || summary_.returned == query_.shape.limit;
}

void Scan::Restart() {
  Reset();
  if (strategy_ && strategy_->Rewind()) {
    Await(strategy_.get());
  } else {
    strategy_.reset();
  }
  revision_call_.reset();
  if (summary_.revision != 0) {
    query_.revision = summary_.revision;
    query_.is_continuation = true;
  }
  summary_ = {.revision = summary_.revision,
              .current_revision = summary_.current_revision,
              .slot = summary_.slot};
}

void Scan::AllowBlankValues() {
  if (strategy_) {
    strategy_->AllowBlankValues();
  }
}

void Scan::Advance() {
  if (!strategy_) {
    if (revision_call_) {
      summary_.current_revision = revision_call_->part().revision;
    } else if (query_.wants_current_revision && query_.revision != 0 &&
               summary_.current_revision == 0) {
      revision_call_ = std::make_unique<Call>(RevisionCall(query_.from, query_.stale), timeouts());
      return Await(revision_call_.get());
    }
    strategy_ = MakeStrategy(query_, timeouts());
    return Await(strategy_.get());
  }
  const ScanSummary& latest = strategy_->summary();
  const Revision current_revision =
      query_.revision == 0 ? latest.revision : summary_.current_revision;
  const Slot slot = summary_.slot == 0 ? latest.slot : summary_.slot;
  summary_ = latest;
  summary_.current_revision = current_revision;
  summary_.slot = slot;
  if (strategy_->entries().empty()) {
    return End({});
  }
  Emit(std::exchange(strategy_->entries(), {}));
}

}  // namespace cairn::ops

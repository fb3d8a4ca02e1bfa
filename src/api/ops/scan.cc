#include "api/ops/scan.h"

#include "api/ops/ascent.h"
#include "api/ops/descent.h"
#include "api/ops/sorter.h"

namespace cairn::ops {
namespace {

std::unique_ptr<Source> SourceFor(const Query& query, const Terms& terms) {
  const Shape& shape = query.shape;
  // A single key has no order.
  if (shape.count_only || (shape.sort == SortBy::kKey && !shape.descending) ||
      query.to == api::KeyAfter(query.from)) {
    return std::make_unique<Ascent>(query, terms);
  }
  if (shape.sort == SortBy::kKey) {
    return std::make_unique<Descent>(query, terms);
  }
  return std::make_unique<Sorter>(query, terms);
}

}  // namespace

Scan::Scan(Query query, const Terms& terms) : Compound(terms), query_(std::move(query)) {}

Scan::~Scan() = default;

bool Scan::IsAtLastOutput() const {
  return source_->ended() || summary_.returned == query_.shape.limit;
}

void Scan::Restart() {
  Reset();
  source_.reset();
  present_.reset();
  if (summary_.revision != 0) {
    query_.revision = summary_.revision;
    query_.goes_on = true;
  }
  summary_ = {.revision = summary_.revision, .present = summary_.present, .slot = summary_.slot};
}

void Scan::Advance() {
  if (!source_) {
    if (present_) {
      summary_.present = present_->part().revision;
    } else if (query_.finds_present && query_.revision != 0 && summary_.present == 0) {
      present_ = std::make_unique<Call>(RevisionCall(query_.from, query_.stale), terms());
      return Await(present_.get());
    }
    source_ = SourceFor(query_, terms());
    return Await(source_.get());
  }
  const Summary& found = source_->summary();
  const Revision present = query_.revision == 0 ? found.revision : summary_.present;
  const Slot slot = summary_.slot == 0 ? found.slot : summary_.slot;
  summary_ = found;
  summary_.present = present;
  summary_.slot = slot;
  if (source_->entries().empty()) {
    return End({});
  }
  Emit(std::exchange(source_->entries(), {}));
}

}  // namespace cairn::ops

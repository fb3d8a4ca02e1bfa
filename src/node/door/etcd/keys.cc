#include "node/door/etcd/keys.h"

#include <algorithm>
#include <utility>

#include "api/ops/scan.h"
#include "base/common/limits.h"

namespace cairn::door::etcd {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;

ops::SortBy SortByOf(RangeRequest::SortTarget target) {
  switch (target) {
    case RangeRequest::VERSION:
      return ops::SortBy::kVersion;
    case RangeRequest::CREATE:
      return ops::SortBy::kCreated;
    case RangeRequest::MOD:
      return ops::SortBy::kRevision;
    case RangeRequest::VALUE:
      return ops::SortBy::kValue;
    default:
      return ops::SortBy::kKey;
  }
}

api::RevisionFilter FilterOf(const RangeRequest& request) {
  if (request.max_mod_revision() < 0 || request.max_create_revision() < 0) {
    return {.least = 2, .most = 1};  // Matches no key.
  }
  return {.least = NotNegative(request.min_mod_revision()),
          .most = NotNegative(request.max_mod_revision()),
          .least_created = NotNegative(request.min_create_revision()),
          .most_created = NotNegative(request.max_create_revision())};
}

Refusal QueryOfRange(const RangeRequest& request, ops::Query* query) {
  api::KeySpan span;
  Refusal refusal = SpanOf(request.key(), request.range_end(), &span);
  *query = {.from = span.from,
            .to = ops::EndOf(span),
            .shape = ShapeOf(request),
            .revision = NotNegative(request.revision()),
            .stale = request.serializable(),
            .finds_present = request.revision() > 0};
  return refusal;
}

void AddToRange(Job* job, ops::Scan* scan, Job::Stage stage, RangeResponse* piece) {
  const ops::Summary& summary = scan->summary();
  if (stage == Job::Stage::kHead) {
    job->Head(std::max(summary.present, summary.revision), piece->mutable_header());
  } else if (stage == Job::Stage::kOutput) {
    Fill(&scan->entries(), piece->mutable_kvs());
  } else {
    piece->set_more(summary.more);
    piece->set_count(static_cast<std::int64_t>(summary.count));
  }
}

/// Responds with one RangeResponse, which may be wrapped in a RangeStreamResponse.
Refusal StreamRange(Job* job, ops::Query query, bool is_wrapped) {
  Places* const places = NeedsPlace(query.shape) ? &job->port().sorts : nullptr;
  auto* const scan = job->Make<ops::Scan>(std::move(query));
  return job->Stream(scan, places, [job, scan, is_wrapped](Job::Stage stage, Outline* outline) {
    if (is_wrapped && stage == Job::Stage::kHead) {
      outline->Open(etcdserverpb::RangeStreamResponse::kRangeResponseFieldNumber);
    }
    AddToRange(job, scan, stage, outline->Piece<RangeResponse>());
  });
}

/// Sends an output of the scan. The last keys are held back in `chunk`, because Kubernetes stops
/// reading when its page is full, and needs the header, `more` and `count` by then.
void SendChunk(Job* job, ops::Scan* scan, etcdserverpb::RangeStreamResponse* chunk) {
  constexpr std::size_t kMostHeldBackBytes = 16 * 1024;  // These bytes are not reserved.
  auto* const kvs = chunk->mutable_range_response()->mutable_kvs();
  Fill(&scan->entries(), kvs);
  if (scan->IsAtLastOutput()) {
    return job->Hold(chunk->ByteSizeLong());
  }
  // At a past revision, the rest of the range may turn out to be empty.
  etcdserverpb::RangeStreamResponse next;
  if (kvs->rbegin()->ByteSizeLong() <= kMostHeldBackBytes) {
    next.mutable_range_response()->mutable_kvs()->AddAllocated(kvs->ReleaseLast());
  }
  if (!kvs->empty()) {
    job->Send(*chunk, chunk->ByteSizeLong());
  }
  chunk->Swap(&next);
}

/// Returns the smallest possible key at or above `bound`, or an empty string if there is none.
std::string LeastKeyFrom(const std::string& bound) {
  return bound.size() <= kMaxKeyBytes ? bound : api::EndOfPrefix(bound.substr(0, kMaxKeyBytes));
}

}  // namespace

Refusal SpanOf(const std::string& key, const std::string& end, api::KeySpan* span) {
  if (key.empty()) {
    return Refuse(GrpcCode::kInvalidArgument, "key is not provided");
  }
  span->from = LeastKeyFrom(key);
  if (end.empty()) {
    return key.size() > kMaxKeyBytes ? TooLarge() : Refusal();
  }
  // A bound may exceed the key size limit: clients page by appending a zero byte to the last key.
  span->to = end == std::string(1, '\0') ? std::string() : LeastKeyFrom(end);
  if (key.size() > kMaxKeyBytes && (span->from.empty() || span->from == span->to)) {
    span->to = span->from = key.substr(0, kMaxKeyBytes);  // Empty, but in the caller's prefix.
  }
  return {};
}

ops::Shape ShapeOf(const RangeRequest& request) {
  if (request.count_only()) {
    return {.count_only = true, .counts = true};
  }
  return {.limit = NotNegative(request.limit()),
          .keys_only = request.keys_only(),
          .counts = true,
          .filter = FilterOf(request),
          .sort = SortByOf(request.sort_target()),
          .descending = request.sort_order() == RangeRequest::DESCEND};
}

bool NeedsPlace(const ops::Shape& shape) {
  constexpr std::uint64_t kFew = 4;  // etcd's lock clients ask for one key.
  return shape.sort == ops::SortBy::kKey
             ? shape.descending
             : shape.sort == ops::SortBy::kValue || shape.limit == 0 || shape.limit > kFew;
}

void Fill(api::Entry entry, etcdserverpb::KeyValue* message) {
  message->set_key(std::move(entry.key));
  message->set_create_revision(static_cast<std::int64_t>(entry.created));
  message->set_mod_revision(static_cast<std::int64_t>(entry.revision));
  message->set_version(static_cast<std::int64_t>(entry.version));
  message->set_value(std::move(entry.value));
  message->set_lease(static_cast<std::int64_t>(entry.lease));
}

void Fill(std::vector<api::Entry>* entries,
          google::protobuf::RepeatedPtrField<etcdserverpb::KeyValue>* messages) {
  for (api::Entry& entry : *entries) {
    Fill(std::move(entry), messages->Add());
  }
}

Refusal Serve(Job* job, const RangeRequest& request, RangeResponse* /*response*/) {
  ops::Query query;
  if (Refusal refusal = QueryOfRange(request, &query); !refusal.ok()) {
    return refusal;
  }
  return StreamRange(job, std::move(query), /*is_wrapped=*/false);
}

Refusal Serve(Job* job, const RangeRequest& request, etcdserverpb::RangeStreamResponse* response) {
  ops::Query query;
  if (Refusal refusal = QueryOfRange(request, &query); !refusal.ok()) {
    return refusal;
  }
  const bool is_sorted = query.shape.sort != ops::SortBy::kKey;
  if (query.shape.descending || (is_sorted && request.sort_order() != RangeRequest::NONE)) {
    return {GrpcCode::kUnimplemented, "RangeStream does not support custom sort orders"};
  }
  if (is_sorted) {
    return StreamRange(job, std::move(query), /*is_wrapped=*/true);
  }
  auto* const scan = job->Make<ops::Scan>(std::move(query));
  const auto send = [job, scan, response] { SendChunk(job, scan, response); };
  return job->Run(send, [job, scan, response] {
    AddToRange(job, scan, Job::Stage::kHead, response->mutable_range_response());
    AddToRange(job, scan, Job::Stage::kTail, response->mutable_range_response());
    return RefusalOf(scan->status());
  });
}

}  // namespace cairn::door::etcd

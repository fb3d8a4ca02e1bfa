#include "node/ports/etcd/ranges.h"

#include <algorithm>
#include <utility>

#include "api/ops/scan.h"
#include "base/common/limits.h"
#include "node/ports/etcd/key_value.h"

namespace cairn::ports::etcd {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;

ops::SortBy ToSortBy(RangeRequest::SortTarget target) {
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

api::RevisionFilter ToRevisionFilter(const RangeRequest& request) {
  if (request.max_mod_revision() < 0 || request.max_create_revision() < 0) {
    return {.min_revision = 2, .max_revision = 1};  // Matches no key.
  }
  return {.min_revision = ClampToZero(request.min_mod_revision()),
          .max_revision = ClampToZero(request.max_mod_revision()),
          .min_created = ClampToZero(request.min_create_revision()),
          .max_created = ClampToZero(request.max_create_revision())};
}

RpcStatus ToRangeQuery(const RangeRequest& request, ops::ScanQuery* query) {
  api::KeySpan span;
  RpcStatus status = ToKeySpan(request.key(), request.range_end(), &span);
  *query = {.from = span.from,
            .to = ops::EndOf(span),
            .shape = ToScanShape(request),
            .revision = ClampToZero(request.revision()),
            .stale = request.serializable(),
            .wants_current_revision = request.revision() > 0};
  return status;
}

void AddRangeStage(Job* job, ops::Scan* scan, Job::Stage stage, RangeResponse* chunk) {
  const ops::ScanSummary& summary = scan->summary();
  if (stage == Job::Stage::kBegin) {
    job->FillHeader(std::max(summary.current_revision, summary.revision), chunk->mutable_header());
  } else if (stage == Job::Stage::kOutput) {
    FillKeyValue(&scan->entries(), chunk->mutable_kvs());
  } else {
    chunk->set_more(summary.more);
    chunk->set_count(static_cast<std::int64_t>(summary.count));
  }
}

/// Responds with one RangeResponse, which may be wrapped in a RangeStreamResponse.
RpcStatus StreamRange(Job* job, ops::ScanQuery query, bool is_wrapped) {
  ConcurrencyLimiter* const limiter =
      NeedsSortPermit(query.shape) ? &job->port().sort_limiter : nullptr;
  query.spare_buffer_bytes = &job->port().spare_sort_bytes;
  auto* const scan = job->MakeOp<ops::Scan>(std::move(query));
  return job->StreamResponse(
      scan, limiter, [job, scan, is_wrapped](Job::Stage stage, ResponseBuilder* builder) {
        if (is_wrapped && stage == Job::Stage::kBegin) {
          builder->BeginMessage(etcdserverpb::RangeStreamResponse::kRangeResponseFieldNumber);
        }
        AddRangeStage(job, scan, stage, builder->CurrentChunk<RangeResponse>());
      });
}

/// Sends an output of the scan. The last keys are held back in `chunk`, because Kubernetes stops
/// reading when its page is full, and needs the header, `more` and `count` by then.
void SendChunk(Job* job, ops::Scan* scan, etcdserverpb::RangeStreamResponse* chunk) {
  constexpr std::size_t kMaxHeldBackBytes = 16 * 1024;  // These bytes are not reserved.
  auto* const kvs = chunk->mutable_range_response()->mutable_kvs();
  FillKeyValue(&scan->entries(), kvs);
  if (scan->IsAtLastOutput()) {
    return job->ReserveForResponse(chunk->ByteSizeLong());
  }
  // At a past revision, the rest of the range may turn out to be empty.
  etcdserverpb::RangeStreamResponse next;
  if (kvs->rbegin()->ByteSizeLong() <= kMaxHeldBackBytes) {
    next.mutable_range_response()->mutable_kvs()->AddAllocated(kvs->ReleaseLast());
  }
  if (!kvs->empty()) {
    job->Send(*chunk, chunk->ByteSizeLong());
  }
  chunk->Swap(&next);
}

/// Returns the smallest possible key at or above `bound`, or an empty string if there is none.
std::string SmallestKeyFrom(const std::string& bound) {
  return bound.size() <= kMaxKeyBytes ? bound : api::EndOfPrefix(bound.substr(0, kMaxKeyBytes));
}

}  // namespace

RpcStatus ToKeySpan(const std::string& key, const std::string& end, api::KeySpan* span) {
  if (key.empty()) {
    return EtcdError(GrpcCode::kInvalidArgument, "key is not provided");
  }
  span->from = SmallestKeyFrom(key);
  if (end.empty()) {
    return key.size() > kMaxKeyBytes ? TooLargeError() : RpcStatus();
  }
  // A bound may exceed the key size limit: clients page by appending a zero byte to the last key.
  span->to = end == std::string(1, '\0') ? std::string() : SmallestKeyFrom(end);
  if (key.size() > kMaxKeyBytes && (span->from.empty() || span->from == span->to)) {
    span->to = span->from = key.substr(0, kMaxKeyBytes);  // Empty, but in the caller's prefix.
  }
  return {};
}

ops::ScanShape ToScanShape(const RangeRequest& request) {
  if (request.count_only()) {
    return {.count_only = true, .wants_count = true};
  }
  return {.limit = ClampToZero(request.limit()),
          .keys_only = request.keys_only(),
          .wants_count = true,
          .filter = ToRevisionFilter(request),
          .sort = ToSortBy(request.sort_target()),
          .descending = request.sort_order() == RangeRequest::DESCEND};
}

bool NeedsSortPermit(const ops::ScanShape& shape) {
  constexpr std::uint64_t kSmallLimit = 4;  // etcd's lock clients ask for one key.
  return shape.sort == ops::SortBy::kKey
             ? shape.descending
             : shape.sort == ops::SortBy::kValue || shape.limit == 0 || shape.limit > kSmallLimit;
}

RpcStatus Serve(Job* job, const RangeRequest& request, RangeResponse* /*response*/) {
  ops::ScanQuery query;
  if (RpcStatus status = ToRangeQuery(request, &query); !status.ok()) {
    return status;
  }
  return StreamRange(job, std::move(query), /*is_wrapped=*/false);
}

RpcStatus Serve(Job* job, const RangeRequest& request,
                etcdserverpb::RangeStreamResponse* response) {
  ops::ScanQuery query;
  if (RpcStatus status = ToRangeQuery(request, &query); !status.ok()) {
    return status;
  }
  const bool is_sorted = query.shape.sort != ops::SortBy::kKey;
  if (query.shape.descending || (is_sorted && request.sort_order() != RangeRequest::NONE)) {
    return {GrpcCode::kUnimplemented, "RangeStream does not support custom sort orders"};
  }
  if (is_sorted) {
    return StreamRange(job, std::move(query), /*is_wrapped=*/true);
  }
  auto* const scan = job->MakeOp<ops::Scan>(std::move(query));
  const auto send = [job, scan, response] { SendChunk(job, scan, response); };
  return job->RunOp(send, [job, scan, response] {
    AddRangeStage(job, scan, Job::Stage::kBegin, response->mutable_range_response());
    AddRangeStage(job, scan, Job::Stage::kEnd, response->mutable_range_response());
    return ToRpcStatus(scan->status());
  });
}

}  // namespace cairn::ports::etcd

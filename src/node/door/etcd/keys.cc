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
    return {.least = 2, .most = 1};  // No key passes.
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

}  // namespace

Refusal SpanOf(const std::string& key, const std::string& end, api::KeySpan* span) {
  if (key.empty()) {
    return Refuse(GrpcCode::kInvalidArgument, "key is not provided");
  }
  if (key.size() > kMaxKeyBytes || end.size() > kMaxKeyBytes) {
    return TooLarge();
  }
  span->from = key;
  if (!end.empty()) {
    span->to = end == std::string(1, '\0') ? std::string() : end;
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
  constexpr std::uint64_t kFew = 4;  // The locks of etcd's clients ask for one.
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
  Places* const places = NeedsPlace(query.shape) ? &job->port().sorts : nullptr;
  auto* const scan = job->Make<ops::Scan>(std::move(query));
  return job->Stream(scan, places, [job, scan](Job::Stage stage, Outline* outline) {
    AddToRange(job, scan, stage, outline->Piece<RangeResponse>());
  });
}

Refusal Serve(Job* job, const RangeRequest& request, etcdserverpb::RangeStreamResponse* response) {
  ops::Query query;
  if (Refusal refusal = QueryOfRange(request, &query); !refusal.ok()) {
    return refusal;
  }
  if (query.shape.sort != ops::SortBy::kKey || query.shape.descending) {
    return {GrpcCode::kUnimplemented, "RangeStream does not support custom sort orders"};
  }
  auto* const scan = job->Make<ops::Scan>(std::move(query));
  const auto send = [job, scan] {
    etcdserverpb::RangeStreamResponse part;
    AddToRange(job, scan, Job::Stage::kOutput, part.mutable_range_response());
    job->Send(part, part.ByteSizeLong());
  };
  return job->Run(send, [job, scan, response] {
    AddToRange(job, scan, Job::Stage::kHead, response->mutable_range_response());
    AddToRange(job, scan, Job::Stage::kTail, response->mutable_range_response());
    return RefusalOf(scan->status());
  });
}

}  // namespace cairn::door::etcd

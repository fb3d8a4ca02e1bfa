#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/ops/delete_range.h"
#include "api/ops/transact.h"
#include "api/transaction.h"
#include "base/common/limits.h"
#include "node/ports/etcd/handlers.h"
#include "node/ports/etcd/key_value.h"
#include "node/ports/etcd/ranges.h"
#include "node/ports/etcd/response_builder.h"

namespace cairn::ports::etcd {
namespace {

using etcdserverpb::ResponseOp;
using etcdserverpb::TxnResponse;

/// State that is shared while a transaction and its nested transactions are translated.
struct TxnTranslation {
  /// Comparisons and operations still allowed. Each of the three top-level lists has its own limit.
  int remaining = 3 * static_cast<int>(kMaxTxnOperations);
  std::vector<ops::ScanShape> shapes = {};  ///< One for each range so far.
  bool are_serializable = true;             ///< Whether all ranges so far are serializable.
};

RpcStatus InvalidArgumentError(const std::string& why) {
  return EtcdError(GrpcCode::kInvalidArgument, why);
}
RpcStatus TooManyOperationsError() {
  return InvalidArgumentError("too many operations in txn request");
}

RpcStatus TranslateCompare(const etcdserverpb::Compare& from, api::Compare* to) {
  using From = etcdserverpb::Compare;
  using Relation = api::Compare::Relation;
  using Field = api::Compare::Field;
  if (RpcStatus status = ToKeySpan(from.key(), from.range_end(), &to->keys); !status.ok()) {
    return status;
  }
  to->relation = from.result() == From::GREATER     ? Relation::kGreater
                 : from.result() == From::LESS      ? Relation::kLess
                 : from.result() == From::NOT_EQUAL ? Relation::kNotEqual
                                                    : Relation::kEqual;
  std::int64_t number = 0;
  switch (from.target()) {
    case From::VALUE:
      to->field = Field::kValue;
      to->value = from.value();
      return {};
    case From::LEASE:
      to->field = Field::kLease;
      to->number = static_cast<std::uint64_t>(from.lease());
      return {};
    case From::CREATE:
      to->field = Field::kCreated;
      number = from.create_revision();
      break;
    case From::MOD:
      to->field = Field::kRevision;
      number = from.mod_revision();
      break;
    default:
      to->field = Field::kVersion;
      number = from.version();
  }
  if (number < 0) {
    // A key's number is always above a negative operand, and never equals it as an unsigned value.
    const bool holds = to->relation == Relation::kGreater || to->relation == Relation::kNotEqual;
    to->relation = holds ? Relation::kNotEqual : Relation::kEqual;
  }
  to->number = static_cast<std::uint64_t>(number);
  return {};
}

RpcStatus ValidatePut(const etcdserverpb::PutRequest& put) {
  api::KeySpan span;
  if (RpcStatus status = ToKeySpan(put.key(), {}, &span); !status.ok()) {
    return status;
  }
  if (put.ignore_value() && !put.value().empty()) {
    return InvalidArgumentError("value is provided");
  }
  if (put.ignore_lease() && put.lease() != 0) {
    return InvalidArgumentError("lease is provided");
  }
  return put.ByteSizeLong() > kEtcdMaxRequestBytes ? TooLargeError() : RpcStatus();
}

api::TxnPut ToTxnPut(const etcdserverpb::PutRequest& put) {
  return {.key = put.key(),
          .value = put.value(),
          .lease = static_cast<std::uint64_t>(put.lease()),
          .previous = put.prev_kv(),
          .keep_value = put.ignore_value(),
          .keep_lease = put.ignore_lease()};
}

RpcStatus TranslateTxn(const etcdserverpb::TxnRequest& from, TxnTranslation* translation,
                       api::Transaction* to);

RpcStatus TranslateOperation(const etcdserverpb::RequestOp& from, TxnTranslation* translation,
                             api::TxnOperation* to) {
  if (from.has_request_put()) {
    *to = ToTxnPut(from.request_put());
    return ValidatePut(from.request_put());
  }
  if (from.has_request_range()) {
    const auto& range = from.request_range();
    auto& get = to->emplace<api::TxnGet>();
    get.revision = ClampToZero(range.revision());
    translation->shapes.push_back(ToScanShape(range));
    translation->are_serializable = translation->are_serializable && range.serializable();
    return ToKeySpan(range.key(), range.range_end(), &get.keys);
  }
  if (from.has_request_delete_range()) {
    const auto& range = from.request_delete_range();
    auto& del = to->emplace<api::TxnDelete>();
    del.previous = range.prev_kv();
    return ToKeySpan(range.key(), range.range_end(), &del.keys);
  }
  return from.has_request_txn()
             ? TranslateTxn(from.request_txn(), translation, &to->emplace<api::Transaction>())
             : InvalidArgumentError("key not found");
}

RpcStatus TranslateTxn(const etcdserverpb::TxnRequest& from, TxnTranslation* translation,
                       api::Transaction* to) {
  constexpr int kMaxListSize = kMaxTxnOperations;
  if (from.compare_size() > kMaxListSize || from.success_size() > kMaxListSize ||
      from.failure_size() > kMaxListSize) {
    return TooManyOperationsError();
  }
  translation->remaining -= from.compare_size() + from.success_size() + from.failure_size();
  if (translation->remaining < 0) {
    return TooManyOperationsError();
  }
  for (const etcdserverpb::Compare& compare : from.compare()) {
    if (RpcStatus status = TranslateCompare(compare, &to->compares.emplace_back()); !status.ok()) {
      return status;
    }
  }
  for (const auto& [operations, branch] :
       {std::pair(&from.success(), &to->then), std::pair(&from.failure(), &to->otherwise)}) {
    for (const etcdserverpb::RequestOp& operation : *operations) {
      if (RpcStatus status = TranslateOperation(operation, translation, &branch->emplace_back());
          !status.ok()) {
        return status;
      }
    }
  }
  return {};
}

/// Returns whether the transaction returns entries only when its comparisons fail, and then only
/// reads single keys. If reading those values fails, such a transaction has changed nothing.
bool IsCompareAndSwap(const api::Transaction& transaction) {
  const auto may_return_entries = [](const api::TxnOperation& operation) {
    return api::ReturnsEntries(operation) || std::holds_alternative<api::Transaction>(operation);
  };
  const auto gets_one_key = [](const api::TxnOperation& operation) {
    const auto* const get = std::get_if<api::TxnGet>(&operation);
    return get != nullptr && !get->keys.to;
  };
  return std::ranges::none_of(transaction.then, may_return_entries) &&
         std::ranges::all_of(transaction.otherwise, gets_one_key);
}

/// Begins the response to an operation, nested in the response to its transaction.
void BeginTxnResult(const ops::OutputInfo& chunk, int field_number, ResponseBuilder* builder) {
  while (builder->depth() > 2 * chunk.depth) {  // Each result is nested in a ResponseOp.
    builder->EndMessage();
  }
  builder->BeginMessage(TxnResponse::kResponsesFieldNumber);
  builder->BeginMessage(field_number);
}

/// Returns the message that receives the output of a range, put or delete.
template <typename Response>
Response* TxnResultMessage(const ops::OutputInfo& chunk, int field_number,
                           ResponseBuilder* builder) {
  if (builder->type() != Response::descriptor()) {
    BeginTxnResult(chunk, field_number, builder);
    builder->CurrentChunk<Response>()->mutable_header()->set_revision(
        static_cast<std::int64_t>(chunk.revision));
  }
  return builder->CurrentChunk<Response>();
}

/// Adds an output of ops::Transact to a TxnResponse, moving from `entries`.
void AddTxnResult(const ops::OutputInfo& chunk, std::vector<api::Entry>* entries,
                  ResponseBuilder* builder) {
  if (std::holds_alternative<api::Transaction>(*chunk.operation)) {
    BeginTxnResult(chunk, ResponseOp::kResponseTxnFieldNumber, builder);
    auto* const nested = builder->CurrentChunk<TxnResponse>();
    nested->mutable_header();  // Present but empty, as in etcd.
    nested->set_succeeded(chunk.count != 0);
    return;
  }
  const auto count = static_cast<std::int64_t>(chunk.last ? chunk.count : 0);
  if (std::holds_alternative<api::TxnGet>(*chunk.operation)) {
    auto* const range = TxnResultMessage<etcdserverpb::RangeResponse>(
        chunk, ResponseOp::kResponseRangeFieldNumber, builder);
    FillKeyValue(entries, range->mutable_kvs());
    range->set_more(chunk.last && chunk.more);
    range->set_count(count);
  } else if (std::holds_alternative<api::TxnDelete>(*chunk.operation)) {
    auto* const deleted = TxnResultMessage<etcdserverpb::DeleteRangeResponse>(
        chunk, ResponseOp::kResponseDeleteRangeFieldNumber, builder);
    FillKeyValue(entries, deleted->mutable_prev_kvs());
    deleted->set_deleted(count);
  } else {
    auto* const put = TxnResultMessage<etcdserverpb::PutResponse>(
        chunk, ResponseOp::kResponsePutFieldNumber, builder);
    if (!entries->empty()) {
      FillKeyValue(std::move(entries->front()), put->mutable_prev_kv());
    }
  }
  if (chunk.last) {
    builder->EndMessage();
    builder->EndMessage();
  }
}

}  // namespace

RpcStatus Serve(Job* job, const etcdserverpb::TxnRequest& request,
                etcdserverpb::TxnResponse* /*response*/) {
  api::Transaction transaction;
  TxnTranslation translation;
  if (RpcStatus status = TranslateTxn(request, &translation, &transaction); !status.ok()) {
    return status;
  }
  if (api::CountOperations(transaction) > kMaxTxnOperations) {
    return TooManyOperationsError();
  }
  if (request.ByteSizeLong() > kEtcdMaxRequestBytes) {
    return TooLargeError();
  }
  if (api::HasDuplicateWrite(transaction.then, true) ||
      api::HasDuplicateWrite(transaction.otherwise, true)) {
    return InvalidArgumentError("duplicate key given in txn request");
  }
  const bool is_read = api::IsReadOnly(transaction);
  const bool is_stale = translation.are_serializable && !translation.shapes.empty();
  ConcurrencyLimiter* limiter =
      api::AnyOperation(transaction, api::ReturnsEntries) ? &job->port().result_limiter : nullptr;
  if (std::ranges::any_of(translation.shapes, NeedsSortPermit)) {
    limiter = &job->port().sort_limiter;
  }
  // Every Kubernetes update reads its key if the comparison fails. That is rare, so the update need
  // not wait for a permit.
  const bool defers_values = limiter == &job->port().result_limiter && !is_read &&
                             !limiter->CanAcquire(job->caller().get(), job->context().connection) &&
                             IsCompareAndSwap(transaction);
  auto* const op = job->MakeOp<ops::Transact>(job->session(), std::move(transaction),
                                              std::move(translation.shapes));
  if (defers_values) {
    op->DeferValues();
    limiter = nullptr;
  }
  std::shared_ptr<void> permit;
  if (is_read) {
    op->RunAsRead(is_stale);
    permit = job->port().AcquireLargeResult();
  }
  if (permit != nullptr) {
    op->AllowLargeResult();
  }
  return job->StreamResponse(
      op, limiter, [job, op, permit](Job::Stage stage, ResponseBuilder* builder) {
        if (stage == Job::Stage::kBegin) {
          auto* const head = builder->CurrentChunk<etcdserverpb::TxnResponse>();
          job->FillHeader(op->answer().revision, head->mutable_header());
          head->set_succeeded(op->succeeded());
        } else if (stage == Job::Stage::kOutput) {
          AddTxnResult(op->output_info(), &op->entries(), builder);
        }
      });
}

RpcStatus Serve(Job* job, etcdserverpb::PutRequest& request, etcdserverpb::PutResponse* response) {
  if (RpcStatus status = ValidatePut(request); !status.ok()) {
    return status;
  }
  if (request.lease() == 0 && !request.prev_kv() && !request.ignore_value() &&
      !request.ignore_lease()) {
    return job->Write(Op::kPut, std::move(*request.mutable_key()),
                      std::move(*request.mutable_value()), response->mutable_header());
  }
  api::Transaction transaction;
  transaction.then.emplace_back(ToTxnPut(request));
  auto* const op = job->MakeOp<ops::Transact>(job->session(), std::move(transaction));
  return job->StreamResponse(
      op, request.prev_kv() ? &job->port().result_limiter : nullptr,
      [job, op](Job::Stage stage, ResponseBuilder* builder) {
        auto* const chunk = builder->CurrentChunk<etcdserverpb::PutResponse>();
        if (stage == Job::Stage::kBegin) {
          job->FillHeader(op->answer().revision, chunk->mutable_header());
        } else if (stage == Job::Stage::kOutput && !op->entries().empty()) {
          FillKeyValue(std::move(op->entries().front()), chunk->mutable_prev_kv());
        }
      });
}

RpcStatus Serve(Job* job, const etcdserverpb::DeleteRangeRequest& request,
                etcdserverpb::DeleteRangeResponse* /*response*/) {
  api::TxnDelete deletion{.previous = request.prev_kv()};
  if (RpcStatus status = ToKeySpan(request.key(), request.range_end(), &deletion.keys);
      !status.ok()) {
    return status;
  }
  auto* const op = job->MakeOp<ops::DeleteRange>(job->session(), std::move(deletion));
  return job->StreamResponse(op, request.prev_kv() ? &job->port().result_limiter : nullptr,
                             [job, op](Job::Stage stage, ResponseBuilder* builder) {
                               auto* const chunk =
                                   builder->CurrentChunk<etcdserverpb::DeleteRangeResponse>();
                               if (stage == Job::Stage::kBegin) {
                                 job->FillHeader(op->answer().revision, chunk->mutable_header());
                                 chunk->set_deleted(static_cast<std::int64_t>(op->deleted()));
                               } else if (stage == Job::Stage::kOutput) {
                                 FillKeyValue(&op->entries(), chunk->mutable_prev_kvs());
                               }
                             });
}

}  // namespace cairn::ports::etcd

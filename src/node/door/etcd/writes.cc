#include "node/door/etcd/writes.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/ops/delete_range.h"
#include "api/ops/transact.h"
#include "api/transaction.h"
#include "base/common/limits.h"
#include "node/door/etcd/keys.h"
#include "node/door/etcd/outline.h"

namespace cairn::door::etcd {
namespace {

using etcdserverpb::ResponseOp;
using etcdserverpb::TxnResponse;

/// State that is shared while a transaction and its nested transactions are translated.
struct Translation {
  /// Comparisons and operations still allowed. Each of the three top-level lists has its own limit.
  int left = 3 * static_cast<int>(kMaxTxnOperations);
  std::vector<ops::Shape> shapes = {};  ///< One for each range so far.
  bool are_serializable = true;         ///< Whether all ranges so far are serializable.
};

Refusal Invalid(const std::string& why) { return Refuse(GrpcCode::kInvalidArgument, why); }
Refusal TooMany() { return Invalid("too many operations in txn request"); }

Refusal TranslateCompare(const etcdserverpb::Compare& from, api::Compare* to) {
  using From = etcdserverpb::Compare;
  using Relation = api::Compare::Relation;
  using Field = api::Compare::Field;
  if (Refusal refusal = SpanOf(from.key(), from.range_end(), &to->keys); !refusal.ok()) {
    return refusal;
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

Refusal CheckPut(const etcdserverpb::PutRequest& put) {
  api::KeySpan span;
  if (Refusal refusal = SpanOf(put.key(), {}, &span); !refusal.ok()) {
    return refusal;
  }
  if (put.ignore_value() && !put.value().empty()) {
    return Invalid("value is provided");
  }
  if (put.ignore_lease() && put.lease() != 0) {
    return Invalid("lease is provided");
  }
  return put.ByteSizeLong() > kEtcdRequestBytes ? TooLarge() : Refusal();
}

api::TxnPut PutOf(const etcdserverpb::PutRequest& put) {
  return {.key = put.key(),
          .value = put.value(),
          .lease = static_cast<std::uint64_t>(put.lease()),
          .previous = put.prev_kv(),
          .keep_value = put.ignore_value(),
          .keep_lease = put.ignore_lease()};
}

Refusal TranslateLists(const etcdserverpb::TxnRequest& from, Translation* all,
                       api::Transaction* to);

Refusal TranslateOperation(const etcdserverpb::RequestOp& from, Translation* all,
                           api::TxnOperation* to) {
  if (from.has_request_put()) {
    *to = PutOf(from.request_put());
    return CheckPut(from.request_put());
  }
  if (from.has_request_range()) {
    const auto& range = from.request_range();
    auto& get = to->emplace<api::TxnGet>();
    get.revision = NotNegative(range.revision());
    all->shapes.push_back(ShapeOf(range));
    all->are_serializable = all->are_serializable && range.serializable();
    return SpanOf(range.key(), range.range_end(), &get.keys);
  }
  if (from.has_request_delete_range()) {
    const auto& range = from.request_delete_range();
    auto& del = to->emplace<api::TxnDelete>();
    del.previous = range.prev_kv();
    return SpanOf(range.key(), range.range_end(), &del.keys);
  }
  return from.has_request_txn()
             ? TranslateLists(from.request_txn(), all, &to->emplace<api::Transaction>())
             : Invalid("key not found");
}

Refusal TranslateLists(const etcdserverpb::TxnRequest& from, Translation* all,
                       api::Transaction* to) {
  constexpr int kMost = kMaxTxnOperations;
  if (from.compare_size() > kMost || from.success_size() > kMost || from.failure_size() > kMost) {
    return TooMany();
  }
  all->left -= from.compare_size() + from.success_size() + from.failure_size();
  if (all->left < 0) {
    return TooMany();
  }
  for (const etcdserverpb::Compare& compare : from.compare()) {
    if (Refusal refusal = TranslateCompare(compare, &to->compares.emplace_back()); !refusal.ok()) {
      return refusal;
    }
  }
  for (const auto& [operations, branch] :
       {std::pair(&from.success(), &to->then), std::pair(&from.failure(), &to->otherwise)}) {
    for (const etcdserverpb::RequestOp& operation : *operations) {
      if (Refusal refusal = TranslateOperation(operation, all, &branch->emplace_back());
          !refusal.ok()) {
        return refusal;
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
void OpenResult(const ops::Piece& piece, int field_number, Outline* outline) {
  while (outline->depth() > 2 * piece.depth) {  // Each result is nested in a ResponseOp.
    outline->Close();
  }
  outline->Open(TxnResponse::kResponsesFieldNumber);
  outline->Open(field_number);
}

/// Returns the message that receives the output of a range, put or delete.
template <typename Response>
Response* ResultOf(const ops::Piece& piece, int field_number, Outline* outline) {
  if (outline->type() != Response::descriptor()) {
    OpenResult(piece, field_number, outline);
    outline->Piece<Response>()->mutable_header()->set_revision(
        static_cast<std::int64_t>(piece.revision));
  }
  return outline->Piece<Response>();
}

/// Adds an output of ops::Transact to a TxnResponse, moving from `entries`.
void AddResult(const ops::Piece& piece, std::vector<api::Entry>* entries, Outline* outline) {
  if (std::holds_alternative<api::Transaction>(*piece.operation)) {
    OpenResult(piece, ResponseOp::kResponseTxnFieldNumber, outline);
    auto* const within = outline->Piece<TxnResponse>();
    within->mutable_header();  // Present but empty, as in etcd.
    within->set_succeeded(piece.count != 0);
    return;
  }
  const auto count = static_cast<std::int64_t>(piece.last ? piece.count : 0);
  if (std::holds_alternative<api::TxnGet>(*piece.operation)) {
    auto* const range = ResultOf<etcdserverpb::RangeResponse>(
        piece, ResponseOp::kResponseRangeFieldNumber, outline);
    Fill(entries, range->mutable_kvs());
    range->set_more(piece.last && piece.more);
    range->set_count(count);
  } else if (std::holds_alternative<api::TxnDelete>(*piece.operation)) {
    auto* const deleted = ResultOf<etcdserverpb::DeleteRangeResponse>(
        piece, ResponseOp::kResponseDeleteRangeFieldNumber, outline);
    Fill(entries, deleted->mutable_prev_kvs());
    deleted->set_deleted(count);
  } else {
    auto* const put =
        ResultOf<etcdserverpb::PutResponse>(piece, ResponseOp::kResponsePutFieldNumber, outline);
    if (!entries->empty()) {
      Fill(std::move(entries->front()), put->mutable_prev_kv());
    }
  }
  if (piece.last) {
    outline->Close();
    outline->Close();
  }
}

}  // namespace

Refusal Serve(Job* job, const etcdserverpb::TxnRequest& request,
              etcdserverpb::TxnResponse* /*response*/) {
  api::Transaction transaction;
  Translation all;
  if (Refusal refusal = TranslateLists(request, &all, &transaction); !refusal.ok()) {
    return refusal;
  }
  if (api::CountOf(transaction) > kMaxTxnOperations) {
    return TooMany();
  }
  if (request.ByteSizeLong() > kEtcdRequestBytes) {
    return TooLarge();
  }
  if (api::WritesTwice(transaction.then, true) || api::WritesTwice(transaction.otherwise, true)) {
    return Invalid("duplicate key given in txn request");
  }
  const bool is_read = api::IsReadOnly(transaction);
  const bool is_stale = all.are_serializable && !all.shapes.empty();
  Places* places =
      api::AnyOperation(transaction, api::ReturnsEntries) ? &job->port().results : nullptr;
  if (std::ranges::any_of(all.shapes, NeedsPlace)) {
    places = &job->port().sorts;
  }
  // Every Kubernetes update reads its key if the comparison fails. That is rare, so the update need
  // not wait for a permit.
  const bool defers_values = places == &job->port().results && !is_read &&
                             !places->HasRoom(job->caller().get(), job->context().connection) &&
                             IsCompareAndSwap(transaction);
  auto* const op =
      job->Make<ops::Transact>(job->session(), std::move(transaction), std::move(all.shapes));
  if (defers_values) {
    op->DeferValues();
    places = nullptr;
  }
  if (is_read) {
    op->RunAsRead(is_stale);
  }
  return job->Stream(op, places, [job, op](Job::Stage stage, Outline* outline) {
    if (stage == Job::Stage::kHead) {
      auto* const head = outline->Piece<etcdserverpb::TxnResponse>();
      job->Head(op->answer().revision, head->mutable_header());
      head->set_succeeded(op->succeeded());
    } else if (stage == Job::Stage::kOutput) {
      AddResult(op->piece(), &op->entries(), outline);
    }
  });
}

Refusal Serve(Job* job, etcdserverpb::PutRequest& request, etcdserverpb::PutResponse* response) {
  if (Refusal refusal = CheckPut(request); !refusal.ok()) {
    return refusal;
  }
  if (request.lease() == 0 && !request.prev_kv() && !request.ignore_value() &&
      !request.ignore_lease()) {
    return job->Write(Op::kPut, std::move(*request.mutable_key()),
                      std::move(*request.mutable_value()), response->mutable_header());
  }
  api::Transaction transaction;
  transaction.then.emplace_back(PutOf(request));
  auto* const op = job->Make<ops::Transact>(job->session(), std::move(transaction));
  return job->Stream(op, request.prev_kv() ? &job->port().results : nullptr,
                     [job, op](Job::Stage stage, Outline* outline) {
                       auto* const piece = outline->Piece<etcdserverpb::PutResponse>();
                       if (stage == Job::Stage::kHead) {
                         job->Head(op->answer().revision, piece->mutable_header());
                       } else if (stage == Job::Stage::kOutput && !op->entries().empty()) {
                         Fill(std::move(op->entries().front()), piece->mutable_prev_kv());
                       }
                     });
}

Refusal Serve(Job* job, const etcdserverpb::DeleteRangeRequest& request,
              etcdserverpb::DeleteRangeResponse* /*response*/) {
  api::TxnDelete what{.previous = request.prev_kv()};
  if (Refusal refusal = SpanOf(request.key(), request.range_end(), &what.keys); !refusal.ok()) {
    return refusal;
  }
  auto* const op = job->Make<ops::DeleteRange>(job->session(), std::move(what));
  return job->Stream(op, request.prev_kv() ? &job->port().results : nullptr,
                     [job, op](Job::Stage stage, Outline* outline) {
                       auto* const piece = outline->Piece<etcdserverpb::DeleteRangeResponse>();
                       if (stage == Job::Stage::kHead) {
                         job->Head(op->answer().revision, piece->mutable_header());
                         piece->set_deleted(static_cast<std::int64_t>(op->deleted()));
                       } else if (stage == Job::Stage::kOutput) {
                         Fill(&op->entries(), piece->mutable_prev_kvs());
                       }
                     });
}

}  // namespace cairn::door::etcd

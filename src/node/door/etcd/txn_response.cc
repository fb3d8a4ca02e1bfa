#include "node/door/etcd/txn_response.h"

#include <utility>
#include <variant>

#include "node/door/etcd/keys.h"

namespace cairn::door::etcd {
namespace {

using etcdserverpb::ResponseOp;
using etcdserverpb::TxnResponse;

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

}  // namespace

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

}  // namespace cairn::door::etcd

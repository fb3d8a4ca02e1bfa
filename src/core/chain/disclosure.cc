#include "core/chain/disclosure.h"

#include <algorithm>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "core/chain/record.h"

namespace cairn::chain {
namespace {

bool ComparesValue(const api::Transaction& transaction) {
  return std::ranges::count(transaction.compares, api::Compare::Field::kValue,
                            &api::Compare::field) > 0;
}

bool HasOtherValues(const api::Transaction& transaction, std::string_view key) {
  int own_puts = 0;
  return ComparesValue(transaction) ||
         api::AnyOperation(transaction, [&](const api::TxnOperation& operation) {
           const auto* const put = std::get_if<api::TxnPut>(&operation);
           const auto* const inner = std::get_if<api::Transaction>(&operation);
           return put != nullptr ? put->key != key || ++own_puts > 1
                                 : inner != nullptr && ComparesValue(*inner);
         });
}

}  // namespace

bool HideOtherValues(std::string_view key, Proof* receipt) {
  std::optional<RequestProof>& request_proof = receipt->request;
  const Result<Request> request =
      DecodeRecord(request_proof && request_proof->shown ? request_proof->record : "");
  if (!request.ok() || !api::IsTransaction(request->op)) {
    return false;
  }
  const auto transaction = api::DecodeTransaction(request->value, api::OmitValue);
  if (!transaction.ok() || !HasOtherValues(transaction.value(), key)) {
    return false;
  }
  Writer record;
  AppendRecord(record, request.value(), ViewOf(DigestOf(request.value()).bytes));
  request_proof->record = record.Take();
  request_proof->shown = false;
  return true;
}

}  // namespace cairn::chain

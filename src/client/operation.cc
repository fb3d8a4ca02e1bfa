#include "client/operation.h"

#include <utility>

#include "api/operation.h"
#include "api/ops/query.h"
#include "api/transaction_format.h"
#include "base/text/text.h"

namespace cairn::client {
namespace {

/// Returns a key that the transaction compares or gets; null if there is none.
const std::string* AnyKeyReadBy(const api::Transaction& transaction) {
  if (!transaction.compares.empty()) {
    return &transaction.compares.front().keys.from;
  }
  const std::string* key = nullptr;
  const bool found = api::AnyOperation(transaction, [&key](const api::TxnOperation& operation) {
    if (const auto* const get = std::get_if<api::TxnGet>(&operation)) {
      key = &get->keys.from;
    } else if (const auto* const nested = std::get_if<api::Transaction>(&operation)) {
      key = nested->compares.empty() ? nullptr : &nested->compares.front().keys.from;
    }
    return key != nullptr;
  });
  return found ? key : nullptr;
}

}  // namespace

std::string NameOf(const Operation& operation) {
  return operation.write ? api::NameOf(*operation.write) : "get";
}

Request RequestOf(const Operation& operation) {
  Request request;
  request.op = *operation.write;
  request.key = operation.key;
  request.value = operation.value;
  return request;
}

std::optional<api::RangeCall> ReadOnlyCallOf(const Operation& operation) {
  if (operation.write != Op::kTxn) {
    return std::nullopt;
  }
  const Result<api::Transaction> transaction = api::DecodeTransaction(operation.value);
  const std::string* const key = transaction.ok() && api::IsReadOnly(transaction.value())
                                     ? AnyKeyReadBy(transaction.value())
                                     : nullptr;
  if (key == nullptr) {
    return std::nullopt;
  }
  // An older node ignores the transaction and reads the range, so that is empty and within the caller's rights.
  api::RangeCall call = ops::RevisionCall(*key);
  call.count_only = false;
  call.transaction = operation.value;
  return call;
}

Status Check(const Operation& operation) {
  return operation.write ? api::CheckOperation(*operation.write, operation.key, operation.value)
                         : api::CheckKey(operation.key);
}

bool IsDecided(Code code) {
  return code == Code::kOk || code == Code::kNotFound || code == Code::kConditionFailed ||
         code == Code::kNoLease || code == Code::kCompacted || code == Code::kFutureRevision;
}

OperationResult Failed(Code code, std::string message) {
  OperationResult result;
  result.code = code;
  result.message = std::move(message);
  return result;
}

OperationResult ResultOf(const Status& status) { return ResultOf(api::AnswerOf(status)); }

OperationResult ResultOf(const api::Answer& answer) {
  return {answer.code, answer.message,  answer.slot, answer.value,   answer.leader,
          0,           answer.revision, {},          answer.refusal, answer.reason};
}

std::optional<OperationResult> Unsent(const Status& status) {
  if (status.ok()) {
    return std::nullopt;
  }
  return Failed(status.code(), status.message() + "; nothing was sent");
}

void Explain(const Operation& operation, OperationResult* result) {
  if (result->code == Code::kNotFound && !operation.key.empty()) {
    result->message = operation.write
                          ? "there was no key " + text::Quote(operation.key) + " to delete"
                          : "there is no key " + text::Quote(operation.key);
  } else if (result->ok()) {
    result->message.clear();
  }
}

}  // namespace cairn::client

#include "client/operation.h"

#include <utility>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/text/text.h"

namespace cairn::client {

std::string NameOf(const Operation& operation) {
  return operation.write ? api::NameOf(*operation.write) : "get";
}

Request ToRequest(const Operation& operation) {
  Request request;
  request.op = *operation.write;
  request.key = operation.key;
  request.value = operation.value;
  return request;
}

std::optional<api::RangeCall> AsReadOnlyCall(const Operation& operation) {
  if (operation.write != Op::kTxn) {
    return std::nullopt;
  }
  const Result<api::Transaction> transaction = api::DecodeTransaction(operation.value);
  if (!transaction.ok() || !api::IsReadOnly(transaction.value()) ||
      operation.value == api::EncodeTransaction({})) {
    return std::nullopt;
  }
  return api::RangeCall{.transaction = operation.value};
}

Status ValidateOperation(const Operation& operation) {
  return operation.write ? api::CheckOperation(*operation.write, operation.key, operation.value)
                         : api::CheckKey(operation.key);
}

bool IsDecided(Code code) {
  return code == Code::kOk || code == Code::kNotFound || code == Code::kConditionFailed ||
         code == Code::kNoLease || code == Code::kCompacted || code == Code::kFutureRevision;
}

OperationResult ErrorResult(Code code, std::string message) {
  OperationResult result;
  result.code = code;
  result.message = std::move(message);
  return result;
}

OperationResult ToOperationResult(const Status& status) {
  return ToOperationResult(api::AnswerFromStatus(status));
}

OperationResult ToOperationResult(const api::Answer& answer) {
  return {answer.code, answer.message,  answer.slot, answer.value,   answer.leader,
          0,           answer.revision, {},          answer.refusal, answer.reason};
}

std::optional<OperationResult> NotSentError(const Status& status) {
  if (status.ok()) {
    return std::nullopt;
  }
  return ErrorResult(status.code(), status.message() + "; nothing was sent");
}

void SetResultMessage(const Operation& operation, OperationResult* result) {
  if (result->code == Code::kNotFound && !operation.key.empty()) {
    result->message = operation.write
                          ? "there was no key " + text::Quote(operation.key) + " to delete"
                          : "there is no key " + text::Quote(operation.key);
  } else if (result->ok()) {
    result->message.clear();
  }
}

}  // namespace cairn::client

#include "node/faults/write_countdown.h"

#include <fmt/format.h>
#include <unistd.h>

#include <string>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/text/text.h"

namespace cairn::node {
namespace {

/// Returns the operation and the first key that it may change, or "" if the request is not a client write.
std::string DescribeClientWrite(const Request& request) {
  const api::OperationRow* row = api::FindOperation(request.op);
  if (row == nullptr || !row->of_clients || request.client == 0) {
    return "";
  }
  if (!api::IsTransaction(request.op)) {
    return api::NameOf(request.op) + (row->has_key ? " " + text::Quote(request.key) : "");
  }
  std::string first;
  const auto describe = [&first](const api::TxnOperation& operation) {
    if (const auto* put = std::get_if<api::TxnPut>(&operation)) {
      first = "put " + text::Quote(put->key);
    } else if (const auto* del = std::get_if<api::TxnDelete>(&operation)) {
      first = "del " + text::Quote(del->keys.from);
    }
    return !first.empty();
  };
  const Result<api::Transaction> transaction = api::DecodeTransaction(request.value);
  if (!transaction.ok() || !api::AnyOperation(transaction.value(), describe)) {
    return "";
  }
  // A put with a lease, for example, is stored as a transaction of one operation.
  return transaction->compares.empty() && transaction->then.size() == 1 ? first
                                                                        : "txn with " + first;
}

}  // namespace

void WriteCountdown::Count(std::span<const BlockPtr> blocks) {
  for (const BlockPtr& block : blocks) {
    for (const Request& request : block->requests) {
      if (expired()) {
        return;
      }
      const std::string write = DescribeClientWrite(request);
      if (!write.empty() && seen_.emplace(request.client, request.sequence).second) {
        // The log is unsuitable: it may drop a line, or still queue it at the crash.
        const std::string line = fmt::format("{}{}: {}\n", kLinePrefix, seen_.size(), write);
        [[maybe_unused]] const ssize_t written = ::write(STDOUT_FILENO, line.data(), line.size());
      }
    }
  }
}

}  // namespace cairn::node

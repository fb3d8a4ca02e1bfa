#include "api/operation.h"

#include <algorithm>
#include <array>

#include "api/compaction.h"
#include "api/lease.h"
#include "api/transaction_format.h"
#include "api/user_format.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"

namespace cairn::api {
namespace {

constexpr std::array<OperationInfo, 18> kOperations = {{
    {Op::kPut, "put", true, true, true, 0, std::nullopt},
    {Op::kDel, "del", true, true, false, 0, std::nullopt},
    {Op::kTxn, "txn", true, false, true, 0, std::nullopt},
    {Op::kLease, "lease", true, false, true, 0, std::nullopt},
    {Op::kRevoke, "revoke", true, false, true, 0, std::nullopt},
    {Op::kCompact, "compact", true, false, true, 0, std::nullopt},
    {Op::kAuth, "auth", true, false, true, 0, std::nullopt},
    {Op::kGenesis, "genesis", false, false, true, 0, 0},
    {Op::kForm, "form", false, false, true, 1, 1},
    {Op::kReadmit, "readmit", false, false, true, 2, std::nullopt},
    {Op::kRecover, "recover", false, false, true, 2, std::nullopt},
    {Op::kIdentify, "identify", false, false, true, 2, std::nullopt},
    {Op::kVersion, "version", false, false, true, 1, std::nullopt},
    {Op::kMembers, "members", false, false, true, 1, std::nullopt},
    {Op::kRetain, "retain", false, false, true, 2, std::nullopt},
    {Op::kCheckpoint, "checkpoint", false, false, true, 2, std::nullopt},
    {Op::kPrune, "prune", false, false, true, 3, std::nullopt},
    {Op::kSkip, "skip", false, false, true, 2, std::nullopt},
}};

Status TooLong(std::string_view what, std::size_t size, std::size_t limit, const char* limit_text) {
  return Status::Usage("the " + std::string(what) + " has " + std::to_string(size) +
                       " bytes, the limit is " + std::to_string(limit) + " (" + limit_text + ")");
}

}  // namespace

const OperationInfo* FindOperation(Op op) {
  const auto* info = std::ranges::find(kOperations, op, &OperationInfo::op);
  return info == kOperations.end() ? nullptr : info;
}

bool IsTransaction(Op op) { return op == Op::kTxn; }

bool IsDelete(Op op) { return op == Op::kDel; }

std::string NameOf(Op op) {
  if (op == Op::kHidden) {
    return "hidden";
  }
  const OperationInfo* info = FindOperation(op);
  return info != nullptr ? std::string(info->name) : "op " + std::to_string(static_cast<int>(op));
}

std::size_t ApplyCost(const Request& request) {
  if (!IsTransaction(request.op)) {
    return 0;
  }
  const Result<Transaction> transaction = DecodeTransaction(request.value, OmitValue);
  return transaction.ok() ? ApplyCost(transaction.value()) : 0;
}

Status CheckKey(std::string_view key) {
  if (key.empty()) {
    return Status::Usage("the key is empty; a key has 1 to " + std::to_string(kMaxKeyBytes) +
                         " bytes");
  }
  return key.size() <= kMaxKeyBytes ? Status::Ok()
                                    : TooLong("key", key.size(), kMaxKeyBytes, "4 KiB");
}

Status CheckBody(Op op, std::string_view value) {
  if (IsTransaction(op)) {
    return DecodeTransaction(value, OmitValue).status();
  }
  if (op == Op::kAuth) {
    return DecodeUserEdits(value).status();
  }
  if (op == Op::kLease && !DecodeGrant(value)) {
    return Status::Usage("a lease lives for 1 second to 365 days, and has an id above 0");
  }
  if (op == Op::kCompact && !DecodeCompaction(value)) {
    return Status::Usage("a compaction needs a revision");
  }
  return op != Op::kRevoke || DecodeRevoke(value) ? Status::Ok()
                                                  : Status::Usage("a revoke needs a lease");
}

Status CheckOperation(Op op, std::string_view key, std::string_view value) {
  const OperationInfo* info = FindOperation(op);
  if (info == nullptr || !info->is_client_op) {
    return Status::Denied("\"" + NameOf(op) + "\" is not a client operation");
  }
  CAIRN_RETURN_IF_ERROR(info->has_key ? CheckKey(key) : Status::Ok());
  if (!info->has_key && !key.empty()) {
    return Status::Usage("a " + NameOf(op) + " has no key of its own");
  }
  if (value.size() > kMaxValueBytes) {
    return TooLong(IsTransaction(op) ? "request with its keys, values and options" : "value",
                   value.size(), kMaxValueBytes, "1,552 KiB");
  }
  if (!info->has_value && !value.empty()) {
    return Status::Usage("a " + NameOf(op) + " has no value");
  }
  return info->has_key ? Status::Ok() : CheckBody(op, value);
}

Status CheckRequest(const Request& request) {
  CAIRN_RETURN_IF_ERROR(CheckOperation(request.op, request.key, request.value));
  return request.client != 0 && request.sequence != 0
             ? Status::Ok()
             : Status::Usage("a write needs a client id and a sequence number, both above 0");
}

}  // namespace cairn::api

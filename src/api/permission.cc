#include "api/permission.h"

#include <algorithm>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/common/printable.h"
#include "base/common/return_if_error.h"

namespace cairn::api {
namespace {

std::string QuoteKey(std::string_view key) {
  constexpr std::size_t kMaxShownBytes = 64;  // A longer key would bury the reason in the message.
  return "\"" + Printable(key, kMaxShownBytes) + (key.size() > kMaxShownBytes ? "…\"" : "\"");
}

bool MayOnlyAppend(const Caller& caller, const std::string& key) {
  return caller.rights->appendable.Find(key) != nullptr &&
         caller.rights->writable.Find(key) == nullptr;
}

Status Deny(const Caller& caller, const std::string& action) {
  return Status::Denied(action + " is not allowed: " +
                        (caller.users_revision == 0
                             ? caller.rights->description
                             : "the roles of the user " + QuoteKey(caller.name) +
                                   " lack this right; an admin can run `cairn user grant`"));
}

Status CheckKeys(const Caller& caller, const std::string& action, const std::string& from,
                 const std::string& to) {
  return MayRead(caller, from, to) ? Status::Ok()
                                   : Deny(caller, action + " " + QuoteKey(from) +
                                                      (to == KeyAfter(from) ? "" : " and on"));
}

Status CheckSpan(const Caller& caller, const KeySpan& span) {
  return CheckKeys(caller, "a transaction with", span.from, span.to.value_or(KeyAfter(span.from)));
}

/// Checks read access for all comparisons and both branches: a branch not taken leaks data, too.
/// A put or delete needs it if it returns the previous entries, or with `includes_writes`.
Status CheckReads(const Caller& caller, const Transaction& transaction, bool includes_writes) {
  for (const Compare& compare : transaction.compares) {
    CAIRN_RETURN_IF_ERROR(CheckSpan(caller, compare.keys));
  }
  for (const std::vector<TxnOperation>* branch : {&transaction.then, &transaction.otherwise}) {
    for (const TxnOperation& operation : *branch) {
      Status status = std::visit(
          [&](const auto& item) {
            if constexpr (std::is_same_v<decltype(item), const Transaction&>) {
              return CheckReads(caller, item, includes_writes);
            } else if constexpr (std::is_same_v<decltype(item), const TxnGet&>) {
              return CheckSpan(caller, item.keys);
            } else if constexpr (requires { item.keys; }) {
              return item.previous || includes_writes ? CheckSpan(caller, item.keys) : Status::Ok();
            } else {
              return item.previous || includes_writes ? CheckSpan(caller, {.from = item.key})
                                                      : Status::Ok();
            }
          },
          operation);
      CAIRN_RETURN_IF_ERROR(status);
    }
  }
  return Status::Ok();
}

/// Returns true if this result of the comparison implies that its key is absent.
bool ImpliesAbsence(const Compare& compare, bool holds) {
  using enum Compare::Relation;
  if (compare.keys.to || compare.field == Compare::Field::kValue ||
      compare.field == Compare::Field::kLease) {
    return false;
  }
  return compare.relation == kLess ? holds && compare.number == 1
                                   : compare.number == 0 && holds == (compare.relation == kEqual);
}

Status CheckChange(const Caller& caller, const std::string& action, const KeySpan& keys) {
  return caller.rights->writable.Covers(keys.from, keys.to.value_or(KeyAfter(keys.from)))
             ? Status::Ok()
             : Deny(caller, action + " " + QuoteKey(keys.from) + (keys.to ? " and on" : ""));
}

Status CheckPut(const Caller& caller, const TxnPut& put, bool is_absent) {
  if (!MayOnlyAppend(caller, put.key)) {
    return CheckChange(caller, "put", {put.key});
  }
  return is_absent && put.lease == 0
             ? Status::Ok()
             : Deny(caller, "put " + QuoteKey(put.key) +
                                (put.lease != 0 ? " with a lease"
                                                : " without the condition that it is absent"));
}

/// Checks the puts and deletes. `absent` lists the keys that enclosing transactions found absent.
/// Comparisons see the store before the first operation, which suffices as no key is put twice.
Status CheckWrites(const Caller& caller, const Transaction& transaction,
                   std::vector<std::string_view> absent = {}) {
  const std::size_t inherited = absent.size();
  for (const bool holds : {true, false}) {
    absent.resize(inherited);
    for (const Compare& compare : transaction.compares) {
      // Of several comparisons, any one may have failed.
      if ((holds || transaction.compares.size() == 1) && ImpliesAbsence(compare, holds)) {
        absent.emplace_back(compare.keys.from);
      }
    }
    for (const TxnOperation& operation : holds ? transaction.then : transaction.otherwise) {
      if (const auto* const put = std::get_if<TxnPut>(&operation)) {
        CAIRN_RETURN_IF_ERROR(CheckPut(caller, *put, std::ranges::count(absent, put->key) > 0));
      } else if (const auto* const del = std::get_if<TxnDelete>(&operation)) {
        CAIRN_RETURN_IF_ERROR(CheckChange(caller, "del", del->keys));
      } else if (const auto* const nested = std::get_if<Transaction>(&operation)) {
        CAIRN_RETURN_IF_ERROR(CheckWrites(caller, *nested, absent));
      }
    }
  }
  return Status::Ok();
}

class PermissionChecker {
 public:
  explicit PermissionChecker(const Caller& caller) : caller_(caller) {}

  Status operator()(const Hello& /*call*/) const { return Status::Ok(); }
  Status operator()(const StatusCall& /*call*/) const { return Status::Ok(); }
  Status operator()(const TraceCall& /*call*/) const { return Status::Ok(); }
  Status operator()(const Read& call) const { return CheckKey("get", call.key); }
  Status operator()(const StaleRead& call) const { return CheckKey("get", call.key); }
  Status operator()(const RangeCall& call) const {
    if (!call.transaction.empty()) {
      return CheckEncoded(call.transaction);
    }
    if (call.lease != 0 && (call.view == View::kPresent || call.view == View::kAt)) {
      return Status::Ok();  // The node reads only within the caller's ranges.
    }
    return CheckKeys(caller_, "reading", call.from,
                     call.view == View::kVersions ? KeyAfter(call.from) : call.to);
  }
  Status operator()(const ChainCall& /*call*/) const { return Status::Ok(); }
  Status operator()(const BackupCall& /*call*/) const {
    return Require(rights_.may_back_up, "a backup");
  }
  Status operator()(const UsersCall& call) const {
    if (call.with_secrets) {
      return Require(rights_.may_back_up, "a backup");
    }
    return Require(
        caller_.is_admin() || (call.user ? call.user == caller_.name
                                         : call.role && rights_.roles.contains(*call.role)),
        "reading other users and roles");
  }
  /// A head alone reveals only the number of blocks.
  Status operator()(const HeadCall& call) const {
    if (call.entries && !call.recover) {
      return CheckKeys(caller_, "a proof of", call.entries->from, call.entries->to);
    }
    return call.recover ? RequireAdmin("a recovery of the keys") : Status::Ok();
  }
  /// The node checks MaySee later, once it has found the request.
  Status operator()(const ReceiptCall& call) const {
    return call.key.empty() ? Status::Ok() : CheckKey("a receipt of", call.key);
  }
  Status operator()(const LeaseCall& call) const {
    return call.renew ? RequireWriter("keeping a lease alive") : Status::Ok();
  }
  Status operator()(const FaultCall& /*call*/) const { return RequireAdmin("a fault"); }
  Status operator()(const ManageCall& /*call*/) const {
    return RequireAdmin("managing the cluster");
  }
  Status operator()(const ReloadCall& /*call*/) const { return RequireAdmin("a reload"); }
  Status operator()(const Write& call) const {
    const Request& request = call.request;
    const std::string name = NameOf(request.op);
    if (request.op == Op::kAuth) {
      return RequireAdmin("changing users and roles");
    }
    CAIRN_RETURN_IF_ERROR(RequireWriter(name));
    if (IsTransaction(request.op)) {
      return CheckEncoded(request.value);
    }
    if (request.op == Op::kCompact) {
      return Require(rights_.writable.CoversAll(), name);
    }
    const OperationInfo* info = FindOperation(request.op);
    return info != nullptr && info->has_key ? CheckChange(caller_, name, {request.key})
                                            : Status::Ok();
  }

 private:
  [[nodiscard]] Status CheckEncoded(std::string_view bytes) const {
    const Result<Transaction> transaction = DecodeTransaction(bytes, OmitValue);
    if (!transaction.ok() || (caller_.reads_all() && rights_.writable.CoversAll())) {
      return transaction.status();
    }
    CAIRN_RETURN_IF_ERROR(CheckReads(caller_, transaction.value(), false));
    return CheckWrites(caller_, transaction.value());
  }
  [[nodiscard]] Status CheckKey(const std::string& action, const std::string& key) const {
    return CheckKeys(caller_, action, key, KeyAfter(key));
  }
  [[nodiscard]] Status Require(bool is_allowed, const std::string& action) const {
    return is_allowed ? Status::Ok() : Deny(caller_, action);
  }
  [[nodiscard]] Status RequireAdmin(const std::string& action) const {
    return Require(caller_.is_admin(), action);
  }
  [[nodiscard]] Status RequireWriter(const std::string& action) const {
    return Require(rights_.role != Role::kReader, action);
  }

  const Caller& caller_;
  const Rights& rights_ = *caller_.rights;
};

}  // namespace

bool MayRead(const Caller& caller, const std::string& from, const std::string& to) {
  return caller.rights->readable.Covers(from, to);
}

bool AddAppendConditions(const Caller& caller, Request* request) {
  if (caller.rights->appendable.empty() ||
      (request->op != Op::kPut && !IsTransaction(request->op))) {
    return false;
  }
  Result<Transaction> original = IsTransaction(request->op)
                                     ? DecodeTransaction(request->value)
                                     : Transaction{.then = {TxnPut{request->key, request->value}}};
  if (!original.ok() || !original->compares.empty() || !original->otherwise.empty()) {
    return false;
  }
  Transaction guarded = std::move(original).value();
  for (const TxnOperation& operation : guarded.then) {
    if (const auto* put = std::get_if<TxnPut>(&operation);
        put != nullptr && MayOnlyAppend(caller, put->key)) {
      guarded.compares.push_back(RevisionIs(put->key, 0));
    }
  }
  if (guarded.compares.empty()) {
    return false;
  }
  request->op = Op::kTxn;
  request->key.clear();
  request->value = EncodeTransaction(guarded);
  return true;
}

Status CheckPermission(const Caller& caller, const CallBody& call) {
  return std::visit(PermissionChecker(caller), call);
}

bool RefersToLease(const Request& request) {
  if (!IsTransaction(request.op)) {
    return request.op == Op::kRevoke;
  }
  const Result<Transaction> transaction = DecodeTransaction(request.value, OmitValue);
  const auto has_lease = [](const TxnOperation& operation) {
    const auto* put = std::get_if<TxnPut>(&operation);
    return put != nullptr && put->lease != 0;
  };
  return transaction.ok() && AnyOperation(transaction.value(), has_lease);
}

bool MaySee(const Caller& caller, const Request& request) {
  const OperationInfo* info = FindOperation(request.op);
  if (request.op == Op::kAuth) {
    return caller.is_admin();
  }
  if (caller.reads_all() || (info != nullptr && !info->is_client_op)) {
    return true;
  }
  if (IsTransaction(request.op)) {
    const Result<Transaction> transaction = DecodeTransaction(request.value, OmitValue);
    return transaction.ok() && CheckReads(caller, transaction.value(), true).ok();
  }
  return info != nullptr && info->has_key ? MayRead(caller, request.key, KeyAfter(request.key))
                                          : request.author == caller.author;
}

}  // namespace cairn::api

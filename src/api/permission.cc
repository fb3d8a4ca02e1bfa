#include "api/permission.h"

#include <algorithm>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "common/printable.h"

namespace cairn::api {
namespace {

std::string Shown(std::string_view key) {
  constexpr std::size_t kShown = 64;  // a long key would hide the reason
  return "\"" + Printable(key, kShown) + (key.size() > kShown ? "…\"" : "\"");
}

std::string WhatIsAllowed(const Caller& caller) {
  std::string text = "the key \"" + caller.name + "\" is a " + std::string(NameOf(caller.role));
  if (caller.role == Role::kAdmin) {
    text.replace(text.size() - 7, 1, "an");
  }
  for (std::size_t i = 0; i < caller.prefixes.size(); ++i) {
    text += (i == 0 ? " of the keys that begin with " : " or ") + Shown(caller.prefixes[i]);
  }
  return text;
}

Status Deny(const Caller& caller, const std::string& what) {
  return Status::Denied(what + " is not allowed: " + WhatIsAllowed(caller) +
                        "; its [[client]] table in the nodes' cluster file says so");
}

Status CheckKeys(const Caller& caller, const std::string& what, const std::string& from,
                 const std::string& to) {
  return Covers(caller, from, to)
             ? Status::Ok()
             : Deny(caller, what + " " + Shown(from) + (to == KeyAfter(from) ? "" : " and on"));
}

Status CheckSpan(const Caller& caller, const KeySpan& span) {
  return CheckKeys(caller, "a transaction with", span.from, span.to.value_or(KeyAfter(span.from)));
}

/// All comparisons and both branches: what is not done tells something, too.
Status CheckParts(const Caller& caller, const Transaction& transaction) {
  for (const Compare& compare : transaction.compares) {
    if (Status status = CheckSpan(caller, compare.keys); !status.ok()) {
      return status;
    }
  }
  for (const std::vector<TxnOperation>* branch : {&transaction.then, &transaction.otherwise}) {
    for (const TxnOperation& operation : *branch) {
      Status status = std::visit(
          [&caller](const auto& each) {
            if constexpr (std::is_same_v<decltype(each), const Transaction&>) {
              return CheckParts(caller, each);
            } else if constexpr (requires { each.keys; }) {
              return CheckSpan(caller, each.keys);
            } else {
              return CheckSpan(caller, {.from = each.key});
            }
          },
          operation);
      if (!status.ok()) {
        return status;
      }
    }
  }
  return Status::Ok();
}

/// The permission for each kind of call.
class Judge {
 public:
  explicit Judge(const Caller& caller) : caller_(caller) {}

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
      return Status::Ok();  // The node reads only within the caller's prefixes.
    }
    return CheckKeys(caller_, "reading", call.from,
                     call.view == View::kVersions ? KeyAfter(call.from) : call.to);
  }
  Status operator()(const ChainCall& /*call*/) const { return Status::Ok(); }
  Status operator()(const BackupCall& /*call*/) const { return NeedAllKeys("a backup"); }
  /// A head alone shows only how many blocks there are.
  Status operator()(const HeadCall& call) const {
    if (call.entries && !call.recover) {
      return CheckKeys(caller_, "a proof of", call.entries->from, call.entries->to);
    }
    return call.recover ? NeedAdmin("a recovery of the keys") : Status::Ok();
  }
  /// Whether the caller may see the request (MaySee) shows when the node has found it.
  Status operator()(const ReceiptCall& call) const {
    return call.key.empty() ? Status::Ok() : CheckKey("a receipt of", call.key);
  }
  Status operator()(const LeaseCall& call) const {
    return call.renew ? NeedWriter("keeping a lease alive") : Status::Ok();
  }
  Status operator()(const FaultCall& /*call*/) const { return NeedAdmin("a fault"); }
  Status operator()(const ManageCall& /*call*/) const { return NeedAdmin("managing the cluster"); }
  Status operator()(const ReloadCall& /*call*/) const { return NeedAdmin("a reload"); }
  Status operator()(const Write& call) const {
    const Request& request = call.request;
    const std::string name = NameOf(request.op);
    if (Status status = NeedWriter(name); !status.ok()) {
      return status;
    }
    if (IsTransaction(request.op)) {
      return CheckEncoded(request.value);
    }
    if (request.op == Op::kCompact) {
      return NeedAllKeys(name);
    }
    const OperationRow* row = FindOperation(request.op);
    return row != nullptr && row->has_key ? CheckKey(name, request.key) : Status::Ok();
  }

 private:
  [[nodiscard]] Status CheckEncoded(std::string_view bytes) const {
    const Result<Transaction> transaction = DecodeTransaction(bytes);
    return transaction.ok() ? CheckParts(caller_, transaction.value()) : transaction.status();
  }
  [[nodiscard]] Status CheckKey(const std::string& what, const std::string& key) const {
    return CheckKeys(caller_, what, key, KeyAfter(key));
  }
  [[nodiscard]] Status NeedAllKeys(const std::string& what) const {
    return caller_.prefixes.empty() ? Status::Ok() : Deny(caller_, what);
  }
  [[nodiscard]] Status NeedAdmin(const std::string& what) const {
    return caller_.role == Role::kAdmin ? Status::Ok() : Deny(caller_, what);
  }
  [[nodiscard]] Status NeedWriter(const std::string& what) const {
    return caller_.role == Role::kReader ? Deny(caller_, what) : Status::Ok();
  }

  const Caller& caller_;
};

}  // namespace

std::string_view NameOf(Role role) {
  switch (role) {
    case Role::kReader:
      return "reader";
    case Role::kWriter:
      return "writer";
    case Role::kAdmin:
      return "admin";
  }
  return "";
}

bool Covers(const Caller& caller, const std::string& from, const std::string& to) {
  return caller.prefixes.empty() ||
         std::ranges::any_of(caller.prefixes, [&](const std::string& prefix) {
           const std::string end = EndOfPrefix(prefix);
           return from.starts_with(prefix) && (end.empty() || (!to.empty() && to <= end));
         });
}

Status CheckPermission(const Caller& caller, const CallBody& call) {
  return std::visit(Judge(caller), call);
}

bool NamesLease(const Request& request) {
  if (!IsTransaction(request.op)) {
    return request.op == Op::kRevoke;
  }
  const Result<Transaction> transaction = DecodeTransaction(request.value);
  const auto names_one = [](const TxnOperation& operation) {
    const auto* put = std::get_if<TxnPut>(&operation);
    return put != nullptr && put->lease != 0;
  };
  return transaction.ok() && AnyOperation(transaction.value(), names_one);
}

bool MaySee(const Caller& caller, const Request& request) {
  const OperationRow* row = FindOperation(request.op);
  if (caller.prefixes.empty() || (row != nullptr && !row->of_clients)) {
    return true;
  }
  if (IsTransaction(request.op)) {
    const Result<Transaction> transaction = DecodeTransaction(request.value);
    return transaction.ok() && CheckParts(caller, transaction.value()).ok();
  }
  return row != nullptr && row->has_key ? Covers(caller, request.key, KeyAfter(request.key))
                                        : request.author == caller.author;
}

}  // namespace cairn::api

#pragma once
// Random requests on the keys u to z, so few that they meet each other. No range reaches below u: the
// simulator's other clients have their keys there.

#include <random>
#include <string>
#include <utility>
#include <vector>

#include "api/compaction.h"
#include "api/lease.h"
#include "api/transaction_format.h"
#include "base/common/block.h"

namespace cairn::kv {

class RandomRequests {
 public:
  explicit RandomRequests(std::uint64_t seed) : random_(seed) {}

  /// Any request of clients, without a session.
  Request Next() {
    Request request;
    if (compactions && Below(50) == 0) {
      request.op = Op::kCompact;
      request.value = api::EncodeCompaction(Below(200));
      return request;
    }
    const std::uint64_t dice = Below(10);
    if (dice < 3) {
      request.key = Key();
      request.value = Value();
    } else if (dice < 4) {
      request.op = Op::kDel;
      request.key = Key();
    } else if (dice < 5) {
      const api::LeaseId id = 1 + Below(3);
      request.op = Below(2) == 0 ? Op::kLease : Op::kRevoke;
      request.value = request.op == Op::kLease
                          ? api::EncodeGrant({id, static_cast<std::uint32_t>(1 + Below(3))})
                          : api::EncodeRevoke({id, 0});
    } else {
      request.op = Op::kTxn;
      request.value = api::EncodeTransaction(Transaction());
    }
    return request;
  }

  api::Transaction Transaction() {
    std::string unused = "uvwxyz";  // a key is put once only
    return Transaction(&unused);
  }

  /// Whether puts of transactions name leases, which may not exist.
  bool leases = true;
  bool compactions = true;

  std::uint64_t Below(std::uint64_t bound) { return random_() % bound; }

 private:
  api::Transaction Transaction(std::string* unused) {
    api::Transaction txn;
    for (std::uint64_t left = Below(3); left > 0; --left) {
      txn.compares.push_back({.keys = Span(),
                              .field = static_cast<api::Compare::Field>(1 + Below(5)),
                              .relation = static_cast<api::Compare::Relation>(1 + Below(4)),
                              .value = {},
                              .number = Below(4) == 0 ? Below(40) : Below(3)});
      if (txn.compares.back().field == api::Compare::Field::kValue) {
        txn.compares.back().value = Value();
        txn.compares.back().number = 0;
      }
    }
    std::string also_unused = *unused;  // only one of the branches runs
    txn.then = Operations(unused);
    txn.otherwise = Operations(&also_unused);
    std::erase_if(*unused, [&](char key) { return also_unused.find(key) == std::string::npos; });
    return txn;
  }
  std::string Key() { return {static_cast<char>('u' + Below(6))}; }
  std::string Value() { return std::string(Below(3), static_cast<char>('0' + Below(3))); }
  api::KeySpan Span() {
    api::KeySpan span{Key(), {}};
    if (Below(3) == 0) {
      span.to = Below(3) == 0 ? "" : Key();
    }
    return span;
  }
  std::vector<api::TxnOperation> Operations(std::string* unused) {
    std::vector<api::TxnOperation> operations;
    for (std::uint64_t left = Below(4); left > 0; --left) {
      const std::uint64_t dice = Below(unused->empty() ? 2 : 3);
      if (Below(12) == 0) {
        operations.emplace_back(Transaction(unused));
      } else if (dice == 0) {
        operations.emplace_back(api::TxnGet{Span(), Below(3), Below(4) == 0, Below(4) == 0});
      } else if (dice == 1) {
        operations.emplace_back(api::TxnDelete{Span(), Below(2) == 0});
      } else {
        operations.emplace_back(Put(unused));
      }
    }
    return operations;
  }

  api::TxnPut Put(std::string* unused) {
    const std::size_t at = Below(unused->size());
    api::TxnPut put{{(*unused)[at]}, Value(), 0, Below(2) == 0, Below(12) == 0, Below(12) == 0};
    unused->erase(at, 1);
    if (put.keep_value) {
      put.value.clear();
    }
    put.lease = leases && !put.keep_lease && Below(4) == 0 ? 1 + Below(3) : 0;
    return put;
  }

  std::mt19937_64 random_;
};

}  // namespace cairn::kv

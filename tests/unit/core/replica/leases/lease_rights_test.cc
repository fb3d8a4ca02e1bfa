#include "core/replica/leases/lease_rights.h"

#include <gtest/gtest.h>

#include "api/permission.h"
#include "api/transaction_format.h"
#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

constexpr api::LeaseId kLease = 5;
const Author kAdmin{{1}};
const Author kWriter{{2}};
const Author kNeighbour{{3}};

/// A leader, and a lease of the writer of "app/".
class LeaseRightsTest : public testing::Test {
 protected:
  LeaseRightsTest() : ballot_(node_.Lead()) {
    Apply(Made(kWriter, Op::kLease, api::EncodeGrant({kLease, 600})));
  }

  Request Made(const Author& author, Op op, const std::string& value) {
    Request request = PutOf(++client_, 1, "", value);
    request.op = op;
    request.author = author;
    request.own_leases = author != kAdmin && api::RefersToLease(request);
    return request;
  }
  Request Put(const Author& author, const std::string& key, api::LeaseId lease = kLease) {
    const api::Transaction inner{.then = {api::TxnPut{.key = key, .lease = lease}}};
    return Made(author, Op::kTxn, api::EncodeTransaction({.then = {inner}}));
  }
  Request End(const Author& author) {
    return Made(author, Op::kRevoke, api::EncodeRevoke({kLease}));
  }

  void Seal(const Request& request) {
    const Slot tip = node_.Tip();
    node_->Submit(client_, request);
    node_.Pass(10'000);
    EXPECT_EQ(node_.Tip(), tip + 1);
  }
  void Apply(const Request& request) {
    Seal(request);
    AcceptAll(node_, ballot_);
    EXPECT_EQ(node_.machine().applied(), node_.Tip());
  }
  /// Why a request of the batch is refused; empty if none is.
  std::string Refusal(const std::vector<Request>& batch) {
    LeaseRights rights(node_->acceptor().log(), node_.machine());
    for (const Request& request : batch) {
      const Status status =
          rights.Admit(request, request.author == kWriter && writer_ ? &*writer_ : nullptr);
      if (!status.ok()) {
        EXPECT_EQ(request.op, Op::kRevoke);
        EXPECT_EQ(status.code(), Code::kDenied);
        return status.message();
      }
    }
    return "";
  }

  OneNode node_;
  Ballot ballot_;
  std::optional<api::Rights> writer_ = api::RightsOf({"writer", api::Role::kWriter, {"app/"}});
  ClientId client_ = 0;
};

TEST_F(LeaseRightsTest, AWriterEndsItsLeaseOnlyWhileAllOfItsKeysAreWithinItsPrefixes) {
  Apply(Put(kWriter, "app/1"));
  Apply(Put(kAdmin, "app/2"));
  EXPECT_EQ(Refusal({End(kWriter)}), "");
  Apply(Put(kAdmin, "secret"));
  const std::string why = Refusal({End(kWriter)});
  EXPECT_NE(why.find("may not write"), std::string::npos);
  EXPECT_EQ(why.find("secret"), std::string::npos);
  EXPECT_EQ(Refusal({End(kAdmin)}), "");
  EXPECT_EQ(Refusal({End(kNeighbour)}), "") << "the state tells it that there is no such lease";
  Apply(Put(kAdmin, "secret", 0));
  EXPECT_EQ(Refusal({End(kWriter)}), "");
}

TEST_F(LeaseRightsTest, AKeyCountsThatAnUndecidedBlockAttaches) {
  Seal(Put(kAdmin, "secret"));
  ASSERT_LT(node_.machine().applied(), node_.Tip());
  EXPECT_NE(Refusal({End(kWriter)}), "");
}

TEST_F(LeaseRightsTest, AKeyCountsThatTheSameBlockAttachesBefore) {
  EXPECT_NE(Refusal({Put(kAdmin, "secret"), End(kWriter)}), "");
  EXPECT_EQ(Refusal({End(kWriter), Put(kAdmin, "secret")}), "");
  EXPECT_EQ(Refusal({Put(kAdmin, "secret", kLease + 1), End(kWriter)}), "");
  EXPECT_EQ(Refusal({Put(kNeighbour, "theirs"), End(kWriter)}), "") << "that put will fail";
}

TEST_F(LeaseRightsTest, ThePrefixesAreThoseOfNow) {
  Apply(Put(kWriter, "app/1"));
  writer_ = api::RightsOf({"writer", api::Role::kWriter, {"web/"}});
  EXPECT_NE(Refusal({End(kWriter)}), "");
  writer_.reset();
  EXPECT_NE(Refusal({End(kWriter)}).find("does not know"), std::string::npos);
}

}  // namespace
}  // namespace cairn::replica

#include "node/ports/etcd/message_wire.h"

#include <gtest/gtest.h>

#include <string>

#include "node/ports/etcd/message_json.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {
namespace {

using etcdserverpb::PutRequest;
using etcdserverpb::TxnRequest;

std::string Repeated(const std::string& text, int times) {
  std::string all;
  for (int i = 0; i < times; ++i) {
    all += text;
  }
  return all;
}

TEST(MessageWireTest, RefusesWhatTakesManyTimesItsSizeInMemory) {
  const std::string empty_operation("\x12\x00", 2);  // success {}
  TxnRequest request;
  EXPECT_TRUE(ParseMessage(Repeated(empty_operation, 1'000), &request));
  EXPECT_EQ(request.success_size(), 1'000);
  EXPECT_FALSE(ParseMessage(Repeated(empty_operation, 1'000'000), &request));
  EXPECT_FALSE(FromJson("{\"success\":[{}" + Repeated(",{}", 500'000) + "]}", &request).ok());
}

TEST(MessageWireTest, CountsTheOperationsOfATransactionWithinOne) {
  TxnRequest inner;
  for (int i = 0; i < 60'000; ++i) {
    inner.add_success();
  }
  TxnRequest outer;
  *outer.add_success()->mutable_request_txn() = inner;
  TxnRequest request;
  EXPECT_FALSE(ParseMessage(outer.SerializeAsString(), &request));
}

TEST(MessageWireTest, AValueIsNoMessageWhateverItHolds) {
  PutRequest put;
  put.set_value(Repeated(std::string("\x12\x00", 2), 500'000));
  PutRequest request;
  EXPECT_TRUE(ParseMessage(put.SerializeAsString(), &request));
  EXPECT_EQ(request.value(), put.value());
}

TEST(MessageWireTest, RefusesWhatEndsTooEarly) {
  PutRequest put;
  put.set_value(std::string(200'000, 'a'));
  PutRequest request;
  EXPECT_FALSE(ParseMessage(put.SerializeAsString().substr(0, 150'000), &request));
}

}  // namespace
}  // namespace cairn::ports::etcd

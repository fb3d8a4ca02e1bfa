// cairn-ask: one request after the other to a cluster, through cairn's client, for tests that compare
// cairn with other systems. Each line of standard input is a JSON object, and is answered by one on
// standard output with `error` (null, or the name of a code) and what the request returns:
//
//   {"txn": TRANSACTION}                      cli/transaction_json.h; revision succeeded results
//   {"put": KEY, "value": VALUE}              revision
//   {"del": KEY}                              revision
//   {"get": FROM, "to": END or "from_key": true, "limit": N, "keys_only": B, "count_only": B, "at": REVISION,
//    "descending": B}                         count, or entries
//   {"lease": ID, "seconds": N}, {"revoke": ID}, {"leases": true}      ids are hexadecimal
//   {"changes": REVISION}                     all changes after the revision: entries
//
//   cairn-ask CLUSTER_FILE

#include <algorithm>
#include <iostream>

#include "api/json/entry_json.h"
#include "api/json/lease_id.h"
#include "api/json/transaction_json.h"
#include "api/transaction_format.h"
#include "base/text/text.h"
#include "client/client.h"
#include "config/cluster.h"

namespace {

using cairn::Op;
using cairn::Status;
using cairn::client::Client;
using cairn::client::OperationResult;
using cairn::text::Json;
namespace api = cairn::api;

std::string BytesIn(const Json& json, const char* name) {
  return json.contains(name) ? cairn::text::BytesFromJson(json.at(name)).value_or("") : "";
}

api::LeaseId LeaseIn(const Json& json, const char* name) {
  return cairn::json::ParseLeaseId(json.at(name)).value_or(0);
}

Json AnswerOf(const OperationResult& result) {
  return {{"error", result.ok() ? Json(nullptr) : Json(std::string(CodeName(result.code)))},
          {"revision", result.revision}};
}

Json Transact(Client& client, const Json& json) {
  const auto transaction = cairn::json::ParseTransaction(json);
  if (!transaction.ok()) {
    return {{"error", "usage"}, {"message", transaction.status().message()}};
  }
  const OperationResult result =
      client.Do({Op::kTxn, {}, api::EncodeTransaction(transaction.value())});
  Json answer = AnswerOf(result);
  if (const auto returned = api::DecodeResult(result.value); returned.ok()) {
    answer.update(cairn::json::ResultJson(returned.value()));
  }
  return answer;
}

Json Get(Client& client, const Json& json) {
  api::RangeCall range{.from = BytesIn(json, "get"),
                       .to = json.contains("from_key") ? "" : BytesIn(json, "to"),
                       .limit = json.value("limit", std::uint64_t{0}),
                       .keys_only = json.value("keys_only", false),
                       .count_only = json.value("count_only", false)};
  if (json.contains("at")) {
    range.view = api::View::kAt;
    range.revision = json.at("at");
  }
  Json entries = Json::array();
  cairn::client::RangeRead read;
  const auto add = [&entries](const api::Entry& entry) {
    entries.push_back(cairn::json::EntryJson(entry, true));
  };
  const Status status = json.value("descending", false) ? client.RangeDescending(range, 0, add)
                                                        : client.Range(range, 0, add, &read);
  Json answer = AnswerOf(cairn::client::ToOperationResult(status));
  answer[range.count_only ? "count" : "entries"] = range.count_only ? Json(read.count) : entries;
  return answer;
}

Json Changes(Client& client, const Json& json) {
  api::RangeCall range{.revision = json.at("changes")};
  const cairn::Revision last = client.ReadRevision("").revision;
  Json entries = Json::array();
  OperationResult result;
  while (range.revision < last && (result = client.NextChanges(&range)).ok()) {
    for (const api::Entry& change : result.range.entries) {
      entries.push_back(cairn::json::EntryJson(change, true));
    }
  }
  Json answer = AnswerOf(result);
  answer["entries"] = entries;
  return answer;
}

Json Answer(Client& client, const Json& json) {
  if (json.contains("txn")) {
    return Transact(client, json.at("txn"));
  }
  if (json.contains("put")) {
    return AnswerOf(client.Put(BytesIn(json, "put"), BytesIn(json, "value")));
  }
  if (json.contains("del")) {
    return AnswerOf(client.Del(BytesIn(json, "del")));
  }
  if (json.contains("get")) {
    return Get(client, json);
  }
  if (json.contains("lease")) {
    return AnswerOf(client.Do(
        {Op::kLease, {}, api::EncodeGrant({LeaseIn(json, "lease"), json.at("seconds")})}));
  }
  if (json.contains("revoke")) {
    return AnswerOf(client.Do({Op::kRevoke, {}, api::EncodeRevoke({LeaseIn(json, "revoke"), 0})}));
  }
  if (json.contains("leases")) {
    const OperationResult result = client.AskLease({});
    Json answer = AnswerOf(result);
    answer["leases"] = Json::array();
    for (const api::LeaseState& lease : api::DecodeLeases(result.value)) {
      answer["leases"].push_back(cairn::text::ClientText(lease.id));
    }
    return answer;
  }
  return Changes(client, json);
}

}  // namespace

int main(int count, char** words) {
  const auto cluster = cairn::config::LoadCluster(count > 1 ? words[1] : "");
  if (!cluster.ok()) {
    std::cerr << "cairn-ask: " << cluster.status().message() << "\n";
    return 2;
  }
  Client client(cluster.value(), {}, cairn::client::RealEnvironment(cluster.value()));
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << cairn::text::Dump(Answer(client, Json::parse(line))) << std::endl;
  }
  return 0;
}

#include "api/json/block_json.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "api/compaction.h"
#include "api/json/members_json.h"
#include "api/json/status_json.h"
#include "api/json/transaction_json.h"
#include "api/lease.h"
#include "api/operation.h"
#include "api/transaction_format.h"
#include "api/user_format.h"
#include "base/common/coding.h"
#include "base/common/version.h"
#include "base/text/text.h"

namespace cairn::json {
namespace {

constexpr std::size_t kMaxSummaryRequests = 4;
constexpr std::size_t kMaxSummaryKeyBytes = 60;
/// Summaries don't decode larger transactions.
constexpr std::size_t kMaxSummaryTxnBytes = 4096;

text::Json HeaderJson(const Block& block) {
  text::Json json;
  json["slot"] = block.slot();
  json["hash"] = block.hash.Hex();
  json["prev_hash"] = block.header.parent.Hex();
  json["nonce"] = block.header.nonce;
  json["time"] = block.header.time;
  return json;
}

text::Json ValueJson(const Request& request) {
  const api::OperationInfo* info = api::FindOperation(request.op);
  if (info != nullptr && !info->has_value) {
    return nullptr;
  }
  if (api::IsTransaction(request.op)) {
    const Result<api::Transaction> transaction = api::DecodeTransaction(request.value);
    return transaction.ok() ? TransactionJson(transaction.value())
                            : text::BytesToJson(request.value);
  }
  if (const auto grant = api::DecodeGrant(request.value); request.op == Op::kLease && grant) {
    return {{"lease", text::ClientText(grant->id)}, {"seconds", grant->seconds}};
  }
  if (const auto revoke = api::DecodeRevoke(request.value); request.op == Op::kRevoke && revoke) {
    return {{"lease", text::ClientText(revoke->id)}};
  }
  if (const auto first = api::DecodeCompaction(request.value);
      request.op == Op::kCompact && first) {
    return {{"revision", *first}};
  }
  if (request.op == Op::kAuth) {
    return {{"change", api::DescribeUserEdits(request.value)}};
  }
  if (const std::optional<ClusterVersion> version = ParseVersionRequest(request)) {
    return {{"cluster_version", *version}};
  }
  if (const std::optional<Revision> to = ParseSkipRequest(request)) {
    return {{"revision", *to}};
  }
  if (const std::optional<MembersRecord> record = ParseMembersRequest(request)) {
    text::Json members = text::Json::array();
    for (const Member& member : record->entries) {
      members.push_back(MemberJson(member));
    }
    return {{"previous", record->previous}, {"members", std::move(members)}};
  }
  if (const std::optional<RetentionPolicy> policy = ParseRetainRequest(request)) {
    return PolicyJson(&*policy);
  }
  if (const std::optional<CheckpointRecord> record = ParseCheckpointRequest(request)) {
    return {{"ordered", record->forced}};
  }
  if (const std::optional<PruneRecord> record = ParsePruneRequest(request)) {
    return {{"slot", record->slot},
            {"digest", record->digest.Hex()},
            {"revision", record->revision},
            {"imported", record->imported}};
  }
  return text::BytesToJson(request.value);
}

/// Returns the put of a small transaction whose only write is one put under a condition.
std::optional<api::TxnPut> ConditionalPutOf(const Request& request) {
  if (!api::IsTransaction(request.op) || request.value.size() > kMaxSummaryTxnBytes) {
    return {};
  }
  const Result<api::Transaction> transaction = api::DecodeTransaction(request.value);
  if (!transaction.ok() || transaction->compares.empty() || transaction->then.size() != 1 ||
      !std::ranges::all_of(transaction->otherwise, [](const api::TxnOperation& operation) {
        return std::holds_alternative<api::TxnGet>(operation);
      })) {
    return {};
  }
  const auto* const put = std::get_if<api::TxnPut>(&transaction->then.front());
  return put == nullptr ? std::nullopt : std::optional(*put);
}

}  // namespace

text::Json RequestJson(const Request& request, const std::string& author) {
  if (request.op == Op::kHidden) {
    return {{"hidden", Reader(request.value).Digest().Hex()}};
  }
  text::Json json;
  json["op"] = api::NameOf(request.op);
  json["key"] = text::BytesToJson(request.key);
  json["value"] = ValueJson(request);
  json["client"] = text::ClientText(request.client);
  json["sequence"] = request.sequence;
  json["author"] = author.empty() ? text::Json(nullptr) : text::Json(author);
  return json;
}

text::Json RequestSummary(const Request& request) {
  text::Json json{{"op", api::NameOf(request.op)},
                  {"key", text::Quote(request.key, kMaxSummaryKeyBytes)}};
  const api::OperationInfo* const info = api::FindOperation(request.op);
  const std::optional<api::TxnPut> put = ConditionalPutOf(request);
  if (put) {
    json["may_put"] = text::Quote(put->key, kMaxSummaryKeyBytes);
  }
  if (put || (info != nullptr && info->has_key && info->has_value)) {
    json["value"] = text::Quote(put ? put->value : request.value, kMaxSummaryKeyBytes);
  }
  return json;
}

text::Json BlockSummary(const Block& block) {
  text::Json json = HeaderJson(block);
  json["count"] = block.requests.size();
  json["bytes"] = block.encoded.size();
  json["requests"] = text::Json::array();
  for (const Request& request : block.requests) {
    if (json["requests"].size() == kMaxSummaryRequests) {
      break;
    }
    json["requests"].push_back(RequestSummary(request));
    if (json["requests"].size() > 1) {
      json["requests"].back().erase("value");
    }
  }
  return json;
}

text::Json BlockJson(const Block& block, const std::function<std::string(const Author&)>& name_of) {
  text::Json json = HeaderJson(block);
  json["requests"] = text::Json::array();
  for (const Request& request : block.requests) {
    json["requests"].push_back(RequestJson(request, name_of(request.author)));
  }
  return json;
}

text::Json MarkUnchanged(text::Json block, const std::vector<Slot>& unchanged) {
  if (std::ranges::count(unchanged, block["slot"].get<Slot>()) != 0) {
    block["unchanged"] = true;
  }
  return block;
}

}  // namespace cairn::json

#include "node/door/native/old_clients.h"

#include <algorithm>
#include <array>
#include <string>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/common/limits.h"
#include "base/text/text.h"
#include "core/chain/block_format.h"

namespace cairn::door {
namespace {

bool IsOfVersion2(const Request& request) {
  constexpr std::array kOfVersion2 = {Op::kPut,  Op::kDel,     Op::kGenesis,
                                      Op::kForm, Op::kReadmit, Op::kRecover};
  return request.author.IsNone() && VersionNeeded(request) == kFirstVersion &&
         std::ranges::find(kOfVersion2, request.op) != kOfVersion2.end();
}

bool HasLargeValue(const api::Entry& entry) { return entry.value.size() > kMaxValueBytesAtFirst; }

api::Answer TooLargeToRead(const std::string& value) {
  return {
      .code = Code::kTooLarge,
      .message =
          value +
          " has more than 1 MiB, which this client can't read: use the release that the nodes run",
      .value = {}};
}

api::Answer TooLargeToRead(const api::Entry& entry) {
  return TooLargeToRead("a value of " + text::Quote(entry.key));
}

bool MayWrite(const std::vector<api::TxnOperation>& branch) {
  return api::AnyOperation({.then = branch}, [](const api::TxnOperation& operation) {
    return std::holds_alternative<api::TxnPut>(operation) ||
           std::holds_alternative<api::TxnDelete>(operation);
  });
}

api::ReplyBody OlderChain(const api::ChainPart& part, ClusterVersion speaks) {
  api::ChainPart masked = part;
  for (BlockPtr& block : masked.blocks) {
    block = chain::Mask(
        block, [speaks](const Request& request) { return VersionNeeded(request) <= speaks; });
  }
  return masked;
}

std::optional<api::ReplyBody> OlderRange(const api::RangePart& part) {
  for (const std::vector<api::Entry>* entries : {&part.entries, &part.previous}) {
    if (const auto large = std::ranges::find_if(*entries, HasLargeValue); large != entries->end()) {
      return TooLargeToRead(*large);
    }
  }
  return std::nullopt;
}

std::optional<api::ReplyBody> OlderResult(const api::Answer& answer, std::pair<bool, bool> writes) {
  Result<api::TxnResult> decoded = api::DecodeResult(answer.value);
  if (!decoded.ok()) {
    return std::nullopt;
  }
  api::TxnResult result = std::move(decoded).value();
  for (api::TxnPart& part : result.parts) {
    const auto large = std::ranges::find_if(part.entries, HasLargeValue);
    if (large == part.entries.end()) {
      continue;
    }
    if (!(result.succeeded ? writes.first : writes.second)) {
      api::Answer refusal = TooLargeToRead(*large);
      refusal.slot = answer.slot;  // A block has decided it, so the client does not send it again.
      return refusal;
    }
    part.entries.erase(large, part.entries.end());
    part.more = true;
  }
  api::Answer shorter = answer;
  shorter.value = api::EncodeResult(result);
  return shorter;
}

}  // namespace

api::ReplyBody ForOldClient(api::ChainPart part) {
  const auto newer = std::ranges::find_if(part.blocks, [](const BlockPtr& block) {
    return !std::ranges::all_of(block->requests, IsOfVersion2);
  });
  if (newer == part.blocks.begin() && newer != part.blocks.end()) {
    return api::Answer{.code = Code::kUsage,
                       .message = "block " + std::to_string((*newer)->slot()) +
                                  " has a kind of request that is newer than this client: read the "
                                  "chain with the release that the nodes run",
                       .value = {}};
  }
  part.blocks.erase(newer, part.blocks.end());
  return part;
}

std::optional<std::pair<bool, bool>> WritingBranches(const api::CallBody& body) {
  const auto* const write = std::get_if<api::Write>(&body);
  if (write == nullptr || !api::IsTransaction(write->request.op)) {
    return std::nullopt;
  }
  const Result<api::Transaction> transaction = api::DecodeTransaction(write->request.value);
  if (!transaction.ok()) {
    return std::nullopt;
  }
  return std::pair(MayWrite(transaction->then), MayWrite(transaction->otherwise));
}

std::optional<api::ReplyBody> InOlderTerms(const ReturnAddress& to, const api::ReplyBody& body) {
  if (to.max_version >= kFourthVersion) {  // Version 5 adds no kind of request.
    return std::nullopt;
  }
  if (const auto* const blocks = std::get_if<api::ChainPart>(&body)) {
    return OlderChain(*blocks, to.max_version);
  }
  if (to.max_version >= kSecondVersion) {
    return std::nullopt;
  }
  if (const auto* const range = std::get_if<api::RangePart>(&body)) {
    return OlderRange(*range);
  }
  const auto* const answer = std::get_if<api::Answer>(&body);
  if (answer == nullptr || answer->value.size() <= kMaxValueBytesAtFirst) {
    return std::nullopt;
  }
  return to.txn_writes ? OlderResult(*answer, *to.txn_writes) : TooLargeToRead("the value");
}

}  // namespace cairn::door

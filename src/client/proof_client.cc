#include "client/proof_client.h"

#include <algorithm>
#include <utility>

namespace cairn::client {

ProofClient::ProofClient(Client* client, chain::Trusted trusted)
    : client_(client), memory_(client->heads_at()), trusted_(std::move(trusted)) {
  if (trusted_.cluster_key.empty()) {
    trusted_.cluster_key = client->cluster().cluster_key;
  }
}

Result<HeadMemory::Met> ProofClient::Ask(const api::CallBody& call) {
  const OperationResult result = client_->Prove(call);
  return result.ok() ? memory_.Check(client_->formed(), trusted_, result.value)
                     : Status(result.code, result.message);
}

Result<HeadMemory::Met> ProofClient::HeadSince(Slot slot, std::uint64_t older) {
  return Ask(api::HeadCall{.slot = slot, .older = older});
}

Result<HeadMemory::Met> ProofClient::Head(Slot slot) {
  const Result<std::string> key =
      trusted_.cluster_key.empty() ? memory_.KeyOf(client_->formed()) : trusted_.cluster_key;
  if (!key.ok()) {
    return key.status();
  }
  // The first answer says which cluster this is, and whether a restore has cut what is remembered.
  const std::uint64_t guess = memory_.SizeOf(key.value());
  Result<HeadMemory::Met> met = HeadSince(slot, guess);
  std::string origin = key.value();
  if (met.ok()) {
    origin = met->proven.head.head.origin;
    const std::uint64_t size = memory_.SizeOf(origin);
    if (size != 0 && (size != guess || size > met->proven.head.head.size)) {
      // A node that is behind what was remembered says so, and another one is asked.
      met = HeadSince(std::max(slot, size - 1), size);
    }
  }
  if (met.status().code() == Code::kCompacted) {
    // A cluster that has rewritten its history could say the same, so the user decides.
    return Status(Code::kCompacted, met.status().message() + ", which is stored in " +
                                        memory_.PathOf(origin) +
                                        "; if you expect that, move this file away");
  }
  if (!met.ok()) {
    return met;
  }
  Status status = memory_.Take(met->proof, met->proven);
  return status.ok() ? std::move(met) : Result<HeadMemory::Met>(std::move(status));
}

Result<HeadMemory::Met> ProofClient::Receipt(const api::ReceiptCall& call) { return Ask(call); }

Result<HeadMemory::Met> ProofClient::Refresh(const chain::Proof& receipt) {
  api::ReceiptCall call{.slot = receipt.slot,
                        .index = receipt.request->index,
                        .hash_only = !receipt.request->shown,
                        .header = receipt.header};
  const OperationResult result = client_->Prove(call);
  Result<chain::Proof> block =
      result.ok() ? chain::ParseProof(result.value) : Status(result.code, result.message);
  if (!block.ok()) {
    return block.status();
  }
  chain::Proof renewed = std::move(block).value();
  renewed.request = receipt.request;
  Result<HeadMemory::Met> met = memory_.Check(client_->formed(), trusted_, FormatProof(renewed));
  // The cluster's own receipt of that place shows the caller whether the block is another one.
  call.header.clear();
  if (met.status().code() != Code::kIntegrity) {
    return met;
  }
  Result<HeadMemory::Met> own = Ask(call);
  return own.status().code() == Code::kCompacted ? std::move(met) : std::move(own);
}

Result<HeadMemory::Met> ProofClient::ReceiptOf(const std::string& key, bool hash_only) {
  const OperationResult entry = client_->GetEntry(key, 0);
  return entry.ok()
             ? Ask(api::ReceiptCall{
                   .slot = entry.range.entries.front().slot, .key = key, .hash_only = hash_only})
             : Status(entry.code, entry.message);
}

}  // namespace cairn::client

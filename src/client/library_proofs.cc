// The receipts of the library.

#include "chain/checkpoint.h"
#include "chain/proof_check.h"
#include "client/library.h"
#include "client/library_types.h"
#include "client/proof_client.h"
#include "keys/key.h"
#include "text/lines.h"

namespace cairn {

Client::Reply Client::Put(const std::string& key, const std::string& value, std::string* receipt) {
  receipt->clear();
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    reply = ReplyOf(client.Put(key, value));
    if (reply.ok()) {
      const auto met = client::ProofClient(&client, {}).Receipt(client.last_write());
      *receipt = met.ok() ? chain::FormatProof(met->proof) : "";
      reply.message = met.status().message();
    }
  });
  return reply;
}

Client::Reply Client::Receipt(const std::string& key, std::string* receipt) {
  receipt->clear();
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    const auto met = client::ProofClient(&client, {}).ReceiptOf(key, false);
    *receipt = met.ok() ? chain::FormatProof(met->proof) : "";
    reply = ReplyOf(met.status());
  });
  return reply;
}

Client::Reply Client::CheckReceipt(const std::string& receipt, const std::string& cluster_key,
                                   Proven* proven) {
  keys::InitSodium();
  if (!chain::IsOrigin(cluster_key)) {
    return ReplyOf(cairn::Status::Usage(
        "this is no cluster key: it is the line that `cairn key` prints, cairn/…"));
  }
  const Result<std::string> bare = text::BareText(receipt);
  const Result<chain::Proof> proof = bare.ok() ? chain::ParseProof(bare.value())
                                               : cairn::Status::Integrity(bare.status().message());
  const Result<chain::Proven> checked = proof.ok()
                                            ? chain::CheckProof(proof.value(), {cluster_key, {}})
                                            : Result<chain::Proven>(proof.status());
  if (!checked.ok()) {
    return ReplyOf(checked.status());
  }
  if (!checked->request) {
    return ReplyOf(cairn::Status::Usage("this is the proof of a head, and not a receipt"));
  }
  *proven = {.request = RequestOf(checked->request->request),
             .value_hash = checked->request->digest.Hex(),
             .slot = checked->block.slot,
             .time = checked->block.time,
             .signed_at = checked->head.Time() * kSecond};
  return {};
}

}  // namespace cairn

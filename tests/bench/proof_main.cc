// The workhorse of scripts/proof_bench.sh. Prints "name value" lines.
//
//   cairn-proof-bench sizes BLOCKS            bytes of a history of this length, and of proofs from it
//   cairn-proof-bench receipts CLUSTER_FILE NODE LAST CLIENTS SECONDS
//                                             receipts that one node makes in a second, for random
//                                             blocks up to the slot LAST

#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "client/client.h"
#include "core/chain/block_format.h"
#include "core/chain/head.h"
#include "core/chain/proof_check.h"
#include "core/chain/proof_maker.h"
#include "tests/unit/core/chain/history_levels.h"
#include "tests/unit/core/chain/signing.h"

namespace cairn {
namespace {

constexpr NodeId kNodes = 5;
constexpr Slot kFirst = 2;  // of the signers
constexpr int kRequests = 7;
constexpr std::size_t kValueBytes = 100;

[[noreturn]] void Stop(const std::string& why) {
  std::fprintf(stderr, "cairn-proof-bench: %s\n", why.c_str());
  std::exit(1);
}

void Say(const char* name, std::size_t value) { std::printf("%s %zu\n", name, value); }

BlockPtr SealPuts(Slot slot) {
  std::vector<Request> requests;
  requests.reserve(kRequests);
  for (int i = 0; i < kRequests; ++i) {
    requests.push_back({.client = 7,
                        .sequence = slot,
                        .first_open = 1,
                        .op = Op::kPut,
                        .key = "key-00000000000" + std::to_string(i),
                        .value = std::string(kValueBytes, 'v')});
  }
  return chain::Seal(slot, {}, 1000, std::move(requests));
}

/// The head of all blocks, as a majority of five nodes signs it.
std::string SignHead(const chain::History& history, const std::string& origin) {
  const chain::Head head{origin, history.tree.size(), history.tree.Root()};
  chain::Note note{FormatHead(head), {MakeLogSignatureLine(head, chain::SeedOf("1"))}};
  for (const auto& [node, signer] : chain::SignersOf(QuorumOf(kNodes))) {
    note.signatures.push_back(
        MakeCosignatureLine(chain::MakeVerifier(origin, node, signer.key),
                            Cosign(head, chain::SeedOf(std::to_string(node)), 1'700'000'000)));
  }
  return FormatNote(note);
}

void MeasureSizes(std::uint64_t blocks) {
  const BlockPtr signers =
      chain::Seal(kFirst, {}, 1000, {MakeIdentifyRequest(0, chain::SignersOf(kNodes))});
  const BlockPtr proven = SealPuts(blocks / 2);
  chain::History history;
  for (Slot slot = 0; slot < blocks; ++slot) {
    history.Append(slot == kFirst           ? signers->hash
                   : slot == proven->slot() ? proven->hash
                                            : chain::Sha256(std::to_string(slot)));
  }
  const std::string origin = chain::MakeOrigin(signers->hash);
  const std::string head = SignHead(history, origin);
  const chain::ProofSource archive{chain::MakeSubtreeRootFn(history.Read()), {signers}, {}};
  const auto receipt = ProveRequest(archive, *proven, 0, true, head);
  const auto newer = ProveHead(archive, *proven, blocks / 2 + 1, head);
  if (!receipt.ok() || !newer.ok() || !CheckProof(receipt.value(), {origin, {}}).ok()) {
    Stop("a proof can't be made, or does not hold");
  }
  std::size_t stored = 0;
  for (const std::vector<Hash>& level : history.levels) {
    stored += level.size() * sizeof(Hash);
  }
  Say("history_bytes", stored);
  Say("inclusion_hashes", receipt->path.size());
  Say("consistency_hashes", newer->older.path.size());
  Say("head_bytes", head.size());
  Say("receipt_bytes", FormatProof(receipt.value()).size());
}

/// Returns a random call for a proof of this kind: receipts, outcomes or entries.
api::CallBody DrawCall(const std::string& kind, Slot last, std::mt19937_64& random) {
  if (kind == "entries") {
    return api::HeadCall{.entries = api::EntriesQuery{"k", api::KeyAfter("k")}};
  }
  return api::ReceiptCall{.slot = kFirst + random() % (last - kFirst),
                          .with_outcome = kind == "outcomes"};
}

void MeasureRate(const std::string& kind, const std::string& file, NodeId node, Slot last,
                 int clients, int seconds) {
  const Result<config::Cluster> cluster = config::LoadCluster(file);
  if (!cluster.ok()) {
    Stop(cluster.status().message());
  }
  std::atomic<std::size_t> done = 0;
  std::atomic<std::size_t> failed = 0;
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(seconds);
  std::vector<std::thread> threads;
  threads.reserve(static_cast<std::size_t>(clients));
  for (int i = 0; i < clients; ++i) {
    threads.emplace_back([&, i] {
      client::Client client(cluster.value(), {}, client::RealEnvironment(cluster.value()));
      client.UseOnly(node);
      std::mt19937_64 random(static_cast<std::uint64_t>(i));
      while (std::chrono::steady_clock::now() < end) {
        (client.Prove(DrawCall(kind, last, random)).ok() ? done : failed)++;
      }
    });
  }
  for (std::thread& thread : threads) {
    thread.join();
  }
  Say("per_second", done / static_cast<std::size_t>(seconds));
  Say("failed", failed);
}

}  // namespace
}  // namespace cairn

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() == 2 && words[0] == "sizes") {
    cairn::MeasureSizes(std::stoull(words[1]));
    return 0;
  }
  if (words.size() == 6 &&
      (words[0] == "receipts" || words[0] == "outcomes" || words[0] == "entries")) {
    cairn::MeasureRate(words[0], words[1], static_cast<cairn::NodeId>(std::stoul(words[2])),
                       std::stoull(words[3]), std::stoi(words[4]), std::stoi(words[5]));
    return 0;
  }
  std::fprintf(stderr,
               "usage: cairn-proof-bench sizes BLOCKS | receipts|outcomes|entries CLUSTER_FILE "
               "NODE LAST CLIENTS "
               "SECONDS\n");
  return 2;
}

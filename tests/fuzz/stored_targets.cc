#include "tests/fuzz/stored_targets.h"

#include "api/compaction.h"
#include "api/lease.h"
#include "api/transaction_format.h"
#include "base/common/roster.h"
#include "core/chain/block_format.h"
#include "core/chain/record.h"
#include "core/kv/state_machine.h"
#include "storage/directory/identity.h"
#include "storage/ledger/block_files.h"
#include "storage/ledger/guard.h"
#include "storage/ledger/log_scan.h"
#include "storage/ledger/schema.h"
#include "tests/fuzz/memory_file.h"
#include "tests/unit/net/random_messages.h"

namespace cairn::fuzz {
namespace {

/// Writes the checksum of the first `size` bytes behind them.
std::string WithChecksum(std::string bytes, std::size_t size) {
  return bytes.replace(size, storage::kChecksumBytes, storage::Checksum(bytes.substr(0, size)));
}

/// Replaces the check line of an identity file.
std::string WithCheckLine(std::string_view bytes) {
  const std::string text(bytes.substr(0, bytes.rfind("check = ")));
  Hash padded;
  std::ranges::copy(storage::Checksum(text), padded.bytes.begin());
  return text + "check = " + padded.Hex().substr(0, 2 * storage::kChecksumBytes) + "\n";
}

/// Corrects the three checksums of a slot; storage/ledger/guard.h has the layout.
std::string GuardFileOf(std::string slot) {
  constexpr std::size_t kVersionAt = 8;
  slot.resize(512);
  slot = WithChecksum(slot, 76);
  slot = WithChecksum(slot, slot[kVersionAt] == 2 ? 245 : 161);
  slot = WithChecksum(slot, 504);
  slot.resize(4096 + 512);
  return slot;
}

/// Corrects the checksum of each fragment, except where it is zero; storage/ledger/log_scan.h has the
/// layout.
std::string WithFragmentChecksums(std::string log) {
  constexpr std::size_t kFragmentHeader = 7;
  for (std::size_t at = 0; at + kFragmentHeader <= log.size();) {
    Reader header(std::string_view(log).substr(at));
    const bool stays_damaged = header.U32() == 0;
    const std::size_t low = header.U8();
    const std::size_t length = low + (std::size_t{header.U8()} << 8);
    if (!stays_damaged) {
      log.replace(at, 4, Writer().U32(storage::MaskedCrc(log.substr(at + 6, 1 + length))).bytes());
    }
    at += kFragmentHeader + length;
  }
  return log;
}

Members SampleMembers() {
  Members members = MembersFromIncarnations({{1, 11}, {2, 12}, {3, 13}});
  for (Member& member : members.entries) {
    member.address = {.host = "node" + std::to_string(member.id), .client_port = 1, .peer_port = 2};
  }
  return members;
}

constexpr std::uint64_t kSampleSessions = 4;

/// Each record follows its length in two bytes. An empty record ends a block.
std::string BlockInput(const std::vector<Request>& requests) {
  Writer input;
  for (const Request& request : requests) {
    Writer record;
    chain::AppendRecord(record, request, request.value);
    input.U8(static_cast<std::uint8_t>(record.bytes().size()))
        .U8(static_cast<std::uint8_t>(record.bytes().size() >> 8))
        .Raw(record.bytes());
  }
  return input.U8(0).U8(0).Take();
}

/// Leaves out the requests that no node would decode in a block at this slot.
std::vector<Request> TakeBlockInput(Reader* input, Slot slot) {
  std::vector<Request> requests;
  while (input->ok()) {
    const std::size_t low = input->U8();
    const std::string_view record = input->Raw(low + (std::size_t{input->U8()} << 8));
    if (record.empty()) {
      break;
    }
    Result<Request> request = chain::DecodeRecord(record);
    if (request.ok() && chain::CheckRequest(request.value(), slot).ok()) {
      requests.push_back(std::move(request).value());
    }
  }
  return requests;
}

}  // namespace

void Records(std::string_view bytes) {
  const std::string plain(bytes);
  const std::size_t checked = plain.size() - std::min(plain.size(), storage::kChecksumBytes);
  for (const std::string& record : {plain, WithChecksum(plain, checked)}) {
    (void)storage::DecodeHead(record);
    (void)storage::DecodeHoles(record);
  }
  (void)storage::ParseIdentity(bytes, "identity");
  (void)storage::ParseIdentity(WithCheckLine(bytes), "identity");
  (void)storage::DecodeBlockRecord(bytes, 1);
  (void)storage::HeaderOfRecord(bytes);
  (void)storage::DecodeBlockLocation(bytes);
  (void)storage::SlotOfKey(bytes);
  (void)DecodeMembers(bytes);
  (void)DecodeIncarnations(bytes);
  (void)kv::DecodeRetention(bytes);
  (void)api::DecodeLeases(bytes);
}

std::vector<std::string> RecordSamples(std::uint64_t seed) {
  net::testing::RandomMessages random(seed);
  storage::Identity identity;
  identity.cluster = random.AnyHash();
  identity.node = random.Node();
  identity.incarnation = random.Wide();
  identity.formed = random.AnyHash();
  const std::string text = storage::FormatIdentity(identity);
  CAIRN_CHECK(WithCheckLine(text) == text, "the target computes the check line as cairn does");
  storage::HeadRecord head;
  head.lifecycle.base = seed % 2;
  return {text,
          storage::EncodeHead(head),
          storage::EncodeHoles({{seed, seed + 1, {}}, {seed + 5, seed + 5, {}}}),
          "\1" + chain::Seal(1, {}, 1, {random.AnyRequest()})->encoded,
          EncodeMembers(SampleMembers()),
          EncodeIncarnations({{1, seed}, {2, 2}}),
          kv::EncodeRetention({}),
          api::EncodeLeases({{seed, 5, 5}})};
}

void GuardSlots(std::string_view bytes) {
  (void)storage::Guard::Read(FileWith(bytes));
  (void)storage::Guard::Read(FileWith(GuardFileOf(std::string(bytes))));
}

std::vector<std::string> GuardSamples(std::uint64_t seed) {
  const bool gated = seed % 2 == 0;
  Writer slot;
  slot.Raw("cairngrd").U32(gated ? 2 : 1).U64(seed);
  storage::WriteRegisters(slot, {});
  slot.U64(0).Digest({}).U32(1).U64(seed).Digest({}).U8(1);
  if (gated) {
    storage::WriteLifecycle(slot, {.version = kSecondVersion});
  }
  const auto read = storage::Guard::Read(FileWith(GuardFileOf(slot.bytes())));
  CAIRN_CHECK(read.ok() && read.value() && read.value()->copy,
              "the target computes the guard's checksums as cairn does");
  return {slot.Take()};
}

void LedgerLogs(std::string_view bytes) {
  for (const std::string& log : {std::string(bytes), WithFragmentChecksums(std::string(bytes))}) {
    CAIRN_CHECK(storage::ScanLog(log).intact_bytes <= log.size(),
                "the intact part lies within the log");
  }
}

std::vector<std::string> LedgerLogSamples(std::uint64_t seed) {
  const auto fragment = [](std::uint8_t type, std::size_t length) {
    return Writer()
        .U32(1)
        .U8(static_cast<std::uint8_t>(length))
        .U8(static_cast<std::uint8_t>(length >> 8))
        .U8(type)
        .Raw(std::string(length, 'a'))
        .Take();
  };
  // In some samples, the second record fills its block of 32 KiB and ends in the next one.
  const std::size_t first_part = seed % 20 == 0 ? 32768 - 2 * 7 - 10 : seed;
  const std::string log =
      WithFragmentChecksums(fragment(1, 10) + fragment(2, first_part) + fragment(4, 20));
  CAIRN_CHECK(storage::ScanLog(log).records.size() == 2, "the sample is a valid log");
  return {log + std::string(seed, '\0')};
}

void AppliedRequests(std::string_view bytes) {
  static const BlockPtr genesis = chain::MakeGenesis({"fuzz", {1, 2, 3}, kSampleSessions});
  kv::MemoryTable table;
  kv::StateMachine machine(&table, kSampleSessions, /*session_rest=*/2);
  BlockPtr block = genesis;
  for (Reader input(bytes); input.ok() && input.left() > 0;) {
    const Slot slot = block->slot() + 1;
    const BlockPtr sealed = chain::Seal(slot, block->hash, slot, TakeBlockInput(&input, slot));
    block = chain::DecodeBlock(sealed->encoded).value();
    machine.Apply(*block);
  }
  CAIRN_CHECK(kv::CheckFormat(table).ok(), "no block makes the state unreadable");
  const kv::StateMachine restarted(&table, kSampleSessions);
  CAIRN_CHECK(
      restarted.revision() == machine.revision() && restarted.version() == machine.version() &&
          restarted.retention() == machine.retention() && restarted.members() == machine.members(),
      "a restart finds the same state");
}

std::vector<std::string> RequestSamples(std::uint64_t seed) {
  Sequence sequence = 0;
  const auto of_client = [&](Op op, const std::string& key, const std::string& value) {
    return Request{.client = seed,
                   .sequence = ++sequence,
                   .first_open = 1,
                   .op = op,
                   .key = key,
                   .value = value};
  };
  const api::Transaction transaction{
      .compares = {api::ValueIs("a", "1")},
      .then = {api::TxnPut{.key = "b", .value = "2", .lease = 7},
               api::TxnGet{.keys = {.from = "a", .to = "c"}}},
      .otherwise = {api::TxnDelete{.keys = {.from = "a", .to = "z"}}}};
  const std::string start =
      BlockInput({MakeFormRequest({{1, 11}, {2, 12}, {3, 13}})}) +
      BlockInput({MakeIdentifyRequest(0, {{1, {11, {}}}, {2, {12, {}}}, {3, {13, {}}}})}) +
      BlockInput({MakeVersionRequest(4), MakeMembersRequest({0, SampleMembers().entries})});
  std::string too_many_sessions = start;
  for (ClientId client = 1; client <= kSampleSessions + 2; ++client) {
    too_many_sessions +=
        BlockInput({{.client = client, .sequence = 1, .first_open = 1, .key = "a"}});
  }
  return {too_many_sessions,
          start +
              BlockInput({of_client(Op::kPut, "a", std::to_string(seed % 2)),
                          of_client(Op::kLease, "", api::EncodeGrant({7, 5})),
                          of_client(Op::kTxn, "", api::EncodeTransaction(transaction))}) +
              BlockInput({of_client(Op::kCompact, "", api::EncodeCompaction(2)),
                          of_client(Op::kRevoke, "", api::EncodeRevoke({7, 0})),
                          of_client(Op::kDel, "a", "")}),
          start + BlockInput({MakeRetainRequest({})}) + BlockInput({MakeCheckpointRequest()}) +
              BlockInput({MakePruneRequest({5, {}})}) + BlockInput({MakeReadmitRequest(2, 22)}) +
              BlockInput(
                  {MakeRecoverRequest({{1, 31}, {2, 32}, {3, 33}}), MakeSkipRequest(1000 + seed)})};
}

}  // namespace cairn::fuzz

#pragma once
// A chain with its state and its history, from which checkpoints are made. From slot 10 on its table has
// every kind of row. A test pins the digest, so a change of these requests changes that test.

#include <string>
#include <utility>
#include <vector>

#include "api/compaction.h"
#include "api/lease.h"
#include "api/transaction_format.h"
#include "base/common/roster.h"
#include "base/common/signers.h"
#include "core/chain/block_format.h"
#include "core/checkpoint/contents.h"
#include "core/kv/state_machine.h"
#include "tests/unit/core/chain/history_levels.h"

namespace cairn::checkpoint {

inline Sink AppendTo(std::string* file) {
  return [file](std::string_view bytes) {
    file->append(bytes);
    return Status::Ok();
  };
}

class CheckpointStage {
 public:
  static constexpr std::uint64_t kSessions = 3;

  /// Each block behind slot 9 puts a value of `value_bytes` to one of 50 keys, or deletes one.
  explicit CheckpointStage(Slot last, std::size_t value_bytes = 10) : value_bytes_(value_bytes) {
    blocks.push_back(chain::MakeGenesis({"test", {1, 2, 3}, kSessions}));
    history.Append(blocks.back()->hash);
    Grow(last);
  }

  void Grow(Slot last) {
    for (Slot slot = blocks.size(); slot <= last; ++slot) {
      blocks.push_back(
          chain::Seal(slot, blocks.back()->hash, slot * 60 * kSecond, RequestsAt(slot)));
      history.Append(blocks.back()->hash);
      machine_.Apply(*blocks.back());
    }
  }

  [[nodiscard]] Source source() const {
    return {blocks.size() - 1, &table, [this](Slot slot) { return blocks.at(slot); },
            history.Read()};
  }
  [[nodiscard]] std::string File() const {
    std::string file;
    CAIRN_CHECK(Write(source(), AppendTo(&file)).ok(), "the stage has a checkpoint");
    return file;
  }

  std::vector<BlockPtr> blocks;
  chain::History history;
  kv::MemoryTable table;

 private:
  static Signer SignerOf(std::uint8_t number) { return {number, {{number, 7, 7}}}; }

  [[nodiscard]] std::vector<Request> RequestsAt(Slot slot) const {
    const auto ask = [slot](Op op, std::string key, std::string value) {
      return Request{slot, 1, 1, slot - 1, op, std::move(key), std::move(value)};
    };
    const std::string key = "key " + std::to_string(slot % 50);
    switch (slot) {
      case 1:
        return {MakeFormRequest({{1, 11}, {2, 12}, {3, 13}}), MakeVersionRequest(kSecondVersion)};
      case 2:
        return {MakeIdentifyRequest(0, {{1, SignerOf(11)}, {2, SignerOf(12)}, {3, SignerOf(13)}})};
      case 3:
        return {ask(Op::kLease, "", api::EncodeGrant({77, 60}))};
      case 4:
        return {ask(Op::kTxn, "",
                    api::EncodeTransaction({.then = {api::TxnPut{"leased", "held", 77}}}))};
      case 5:
        return {MakeReadmitRequest(2, 22)};
      case 6:
        return {MakeIdentifyRequest(2, {{2, SignerOf(22)}})};
      case 7:
        return {ask(Op::kPut, "empty", "")};
      case 8:
        return {ask(Op::kCompact, "", api::EncodeCompaction(2))};
      case 9:
        return {MakeSkipRequest(1000)};
      default:
        return {slot % 7 == 0
                    ? ask(Op::kDel, key, "")
                    : ask(Op::kPut, key, std::string(value_bytes_, static_cast<char>(slot)))};
    }
  }

  std::size_t value_bytes_;
  kv::StateMachine machine_{&table, kSessions};
};

}  // namespace cairn::checkpoint

#pragma once
// A chain of 20 blocks and backups of it. Nodes 1-3 sign from slot 2 on. Node 3 has a new key at slot 6,
// and node 1 at slot 12, so a proof of the newest blocks needs the kept heads of the sizes 7 and 13.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/common/coding.h"
#include "base/common/retention.h"
#include "core/chain/block_format.h"
#include "core/chain/head.h"
#include "core/chain/proof_check.h"
#include "core/chain/proof_maker.h"
#include "core/checkpoint/contents.h"
#include "core/kv/state_machine.h"
#include "formats/backup/file_writer.h"
#include "tests/unit/core/chain/history_levels.h"
#include "tests/unit/core/chain/signing.h"

namespace cairn::backup {

class BackupStage {
 public:
  static constexpr Slot kLast = 19;
  /// A stage that prunes has a checkpoint at this slot, and its kPrune two slots later.
  static constexpr Slot kBase = 9;
  /// Bytes of a value that fills a part, and of which a state keeps only the place.
  static constexpr std::size_t kLarge = 200'000;

  /// Another `formed` makes another cluster of the same name. Another `value` makes another history
  /// from slot 9 on. `extra` stands in block 15. With `base_values` the stage prunes, and its base
  /// has two values of so many bytes.
  explicit BackupStage(const std::string& formed = "formed", const std::string& value = "value",
                       const std::vector<Request>& extra = {}, std::size_t base_values = 0) {
    Add(chain::MakeGenesis({"stage", {1, 2, 3}, 100}));
    Append({{7, 1, 1, 0, Op::kPut, "form", formed}});
    Identify({{1, "1"}, {2, "2"}, {3, "3"}});
    origin_ = chain::MakeOrigin(blocks_.back()->hash);
    for (Slot slot = 3; slot <= kLast; ++slot) {
      if (slot == 6 || slot == 12) {
        Identify({{slot == 6 ? 3 : 1, std::to_string(slot)}});
        kept_[slot + 1] = NoteOf(slot + 1, names_.at(slot - 1));
        archive_.heads.push_back(kept_[slot + 1]);
      } else if (slot == 15 && !extra.empty()) {
        Append(extra);
      } else if (base_values > 0 && (slot <= 5 || slot == kBase || slot == kBase + 2)) {
        Append({RequestOfPruning(slot, base_values)});
      } else {
        Append({{7, slot, 1, 0, Op::kPut, "key", slot < 9 ? "value" : value}});
      }
    }
    archive_.history = chain::MakeSubtreeRootFn(history_.Read());
  }
  BackupStage(const BackupStage&) = delete;
  BackupStage& operator=(const BackupStage&) = delete;

  [[nodiscard]] const Block& At(Slot slot) const { return *blocks_.at(slot); }
  [[nodiscard]] chain::TrustAnchors trusted() const { return {origin_, {}}; }
  [[nodiscard]] const std::map<Slot, std::string>& kept() const { return kept_; }

  [[nodiscard]] StartFrame StartOf(Slot first, Slot last) const {
    return {"stage", At(1).hash, first, first == 0 ? Hash{} : At(first - 1).hash, last};
  }
  [[nodiscard]] std::string ProofOf(Slot last) const {
    return chain::FormatProof(
        chain::ProveHead(archive_, At(last), 0, NoteOf(last + 1, names_.at(last))).value());
  }
  /// The head of `size` blocks, signed with the keys of these names.
  [[nodiscard]] std::string NoteOf(Slot size, const std::map<NodeId, std::string>& names) const {
    const chain::Head head{origin_, size, history_.roots[size]};
    chain::Note note{chain::FormatHead(head), {}};
    for (const auto& [node, name] : names) {
      const chain::SignerSeed seed = chain::SeedOf(name);
      note.signatures.push_back(chain::MakeCosignatureLine(
          chain::MakeVerifier(origin_, node, chain::DerivePublicKey(seed)),
          chain::Cosign(head, seed, 100)));
    }
    return chain::FormatNote(note);
  }

  [[nodiscard]] std::string File(Slot first = 0, Slot last = kLast) const {
    return Written(StartOf(first, last), nullptr);
  }
  [[nodiscard]] std::string ArchiveFile(Slot first, Slot last) const {
    StartFrame start = StartOf(first, last);
    start.is_archive = true;
    return Written(start, nullptr);
  }
  /// `forged`: the checkpoint has a row that the chain does not give. Requires: the stage prunes.
  [[nodiscard]] std::string FileWithBase(Slot last = kLast, bool forged = false) const {
    const checkpoint::FileReader base = Checkpoint(forged);
    return Written(StartOf(0, last), &base);
  }
  [[nodiscard]] checkpoint::FileReader Checkpoint(bool forged = false) const {
    kv::MemoryTable table;
    kv::StateMachine machine(&table, 100);
    while (machine.applied() < kBase) {
      machine.Apply(At(machine.applied() + 1));
    }
    if (forged) {
      table.Put("kforged", table.Get("kkey").value());
    }
    std::string file;
    const auto block = [this](Slot slot) -> Result<BlockPtr> { return blocks_.at(slot); };
    CAIRN_CHECK(checkpoint::Write({kBase, &table, block, history_.Read()}, SinkInto(&file)).ok(),
                "the stage has a checkpoint");
    return checkpoint::FileReader::FromString(std::move(file)).value();
  }

 private:
  static Sink SinkInto(std::string* file) {
    return [file](std::string_view bytes) {
      *file += bytes;
      return Status::Ok();
    };
  }
  [[nodiscard]] std::string Written(const StartFrame& start,
                                    const checkpoint::FileReader* base) const {
    std::string file;
    FileWriter writer(SinkInto(&file), start);
    if (base != nullptr) {
      (void)writer.AddIndex(*base->index());
      for (std::size_t part = 0; part < base->index()->part_count(); ++part) {
        (void)writer.AddPart(base->ReadPart(part).value());
      }
    }
    for (Slot slot = 0; slot <= start.last; ++slot) {
      if (slot >= (base == nullptr ? start.first : kBase + 1)) {
        (void)writer.AddBlock(At(slot).encoded);
      }
      if (kept_.contains(slot + 1) && !start.is_archive) {
        (void)writer.AddHead(kept_.at(slot + 1));
      }
    }
    (void)writer.Finish(start.is_archive ? "" : ProofOf(start.last));
    return file;
  }
  [[nodiscard]] Request RequestOfPruning(Slot slot, std::size_t bytes) const {
    if (slot == 3) {
      return MakeVersionRequest(kThirdVersion);
    }
    if (slot < kBase) {
      return {7, slot, 1, 0, Op::kPut, "large" + std::to_string(slot), std::string(bytes, 'v')};
    }
    if (slot == kBase) {
      return MakeCheckpointRequest();
    }
    const checkpoint::FileReader file = Checkpoint();
    return MakePruneRequest(
        {kBase, file.index()->digest(), checkpoint::ReadRevision(file).value()});
  }
  void Add(BlockPtr block) {
    history_.Append(block->hash);
    blocks_.push_back(std::move(block));
    names_.push_back(names_.empty() ? std::map<NodeId, std::string>() : names_.back());
  }
  void Append(std::vector<Request> requests) {
    Add(chain::Seal(blocks_.size(), blocks_.back()->hash, 1000 + blocks_.size(),
                    std::move(requests)));
  }
  void Identify(const std::map<NodeId, std::string>& changed) {
    Signers signers;
    for (const auto& [node, name] : changed) {
      signers[node] = {blocks_.size() * 10 + node, chain::DerivePublicKey(chain::SeedOf(name))};
    }
    Append({MakeIdentifyRequest(
        archive_.key_changes.empty() ? 0 : archive_.key_changes.back()->slot(), signers)});
    archive_.key_changes.push_back(blocks_.back());
    for (const auto& [node, name] : changed) {
      names_.back()[node] = name;
    }
  }

  std::vector<BlockPtr> blocks_;
  std::vector<std::map<NodeId, std::string>> names_;  // of the keys, by slot
  std::map<Slot, std::string> kept_;
  chain::History history_;
  chain::ProofSource archive_;
  std::string origin_;
};

/// The kinds and contents of the frames of a file, for changes that keep the checksums right.
using StageFrames = std::vector<std::pair<FrameKind, std::string>>;

inline StageFrames FramesOf(std::string_view file) {
  StageFrames frames;
  Reader reader(file);
  (void)reader.Raw(kMagic.size() + 1);
  while (reader.ok() && reader.left() > 0) {
    const auto kind = static_cast<FrameKind>(reader.U8());
    frames.emplace_back(kind, reader.String());
    (void)reader.U64();
  }
  return frames;
}

/// The last frame gets the right count, if it is an end.
inline std::string FileOf(StageFrames frames, std::uint8_t version = kFileVersion) {
  if (!frames.empty() && frames.back().first == FrameKind::kEnd) {
    frames.back().second = Writer().U64(frames.size() - 1).bytes();
  }
  Writer file;
  file.Raw(kMagic).U8(version);
  for (const auto& [kind, content] : frames) {
    const std::string frame = Writer().U8(static_cast<std::uint8_t>(kind)).String(content).bytes();
    file.Raw(frame).U64(FrameChecksum(frame, version));
  }
  return file.Take();
}

}  // namespace cairn::backup

#pragma once
// An operator's backups, and the loss of the whole cluster. The files are those of src/formats/backup, in memory,
// and the closing block is that of `cairn restore` and `cairn recover`.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "formats/backup/series_reader.h"
#include "sim/random.h"
#include "sim/world.h"

namespace cairn::sim {

class Restores {
 public:
  /// `world` is not owned.
  explicit Restores(World* world) : world_(world) {}

  /// Makes a full or an incremental backup as soon as a node has a signed head. Checks that it verifies,
  /// and that a cut or changed copy does not.
  void BackUp(std::uint64_t dice) { BackUp(Random(dice), kTries); }
  /// Restores the cluster to any slot of any backup, or recovers it from the disk of one node. Some
  /// nodes of the lost era go on, and a new one may lose its disk soon.
  void Restore(std::uint64_t dice) { Restore(Random(dice), kTries); }
  /// Gives up what has not happened yet.
  void Stop() { stopped_ = true; }

 private:
  static constexpr int kTries = 30;

  /// A full backup and the incremental ones behind it.
  struct Series {
    std::vector<std::string> files = {};
    chain::TrustAnchors trusted = {};
    std::vector<BlockPtr> chain = {};  // as the cluster had it, from genesis on
    CheckpointPtr base = nullptr;      // of the full backup
  };
  /// What a new era begins with.
  struct Kept {
    std::vector<BlockPtr> chain = {};
    std::vector<std::string> heads = {};
    Slot doubted = 0;
    CheckpointPtr base = nullptr;
  };

  void BackUp(Random dice, int tries);
  /// False if the node can't give a backup now.
  bool BackUpFrom(NodeId node, Random& dice);
  void CheckDamaged(const Series& series, Random& dice);
  /// The blocks and heads up to the slot, if the whole series verifies.
  [[nodiscard]] static Result<Kept> Read(const Series& series, Slot slot);

  void Restore(Random dice, int tries);
  [[nodiscard]] std::optional<Kept> FromABackup(Random& dice);
  [[nodiscard]] std::optional<Kept> FromASurvivor(Random& dice);
  void Rebuild(const Kept& kept, Random& dice);

  World* world_;
  std::vector<Series> series_;
  bool stopped_ = false;
};

}  // namespace cairn::sim

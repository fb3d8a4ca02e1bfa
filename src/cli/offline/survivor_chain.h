#pragma once
// The chain of the chosen survivor up to its tip. A block that it has lost is taken from another survivor.
// The chain begins at the highest base of any survivor whose parts can all be read in some directory.

#include "cli/offline/old_chain.h"
#include "cli/offline/survivors.h"

namespace cairn::offline {

class SurvivorChain final : public OldChain {
 public:
  /// `survivors` must outlive it.
  SurvivorChain(const Survivors& survivors, std::size_t chosen)
      : survivors_(survivors), chosen_(survivors.all[chosen]), last_(survivors.genesis) {}

  /// Usage if the chain has no block but genesis.
  [[nodiscard]] Status CheckFormed() const;
  /// The members at the tip. If a block can't be read, they are those before it, and Next will fail there.
  [[nodiscard]] Members ReadMembers() const;

  [[nodiscard]] const BlockPtr& genesis() const override { return survivors_.genesis; }
  [[nodiscard]] std::uintmax_t bytes() const override;
  [[nodiscard]] Slot DoubtedUpTo(Slot tip) const override;
  /// Integrity if all survivors are pruned, and no base can be read.
  [[nodiscard]] Result<Base> Open(const std::string& directory, const Progress& progress) override;
  /// Integrity, naming the slot, if a block is missing or damaged. The errors of CheckFormed.
  [[nodiscard]] Result<std::vector<BlockPtr>> Next() override;
  [[nodiscard]] Status CopyHeads(const std::string& directory, Slot tip) const override;

 private:
  /// Whether that survivor's base lies in the chosen chain, as far as their blocks tell.
  [[nodiscard]] bool HasBaseOf(const Survivor& owner) const;
  [[nodiscard]] Result<Base> CopyBaseOf(const Survivor& owner, const std::string& directory,
                                        const Progress& progress) const;
  [[nodiscard]] Result<BlockPtr> Above(const Block& below) const;

  const Survivors& survivors_;
  const Survivor& chosen_;
  BlockPtr last_;
};

}  // namespace cairn::offline

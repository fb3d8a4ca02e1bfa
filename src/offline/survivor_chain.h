#pragma once
// Reads the chosen survivor's chain up to its tip, and takes missing blocks from other survivors.
// The chain begins at the highest base of which each part is readable in some directory.

#include "offline/old_chain.h"
#include "offline/survivors.h"

namespace cairn::offline {

class SurvivorChain final : public OldChain {
 public:
  /// `survivors` must outlive this object.
  SurvivorChain(const Survivors& survivors, std::size_t chosen)
      : survivors_(survivors), chosen_(survivors.all[chosen]), last_(survivors.genesis) {}

  /// Returns kUsage if the chain has no usable block after genesis.
  [[nodiscard]] Status CheckFormed() const;
  /// Returns the members at the tip, or before the first unreadable block (at which Next fails).
  [[nodiscard]] Members ReadMembers() const;

  [[nodiscard]] const BlockPtr& genesis() const override { return survivors_.genesis; }
  [[nodiscard]] std::uintmax_t bytes() const override;
  [[nodiscard]] Slot CountUndecided(Slot tip) const override;
  /// Returns kIntegrity if all survivors are pruned and no base is readable.
  [[nodiscard]] Result<Base> Open(const std::string& directory, const Progress& progress) override;
  /// Returns kIntegrity, naming the slot, for a lost or damaged block. Also fails like CheckFormed.
  [[nodiscard]] Result<std::vector<BlockPtr>> Next() override;
  [[nodiscard]] Status CopyHeads(const std::string& directory, Slot tip) const override;

 private:
  /// Returns true if `owner` has a base within the chosen chain, and no block contradicts it.
  [[nodiscard]] bool ContainsBaseOf(const Survivor& owner) const;
  [[nodiscard]] Result<Base> CopyBaseOf(const Survivor& owner, const std::string& directory,
                                        const Progress& progress) const;
  [[nodiscard]] Result<BlockPtr> ReadBlockAfter(const Block& parent) const;

  const Survivors& survivors_;
  const Survivor& chosen_;
  BlockPtr last_;
};

}  // namespace cairn::offline

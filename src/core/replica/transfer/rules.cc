#include "core/replica/transfer/rules.h"

#include <algorithm>

namespace cairn::replica {

std::variant<std::monostate, Base, ServeBlocks> AnswerToFetch(NodeId from,
                                                              const paxos::Fetch& fetch,
                                                              ClusterVersion supported_version,
                                                              const Base& base,
                                                              const LedgerHead& head) {
  const Slot last = std::min(fetch.last, fetch.by_hash ? head.tip : head.decided);
  if (fetch.from == 0 || fetch.from > last) {
    return {};
  }
  // A hole is filled from its upper end, so the blocks from the base on are useful for it too.
  if ((fetch.by_hash ? last : fetch.from) >= base.slot) {
    return ServeBlocks{from, std::max(fetch.from, base.slot), last, head.decided, fetch.by_hash};
  }
  // A release that is too old for the base learns that from the heartbeats, and reports it.
  if (base.hash.IsZero() || supported_version < base.version) {
    return {};
  }
  return base;
}

std::optional<LedgerWrite> MakeInstallWrite(LedgerWrite write, const NewBase& base,
                                            const std::optional<Hash>& own_hash) {
  const Slot slot = base.block->slot();
  const bool contradicts = own_hash && *own_hash != base.block->hash;
  if (slot > write.head.decided) {
    write.head.decided = slot;
    write.head.tip = contradicts ? slot : std::max(write.head.tip, slot);
  } else if (contradicts) {
    return std::nullopt;
  }
  const auto is_replaced = [&](const BlockPtr& block) {
    return block->slot() <= slot || block->slot() > write.head.tip;
  };
  std::erase_if(write.blocks, is_replaced);
  std::erase_if(write.repaired, is_replaced);
  write.needed = true;
  write.base = base;
  return write;
}

}  // namespace cairn::replica

#include "chain/recovery.h"

namespace cairn::chain {

bool IsRecovery(std::size_t named, std::size_t members) {
  return named > 0 && named + QuorumOf(members) > members;
}

Result<SignerList> SignersAfterRecovery(const SignerList& before, Slot slot,
                                        std::string_view value) {
  const Result<SignerList> named = DecodeSigners(value);
  const bool skips =
      named.ok() && named->signers.size() == before.signers.size() && named->last > before.last;
  return SignersAfter({skips ? named->last : before.last, before.signers}, slot, value);
}

}  // namespace cairn::chain

#include "core/access/session_id.h"

#include <algorithm>

#include "base/common/coding.h"
#include "core/chain/sha256.h"

namespace cairn::access {

ClientId SessionOf(const Author& author, ClientId client) {
  if (author.IsNone()) {
    return client;
  }
  Writer id;
  id.U64(client);
  const Hash hash = chain::Sha256({ViewOf(author.bytes), id.bytes()});
  Reader reader({reinterpret_cast<const char*>(hash.bytes.data()), hash.bytes.size()});
  return std::max<ClientId>(1, reader.U64());
}

}  // namespace cairn::access

#include "door/native/old_clients.h"

#include <algorithm>
#include <array>
#include <string>

namespace cairn::door {
namespace {

bool IsOfVersion2(const Request& request) {
  constexpr std::array kOfVersion2 = {Op::kPut,  Op::kDel,     Op::kGenesis,
                                      Op::kForm, Op::kReadmit, Op::kRecover};
  return request.author.IsNone() && std::ranges::find(kOfVersion2, request.op) != kOfVersion2.end();
}

}  // namespace

api::ReplyBody ForOldClient(api::ChainPart part) {
  const auto newer = std::ranges::find_if(part.blocks, [](const BlockPtr& block) {
    return !std::ranges::all_of(block->requests, IsOfVersion2);
  });
  if (newer == part.blocks.begin() && newer != part.blocks.end()) {
    return api::Answer{.code = Code::kUsage,
                       .message = "block " + std::to_string((*newer)->slot()) +
                                  " has a kind of request that is newer than this client: read the "
                                  "chain with the program that the nodes run",
                       .value = {}};
  }
  part.blocks.erase(newer, part.blocks.end());
  return part;
}

}  // namespace cairn::door

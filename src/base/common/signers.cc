#include "base/common/signers.h"

#include <algorithm>
#include <set>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"

namespace cairn {
namespace {

constexpr std::uint8_t kVersion = 2;
constexpr std::uint8_t kRegroupingVersion = 3;
constexpr std::uint8_t kRecoveryFlag = 1;
constexpr std::uint32_t kEntryBytes = 4 + 8 + 32;

// The y coordinates, little-endian. The top bit is the sign of x, so each entry covers two keys.
constexpr std::array<std::string_view, 7> kSmallOrderPoints = {
    "0000000000000000000000000000000000000000000000000000000000000000",
    "0100000000000000000000000000000000000000000000000000000000000000",
    "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
    "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
};

Status CheckKeys(const Signers& signers) {
  std::set<SignerKey> keys;
  for (const auto& [node, signer] : signers) {
    if (signer.key.IsWeak()) {
      return Status::Integrity("the key of node " + std::to_string(node) +
                               " is of small order: anybody could sign with it");
    }
    if (!keys.insert(signer.key).second) {
      return Status::Integrity("node " + std::to_string(node) + " has the key of another node");
    }
  }
  return Status::Ok();
}

Request MakeSignerListRequest(const SignerList& list) {
  Request request;
  request.op = Op::kIdentify;
  request.value = EncodeSigners(list);
  return request;
}

}  // namespace

bool SignerKey::IsWeak() const {
  Hash y{bytes};
  y.bytes.back() &= 0x7f;
  return std::ranges::find(kSmallOrderPoints, y.Hex()) != kSmallOrderPoints.end();
}

std::string EncodeSigners(const SignerList& list) {
  Writer w;
  if (list.regrouped) {
    w.U8(kRegroupingVersion).U8(list.recovery ? kRecoveryFlag : std::uint8_t{0});
  } else {
    w.U8(kVersion);
  }
  w.U64(list.last_slot).U32(static_cast<std::uint32_t>(list.signers.size()));
  for (const auto& [node, signer] : list.signers) {
    w.U32(kEntryBytes).U32(node).U64(signer.incarnation).Raw(ViewOf(signer.key.bytes));
  }
  return w.Take();
}

std::string EncodeSigners(Slot previous, const Signers& signers) {
  return EncodeSigners(SignerList{previous, signers});
}

Result<SignerList> DecodeSigners(std::string_view bytes) {
  Reader r(bytes);
  const std::uint8_t version = r.U8();
  if (r.ok() && version != kVersion && version != kRegroupingVersion) {
    return Status::Integrity("a list of signers has version " + std::to_string(version) +
                             ", and this program reads versions 2 and 3: use a newer one");
  }
  SignerList list;
  list.regrouped = version == kRegroupingVersion;
  const std::uint8_t flags = list.regrouped ? r.U8() : std::uint8_t{0};
  if (flags > kRecoveryFlag) {
    return Status::Integrity("a list of signers has flags that this program does not know");
  }
  list.recovery = flags == kRecoveryFlag;
  list.last_slot = r.U64();
  NodeId last = 0;
  for (std::uint32_t left = r.U32(); left > 0 && r.ok(); --left) {
    Reader entry(r.String());
    const NodeId node = entry.U32();
    Signer& signer = list.signers[node];
    signer.incarnation = entry.U64();
    const std::string_view key = entry.Raw(signer.key.bytes.size());
    if (!entry.ok() || node <= last || node > kMaxNodes) {
      return Status::Integrity("an entry of a list of signers is cut off, or out of order");
    }
    std::ranges::copy(key, signer.key.bytes.begin());
    last = node;
  }
  return r.AtEnd() ? Result<SignerList>(std::move(list))
                   : Status::Integrity("the lengths in a list of signers do not add up");
}

Request MakeIdentifyRequest(Slot previous, const Signers& signers) {
  return MakeSignerListRequest({previous, signers});
}

Request MakeRegroupRequest(Slot previous, const Signers& signers) {
  return MakeSignerListRequest({.last_slot = previous, .signers = signers, .regrouped = true});
}

Request MakeRecoveryRequest(const SignerList& before, const Signers& signers) {
  const bool regrouped = before.regrouped || !HaveSameNodes(before.signers, signers);
  return MakeSignerListRequest({.last_slot = before.last_slot,
                                .signers = signers,
                                .regrouped = regrouped,
                                .recovery = regrouped});
}

bool IsIdentifyRequest(const Request& request) {
  return request.client == 0 && request.op == Op::kIdentify;
}

bool IsRegroupRequest(const Request& request) {
  return IsIdentifyRequest(request) &&
         request.value.starts_with(static_cast<char>(kRegroupingVersion));
}

Result<SignerList> SignersAfter(const SignerList& before, Slot slot, std::string_view value) {
  Result<SignerList> decoded = DecodeSigners(value);
  CAIRN_RETURN_IF_ERROR(decoded.status());
  if (decoded->signers.empty()) {
    return Status::Integrity("the list of signers at slot " + std::to_string(slot) + " is empty");
  }
  if (decoded->last_slot != before.last_slot || slot <= before.last_slot) {
    return Status::Integrity("the list of signers at slot " + std::to_string(slot) +
                             " follows the one at slot " + std::to_string(decoded->last_slot) +
                             ", and the last one known is at slot " +
                             std::to_string(before.last_slot));
  }
  if (decoded->regrouped && before.last_slot == 0) {
    return Status::Integrity("the first list of signers does not have version 2");
  }
  SignerList after{slot, decoded->regrouped ? Signers() : before.signers,
                   before.regrouped || decoded->regrouped};
  for (const auto& [node, signer] : decoded->signers) {
    if (before.last_slot != 0 && !decoded->regrouped && !before.signers.contains(node)) {
      return Status::Integrity("the list of signers at slot " + std::to_string(slot) +
                               " names node " + std::to_string(node) + ", which is no member");
    }
    after.signers[node] = signer;
  }
  const Status keys = CheckKeys(after.signers);
  return keys.ok() ? Result<SignerList>(std::move(after)) : keys;
}

Status CheckIdentify(const SignerList& before, Slot slot, std::string_view value,
                     const Incarnations& voters) {
  const Result<SignerList> after = SignersAfter(before, slot, value);
  CAIRN_RETURN_IF_ERROR(after.status());
  const SignerList decoded = DecodeSigners(value).value();
  if (EncodeSigners(decoded) != value) {
    return Status::Integrity("an entry of a list of signers has a length of another version");
  }
  for (const auto& [node, signer] : decoded.signers) {
    const auto member = voters.find(node);
    if (member == voters.end() || member->second != signer.incarnation) {
      return Status::Integrity("the list of signers names another incarnation of node " +
                               std::to_string(node) + " than the chain");
    }
  }
  return before.last_slot != 0 || after->signers.size() == voters.size()
             ? Status::Ok()
             : Status::Integrity("the first list of signers does not name all members");
}

}  // namespace cairn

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
constexpr std::array<std::string_view, 7> kSmallOrder = {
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

Request IdentifyRequestOf(const SignerList& list) {
  Request request;
  request.op = Op::kIdentify;
  request.value = EncodeSigners(list);
  return request;
}

}  // namespace

bool SignerKey::IsWeak() const {
  Hash y{bytes};
  y.bytes.back() &= 0x7f;
  return std::ranges::find(kSmallOrder, y.Hex()) != kSmallOrder.end();
}

std::string EncodeSigners(const SignerList& list) {
  Writer w;
  if (list.regrouped) {
    w.U8(kRegroupingVersion).U8(list.recovery ? kRecoveryFlag : std::uint8_t{0});
  } else {
    w.U8(kVersion);
  }
  w.U64(list.last).U32(static_cast<std::uint32_t>(list.signers.size()));
  for (const auto& [node, signer] : list.signers) {
    w.U32(kEntryBytes).U32(node).U64(signer.incarnation).Raw(ViewOf(signer.key.bytes));
  }
  return w.Take();
}

std::string EncodeSigners(Slot previous, const Signers& named) {
  return EncodeSigners(SignerList{previous, named});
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
  list.last = r.U64();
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

Request MakeIdentifyRequest(Slot previous, const Signers& named) {
  return IdentifyRequestOf({previous, named});
}

Request MakeRegroupRequest(Slot previous, const Signers& all) {
  return IdentifyRequestOf({.last = previous, .signers = all, .regrouped = true});
}

Request MakeRecoveryRequest(const SignerList& before, const Signers& all) {
  const bool regrouped = before.regrouped || !HaveSameNodes(before.signers, all);
  return IdentifyRequestOf(
      {.last = before.last, .signers = all, .regrouped = regrouped, .recovery = regrouped});
}

bool NamesSigners(const Request& request) {
  return request.client == 0 && request.op == Op::kIdentify;
}

bool RegroupsSigners(const Request& request) {
  return NamesSigners(request) && request.value.starts_with(static_cast<char>(kRegroupingVersion));
}

Result<SignerList> SignersAfter(const SignerList& before, Slot slot, std::string_view value) {
  Result<SignerList> named = DecodeSigners(value);
  CAIRN_RETURN_IF_ERROR(named.status());
  if (named->signers.empty()) {
    return Status::Integrity("the list of signers at slot " + std::to_string(slot) + " is empty");
  }
  if (named->last != before.last || slot <= before.last) {
    return Status::Integrity("the list of signers at slot " + std::to_string(slot) +
                             " follows the one at slot " + std::to_string(named->last) +
                             ", and the last one known is at slot " + std::to_string(before.last));
  }
  if (named->regrouped && before.last == 0) {
    return Status::Integrity("the first list of signers does not have version 2");
  }
  SignerList after{slot, named->regrouped ? Signers() : before.signers,
                   before.regrouped || named->regrouped};
  for (const auto& [node, signer] : named->signers) {
    if (before.last != 0 && !named->regrouped && !before.signers.contains(node)) {
      return Status::Integrity("the list of signers at slot " + std::to_string(slot) +
                               " names node " + std::to_string(node) + ", which is no member");
    }
    after.signers[node] = signer;
  }
  const Status keys = CheckKeys(after.signers);
  return keys.ok() ? Result<SignerList>(std::move(after)) : keys;
}

Status CheckIdentify(const SignerList& before, Slot slot, std::string_view value,
                     const Incarnations& who) {
  const Result<SignerList> after = SignersAfter(before, slot, value);
  CAIRN_RETURN_IF_ERROR(after.status());
  const SignerList named = DecodeSigners(value).value();
  if (EncodeSigners(named) != value) {
    return Status::Integrity("an entry of a list of signers has a length of another version");
  }
  for (const auto& [node, signer] : named.signers) {
    const auto member = who.find(node);
    if (member == who.end() || member->second != signer.incarnation) {
      return Status::Integrity("the list of signers names another incarnation of node " +
                               std::to_string(node) + " than the chain");
    }
  }
  return before.last != 0 || after->signers.size() == who.size()
             ? Status::Ok()
             : Status::Integrity("the first list of signers does not name all members");
}

}  // namespace cairn

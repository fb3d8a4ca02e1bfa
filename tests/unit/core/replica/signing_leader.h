#pragma once
// A leader whose chain names the signing keys, for the tests of heads and statements.

#include <gtest/gtest.h>

#include "core/chain/head.h"
#include "unit/core/replica/one_node.h"

namespace cairn::replica {

inline constexpr NodeId kNodes = 3;

inline chain::SignerSeed SeedOf(NodeId node) {
  chain::SignerSeed seed{};
  seed.fill(static_cast<std::uint8_t>(node));
  return seed;
}

inline Hash Root(std::uint8_t number) {
  Hash root;
  root.bytes.fill(number);
  return root;
}

/// Node 1 of three leads, and the chain names all keys.
class SigningLeader : public ::testing::Test {
 protected:
  void SetUp() override {
    for (NodeId id = 2; id <= kNodes; ++id) {
      node_.Peer(id).signer_key = chain::DerivePublicKey(SeedOf(id));
    }
    ballot_ = node_.Lead();
    node_.Pass(20'000);
    AcceptAll(node_, ballot_);
    ASSERT_EQ(node_.machine().signers().last_slot, 2U);
    // The first head of new signers is kept.
    node_.Pass(20'000);
    SignOwn(Root(1));
    node_.Hear(3, SignedBy(3, 3, Root(1)));
    ASSERT_EQ(node_->heads().kept_heads().size(), 1U);
    node_.Pass(200'000);
    node_.Forget();
  }
  Cosigned SignedBy(NodeId node, Slot size, const Hash& root) {
    return {size, root,
            chain::Cosign({node_->heads().origin(), size, root}, SeedOf(node), 1'700'000'000)};
  }
  /// The driver signs for the node itself.
  void SignOwn(const Hash& root) {
    for (const SignHead& wanted : std::exchange(node_.signs, {})) {
      if (wanted.to == 1) {
        node_->heads().OnOwnSignature(
            SignedBy(1, wanted.size, root),
            chain::MakeLogSignatureLine({node_->heads().origin(), wanted.size, root}, SeedOf(1)));
      }
    }
  }

  OneNode node_{{.key = chain::DerivePublicKey(SeedOf(1))}};
  Ballot ballot_;
};

}  // namespace cairn::replica

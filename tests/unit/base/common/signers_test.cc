#include "base/common/signers.h"

#include <gtest/gtest.h>

#include "base/common/coding.h"

namespace cairn {
namespace {

Signer SignerWith(std::uint8_t first, Incarnation incarnation = 7) {
  Signer signer{incarnation, {}};
  signer.key.bytes.fill(first);
  return signer;
}

const Signers kAll{{1, SignerWith(11)}, {2, SignerWith(12)}, {3, SignerWith(13)}};
const Incarnations kWho{{1, 7}, {2, 7}, {3, 7}};

TEST(SignerListTest, TheFirstListNamesAllAndALaterOneWhoseKeyChanged) {
  const SignerList first = SignersAfter({}, 2, EncodeSigners(0, kAll)).value();
  EXPECT_EQ(first, (SignerList{2, kAll}));
  const Signer lost = SignerWith(22, 8);
  const SignerList second = SignersAfter(first, 9, EncodeSigners(2, {{2, lost}})).value();
  EXPECT_EQ(second.last_slot, 9U);
  EXPECT_EQ(second.signers.at(2), lost);
  EXPECT_EQ(second.signers.at(1), kAll.at(1));
  EXPECT_TRUE(CheckIdentify({}, 2, EncodeSigners(0, kAll), kWho).ok());
  EXPECT_TRUE(
      CheckIdentify(first, 9, EncodeSigners(2, {{2, lost}}), {{1, 7}, {2, 8}, {3, 7}}).ok());
}

TEST(SignerListTest, AListIsRefusedThatLeavesOneOut) {
  const SignerList first{2, kAll};
  EXPECT_FALSE(SignersAfter(first, 9, EncodeSigners(0, {{2, SignerWith(22)}})).ok());
  EXPECT_FALSE(SignersAfter(first, 9, EncodeSigners(3, {{2, SignerWith(22)}})).ok());
  EXPECT_FALSE(SignersAfter({}, 9, EncodeSigners(2, kAll)).ok());
  EXPECT_FALSE(SignersAfter({}, 9, EncodeSigners(0, {})).ok());
}

TEST(SignerListTest, NobodyHasAnothersKeyOrAWeakOne) {
  const SignerList first{2, kAll};
  EXPECT_EQ(SignersAfter(first, 9, EncodeSigners(2, {{2, kAll.at(3)}})).status().message(),
            "node 3 has the key of another node");
  Signer weak;
  for (const std::uint8_t sign : {0x00, 0x80}) {
    weak.key.bytes.back() = sign;
    EXPECT_FALSE(SignersAfter(first, 9, EncodeSigners(2, {{2, weak}})).ok());
  }
}

TEST(SignerListTest, ANewMemberIsNoChangeOfKeys) {
  EXPECT_FALSE(SignersAfter({2, kAll}, 9, EncodeSigners(2, {{4, SignerWith(14)}})).ok());
}

TEST(SignerListTest, AnAcceptorTakesKeysOfTheIncarnationsInTheChainOnly) {
  EXPECT_FALSE(CheckIdentify({}, 2, EncodeSigners(0, kAll), {{1, 7}, {2, 8}, {3, 7}}).ok());
  EXPECT_FALSE(CheckIdentify({}, 2, EncodeSigners(0, kAll), {{1, 7}, {2, 7}}).ok());
  EXPECT_FALSE(CheckIdentify({}, 2, EncodeSigners(0, {{1, SignerWith(1)}}), kWho).ok());
}

TEST(SignerListTest, AListOfVersion3ReplacesTheWholeList) {
  const Signers others{{2, kAll.at(2)}, {4, SignerWith(14)}};
  const Request request = MakeRegroupRequest(2, others);
  EXPECT_TRUE(IsRegroupRequest(request));
  EXPECT_FALSE(IsRegroupRequest(MakeIdentifyRequest(2, others)));
  const SignerList after = SignersAfter({2, kAll}, 9, request.value).value();
  EXPECT_EQ(after, (SignerList{9, others, true}));
  EXPECT_EQ(DecodeSigners(EncodeSigners(after)).value(), after);
  EXPECT_TRUE(SignersAfter(after, 10, EncodeSigners(9, {{4, SignerWith(24)}}))->regrouped);
  EXPECT_TRUE(CheckIdentify({2, kAll}, 9, request.value, {{2, 7}, {4, 7}, {5, 7}}).ok());
  EXPECT_FALSE(CheckIdentify({2, kAll}, 9, request.value, kWho).ok()) << "node 4 is no voter";
  EXPECT_FALSE(SignersAfter({}, 2, MakeRegroupRequest(0, kAll).value).ok());
  EXPECT_FALSE(SignersAfter({2, kAll}, 9, MakeRegroupRequest(2, {}).value).ok());
  std::string flagged = request.value;
  flagged[1] = 2;
  EXPECT_FALSE(DecodeSigners(flagged).ok());
}

TEST(SignerListTest, ARecoveryHasVersion2WhileTheSignersHaveBeenTheSameNodes) {
  EXPECT_EQ(MakeRecoveryRequest({2, kAll}, kAll).value, EncodeSigners(2, kAll));
  EXPECT_TRUE(DecodeSigners(MakeRecoveryRequest({2, kAll, true}, kAll).value)->recovery);
  EXPECT_TRUE(DecodeSigners(MakeRecoveryRequest({2, kAll}, {{1, SignerWith(21)}}).value)->recovery);
}

// Addresses of members may follow the key one day.
TEST(SignerListTest, AReaderSkipsTheEndOfALongerEntryAndAnAcceptorRefusesIt) {
  Writer w;
  w.U8(2).U64(0).U32(1);
  w.String(Writer().U32(1).U64(7).Raw(std::string(32, 'k')).Raw("address").bytes());
  const Result<SignerList> list = DecodeSigners(w.bytes());
  ASSERT_TRUE(list.ok()) << list.status().message();
  EXPECT_EQ(list->signers.at(1).incarnation, 7U);
  EXPECT_FALSE(CheckIdentify({}, 2, w.bytes(), {{1, 7}}).ok());
}

TEST(SignerListTest, AListIsRefusedWhenCutLongerOrOutOfOrder) {
  const std::string value = EncodeSigners(0, kAll);
  for (std::size_t length = 0; length < value.size(); ++length) {
    EXPECT_FALSE(DecodeSigners(value.substr(0, length)).ok()) << length;
  }
  EXPECT_FALSE(DecodeSigners(value + '\0').ok());
  constexpr std::size_t kHead = 1 + 8 + 4;
  constexpr std::size_t kEntry = 4 + 44;
  std::string swapped = value;
  swapped.replace(kHead, kEntry, value.substr(kHead + kEntry, kEntry));
  swapped.replace(kHead + kEntry, kEntry, value.substr(kHead, kEntry));
  EXPECT_FALSE(DecodeSigners(swapped).ok());
  std::string newer = value;
  newer[0] = 4;
  EXPECT_FALSE(DecodeSigners(newer).ok());
}

}  // namespace
}  // namespace cairn

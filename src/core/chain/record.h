#pragma once
// One request as bytes: as it stands in a block, and as its Merkle leaf commits to it.
//
//   record   u8 version=1 | u64 client | u64 sequence | u64 first_open | u64 session_base |
//            u8 op | u32 length, key | u32 length, value
//   authored u8 version=2 | u8 flags, 1: own leases only | 16 bytes, author | the same from the client on
//
//   hidden   u8 version=0 | 32 bytes, the leaf. In no chain: what a client may not see of a block

#include <string>
#include <string_view>

#include "base/common/block.h"
#include "base/common/coding.h"
#include "base/common/status.h"

namespace cairn::chain {

inline constexpr std::uint8_t kHiddenVersion = 0;
inline constexpr std::uint8_t kRecordVersion = 1;
/// Of a request with an author.
inline constexpr std::uint8_t kAuthoredVersion = 2;
/// Bytes of a record with an empty key and an empty value.
inline constexpr std::size_t kEmptyRecordBytes = 1 + 4 * 8 + 1 + 4 + 4;
/// What an author adds to it.
inline constexpr std::size_t kAuthorRecordBytes = 1 + sizeof(Author);
inline constexpr std::size_t kHiddenRecordBytes = 1 + sizeof(Hash);

/// Appends the record of `request` with `value` in the place of its value (the value itself in a
/// block, its digest in a leaf).
void AppendRecord(Writer& writer, const Request& request, std::string_view value);

/// Integrity with a sentence if the bytes are not exactly one record within the limits, or if its
/// version or operation is unknown.
[[nodiscard]] Result<Request> DecodeRecord(std::string_view bytes);
/// The same, into a request whose memory is reused.
[[nodiscard]] Status DecodeRecordInto(std::string_view bytes, Request* request);

[[nodiscard]] std::string HiddenRecord(const Hash& leaf);
[[nodiscard]] bool IsHidden(std::string_view record);
/// Requires: IsHidden.
[[nodiscard]] Hash LeafOfHidden(std::string_view record);

/// What a leaf commits to in the place of the value, if that is not the value itself: a transaction
/// with the SHA-256 of each value in its place. Empty for all other requests.
[[nodiscard]] std::string CommittedForm(const Request& request);

/// What stands in the place of the value in a leaf: the SHA-256 of the value, or of CommittedForm.
[[nodiscard]] Hash DigestOf(const Request& request);

/// Whether the request may stand in a block at `slot`: its operation is known and belongs there,
/// and key and value are within the limits. Integrity with a sentence if not. It also returns the
/// CommittedForm in `committed`, unless that is null, so that a transaction is decoded only once.
[[nodiscard]] Status CheckRequest(const Request& request, Slot slot,
                                  std::string* committed = nullptr);

}  // namespace cairn::chain

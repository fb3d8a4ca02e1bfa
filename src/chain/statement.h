#pragma once
// Statements: the answer to one question about the store, under a head (chain/head.h). Each node computes
// the answer from its own state, and a majority of the head's signers signs it (replica/statements.h).
//
//   body     u8 version=1 | u8 kind | outcome or entries
//   outcome  kind 1: u64 slot | u32 index | u64 revision, 0: no key changed | u32 count, changes
//   change   u8 1, a put: key | SHA-256 of the value
//            u8 2, a delete: key
//            u8 3, several deletes: first key | last key | u64 count
//   entries  kind 2: from | to | u64 revision | u64 revision of the head | next | u32 count, entries
//   entry    key | SHA-256 of the value | u64 created | u64 last written | u64 version | u64 lease
//   signed   "cairn-statement/v1\n" | the head's three lines | base64(SHA-256(body)) | "\n"
//
// Numbers are little-endian, and a key is preceded by its length as a u32. The entries are all keys from
// `from` on and before `to` (empty: no end). If `next` is not empty, they end before that key instead.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chain/ed25519.h"
#include "chain/head.h"
#include "common/signers.h"
#include "common/status.h"
#include "common/types.h"

namespace cairn::chain {

/// The most entries, or changes, in one statement.
inline constexpr std::size_t kMaxStatedItems = 10'000;

struct Question {
  enum class Kind : std::uint8_t { kOutcome = 1, kEntries = 2 };
  Kind kind = Kind::kOutcome;
  // kOutcome: the request.
  Slot slot = 0;
  std::uint32_t index = 0;
  // kEntries: the range.
  std::string from = {};
  std::string to = {};
  Revision revision = 0;   ///< 0: the revision of the head.
  bool hash_only = false;  ///< The proof will have no values, so more entries fit. Not signed.

  friend bool operator==(const Question&, const Question&) = default;
};

struct StatedChange {
  enum class Kind : std::uint8_t { kPut = 1, kDelete = 2, kDeletes = 3 };
  Kind kind = Kind::kPut;
  std::string key = {};
  Hash digest = {};         ///< kPut: of the value.
  std::string last = {};    ///< kDeletes: `count` keys from `key` to `last` were deleted.
  std::uint64_t count = 0;  ///< kDeletes.

  friend bool operator==(const StatedChange&, const StatedChange&) = default;
};

struct StatedEntry {
  std::string key = {};
  Hash digest = {};
  Revision created = 0;
  Revision revision = 0;
  std::uint64_t version = 0;
  std::uint64_t lease = 0;

  friend bool operator==(const StatedEntry&, const StatedEntry&) = default;
};

struct Statement {
  Question question = {};  ///< Its revision is never 0 for entries.
  /// For an outcome, the revision that the request has made, or 0. For entries, that of the head.
  Revision revision = 0;
  std::vector<StatedChange> changes = {};
  std::vector<StatedEntry> entries = {};
  std::string next = {};

  [[nodiscard]] bool is_outcome() const { return question.kind == Question::Kind::kOutcome; }
  friend bool operator==(const Statement&, const Statement&) = default;
};

/// A statement as a proof file holds it.
struct SignedStatement {
  std::string body = {};
  std::map<NodeId, Signature> signatures = {};
  std::optional<std::vector<std::string>> values = {};  ///< Of the entries, in their order.

  friend bool operator==(const SignedStatement&, const SignedStatement&) = default;
};

[[nodiscard]] std::string EncodeStatement(const Statement& statement);
/// Returns kIntegrity if the bytes are not the body of a statement.
[[nodiscard]] Result<Statement> DecodeStatement(std::string_view body);
/// Returns the text that a node signs. `digest` is the SHA-256 of the body.
[[nodiscard]] std::string TextToSign(const Head& head, const Hash& digest);
/// Returns the statement if a majority of the signers has signed it under this head, and the values match.
[[nodiscard]] Result<Statement> OpenStatement(const SignedStatement& stated, const Head& head,
                                              const Signers& signers);

/// Returns the digest of the value that the statement shows for the key, or nothing if the request has
/// deleted the key. Returns kNotFound if the request changed no key, or if the key is proven absent.
/// Returns kIntegrity if the statement does not cover the key.
[[nodiscard]] Result<std::optional<Hash>> FindKey(const Statement& statement, std::string_view key);

}  // namespace cairn::chain

#pragma once
// Encodes and verifies statements. A statement answers one question about the store as of a head
// (head.h). Each node computes the answer from its own state, and a majority of the head's signers
// signs it (core/replica/proofs/statements.h).
//
//   body     u8 version=1 | u8 kind | outcome, entries or changes
//   outcome  kind 1: u64 slot | u32 index | u64 revision, 0: no key changed | u32 count, changes
//   change   u8 1, a put: key | SHA-256 of the value
//            u8 2, a delete: key
//            u8 3, several deletes: first key | last key | u64 count
//   entries  kind 2: from | to | u64 revision | u64 head's revision | next | u32 count, entries
//   entry    key | SHA-256 of the value | u64 created | u64 last written | u64 version | u64 lease
//   changes  kind 3: from | to | u64 last revision | u64 head's revision | start position |
//            position of the next part, zeros: none | u64 skipped after | u32 count, events
//   position u64 revision | u64 offset
//   event    u8 1, a put, or 2, a delete | key | u64 revision | u64 time | 16 bytes, author |
//            for a put: SHA-256 of the value
//   signed   "cairn-statement/v1\n" | the head's three lines | base64(SHA-256(body)) | "\n"
//
// Numbers are little-endian, and each key has a u32 length prefix. The entries are all keys in
// [from, to), where an empty `to` means no limit; if `next` is not empty, they end before that key.
// The events are all puts and deletes in that range, from the start position to the last revision
// or the next part. They start at revision 1 (the empty store) only without pruning or an import.

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/signers.h"
#include "base/common/status.h"
#include "base/common/types.h"
#include "core/chain/ed25519.h"
#include "core/chain/head.h"

namespace cairn::chain {

/// The most entries, changes or events in one statement.
inline constexpr std::size_t kMaxStatementItems = 10'000;

/// A position among a key range's events. One revision's events may not fit into one statement.
struct SpanPosition {
  Revision revision = 0;
  std::uint64_t offset = 0;  ///< The number of that revision's events before the position.

  friend auto operator<=>(const SpanPosition&, const SpanPosition&) = default;
};

struct Question {
  enum class Kind : std::uint8_t { kOutcome = 1, kEntries = 2, kChanges = 3 };
  Kind kind = Kind::kOutcome;
  // kOutcome: the request.
  Slot slot = 0;
  std::uint32_t index = 0;
  // kEntries and kChanges: the range.
  std::string from = {};
  std::string to = {};
  Revision revision = 0;    ///< 0 means the head's revision.
  bool hash_only = false;   ///< Omits the values, so that more entries fit. Not signed.
  SpanPosition begin = {};  ///< kChanges: the span runs from here to `revision`.

  [[nodiscard]] bool Covers(std::string_view key) const {
    return key >= from && (to.empty() || key < to);
  }
  friend bool operator==(const Question&, const Question&) = default;
};

struct StatementChange {
  enum class Kind : std::uint8_t { kPut = 1, kDelete = 2, kDeletes = 3 };
  Kind kind = Kind::kPut;
  std::string key = {};
  Hash digest = {};         ///< kPut: SHA-256 of the value.
  std::string last = {};    ///< kDeletes: `count` keys from `key` to `last` were deleted.
  std::uint64_t count = 0;  ///< kDeletes.

  friend bool operator==(const StatementChange&, const StatementChange&) = default;
};

struct StatementEntry {
  std::string key = {};
  Hash digest = {};
  Revision created = 0;
  Revision revision = 0;
  std::uint64_t version = 0;
  std::uint64_t lease = 0;

  friend bool operator==(const StatementEntry&, const StatementEntry&) = default;
};

struct StatementEvent {
  bool is_delete = false;
  std::string key = {};
  Revision revision = 0;
  Micros time = 0;  ///< The block's time.
  Author author = {};
  Hash digest = {};  ///< SHA-256 of a put's value.

  friend bool operator==(const StatementEvent&, const StatementEvent&) = default;
};

struct Statement {
  Question question = {};  ///< Its revision is 0 only for an outcome.
  /// For an outcome, the revision that the request created, or 0. Otherwise the head's revision.
  Revision revision = 0;
  std::vector<StatementChange> changes = {};
  std::vector<StatementEntry> entries = {};
  std::string next_key = {};
  std::vector<StatementEvent> events = {};
  SpanPosition next_position = {};  ///< Where the next part begins. Zeros in the last part.
  /// The last revision after which a restore or an import skipped revisions of the span, or 0.
  Revision skipped_after = 0;

  [[nodiscard]] bool is_entries() const { return question.kind == Question::Kind::kEntries; }
  [[nodiscard]] bool is_changes() const { return question.kind == Question::Kind::kChanges; }
  [[nodiscard]] bool is_outcome() const { return question.kind == Question::Kind::kOutcome; }
  friend bool operator==(const Statement&, const Statement&) = default;
};

/// A statement as it is stored in a proof file.
struct SignedStatement {
  std::string body = {};
  std::map<NodeId, Signature> signatures = {};
  /// One value per entry or event, in the same order. A delete has an empty value.
  std::optional<std::vector<std::string>> values = {};

  friend bool operator==(const SignedStatement&, const SignedStatement&) = default;
};

[[nodiscard]] std::string EncodeStatement(const Statement& statement);
/// Returns kIntegrity if the bytes are not the body of a statement.
[[nodiscard]] Result<Statement> DecodeStatement(std::string_view body);
/// Returns the text that a node signs. `digest` is the SHA-256 of the body.
[[nodiscard]] std::string TextToSign(const Head& head, const Hash& digest);
/// Decodes the statement. Returns kIntegrity if it is malformed, a signature is invalid, fewer than
/// a majority of `signers` signed it under `head`, or a value does not match its digest.
[[nodiscard]] Result<Statement> VerifyStatement(const SignedStatement& signed_statement,
                                                const Head& head, const Signers& signers);

/// Returns the digest of the value that the statement shows for `key`, or nullopt if the request
/// deleted the key. Returns kNotFound if the request changed no key or the key is proven absent,
/// kIntegrity if the statement does not cover the key, and kUsage for a statement of changes.
[[nodiscard]] Result<std::optional<Hash>> FindKey(const Statement& statement, std::string_view key);

}  // namespace cairn::chain

#include "chain/statement.h"

#include <algorithm>

#include "chain/sha256.h"
#include "common/coding.h"
#include "text/text.h"

namespace cairn::chain {
namespace {

constexpr std::uint8_t kStatementVersion = 1;

void WriteOutcome(const Statement& statement, Writer& w) {
  w.U64(statement.question.slot).U32(statement.question.index).U64(statement.revision);
  w.U32(static_cast<std::uint32_t>(statement.changes.size()));
  for (const StatedChange& change : statement.changes) {
    w.U8(static_cast<std::uint8_t>(change.kind)).String(change.key);
    if (change.kind == StatedChange::Kind::kPut) {
      w.Digest(change.digest);
    } else if (change.kind == StatedChange::Kind::kDeletes) {
      w.String(change.last).U64(change.count);
    }
  }
}

void WriteEntries(const Statement& statement, Writer& w) {
  const Question& question = statement.question;
  w.String(question.from).String(question.to).U64(question.revision).U64(statement.revision);
  w.String(statement.next).U32(static_cast<std::uint32_t>(statement.entries.size()));
  for (const StatedEntry& entry : statement.entries) {
    w.String(entry.key).Digest(entry.digest);
    w.U64(entry.created).U64(entry.revision).U64(entry.version).U64(entry.lease);
  }
}

bool ReadOutcome(Reader& r, Statement* statement) {
  statement->question.slot = r.U64();
  statement->question.index = r.U32();
  statement->revision = r.U64();
  const std::uint32_t count = r.U32();
  for (std::uint32_t i = 0; i < count && i < kMaxStatedItems && r.ok(); ++i) {
    StatedChange& change = statement->changes.emplace_back();
    change.kind = static_cast<StatedChange::Kind>(r.U8());
    change.key = r.String();
    if (change.kind == StatedChange::Kind::kPut) {
      change.digest = r.Digest();
    } else if (change.kind == StatedChange::Kind::kDeletes) {
      change.last = r.String();
      change.count = r.U64();
    } else if (change.kind != StatedChange::Kind::kDelete) {
      return false;
    }
  }
  return count <= kMaxStatedItems;
}

bool ReadEntries(Reader& r, Statement* statement) {
  statement->question.from = r.String();
  statement->question.to = r.String();
  statement->question.revision = r.U64();
  statement->revision = r.U64();
  statement->next = r.String();
  const std::uint32_t count = r.U32();
  for (std::uint32_t i = 0; i < count && i < kMaxStatedItems && r.ok(); ++i) {
    statement->entries.push_back(
        {std::string(r.String()), r.Digest(), r.U64(), r.U64(), r.U64(), r.U64()});
  }
  return count <= kMaxStatedItems;
}

Result<std::optional<Hash>> FindChange(const Statement& statement, std::string_view key) {
  if (statement.changes.empty()) {
    return Status::NotFound("the receipt is genuine, but its request changed no key");
  }
  const auto change = std::find_if(statement.changes.rbegin(), statement.changes.rend(),
                                   [key](const StatedChange& each) {
                                     return each.key == key || (each.key < key && key <= each.last);
                                   });
  if (change == statement.changes.rend()) {
    return Status::Integrity("the request did not change the key " + text::Quote(key));
  }
  if (change->key != key && change->last != key) {
    return Status::Integrity("the request deleted too many keys for its receipt to name each");
  }
  return change->kind == StatedChange::Kind::kPut ? std::optional(change->digest) : std::nullopt;
}

}  // namespace

std::string EncodeStatement(const Statement& statement) {
  Writer w;
  w.U8(kStatementVersion).U8(static_cast<std::uint8_t>(statement.question.kind));
  statement.is_outcome() ? WriteOutcome(statement, w) : WriteEntries(statement, w);
  return w.Take();
}

Result<Statement> DecodeStatement(std::string_view body) {
  Reader r(body);
  Statement statement;
  const bool is_known = r.U8() == kStatementVersion;
  statement.question.kind = static_cast<Question::Kind>(r.U8());
  const bool is_read =
      statement.is_outcome()
          ? ReadOutcome(r, &statement)
          : statement.question.kind == Question::Kind::kEntries && ReadEntries(r, &statement);
  if (!is_known || !is_read || !r.AtEnd()) {
    return Status::Integrity("the statement is malformed, or newer than this release");
  }
  return statement;
}

std::string TextToSign(const Head& head, const Hash& digest) {
  return "cairn-statement/v1\n" + FormatHead(head) + text::Base64(ViewOf(digest.bytes)) + "\n";
}

Result<Statement> OpenStatement(const SignedStatement& stated, const Head& head,
                                const Signers& signers) {
  const std::string text = TextToSign(head, Sha256(stated.body));
  for (const auto& [node, signature] : stated.signatures) {
    const auto signer = signers.find(node);
    if (signer == signers.end() || !IsSignedBy(signer->second.key, text, ViewOf(signature))) {
      return Status::Integrity("the signature of node " + std::to_string(node) +
                               " under the statement is wrong");
    }
  }
  if (stated.signatures.size() < QuorumOf(signers.size())) {
    return Status::Integrity(std::to_string(stated.signatures.size()) + " of " +
                             std::to_string(signers.size()) +
                             " members signed the statement, which is no majority");
  }
  Result<Statement> statement = DecodeStatement(stated.body);
  const auto matches = [](const std::string& value, const StatedEntry& entry) {
    return Sha256(value) == entry.digest;
  };
  if (statement.ok() && stated.values &&
      !std::ranges::equal(*stated.values, statement->entries, matches)) {
    return Status::Integrity("a value in the proof differs from the signed one");
  }
  return statement;
}

Result<std::optional<Hash>> FindKey(const Statement& statement, std::string_view key) {
  if (statement.is_outcome()) {
    return FindChange(statement, key);
  }
  const std::string& end = statement.next.empty() ? statement.question.to : statement.next;
  if (key < statement.question.from || (!end.empty() && key >= end)) {
    return Status::Integrity("the proof does not cover the key " + text::Quote(key));
  }
  const auto entry = std::ranges::find(statement.entries, key, &StatedEntry::key);
  if (entry == statement.entries.end()) {
    return Status::NotFound("the proof is genuine, and shows that the key " + text::Quote(key) +
                            " did not exist at revision " +
                            std::to_string(statement.question.revision));
  }
  return std::optional(entry->digest);
}

}  // namespace cairn::chain

#include "core/chain/statement.h"

#include <algorithm>

#include "base/common/coding.h"
#include "base/text/text.h"
#include "core/chain/sha256.h"

namespace cairn::chain {
namespace {

constexpr std::uint8_t kStatementVersion = 1;
constexpr std::uint8_t kPutEvent = 1;
constexpr std::uint8_t kDeleteEvent = 2;

void WriteOutcome(const Statement& statement, Writer& w) {
  w.U64(statement.question.slot).U32(statement.question.index).U64(statement.revision);
  w.U32(static_cast<std::uint32_t>(statement.changes.size()));
  for (const StatementChange& change : statement.changes) {
    w.U8(static_cast<std::uint8_t>(change.kind)).String(change.key);
    if (change.kind == StatementChange::Kind::kPut) {
      w.Digest(change.digest);
    } else if (change.kind == StatementChange::Kind::kDeletes) {
      w.String(change.last).U64(change.count);
    }
  }
}

void WriteEntries(const Statement& statement, Writer& w) {
  const Question& question = statement.question;
  w.String(question.from).String(question.to).U64(question.revision).U64(statement.revision);
  w.String(statement.next_key).U32(static_cast<std::uint32_t>(statement.entries.size()));
  for (const StatementEntry& entry : statement.entries) {
    w.String(entry.key).Digest(entry.digest);
    w.U64(entry.created).U64(entry.revision).U64(entry.version).U64(entry.lease);
  }
}

void WriteChanges(const Statement& statement, Writer& w) {
  const Question& question = statement.question;
  w.String(question.from).String(question.to).U64(question.revision).U64(statement.revision);
  w.U64(question.begin.revision).U64(question.begin.offset);
  w.U64(statement.next_position.revision).U64(statement.next_position.offset);
  w.U64(statement.skipped_after).U32(static_cast<std::uint32_t>(statement.events.size()));
  for (const StatementEvent& event : statement.events) {
    w.U8(event.is_delete ? kDeleteEvent : kPutEvent).String(event.key).U64(event.revision);
    w.U64(event.time).Raw(ViewOf(event.author.bytes));
    if (!event.is_delete) {
      w.Digest(event.digest);
    }
  }
}

bool ReadOutcome(Reader& r, Statement* statement) {
  statement->question.slot = r.U64();
  statement->question.index = r.U32();
  statement->revision = r.U64();
  const std::uint32_t count = r.U32();
  for (std::uint32_t i = 0; i < count && i < kMaxStatementItems && r.ok(); ++i) {
    StatementChange& change = statement->changes.emplace_back();
    change.kind = static_cast<StatementChange::Kind>(r.U8());
    change.key = r.String();
    if (change.kind == StatementChange::Kind::kPut) {
      change.digest = r.Digest();
    } else if (change.kind == StatementChange::Kind::kDeletes) {
      change.last = r.String();
      change.count = r.U64();
    } else if (change.kind != StatementChange::Kind::kDelete) {
      return false;
    }
  }
  return count <= kMaxStatementItems;
}

bool ReadEntries(Reader& r, Statement* statement) {
  statement->question.from = r.String();
  statement->question.to = r.String();
  statement->question.revision = r.U64();
  statement->revision = r.U64();
  statement->next_key = r.String();
  const std::uint32_t count = r.U32();
  for (std::uint32_t i = 0; i < count && i < kMaxStatementItems && r.ok(); ++i) {
    statement->entries.push_back(
        {std::string(r.String()), r.Digest(), r.U64(), r.U64(), r.U64(), r.U64()});
  }
  return count <= kMaxStatementItems;
}

bool ReadChanges(Reader& r, Statement* statement) {
  Question& question = statement->question;
  question.from = r.String();
  question.to = r.String();
  question.revision = r.U64();
  statement->revision = r.U64();
  const SpanPosition begin = question.begin = {r.U64(), r.U64()};
  const SpanPosition next = statement->next_position = {r.U64(), r.U64()};
  statement->skipped_after = r.U64();
  const std::uint32_t count = r.U32();
  const bool is_last = next == SpanPosition{};
  bool is_valid = count <= kMaxStatementItems && begin.revision != 0 &&
                  begin.revision - 1 <= question.revision &&
                  question.revision <= statement->revision &&
                  (is_last || (begin < next && next.revision <= question.revision));
  Revision previous = begin.revision;
  for (std::uint32_t i = 0; i < count && is_valid; ++i) {
    const std::uint8_t kind = r.U8();
    statement->events.push_back({kind == kDeleteEvent, std::string(r.String()), r.U64(), r.U64(),
                                 r.Who(), kind == kPutEvent ? r.Digest() : Hash{}});
    const StatementEvent& event = statement->events.back();
    is_valid = (kind == kPutEvent || kind == kDeleteEvent) && question.Covers(event.key) &&
               event.revision >= previous &&
               event.revision <= (is_last ? question.revision : next.revision);
    previous = event.revision;
  }
  return is_valid;
}

bool ValuesMatch(const Statement& statement, const std::vector<std::string>& values) {
  const auto matches_entry = [](const std::string& value, const StatementEntry& entry) {
    return Sha256(value) == entry.digest;
  };
  const auto matches_event = [](const std::string& value, const StatementEvent& event) {
    return event.is_delete ? value.empty() : Sha256(value) == event.digest;
  };
  return statement.is_changes() ? std::ranges::equal(values, statement.events, matches_event)
                                : std::ranges::equal(values, statement.entries, matches_entry);
}

Result<std::optional<Hash>> FindChange(const Statement& statement, std::string_view key) {
  if (statement.changes.empty()) {
    return Status::NotFound("the receipt is genuine, but its request changed no key");
  }
  const auto change = std::find_if(statement.changes.rbegin(), statement.changes.rend(),
                                   [key](const StatementChange& each) {
                                     return each.key == key || (each.key < key && key <= each.last);
                                   });
  if (change == statement.changes.rend()) {
    return Status::Integrity("the request did not change the key " + text::Quote(key));
  }
  if (change->key != key && change->last != key) {
    return Status::Integrity("the request deleted too many keys for its receipt to name each");
  }
  return change->kind == StatementChange::Kind::kPut ? std::optional(change->digest) : std::nullopt;
}

}  // namespace

std::string EncodeStatement(const Statement& statement) {
  Writer w;
  w.U8(kStatementVersion).U8(static_cast<std::uint8_t>(statement.question.kind));
  statement.is_outcome()   ? WriteOutcome(statement, w)
  : statement.is_changes() ? WriteChanges(statement, w)
                           : WriteEntries(statement, w);
  return w.Take();
}

Result<Statement> DecodeStatement(std::string_view body) {
  Reader r(body);
  Statement statement;
  const bool is_known = r.U8() == kStatementVersion;
  statement.question.kind = static_cast<Question::Kind>(r.U8());
  const bool is_read = statement.is_outcome() ? ReadOutcome(r, &statement)
                       : statement.is_changes()
                           ? ReadChanges(r, &statement)
                           : statement.is_entries() && ReadEntries(r, &statement);
  if (!is_known || !is_read || !r.AtEnd()) {
    return Status::Integrity("the statement is malformed, or newer than this release");
  }
  return statement;
}

std::string TextToSign(const Head& head, const Hash& digest) {
  return "cairn-statement/v1\n" + FormatHead(head) + text::Base64(ViewOf(digest.bytes)) + "\n";
}

Result<Statement> VerifyStatement(const SignedStatement& signed_statement, const Head& head,
                                  const Signers& signers) {
  const std::string text = TextToSign(head, Sha256(signed_statement.body));
  for (const auto& [node, signature] : signed_statement.signatures) {
    const auto signer = signers.find(node);
    if (signer == signers.end() || !IsSignedBy(signer->second.key, text, ViewOf(signature))) {
      return Status::Integrity("the signature of node " + std::to_string(node) +
                               " under the statement is wrong");
    }
  }
  if (signed_statement.signatures.size() < QuorumOf(signers.size())) {
    return Status::Integrity(std::to_string(signed_statement.signatures.size()) + " of " +
                             std::to_string(signers.size()) +
                             " members signed the statement, which is no majority");
  }
  Result<Statement> statement = DecodeStatement(signed_statement.body);
  if (statement.ok() && signed_statement.values &&
      !ValuesMatch(statement.value(), *signed_statement.values)) {
    return Status::Integrity("a value in the proof differs from the signed one");
  }
  return statement;
}

Result<std::optional<Hash>> FindKey(const Statement& statement, std::string_view key) {
  if (statement.is_outcome()) {
    return FindChange(statement, key);
  }
  if (statement.is_changes()) {
    return Status::Usage("a proof of changes does not show one value of a key");
  }
  const std::string& end = statement.next_key.empty() ? statement.question.to : statement.next_key;
  if (key < statement.question.from || (!end.empty() && key >= end)) {
    return Status::Integrity("the proof does not cover the key " + text::Quote(key));
  }
  const auto entry = std::ranges::find(statement.entries, key, &StatementEntry::key);
  if (entry == statement.entries.end()) {
    return Status::NotFound("the proof is genuine, and shows that the key " + text::Quote(key) +
                            " did not exist at revision " +
                            std::to_string(statement.question.revision));
  }
  return std::optional(entry->digest);
}

}  // namespace cairn::chain

#include "cli/proofs/statement_text.h"

#include "api/operation.h"
#include "api/range.h"
#include "base/text/text.h"
#include "cli/proofs/verdict_text.h"
#include "cli/render/render.h"
#include "config/cluster.h"

namespace cairn::cli {
namespace {

using chain::StatementChange;

std::string QuoteKey(std::string_view key) { return text::Quote(key, key.size()); }

/// Quotes as many bytes of a value as the standalone verifiers do.
std::string StatedValueText(const ProofFile& file, std::size_t index, const Hash& digest) {
  const auto& values = file.proof.statement->values;
  return values ? " = " + text::Quote((*values)[index], 200) : ", SHA-256 " + digest.Hex();
}

std::string StatedChangeText(const StatementChange& change) {
  const std::string key = QuoteKey(change.key);
  if (change.kind == StatementChange::Kind::kPut) {
    return "put " + key + ", SHA-256 " + change.digest.Hex();
  }
  return change.kind == StatementChange::Kind::kDelete
             ? "del " + key
             : "del " + std::to_string(change.count) + " keys, the first " + key +
                   " and the last " + QuoteKey(change.last);
}

text::Json StatedChangeJson(const StatementChange& change) {
  const bool is_put = change.kind == StatementChange::Kind::kPut;
  text::Json json{{"op", is_put ? "put" : "del"}, {"key", text::BytesToJson(change.key)}};
  if (is_put) {
    json["value_sha256"] = change.digest.Hex();
  } else if (change.kind == StatementChange::Kind::kDeletes) {
    json["last"] = text::BytesToJson(change.last);
    json["count"] = change.count;
  }
  return json;
}

std::string OutcomeText(const chain::Statement& outcome) {
  if (outcome.changes.empty()) {
    return "  outcome  the request changed no key\n";
  }
  std::string lines = "  outcome  revision " + std::to_string(outcome.revision) + "\n";
  for (const StatementChange& change : outcome.changes) {
    lines += "           " + StatedChangeText(change) + "\n";
  }
  return lines;
}

std::string StatedRangeText(const chain::Question& question) {
  const std::string from = QuoteKey(question.from);
  if (question.to == api::KeyAfter(question.from)) {
    return "the key " + from;
  }
  if (question.to == api::EndOfPrefix(question.from)) {
    return "all keys that begin with " + from;
  }
  return "all keys from " + from +
         (question.to.empty() ? " on" : " up to, but without, " + QuoteKey(question.to));
}

std::string StatedEventsText(const ProofFile& file) {
  const chain::Statement& statement = *file.verified.statement;
  std::string lines;
  for (std::size_t i = 0; i < statement.events.size(); ++i) {
    const chain::StatementEvent& event = statement.events[i];
    lines += "  change   revision " + std::to_string(event.revision) + ", " +
             text::TimeText(event.time) +
             (event.author.IsNone() ? "" : ", by " + config::AuthorText({}, event.author)) +
             (event.is_delete ? ", del " : ", put ") + QuoteKey(event.key) +
             (event.is_delete ? "" : StatedValueText(file, i, event.digest)) + "\n";
  }
  return lines + (statement.events.empty() ? "  change   none\n" : "");
}

text::Json PositionJson(const chain::SpanPosition& at) {
  return at.revision == 0 ? text::Json()
                          : text::Json{{"revision", at.revision}, {"offset", at.offset}};
}

std::string ProvenRequestText(const ProofFile& file) {
  const chain::VerifiedRequest& verified = *file.verified.request;
  return verified.shown
             ? RequestText(verified.request, ReceiptAuthorName(file))
             : api::NameOf(verified.request.op) +
                   (verified.request.key.empty() ? "" : " " + text::Quote(verified.request.key)) +
                   ", with a value that is not shown; its SHA-256 is " + verified.digest.Hex();
}

}  // namespace

std::string ReceiptAuthorName(const ProofFile& file) {
  return file.author.empty() ? config::AuthorText({}, file.verified.request->request.author)
                             : file.author;
}

std::string ProofDetailsText(const ProofFile& file) {
  const chain::VerifiedProof& verified = file.verified;
  std::string text;
  if (const Slot slot = RetiredAt(verified)) {
    text =
        "  keys     retired at slot " + std::to_string(slot) + "; a refreshed proof is stronger\n";
  }
  if (verified.request) {
    text += "  request  " + ProvenRequestText(file) + "\n";
  }
  if (verified.statement) {
    text += StatementText(file);
  } else if (verified.request) {
    text += "           this receipt shows that the request was decided, not that it took effect\n";
  }
  return text + "  block    slot " + std::to_string(verified.block.slot) + ", " +
         text::TimeText(verified.block.time) + ", " + verified.hash.Hex() + "\n  head     " +
         HeadText(verified) + "\n" +
         (file.head_comparison.empty() ? "" : "  history  " + file.head_comparison + "\n");
}

std::string StatementText(const ProofFile& file) {
  const chain::Statement& statement = *file.verified.statement;
  if (statement.is_outcome()) {
    return OutcomeText(statement);
  }
  const Revision revision = statement.question.revision;
  std::string lines = "  range    " + StatedRangeText(statement.question) + "\n";
  if (!statement.next_key.empty()) {
    lines += "           this part ends before " + QuoteKey(statement.next_key) + "\n";
  }
  if (const Revision end = statement.next_position.revision; statement.is_changes()) {
    lines += "  span     from revision " + std::to_string(statement.question.begin.revision) +
             (end == 0 ? "" : "; this part ends in revision " + std::to_string(end)) + "\n";
  }
  lines += "  revision " + std::to_string(revision) +
           (revision == statement.revision
                ? ", the newest when the head was signed\n"
                : "; the head has revision " + std::to_string(statement.revision) + "\n");
  if (statement.is_changes()) {
    return lines + StatedEventsText(file);
  }
  for (std::size_t i = 0; i < statement.entries.size(); ++i) {
    const chain::StatementEntry& entry = statement.entries[i];
    lines += "  entry    " + QuoteKey(entry.key) + StatedValueText(file, i, entry.digest) +
             ", written at revision " + std::to_string(entry.revision) + "\n";
  }
  return lines + (statement.entries.empty() ? "  absent   no such key existed\n" : "");
}

text::Json StatementJson(const ProofFile& file) {
  const chain::Statement& statement = *file.verified.statement;
  text::Json items = text::Json::array();
  if (statement.is_outcome()) {
    for (const StatementChange& change : statement.changes) {
      items.push_back(StatedChangeJson(change));
    }
    return {{"revision", statement.changes.empty() ? text::Json() : text::Json(statement.revision)},
            {"changes", std::move(items)}};
  }
  const auto& values = file.proof.statement->values;
  for (const chain::StatementEntry& entry : statement.entries) {
    items.push_back(
        {{"key", text::BytesToJson(entry.key)},
         {"value", values ? text::BytesToJson((*values)[items.size()]) : text::Json()},
         {"value_sha256", entry.digest.Hex()},
         {"created", entry.created},
         {"revision", entry.revision},
         {"version", entry.version},
         {"lease", entry.lease == 0 ? text::Json() : text::Json(text::ClientText(entry.lease))}});
  }
  for (const chain::StatementEvent& event : statement.events) {
    const bool is_put = !event.is_delete;
    const std::string author = config::AuthorText({}, event.author);
    items.push_back(
        {{"op", is_put ? "put" : "del"},
         {"key", text::BytesToJson(event.key)},
         {"value", values && is_put ? text::BytesToJson((*values)[items.size()]) : text::Json()},
         {"value_sha256", is_put ? text::Json(event.digest.Hex()) : text::Json()},
         {"revision", event.revision},
         {"time", event.time},
         {"author", author.empty() ? text::Json() : text::Json(author)}});
  }
  const auto bound = [](const std::string& key) {
    return key.empty() ? text::Json() : text::BytesToJson(key);
  };
  text::Json json{{"from", text::BytesToJson(statement.question.from)},
                  {"to", bound(statement.question.to)},
                  {"next", bound(statement.next_key)},
                  {"revision", statement.question.revision},
                  {"newest", statement.question.revision == statement.revision},
                  {"items", std::move(items)}};
  if (statement.is_changes()) {
    json["begin"] = PositionJson(statement.question.begin);
    json["next"] = PositionJson(statement.next_position);
    json["skipped_after"] =
        statement.skipped_after == 0 ? text::Json() : text::Json(statement.skipped_after);
  }
  return json;
}

}  // namespace cairn::cli

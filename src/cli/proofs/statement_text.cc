#include "cli/proofs/statement_text.h"

#include "api/range.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

using chain::StatedChange;

/// Quotes as many bytes as the standalone verifiers do.
std::string QuoteLong(std::string_view bytes) { return text::Quote(bytes, 200); }

std::string StatedText(const StatedChange& change) {
  const std::string key = QuoteLong(change.key);
  if (change.kind == StatedChange::Kind::kPut) {
    return "put " + key + ", SHA-256 " + change.digest.Hex();
  }
  return change.kind == StatedChange::Kind::kDelete
             ? "del " + key
             : "del " + std::to_string(change.count) + " keys, the first " + key +
                   " and the last " + QuoteLong(change.last);
}

text::Json StatedJson(const StatedChange& change) {
  const bool is_put = change.kind == StatedChange::Kind::kPut;
  text::Json json{{"op", is_put ? "put" : "del"}, {"key", text::BytesJson(change.key)}};
  if (is_put) {
    json["value_sha256"] = change.digest.Hex();
  } else if (change.kind == StatedChange::Kind::kDeletes) {
    json["last"] = text::BytesJson(change.last);
    json["count"] = change.count;
  }
  return json;
}

std::string OutcomeText(const chain::Statement& outcome) {
  if (outcome.changes.empty()) {
    return "  outcome  the request changed no key\n";
  }
  std::string lines = "  outcome  revision " + std::to_string(outcome.revision) + "\n";
  for (const StatedChange& change : outcome.changes) {
    lines += "           " + StatedText(change) + "\n";
  }
  return lines;
}

std::string StatedRangeText(const chain::Question& question) {
  const std::string from = QuoteLong(question.from);
  if (question.to == api::KeyAfter(question.from)) {
    return "the key " + from;
  }
  if (question.to == api::EndOfPrefix(question.from)) {
    return "all keys that begin with " + from;
  }
  return "all keys from " + from +
         (question.to.empty() ? " on" : " up to, but without, " + QuoteLong(question.to));
}

}  // namespace

std::string StatementText(const ProofFile& file) {
  const chain::Statement& statement = *file.proven.statement;
  if (statement.is_outcome()) {
    return OutcomeText(statement);
  }
  const auto& values = file.proof.statement->values;
  const Revision revision = statement.question.revision;
  std::string lines = "  range    " + StatedRangeText(statement.question) + "\n";
  if (!statement.next.empty()) {
    lines += "           this part ends before " + QuoteLong(statement.next) + "\n";
  }
  lines += "  revision " + std::to_string(revision) +
           (revision == statement.revision
                ? ", the newest when the head was signed\n"
                : "; the head has revision " + std::to_string(statement.revision) + "\n");
  for (std::size_t i = 0; i < statement.entries.size(); ++i) {
    const chain::StatedEntry& entry = statement.entries[i];
    lines += "  entry    " + QuoteLong(entry.key) +
             (values ? " = " + QuoteLong((*values)[i]) : ", SHA-256 " + entry.digest.Hex()) +
             ", written at revision " + std::to_string(entry.revision) + "\n";
  }
  return lines + (statement.entries.empty() ? "  absent   no such key existed\n" : "");
}

text::Json StatementJson(const ProofFile& file) {
  const chain::Statement& statement = *file.proven.statement;
  text::Json items = text::Json::array();
  if (statement.is_outcome()) {
    for (const StatedChange& change : statement.changes) {
      items.push_back(StatedJson(change));
    }
    return {{"revision", statement.changes.empty() ? text::Json() : text::Json(statement.revision)},
            {"changes", std::move(items)}};
  }
  const auto& values = file.proof.statement->values;
  for (const chain::StatedEntry& entry : statement.entries) {
    items.push_back(
        {{"key", text::BytesJson(entry.key)},
         {"value", values ? text::BytesJson((*values)[items.size()]) : text::Json()},
         {"value_sha256", entry.digest.Hex()},
         {"created", entry.created},
         {"revision", entry.revision},
         {"version", entry.version},
         {"lease", entry.lease == 0 ? text::Json() : text::Json(text::ClientText(entry.lease))}});
  }
  const auto bound = [](const std::string& key) {
    return key.empty() ? text::Json() : text::BytesJson(key);
  };
  return {{"from", text::BytesJson(statement.question.from)},
          {"to", bound(statement.question.to)},
          {"next", bound(statement.next)},
          {"revision", statement.question.revision},
          {"newest", statement.question.revision == statement.revision},
          {"items", std::move(items)}};
}

}  // namespace cairn::cli

#include "cli/transaction_text.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>
#include <vector>

#include "api/operation.h"
#include "api/range.h"
#include "cli/entry_text.h"
#include "common/limits.h"
#include "json/lease_id.h"
#include "json/transaction_json.h"
#include "json/transaction_names.h"
#include "terminal/command_line.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

using api::Compare;
using api::KeySpan;
using api::TxnDelete;
using api::TxnGet;
using api::TxnPut;

Status WrongLine(std::size_t number, const std::string& why) {
  return Status::Usage("line " + std::to_string(number) + ": " + why);
}

Result<Compare> WithOperand(Compare compare, const std::string& word, std::size_t number) {
  if (compare.field == Compare::Field::kValue) {
    compare.value = word;
    return compare;
  }
  if (compare.field == Compare::Field::kLease && word != "0") {
    compare.number = json::ParseLease(word).value_or(0);
    return compare.number != 0
               ? Result<Compare>(compare)
               : WrongLine(number, "lease is compared with the id of a lease, or 0");
  }
  const auto operand = terminal::ParseNumber(word, std::numeric_limits<std::uint64_t>::max());
  if (!operand) {
    return WrongLine(number,
                     std::string(json::NameOf(compare.field)) + " is compared with a number");
  }
  compare.number = *operand;
  return compare;
}

/// value("key") = "operand"
Result<Compare> ParseCompare(std::string_view line, std::size_t number) {
  const std::string form =
      "a comparison is written as value(\"key\") = \"value\", with value, "
      "version, created, revision or lease, and = != < or >";
  // The closing parenthesis is the first one behind the key, which may be quoted.
  const std::size_t open = line.find('(');
  std::size_t close = open;
  char quote = '\0';
  while (close < line.size() && (quote != '\0' || line[close] != ')')) {
    const char c = line[close];
    if (quote == '\0' && (c == '"' || c == '\'')) {
      quote = c;
    } else if (c == '\\' && quote != '\0') {
      ++close;
    } else if (c == quote) {
      quote = '\0';
    }
    ++close;
  }
  if (open == std::string_view::npos || close >= line.size()) {
    return WrongLine(number, form);
  }
  const auto inside =
      terminal::ParseCommandLine("x " + std::string(line.substr(open + 1, close - open - 1)));
  const auto behind = terminal::ParseCommandLine("x " + std::string(line.substr(close + 1)));
  if (!inside.ok() || inside->arguments.size() != 1 || !behind.ok() ||
      behind->arguments.size() != 2) {
    return WrongLine(number, form);
  }
  Compare compare{.keys = {inside->arguments[0], {}}};
  std::string word(line.substr(0, open));
  word.erase(word.find_last_not_of(' ') + 1);
  // As etcdctl takes them.
  word = terminal::SameWord(word, "c") ? "create" : terminal::SameWord(word, "m") ? "mod" : word;
  const auto* const field = std::ranges::find_if(json::kFields, [&](const json::FieldName& known) {
    return terminal::SameWord(word, known.name) || terminal::SameWord(word, known.etcd);
  });
  if (field == json::kFields.end() || !json::SetRelation(behind->arguments[0], &compare)) {
    return WrongLine(number, form);
  }
  compare.field = field->field;
  return WithOperand(std::move(compare), behind->arguments[1], number);
}

Result<api::Transaction> ParseLines(std::string_view text) {
  api::Transaction transaction;
  int part = 0;  // comparisons, then, else
  std::size_t number = 0;
  while (!text.empty()) {
    ++number;
    const std::size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.find_first_not_of(" \t\r") == std::string_view::npos) {
      ++part;
    } else if (part == 0) {
      Result<Compare> compare = ParseCompare(line, number);
      if (!compare.ok()) {
        return compare.status();
      }
      transaction.compares.push_back(std::move(compare).value());
    } else if (part <= 2) {
      Result<api::TxnOperation> operation = ParseOperation(line, number);
      if (!operation.ok()) {
        return operation.status();
      }
      (part == 1 ? transaction.then : transaction.otherwise)
          .push_back(std::move(operation).value());
    } else {
      return WrongLine(number,
                       "a transaction has three parts: comparisons, operations, and "
                       "operations for the other case; an empty line ends each");
    }
  }
  return transaction;
}

/// What stands behind the name of an operation.
struct OperationWords {
  std::vector<std::string> keys;  // and the value of a put
  bool prefix = false;
  bool from_key = false;
  bool keys_only = false;
  bool count_only = false;
  bool previous = false;
  bool keep_value = false;
  bool keep_lease = false;
  std::uint64_t limit = 0;
  api::LeaseId lease = 0;

  /// Returns what is wrong, as a sentence; empty: nothing is.
  std::string Read(const std::string& operation, const std::vector<std::string>& arguments) {
    bool options_end = false;
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      const std::string& word = arguments[i];
      // A value may begin with dashes, as a certificate does.
      const bool is_option =
          word == "--" || (word.starts_with("--") && word[2] >= 'a' && word[2] <= 'z');
      if (options_end || !is_option) {
        keys.push_back(word);
        continue;
      }
      options_end = word == "--";
      if (options_end || SetFlag(operation, word)) {
        continue;
      }
      const std::size_t equals = std::min(word.find('='), word.size());
      const bool has_value = equals < word.size() || i + 1 < arguments.size();
      const std::string name = word.substr(0, equals);
      if (!has_value ||
          !SetValue(operation, name,
                    equals < word.size() ? word.substr(equals + 1) : arguments[++i])) {
        return operation + " has no option " + text::Quote(word) +
               ", or not with that value; write -- before a key that begins with dashes";
      }
    }
    return {};
  }

 private:
  bool SetFlag(const std::string& operation, const std::string& word) {
    struct Flag {
      const char* name;
      const char* operations;
      bool OperationWords::* set;
    };
    constexpr std::array<Flag, 9> kFlags = {
        {{"--prefix", "get del", &OperationWords::prefix},
         {"--from-key", "get del", &OperationWords::from_key},
         {"--keys-only", "get", &OperationWords::keys_only},
         {"--count", "get", &OperationWords::count_only},
         {"--count-only", "get", &OperationWords::count_only},
         {"--prev", "put del", &OperationWords::previous},
         {"--prev-kv", "put del", &OperationWords::previous},
         {"--ignore-value", "put", &OperationWords::keep_value},
         {"--ignore-lease", "put", &OperationWords::keep_lease}}};
    for (const Flag& flag : kFlags) {
      if (word == flag.name &&
          std::string_view(flag.operations).find(operation) != std::string::npos) {
        return this->*flag.set = true;
      }
    }
    return false;
  }
  bool SetValue(const std::string& operation, const std::string& name, const std::string& value) {
    if (operation == "get" && name == "--limit") {
      const auto number = terminal::ParseNumber(value, std::numeric_limits<std::uint64_t>::max());
      limit = number.value_or(0);
      return number.has_value();
    }
    const auto id = name == "--lease" && operation == api::NameOf(Op::kPut)
                        ? json::ParseLease(value)
                        : std::nullopt;
    lease = id.value_or(0);
    return id.has_value();
  }
};

std::string SpanText(const KeySpan& keys) {
  const std::string from = text::Quote(keys.from);
  return !keys.to           ? from
         : keys.to->empty() ? "from " + from + " on"
                            : "from " + from + " to " + text::Quote(*keys.to);
}

struct OperationText {
  std::string operator()(const TxnGet& get) const { return "get " + SpanText(get.keys); }
  std::string operator()(const TxnPut& put) const {
    return "put " + text::Quote(put.key) +
           (put.keep_value ? " as it is" : " = " + text::Quote(put.value));
  }
  std::string operator()(const TxnDelete& del) const { return "del " + SpanText(del.keys); }
  std::string operator()(const api::Transaction& within) const {
    return "(" + TransactionText(within) + ")";
  }
};

std::string BranchText(const std::vector<api::TxnOperation>& operations) {
  std::string text;
  for (const api::TxnOperation& operation : operations) {
    text += (text.empty() ? "" : ", ") + std::visit(OperationText{}, operation);
  }
  return text.empty() ? "nothing" : text;
}

}  // namespace

Result<api::TxnOperation> ParseOperation(std::string_view line, std::size_t number) {
  const std::string form = "an operation is put KEY VALUE, get KEY [END] or del KEY [END]";
  const auto parsed = terminal::ParseCommandLine(line);
  if (!parsed.ok()) {
    return WrongLine(number, parsed.status().message());
  }
  const std::string name = parsed->Is("put")   ? "put"
                           : parsed->Is("get") ? "get"
                           : parsed->Is("del") ? "del"
                                               : "";
  if (name.empty()) {
    return WrongLine(number, form);
  }
  OperationWords words;
  if (const std::string wrong = words.Read(name, parsed->arguments); !wrong.empty()) {
    return WrongLine(number, wrong);
  }
  const std::vector<std::string>& given = words.keys;
  if (parsed->Is("put")) {
    if (given.size() != (words.keep_value ? 1U : 2U)) {
      return WrongLine(number,
                       form + (words.keep_value ? "; with --ignore-value without VALUE" : ""));
    }
    return api::TxnOperation(TxnPut{.key = given[0],
                                    .value = words.keep_value ? "" : given[1],
                                    .lease = words.lease,
                                    .previous = words.previous,
                                    .keep_value = words.keep_value,
                                    .keep_lease = words.keep_lease});
  }
  if (given.empty() || given.size() + (words.prefix ? 1 : 0) + (words.from_key ? 1 : 0) > 2) {
    return WrongLine(number, form + ", or has --prefix or --from-key instead of END");
  }
  if (given.size() == 2 && given[1].empty()) {
    return WrongLine(number, "END is empty; write --from-key if you mean all keys from KEY on");
  }
  KeySpan keys{given[0], {}};
  if (given.size() == 2) {
    keys.to = given[1];
  } else if (words.prefix || words.from_key) {
    keys.to = words.prefix ? api::EndOfPrefix(given[0]) : "";
  }
  return name == "get"
             ? api::TxnOperation(TxnGet{.keys = std::move(keys),
                                        .limit = words.limit,
                                        .keys_only = words.keys_only,
                                        .count_only = words.count_only})
             : api::TxnOperation(TxnDelete{.keys = std::move(keys), .previous = words.previous});
}

Result<api::Transaction> ParseTransaction(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  Result<api::Transaction> parsed = ParseLines(text);
  if (first != std::string_view::npos && text[first] == '{') {
    const text::Json json = text::Json::parse(text, nullptr, false);
    parsed = json.is_discarded() ? Status::Usage("this begins as JSON does, but is none")
                                 : json::ReadTransaction(json);
  }
  if (!parsed.ok()) {
    return parsed;
  }
  Status status = api::CheckTransaction(parsed.value());
  return status.ok() ? std::move(parsed) : std::move(status);
}

namespace {

using VisitPart = std::function<void(const api::TxnOperation&, const api::TxnPart&)>;

void VisitBranch(const api::Transaction& transaction, bool held,
                 const std::vector<api::TxnPart>& parts, std::size_t* next,
                 const VisitPart& visit) {
  for (const api::TxnOperation& operation : held ? transaction.then : transaction.otherwise) {
    if (*next == parts.size()) {
      return;
    }
    const api::TxnPart& part = parts[(*next)++];
    if (const auto* const within = std::get_if<api::Transaction>(&operation)) {
      VisitBranch(*within, part.count != 0, parts, next, visit);
    } else {
      visit(operation, part);
    }
  }
}

}  // namespace

void VisitParts(const api::Transaction& transaction, const api::TxnResult& result,
                const VisitPart& visit) {
  std::size_t next = 0;
  VisitBranch(transaction, result.succeeded, result.parts, &next, visit);
}

bool IsCut(const api::TxnOperation& operation, const api::TxnPart& part) {
  const auto* const get = std::get_if<TxnGet>(&operation);
  const bool has_its_limit = get != nullptr && get->limit != 0 &&
                             get->limit == (get->count_only ? part.count : part.entries.size());
  return part.more && !has_its_limit;
}

std::string CutText(const api::TxnOperation& operation) {
  return "the result of " + std::visit(OperationText{}, operation) +
         " is not complete, because a transaction looks at 4,096 keys with 8 MiB of "
         "values and returns 256 KiB at most; "
         "`cairn get --at REVISION` reads all";
}

std::string PartText(const api::TxnOperation& operation, const api::TxnPart& part) {
  const auto* const get = std::get_if<TxnGet>(&operation);
  if (get != nullptr && get->count_only) {
    return (IsCut(operation, part) ? "more than " : "") + std::to_string(part.count) + "\n";
  }
  std::string text;
  for (const api::Entry& entry : part.entries) {
    text += EntryText(entry, get == nullptr || !get->keys_only);
  }
  return text;
}

std::string CurrentText(const std::string& key, const api::TxnPart& found) {
  if (found.entries.empty()) {
    return "there is no key " + text::Quote(key);
  }
  const api::Entry& entry = found.entries.front();
  return text::Quote(key) + " has revision " + std::to_string(entry.revision) + " and the value " +
         text::Quote(entry.value, kMaxValueBytes);
}

std::string TransactionText(const api::Transaction& transaction) {
  std::string text;
  for (const Compare& compare : transaction.compares) {
    text += (text.empty() ? "if " : " and ") + std::string(json::NameOf(compare.field)) + "(" +
            SpanText(compare.keys) + ") " + json::NameOf(compare.relation) + " " +
            (compare.field == Compare::Field::kValue ? text::Quote(compare.value)
             : compare.field == Compare::Field::kLease && compare.number != 0
                 ? text::ClientText(compare.number)
                 : std::to_string(compare.number));
  }
  text += (text.empty() ? "" : " then ") + BranchText(transaction.then);
  return transaction.otherwise.empty() ? text : text + " else " + BranchText(transaction.otherwise);
}

}  // namespace cairn::cli

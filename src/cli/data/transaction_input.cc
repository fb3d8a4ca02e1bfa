#include "cli/data/transaction_input.h"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "api/json/lease_id.h"
#include "api/json/transaction_json.h"
#include "api/json/transaction_names.h"
#include "api/operation.h"
#include "api/range.h"
#include "base/common/return_if_error.h"
#include "base/text/input_error.h"
#include "base/text/json_input.h"
#include "base/text/number.h"
#include "base/text/text.h"
#include "cli/terminal/command_line.h"

namespace cairn::cli {
namespace {

using api::Compare;
using terminal::CommandLine;
using text::Line;

constexpr char kCompareSyntax[] =
    "a comparison is written as value(\"key\") = \"value\", with value, version, created, revision "
    "or lease, and = != < or >";
constexpr char kOperationSyntax[] = "an operation is put KEY VALUE, get KEY or del KEY";

Status TxnSyntaxError(const Line& line, std::size_t offset, const std::string& reason) {
  return Status::Usage(text::FormatLineError(line, offset, reason));
}

/// Returns the first offset from `offset` on whose byte is not among `characters`.
std::size_t SkipChars(const Line& line, std::size_t offset, std::string_view characters = " \t\r") {
  return std::min(line.text.find_first_not_of(characters, offset), line.text.size());
}

/// Parses the single word, quoted or not, between two offsets of a comparison.
Result<std::string> ParseSingleWord(const Line& line, std::size_t begin, std::size_t end) {
  std::size_t offset = 0;
  const Result<CommandLine> parsed =
      terminal::ParseArguments(line.text.substr(begin, end - begin), &offset);
  if (!parsed.ok()) {
    return TxnSyntaxError(line, begin + offset, parsed.status().message());
  }
  if (parsed->arguments.size() != 1) {
    return parsed->arguments.empty()
               ? TxnSyntaxError(line, end, kCompareSyntax)
               : TxnSyntaxError(line, begin + parsed->offsets[1],
                                "unexpected extra word; put text with spaces between quotes");
  }
  return parsed->arguments[0];
}

Result<Compare> ParseOperand(Compare compare, const Line& line, std::size_t offset) {
  const Result<std::string> word = ParseSingleWord(line, offset, line.text.size());
  CAIRN_RETURN_IF_ERROR(word.status());
  if (compare.field == Compare::Field::kValue) {
    compare.value = word.value();
    return compare;
  }
  if (compare.field == Compare::Field::kLease && word.value() != "0") {
    compare.number = json::ParseLeaseId(word.value()).value_or(0);
    return compare.number != 0
               ? Result<Compare>(compare)
               : TxnSyntaxError(line, offset, "lease must be compared with a lease id or 0");
  }
  const auto number = text::ParseNumber(word.value(), std::numeric_limits<std::uint64_t>::max());
  if (!number) {
    return TxnSyntaxError(
        line, offset, std::string(json::NameOf(compare.field)) + " must be compared with a number");
  }
  compare.number = *number;
  return compare;
}

/// Returns the field named before the first parenthesis, or null if there is no such field.
const json::FieldName* FindCompareField(const Line& line) {
  std::string_view word = text::Trim(line.text.substr(0, line.text.find('(')));
  // etcdctl accepts these abbreviations.
  word = terminal::EqualsIgnoreCase(word, "c")   ? "create"
         : terminal::EqualsIgnoreCase(word, "m") ? "mod"
                                                 : word;
  const auto* const field =
      std::ranges::find_if(json::kCompareFields, [&](const json::FieldName& known) {
        return terminal::EqualsIgnoreCase(word, known.name) ||
               terminal::EqualsIgnoreCase(word, known.etcd_name);
      });
  return field == json::kCompareFields.end() ? nullptr : field;
}

/// Parses `value("key") = "operand"`.
Result<Compare> ParseCompare(const Line& line) {
  const json::FieldName* const field = FindCompareField(line);
  const std::size_t open = line.text.find('(');
  if (field == nullptr || open == std::string_view::npos) {
    return TxnSyntaxError(
        line, SkipChars(line, 0),
        std::string(kCompareSyntax) + "; put an empty line before the operations");
  }
  // The closing parenthesis is the first one after the key, which may be quoted.
  std::size_t close = open;
  char quote = '\0';
  while (close < line.text.size() && (quote != '\0' || line.text[close] != ')')) {
    const char c = line.text[close];
    if (quote == '\0' && (c == '"' || c == '\'')) {
      quote = c;
    } else if (c == '\\' && quote != '\0') {
      ++close;
    } else if (c == quote) {
      quote = '\0';
    }
    ++close;
  }
  if (close >= line.text.size()) {
    return TxnSyntaxError(line, open, kCompareSyntax);
  }
  const Result<std::string> key = ParseSingleWord(line, open + 1, close);
  CAIRN_RETURN_IF_ERROR(key.status());
  Compare compare{.keys = {key.value(), {}}, .field = field->field};
  // Take the whole run of signs, so that >= is not read as > with an operand that begins with =.
  const std::size_t relation = SkipChars(line, close + 1);
  std::size_t relation_end = SkipChars(line, relation, "=!<>");
  std::string signs(line.text.substr(relation, relation_end - relation));
  if (signs.empty()) {  // The relation may be quoted.
    relation_end = std::min(line.text.find_first_of(" \t", relation), line.text.size());
    const Result<std::string> word = ParseSingleWord(line, relation, relation_end);
    signs = word.ok() ? word.value() : "";
  }
  if (!json::SetRelation(signs, &compare)) {
    return TxnSyntaxError(line, relation, kCompareSyntax);
  }
  return ParseOperand(std::move(compare), line, SkipChars(line, relation_end));
}

/// Each line of `text` must end with LF.
Result<api::Transaction> ParseEtcdctlForm(std::string_view text) {
  api::Transaction transaction;
  int part = 0;  // 0: comparisons, 1: then, 2: else.
  bool is_first = true;
  text::LineReader reader(text);
  while (const std::optional<Line> line = reader.Next()) {
    if (text::IsComment(line->text)) {
      continue;
    }
    if (text::Trim(line->text).empty()) {
      ++part;
      continue;
    }
    // Empty lines before the first comparison do not end a part.
    part = std::exchange(is_first, false) && FindCompareField(*line) != nullptr ? 0 : part;
    if (part == 0) {
      Result<Compare> compare = ParseCompare(*line);
      CAIRN_RETURN_IF_ERROR(compare.status());
      transaction.compares.push_back(std::move(compare).value());
    } else if (part <= 2) {
      Result<api::TxnOperation> operation = ParseOperation(*line);
      CAIRN_RETURN_IF_ERROR(operation.status());
      if (part == 2 && (transaction.compares.empty() || transaction.then.empty())) {
        return TxnSyntaxError(
            *line, SkipChars(*line, 0),
            std::string("this is the third part, which runs only if a comparison fails, but ") +
                (transaction.compares.empty()
                     ? "there is no comparison; remove an empty line above it"
                     : "the second part is empty; remove an empty line above it, or write JSON "
                       "with only \"else\""));
      }
      (part == 1 ? transaction.then : transaction.otherwise)
          .push_back(std::move(operation).value());
    } else {
      return TxnSyntaxError(
          *line, SkipChars(*line, 0),
          "a transaction has three parts: comparisons, operations on success, and "
          "operations on failure; an empty line ends each part");
    }
  }
  return is_first ? Status::Usage("the input is empty; `cairn help txn` shows a transaction")
                  : Result<api::Transaction>(std::move(transaction));
}

/// Comments become empty lines, so that the other lines keep their numbers.
std::string WithoutComments(std::string_view text) {
  std::string rest;
  text::LineReader reader(text);
  while (const std::optional<Line> line = reader.Next()) {
    rest.append(text::IsComment(line->text) ? "" : line->text).push_back('\n');
  }
  return rest;
}

Result<api::Transaction> ParseJsonOrEtcdctlForm(std::string_view text) {
  const std::string bare = WithoutComments(text);
  if (!text::Trim(bare).starts_with('{')) {
    return ParseEtcdctlForm(text);
  }
  std::size_t offset = 0;
  const Result<text::Json> json = text::ParseJson(bare, &offset);
  return json.ok() ? json::ParseTransaction(json.value())
                   : Status::Usage(text::FormatTextError(bare, offset, json.status().message()));
}

/// The arguments that follow the name of an operation.
struct OperationArgs {
  std::vector<std::string> keys;     // The positional arguments, including the value of a put.
  std::vector<std::size_t> offsets;  // Where each of `keys` begins in the line.
  std::optional<std::string> to;
  bool prefix = false;
  bool from_key = false;
  bool keys_only = false;
  bool count_only = false;
  bool all = false;
  bool previous = false;
  bool keep_value = false;
  bool keep_lease = false;
  std::uint64_t limit = 0;
  api::LeaseId lease = 0;

  Status Parse(const std::string& operation, const CommandLine& command, const Line& line) {
    const std::vector<std::string>& arguments = command.arguments;
    bool options_end = false;
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      const std::string& word = arguments[i];
      const std::size_t offset = command.offsets[i];
      // A value may begin with dashes, as a certificate does.
      const bool is_option =
          word == "--" || (word.starts_with("--") && word[2] >= 'a' && word[2] <= 'z');
      if (options_end || !is_option) {
        keys.push_back(word);
        offsets.push_back(offset);
        continue;
      }
      options_end = word == "--";
      if (options_end || SetFlag(operation, word)) {
        continue;
      }
      const std::size_t equals = std::min(word.find('='), word.size());
      const bool has_value = equals < word.size() || i + 1 < arguments.size();
      const std::string name = word.substr(0, equals);
      const std::string joined = word.substr(std::min(equals + 1, word.size()));
      if (joined.starts_with('"') || joined.starts_with('\'') ||
          !text::DescribeLookalike(joined).empty()) {
        return TxnSyntaxError(line, offset + equals,
                              "write a space instead of =, and then straight quotes");
      }
      if (!has_value ||
          !SetValue(operation, name, equals < word.size() ? joined : arguments[++i])) {
        return TxnSyntaxError(
            line, offset,
            operation + " has no option " + text::QuoteUnlessSecret(word) +
                ", or not with that value; write -- before a key that begins with dashes");
      }
    }
    return Status::Ok();
  }

 private:
  bool SetFlag(const std::string& operation, const std::string& word) {
    struct Flag {
      const char* name;
      const char* operations;
      bool OperationArgs::* set;
    };
    constexpr std::array<Flag, 10> kFlags = {
        {{"--prefix", "get del", &OperationArgs::prefix},
         {"--from-key", "get del", &OperationArgs::from_key},
         {"--all", "del", &OperationArgs::all},
         {"--keys-only", "get", &OperationArgs::keys_only},
         {"--count", "get", &OperationArgs::count_only},
         {"--count-only", "get", &OperationArgs::count_only},
         {"--prev", "put del", &OperationArgs::previous},
         {"--prev-kv", "put del", &OperationArgs::previous},
         {"--ignore-value", "put", &OperationArgs::keep_value},
         {"--ignore-lease", "put", &OperationArgs::keep_lease}}};
    for (const Flag& flag : kFlags) {
      if (word == flag.name &&
          std::string_view(flag.operations).find(operation) != std::string::npos) {
        return this->*flag.set = true;
      }
    }
    return false;
  }
  bool SetValue(const std::string& operation, const std::string& name, const std::string& value) {
    if (operation != api::NameOf(Op::kPut) && name == "--to" && !to) {
      to = value;
      return true;
    }
    if (operation == "get" && name == "--limit") {
      const auto number = text::ParseNumber(value, std::numeric_limits<std::uint64_t>::max());
      limit = number.value_or(0);
      return number.has_value();
    }
    const auto id = name == "--lease" && operation == api::NameOf(Op::kPut)
                        ? json::ParseLeaseId(value)
                        : std::nullopt;
    lease = id.value_or(0);
    return id.has_value();
  }
};

Result<api::TxnOperation> MakeTxnPut(const OperationArgs& args, const Line& line) {
  const std::size_t needed = args.keep_value ? 1 : 2;
  if (args.keys.size() != needed) {
    const bool too_many = args.keys.size() > needed;
    return TxnSyntaxError(
        line, too_many ? args.offsets[needed] : line.text.size(),
        kOperationSyntax + std::string(args.keep_value ? "; with --ignore-value without VALUE"
                                       : too_many ? "; a key or value with spaces goes between "
                                                    "quotes: put city \"New York\""
                                                  : ""));
  }
  return api::TxnOperation(api::TxnPut{.key = args.keys[0],
                                       .value = args.keep_value ? "" : args.keys[1],
                                       .lease = args.lease,
                                       .previous = args.previous,
                                       .keep_value = args.keep_value,
                                       .keep_lease = args.keep_lease});
}

/// Returns the key or range of a get or a del.
Result<api::KeySpan> MakeKeySpan(const OperationArgs& args, const Line& line) {
  const std::vector<std::string>& positional = args.keys;
  const int options = (args.to ? 1 : 0) + (args.prefix ? 1 : 0) + (args.from_key ? 1 : 0);
  const std::string form =
      std::string(kOperationSyntax) + ", and a range has one of --to END, --prefix and --from-key";
  if (positional.empty() || options > 1) {
    return TxnSyntaxError(line, line.text.size(), form);
  }
  if (positional.size() > 1) {
    const std::string_view rest = line.text.substr(args.offsets[1]);
    return TxnSyntaxError(
        line, args.offsets[1],
        rest.starts_with("–") || rest.starts_with("—")
            ? "this is a typographic dash; write -- for an option, or quotes around a key"
            : form + "; a key with spaces goes between quotes: " +
                  text::QuoteUnlessSecret(positional[0] + " " + positional[1] +
                                          (positional.size() > 2 ? " ..." : "")));
  }
  api::KeySpan keys{positional[0], args.to};
  if (keys.to && keys.to->empty()) {
    return TxnSyntaxError(line, line.text.size(),
                          "END is empty; write --from-key if you mean all keys from KEY on");
  }
  if (args.prefix || args.from_key) {
    keys.to = args.prefix ? api::EndOfPrefix(positional[0]) : "";
  }
  return keys;
}

}  // namespace

Result<api::TxnOperation> ParseOperation(const Line& line) {
  std::size_t offset = 0;
  const Result<CommandLine> parsed = terminal::ParseCommandLine(line.text, &offset);
  if (!parsed.ok()) {
    return TxnSyntaxError(line, offset, parsed.status().message());
  }
  const std::string name = parsed->Is("put")   ? "put"
                           : parsed->Is("get") ? "get"
                           : parsed->Is("del") ? "del"
                                               : "";
  if (name.empty()) {
    return TxnSyntaxError(line, SkipChars(line, 0), kOperationSyntax);
  }
  OperationArgs args;
  CAIRN_RETURN_IF_ERROR(args.Parse(name, parsed.value(), line));
  if (parsed->Is("put")) {
    return MakeTxnPut(args, line);
  }
  Result<api::KeySpan> keys = MakeKeySpan(args, line);
  CAIRN_RETURN_IF_ERROR(keys.status());
  if (const Status confirmed =
          parsed->Is("del") ? json::CheckDeleteAll(keys.value(), args.all, "--all") : Status::Ok();
      !confirmed.ok()) {
    return TxnSyntaxError(line, args.offsets[0], confirmed.message());
  }
  return name == "get" ? api::TxnOperation(api::TxnGet{.keys = std::move(keys).value(),
                                                       .limit = args.limit,
                                                       .keys_only = args.keys_only,
                                                       .count_only = args.count_only})
                       : api::TxnOperation(api::TxnDelete{.keys = std::move(keys).value(),
                                                          .previous = args.previous});
}

Result<api::Transaction> ParseTransaction(std::string_view bytes) {
  const Result<std::string> text = text::NormalizeLines(bytes);
  Result<api::Transaction> parsed =
      text.ok() ? ParseJsonOrEtcdctlForm(text.value()) : text.status();
  CAIRN_RETURN_IF_ERROR(parsed.status());
  Status status = api::CheckTransaction(parsed.value());
  return status.ok() ? std::move(parsed) : std::move(status);
}

}  // namespace cairn::cli

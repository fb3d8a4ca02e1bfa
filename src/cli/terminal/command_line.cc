#include "cli/terminal/command_line.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <functional>

#include "base/text/input_error.h"
#include "base/text/lines.h"
#include "base/text/number.h"
#include "base/text/text.h"

namespace cairn::terminal {
namespace {

using text::Trim;

constexpr std::array<std::string_view, 3> kKeyCommands = {"put", "get", "del"};

bool IsSpace(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

/// Consumes arguments from the front of a text.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}

  void SkipSpaces() {
    while (!rest_.empty() && IsSpace(rest_.front())) {
      rest_.remove_prefix(1);
    }
  }
  /// Returns the unconsumed text. After a failure, it begins at the error.
  [[nodiscard]] std::string_view rest() const { return rest_; }
  /// Requires: `position` is a substring of the scanned text.
  Status Fail(std::string_view position, std::string reason) {
    rest_ = position;
    return Status::Usage(std::move(reason));
  }
  [[nodiscard]] bool AtEnd() const { return rest_.empty(); }
  [[nodiscard]] bool AtQuote() const {
    return !rest_.empty() && (rest_.front() == '"' || rest_.front() == '\'');
  }
  bool Take(char c) {
    if (rest_.empty() || rest_.front() != c) {
      return false;
    }
    rest_.remove_prefix(1);
    return true;
  }
  /// Takes everything up to the first byte for which `stop` holds.
  template <typename Stop>
  std::string_view TakeUntil(Stop stop) {
    const auto end = std::find_if(rest_.begin(), rest_.end(), stop);
    const auto length = static_cast<std::size_t>(end - rest_.begin());
    const std::string_view taken = rest_.substr(0, length);
    rest_.remove_prefix(length);
    return taken;
  }
  /// Takes "{…}" or "[…]" up to the matching bracket, including commas, spaces and strings within.
  /// Takes nothing unless the text ends there or `stop` holds for what follows.
  std::optional<std::string_view> TakeBracketed(const std::function<bool(char)>& stop) {
    const std::size_t length = BracketedLength();
    const std::string_view following = Trim(rest_.substr(length));
    const bool space = length < rest_.size() && IsSpace(rest_[length]);
    if (length == 0 || !(following.empty() || stop(following.front()) || (space && stop(' ')))) {
      return std::nullopt;
    }
    const std::string_view taken = rest_.substr(0, length);
    rest_.remove_prefix(length);
    return taken;
  }
  /// Requires: AtQuote().
  Result<std::string> TakeQuoted() {
    const std::string_view opening = rest_;
    const char quote = rest_.front();
    rest_.remove_prefix(1);
    std::string text;
    while (!Take(quote)) {
      if (rest_.empty()) {
        return Fail(opening,
                    std::string("a quote is not closed; end the argument with a straight ") +
                        quote + ", or write \\" + quote + " for a quote in it");
      }
      if (!Take('\\')) {
        text.push_back(rest_.front());
        rest_.remove_prefix(1);
      } else if (Status status = TakeEscape(&text); !status.ok()) {
        return status;
      }
    }
    return text;
  }

 private:
  /// Returns the length up to the matching bracket, or 0 if no bracket opens or none closes.
  [[nodiscard]] std::size_t BracketedLength() const {
    if (rest_.empty() || (rest_.front() != '{' && rest_.front() != '[')) {
      return 0;
    }
    std::string open;
    bool quoted = false;
    for (std::size_t i = 0; i < rest_.size(); ++i) {
      const char c = rest_[i];
      if (quoted) {
        i += c == '\\' ? 1 : 0;
        quoted = c != '"';
      } else if (c == '"') {
        quoted = true;
      } else if (c == '{' || c == '[') {
        open.push_back(c == '{' ? '}' : ']');
      } else if (c == '}' || c == ']') {
        if (open.empty() || open.back() != c) {
          return 0;
        }
        open.pop_back();
        if (open.empty()) {
          return i + 1;
        }
      }
    }
    return 0;
  }
  Status TakeEscape(std::string* text) {
    static constexpr std::string_view kNames = "\"'\\nrt0";
    static constexpr std::string_view kBytes("\"'\\\n\r\t\0", 7);
    const char name = rest_.empty() ? ' ' : rest_.front();
    if (const std::size_t at = kNames.find(name); at != std::string_view::npos) {
      text->push_back(kBytes[at]);
      rest_.remove_prefix(1);
      return Status::Ok();
    }
    if (std::uint8_t byte = 0;
        name == 'x' && rest_.size() >= 3 &&
        std::from_chars(&rest_[1], &rest_[1] + 2, byte, 16).ptr == &rest_[1] + 2) {
      text->push_back(static_cast<char>(byte));
      rest_.remove_prefix(3);
      return Status::Ok();
    }
    return Status::Usage(
        "a backslash between quotes begins \\\" \\' \\\\ \\n \\r \\t \\0 or \\xNN; write \\\\ for "
        "a "
        "backslash itself");
  }

  std::string_view rest_;
};

/// Returns the offset of the first string in JSON-like text that opens with a curly quote, or npos.
std::size_t FindCurlyString(std::string_view json) {
  bool quoted = false;
  for (std::size_t i = 1; i < json.size(); ++i) {
    if (quoted && json[i] == '\\') {
      ++i;
    } else if (json[i] == '"') {
      quoted = !quoted;
    } else if (!quoted && std::string_view("{[,: ").find(json[i - 1]) != std::string_view::npos &&
               !text::DescribeLookalike(json.substr(i)).empty()) {
      return i;
    }
  }
  return std::string_view::npos;
}

/// Takes an argument, which ends where `stop` holds. `expected` names the separator for errors.
Result<std::string> TakeArgument(Scanner* scanner, bool (*stop)(char), const char* expected) {
  if (scanner->AtQuote()) {
    Result<std::string> quoted = scanner->TakeQuoted();
    const std::string_view following = quoted.ok() ? Trim(scanner->TakeUntil(stop)) : "";
    return following.empty() ? std::move(quoted)
                             : scanner->Fail(following, "after the closing quote stands " +
                                                            text::Quote(following) + "; write " +
                                                            expected + " there");
  }
  const std::optional<std::string_view> bracketed = scanner->TakeBracketed(stop);
  const std::string_view word = bracketed ? *bracketed : Trim(scanner->TakeUntil(stop));
  const std::size_t at = bracketed ? FindCurlyString(word) : text::FindLookalike(word);
  return at == std::string_view::npos
             ? Result<std::string>(std::string(word))
             : scanner->Fail(word.substr(at), text::DescribeLookalike(word.substr(at)));
}

bool IsComma(char c) { return c == ','; }

/// Adds the arguments in `part` of the line, which are separated by commas or by spaces.
Result<CommandLine> SplitArguments(CommandLine command, std::string_view line,
                                   std::string_view part, bool at_commas,
                                   std::size_t* error_offset) {
  Scanner scanner(part);
  const auto position = [&] {
    return static_cast<std::size_t>(scanner.rest().data() - line.data());
  };
  scanner.SkipSpaces();
  for (bool more = !scanner.AtEnd(); more;) {
    scanner.SkipSpaces();
    command.offsets.push_back(position());
    Result<std::string> argument =
        at_commas ? TakeArgument(&scanner, IsComma, "a comma or the closing parenthesis")
                  : TakeArgument(&scanner, IsSpace, "a space");
    if (!argument.ok()) {
      *error_offset = position();
      return argument.status();
    }
    command.arguments.push_back(std::move(argument).value());
    scanner.SkipSpaces();
    more = at_commas ? scanner.Take(',') : !scanner.AtEnd();
  }
  return command;
}

std::size_t CommonPrefixLength(const std::string& a, const std::string& b) {
  std::size_t length = 0;
  while (length < std::min(a.size(), b.size()) &&
         EqualsIgnoreCase(a.substr(length, 1), b.substr(length, 1))) {
    ++length;
  }
  return length;
}

}  // namespace

bool EqualsIgnoreCase(std::string_view a, std::string_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](char x, char y) {
    return std::tolower(static_cast<unsigned char>(x)) ==
           std::tolower(static_cast<unsigned char>(y));
  });
}

bool CommandLine::Is(std::string_view candidate) const { return EqualsIgnoreCase(name, candidate); }

Result<CommandLine> ParseArguments(std::string_view line, std::size_t* error_offset) {
  return SplitArguments({}, line, line, false, error_offset);
}

Result<CommandLine> ParseCommandLine(std::string_view line, std::size_t* error_offset) {
  std::size_t ignored = 0;
  error_offset = error_offset == nullptr ? &ignored : error_offset;
  CommandLine command;
  if (text::IsComment(line)) {
    return command;
  }
  Scanner scanner(Trim(line));
  command.name = scanner.TakeUntil([](char c) { return IsSpace(c) || c == '('; });
  const std::string_view rest = scanner.TakeUntil([](char) { return false; });
  const std::string_view following = Trim(rest);
  const bool is_key_command = std::any_of(kKeyCommands.begin(), kKeyCommands.end(),
                                          [&](std::string_view name) { return command.Is(name); });
  if (following.empty() || following.front() != '(' || (is_key_command && rest.front() != '(')) {
    return SplitArguments(std::move(command), line, following, false, error_offset);
  }
  if (following.size() < 2 || following.back() != ')') {
    *error_offset = line.size();
    return Status::Usage("the parenthesis is not closed; end the line with )");
  }
  return SplitArguments(std::move(command), line, following.substr(1, following.size() - 2), true,
                        error_offset);
}

Result<std::vector<NodeId>> ParseNodeIds(const std::vector<std::string>& arguments) {
  std::vector<NodeId> ids;
  for (const std::string& argument : arguments) {
    Scanner scanner(argument);
    do {
      scanner.SkipSpaces();
      std::string_view text = scanner.TakeUntil([](char c) { return IsComma(c) || IsSpace(c); });
      if (text.empty()) {
        continue;  // "1, 3" typed with a space arrives as "1," and "3".
      }
      text.remove_prefix(text.size() > 1 && EqualsIgnoreCase(text.substr(0, 1), "P") ? 1 : 0);
      const std::optional<std::uint64_t> id = text::ParseNumber(text, kMaxNodes);
      if (!id || *id == 0) {
        return Status::Usage(text::Quote(text) + " is no node; write a number from 1 to " +
                             std::to_string(kMaxNodes));
      }
      ids.push_back(static_cast<NodeId>(*id));
    } while (scanner.Take(',') || !scanner.AtEnd());
  }
  return ids;
}

Completion Complete(const std::string& start, const std::vector<std::string>& commands) {
  Completion completion;
  for (const std::string& command : commands) {
    if (EqualsIgnoreCase(command.substr(0, start.size()), start)) {
      completion.choices.push_back(command);
    }
  }
  if (completion.choices.empty()) {
    return {start, {}};
  }
  completion.text = completion.choices.front();
  for (const std::string& choice : completion.choices) {
    completion.text.resize(CommonPrefixLength(completion.text, choice));
  }
  if (completion.choices.size() == 1) {
    completion.text += completion.text.back() == '(' ? "" : " ";
    completion.choices.clear();
  }
  return completion;
}

}  // namespace cairn::terminal

#include "cli/common/option_rules.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>

#include "base/common/printable.h"
#include "base/system/home.h"
#include "base/system/setting.h"
#include "base/text/duration.h"
#include "base/text/input_error.h"
#include "base/text/lines.h"
#include "base/text/nearest.h"
#include "cli/help/command_doc.h"

namespace cairn::cli {
namespace {

constexpr char kAllowsEmpty[] = "allows empty";
constexpr char kEmptyValue[] = "the value is empty, as from an unset variable; give one";
constexpr char kEmptyItem[] = "the list has an empty item; give one, or remove the comma";

bool AllowsEmpty(CLI::Option* option) {
  try {
    return option->get_validator(kAllowsEmpty) != nullptr;
  } catch (const CLI::OptionNotFound&) {
    return false;
  }
}

bool HasEmptyItem(const std::string& list) {
  return ("," + list + ",").find(",,") != std::string::npos;
}

/// Removes leading zeros in place, and returns an error or "". CLI11 would read 012 as octal, and
/// both -1 and a number that is too large as the largest unsigned value.
std::string NormalizeNumber(std::string& word) {
  const std::string_view digits = text::Trim(word);
  const auto is_all_read = [&digits](auto& value) {
    const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value);
    return error == std::errc() && end == digits.end();
  };
  std::uint64_t whole = 0;
  if (is_all_read(whole)) {
    word = std::to_string(whole);
    return "";
  }
  double real = 0;
  return digits.find_first_of(".e") != digits.npos && !digits.starts_with('-') && is_all_read(real)
             ? ""
             : text::QuoteUnlessSecret(word) + " is not a decimal number of 0 or more, below 2^64";
}

/// Returns true for a word such as `list` in `cairn backup list`, which would become a new file.
bool LooksLikeSubcommand(const CLI::App& command, const std::string& word) {
  constexpr std::string_view kVerbs[] = {"list",    "ls",     "show",   "info", "status",
                                         "restore", "delete", "remove", "rm"};
  const auto is_meant = [&](const CLI::App* inner) {
    return std::ranges::count(kVerbs, word) > 0 ||
           (word.size() > 3 && text::EditDistance(word, inner->get_name()) <= 1);
  };
  std::error_code error;
  return (word == "help" || !command.get_subcommands(is_meant).empty()) &&
         word.find_first_of("/.") == std::string::npos && !std::filesystem::exists(word, error);
}

/// Checks one value of `option`, and converts it in place. Returns an error or "".
std::string CheckValue(const CLI::App& command, CLI::Option* option, std::string& word) {
  using Kind = OptionDoc::Kind;
  const OptionDoc doc = DescribeOption(*option);
  const bool is_path = doc.kind == Kind::kFile || doc.kind == Kind::kDirectory;
  // Messages would echo a secret. LoadKeyFile checks --key, and a cluster without keys ignores it.
  constexpr std::string_view kDataArguments[] = {"KEY", "VALUE", "OLD", "NEW", "COMMAND"};
  if (option->get_name() != "--key" &&
      (is_path || std::ranges::count(kDataArguments, doc.value) == 0) && HasKeyContent(word)) {
    return kMisplacedSecret;
  }
  if (word.empty()) {
    return AllowsEmpty(option) ? "" : kEmptyValue;
  }
  if (is_path && !option->nonpositional() && LooksLikeSubcommand(command, word)) {
    return "there is no command " + word + "; for a path, write ./" + word;
  }
  if (is_path) {
    const Result<std::string> expanded = system::ExpandHome(word);
    word = expanded.ok() ? expanded.value() : word;
    return expanded.status().message();
  }
  if (doc.kind == Kind::kList) {  // A list may continue in the next word, as in `1, 2`.
    return HasEmptyItem(CLI::detail::join(option->results(), "")) ? kEmptyItem : "";
  }
  return doc.kind == Kind::kTime     ? DurationToSeconds(word)
         : doc.kind == Kind::kNumber ? NormalizeNumber(word)
                                     : "";
}

void AddValueChecks(CLI::App* command) {
  for (CLI::Option* option : command->get_options()) {
    const auto check = [=](std::string& word) { return CheckValue(*command, option, word); };
    option->transform(CLI::Validator(check, ""));
  }
  for (CLI::App* inner : command->get_subcommands({})) {
    AddValueChecks(inner);
  }
}

/// CLI11 would drop the empty items of a list, and read any word in brackets as a list.
void CheckListWord(const CLI::Option& option, const std::string& word) {
  if (option.get_delimiter() != '\0' && !word.empty() && HasEmptyItem(word)) {
    throw CLI::ValidationError(option.get_name(), kEmptyItem);
  }
  if (option.get_allow_extra_args() && word.starts_with('[') && word.ends_with(']')) {
    throw CLI::ValidationError(option.get_name(), "leave the brackets out, or write ./ for a path");
  }
}

}  // namespace

CLI::Option* AllowEmpty(CLI::Option* option) {
  return option->check(CLI::Validator().name(kAllowsEmpty));
}

std::string DurationToSeconds(std::string& word) {
  if (const std::optional<Micros> time = text::ParseDuration(word)) {
    std::string fraction = std::to_string(kSecond + *time % kSecond).substr(1);
    fraction.erase(fraction.find_last_not_of('0') + 1);
    word = std::to_string(*time / kSecond) + (fraction.empty() ? "" : "." + fraction);
  }
  return NormalizeNumber(word).empty()
             ? ""
             : text::QuoteUnlessSecret(word) +
                   " is not a duration; write seconds, or a time such as 5s, 10m or 1h30m";
}

std::vector<std::string> ApplyOptionRules(CLI::App* app, const std::vector<std::string>& args) {
  AddValueChecks(app);
  std::vector<std::string> words = args;
  std::set<const CLI::Option*> given;
  CLI::App* command = app;
  bool has_options = true;
  for (auto word = words.begin(); word != words.end(); ++word) {
    has_options = has_options && *word != "--";
    const std::string name = word->substr(0, word->find('='));
    CLI::Option* const option =
        has_options && name.starts_with('-') ? command->get_option_no_throw(name) : nullptr;
    given.insert(option);
    if (has_options && FindCommand(*command, *word) != nullptr) {
      command = command->get_subcommand(*word);
    } else if (option == nullptr) {
      for (const CLI::Option* argument : command->get_options(&CLI::Option::get_positional)) {
        CheckListWord(*argument, *word);
      }
    } else if (*word == name + "=") {  // CLI11 would take the next word, or set a flag.
      if (!AllowsEmpty(option)) {
        throw CLI::ValidationError(name, kEmptyValue);
      }
      *word = name;
      word = words.insert(word + 1, "");
    } else if (*word != name) {
      CheckListWord(*option, word->substr(name.size() + 1));
    } else if (option->get_items_expected_max() > 0 && word + 1 != words.end()) {
      CheckListWord(*option, *++word);
      if (word->starts_with("--") && command->get_option_no_throw(*word) != nullptr &&
          !AllowsEmpty(option)) {
        throw CLI::ValidationError(name + " needs a value, but the option " + *word + " follows");
      }
    }
  }
  // CLI11 would ignore an empty variable.
  for (const CLI::Option* option : command->get_options()) {
    const Result<std::string> value = system::ReadSetting("", option->get_envname());
    if (!value.ok() && !given.contains(option)) {
      throw CLI::ValidationError(value.status().message());
    }
  }
  return words;
}

}  // namespace cairn::cli

#include "cli/parser.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <ostream>
#include <system_error>

#include "base/common/printable.h"
#include "base/system/home.h"
#include "base/text/duration.h"
#include "base/text/input_error.h"
#include "base/text/nearest.h"
#include "base/text/text.h"
#include "cli/help/command_doc.h"
#include "cli/help/command_table.h"
#include "cli/usage.h"

namespace cairn::cli {
namespace {

/// Returns true if `matches` holds for `app` or for any command below it.
bool AnyCommand(const CLI::App& app, const std::function<bool(const CLI::App&)>& matches) {
  return matches(app) ||
         !app.get_subcommands([&](const CLI::App* inner) { return AnyCommand(*inner, matches); })
              .empty();
}

/// Returns true if `next` is the value of the option `name`, which may be a flag in some commands.
bool IsOptionValue(const CLI::App& parent, const std::string& name, const std::string& next) {
  const auto has_option = [&](bool with_value) {
    return AnyCommand(parent, [&](const CLI::App& command) {
      const CLI::Option* const option = command.get_option_no_throw(name);
      return option != nullptr && (option->get_items_expected_max() > 0) == with_value;
    });
  };
  return has_option(true) && (FindCommand(parent, next) == nullptr || !has_option(false));
}

/// Moves leading options after the command. An unknown word in the command's position counts as the
/// command. CLI11's `fallthrough` would accept such options even for commands that ignore them.
std::vector<std::string> MoveOptionsAfterCommand(const CLI::App& app,
                                                 const std::vector<std::string>& args) {
  std::vector<std::string> ordered;
  std::vector<std::string> options;
  auto word = args.begin();
  for (const CLI::App* command = &app; word != args.end() && command != nullptr;) {
    if (*word == "--version" && command == &app) {
      return {*word};
    }
    const CLI::App* const inner = FindCommand(*command, *word);
    if (*word == "--" || (inner == nullptr && command->get_require_subcommand_min() == 0)) {
      break;
    }
    if (word->starts_with('-')) {
      options.push_back(*word++);
      if (word != args.end() && IsOptionValue(*command, options.back(), *word)) {
        options.push_back(*word++);
      }
    } else {
      ordered.push_back(*word++);
      command = inner;
    }
  }
  ordered.insert(ordered.end(), options.begin(), options.end());
  ordered.insert(ordered.end(), word, args.end());
  return ordered;
}

/// Converts a duration to seconds in place, and leaves a number as it is. Returns an error or "".
std::string DurationToSeconds(std::string& word) {
  if (const std::optional<Micros> time = text::ParseDuration(word)) {
    std::string fraction = std::to_string(kSecond + *time % kSecond).substr(1);
    fraction.erase(fraction.find_last_not_of('0') + 1);
    word = std::to_string(*time / kSecond) + (fraction.empty() ? "" : "." + fraction);
    return "";
  }
  double seconds = 0;
  return CLI::detail::lexical_cast(word, seconds) && seconds >= 0
             ? ""
             : text::QuoteUnlessSecret(word) +
                   " is not a duration; write seconds, or a time such as 5s, 10m or 1h30m";
}

/// Returns a check that warns if a path does not exist and looks like a command: the name or a
/// synonym of any command, or a typo of a subcommand of `command`.
CLI::Validator WarnIfPathLooksLikeCommand(const CLI::App* app, const CLI::App* command,
                                          const std::string& name, std::ostream* err) {
  const auto warn = [=](const std::string& word) {
    const auto is_typo_of = [&word](const CLI::App* inner) {
      return word.size() > 3 && text::EditDistance(word, inner->get_name()) <= 1;
    };
    const auto has_subcommand = [&word](const CLI::App& parent) {
      return FindCommand(parent, word) != nullptr;
    };
    std::error_code error;
    if (word.find_first_of("/.") == std::string::npos && !std::filesystem::exists(word, error) &&
        (AnyCommand(*app, has_subcommand) || !command->get_subcommands(is_typo_of).empty() ||
         std::ranges::count(CommandSynonyms(), word, &CommandSynonym::word) > 0)) {
      *err << "cairn" << name << ": warning: " << text::Quote(word)
           << " is not a subcommand, so it is taken as a path. See `cairn help" << name
           << "`, or begin the path with ./\n";
    }
    return std::string();
  };
  return {warn, ""};
}

/// Adds the rules for paths and times to `command` and its subcommands. Also makes the parser
/// reject the contents of a key file in any argument but data, because messages would echo it.
void AddTypeRules(const CLI::App* app, CLI::App* command, const std::string& name,
                  std::ostream* err) {
  const auto expand = [](std::string& path) {
    const Result<std::string> expanded = system::ExpandHome(path);
    if (expanded.ok()) {
      path = expanded.value();
    }
    return expanded.status().message();
  };
  const auto reject_secret = [](const std::string& word) {
    return HasKeyContent(word) ? kMisplacedSecret : "";
  };
  constexpr std::string_view kDataArguments[] = {"KEY", "VALUE", "OLD", "NEW", "COMMAND"};
  for (CLI::Option* option : command->get_options()) {
    const OptionDoc doc = DescribeOption(*option);
    const bool is_path =
        doc.kind == OptionDoc::Kind::kFile || doc.kind == OptionDoc::Kind::kDirectory;
    if (doc.kind == OptionDoc::Kind::kTime) {
      option->transform(CLI::Validator(DurationToSeconds, ""));
    }
    if (is_path) {
      option->transform(CLI::Validator(expand, ""));
    }
    if (is_path && !option->nonpositional()) {
      option->check(WarnIfPathLooksLikeCommand(app, command, name, err));
    }
    // --key is exempt: LoadKeyFile checks it, and a cluster without keys ignores it.
    if (option->get_name() != "--key" &&
        (is_path || std::ranges::count(kDataArguments, doc.value) == 0)) {
      option->transform(CLI::Validator(reject_secret, ""));
    }
  }
  for (CLI::App* inner : command->get_subcommands([](CLI::App*) { return true; })) {
    AddTypeRules(app, inner, name + " " + inner->get_name(), err);
  }
}

}  // namespace

void ParseAndRun(CLI::App* app, const std::vector<std::string>& typed, const Streams& streams,
                 int* exit_code) {
  AddTypeRules(app, app, "", streams.err);
  const std::vector<std::string> args = MoveOptionsAfterCommand(*app, typed);
  try {
    app->parse(std::vector<std::string>(args.rbegin(), args.rend()));
  } catch (const CLI::ParseError& error) {
    *exit_code = ReportParseError(*app, error, typed, args, streams);
  }
}

}  // namespace cairn::cli

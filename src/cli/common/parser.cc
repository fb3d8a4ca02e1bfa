#include "cli/common/parser.h"

#include "cli/common/option_rules.h"
#include "cli/common/usage.h"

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

}  // namespace

void ParseAndRun(CLI::App* app, const std::vector<std::string>& typed, const Streams& streams,
                 int* exit_code) {
  const std::vector<std::string> args = MoveOptionsAfterCommand(*app, typed);
  try {
    const std::vector<std::string> words = ApplyOptionRules(app, args);
    app->parse(std::vector<std::string>(words.rbegin(), words.rend()));
  } catch (const CLI::ParseError& error) {
    *exit_code = ReportParseError(*app, error, typed, args, streams);
  }
}

}  // namespace cairn::cli

#include "cli/path_options.h"

#include <algorithm>
#include <filesystem>
#include <ostream>
#include <string>
#include <system_error>
#include <vector>

#include "base/common/printable.h"
#include "base/system/home.h"
#include "base/text/nearest.h"
#include "base/text/text.h"
#include "cli/help/verb_doc.h"
#include "cli/help/verb_table.h"

namespace cairn::cli {
namespace {

bool TakesPath(const CLI::Option& option) {
  const auto is_path = [](const std::string& word) { return word == "FILE" || word == "DIR"; };
  const std::string type = option.get_type_name();  // what is checked follows a colon
  return is_path(option.get_name()) || is_path(type.substr(0, type.find(':')));
}

std::vector<CLI::App*> SubcommandsOf(CLI::App* app) {
  return app->get_subcommands([](CLI::App*) { return true; });
}

bool HasCommandNamed(CLI::App* app, const std::string& word) {
  return std::ranges::any_of(SubcommandsOf(app), [&word](CLI::App* command) {
    return command->get_name() == word || HasCommandNamed(command, word);
  });
}

/// Returns true for the name of any command or of a synonym, and for a typo of a subcommand of `command`.
bool LooksLikeCommand(CLI::App* program, CLI::App* command, const std::string& word) {
  const auto is_typo_of = [&word](CLI::App* inner) {
    return word.size() > 3 && text::EditDistance(word, inner->get_name()) <= 1;
  };
  return HasCommandNamed(program, word) ||
         std::ranges::count(VerbSynonyms(), word, &VerbSynonym::word) > 0 ||
         std::ranges::any_of(SubcommandsOf(command), is_typo_of);
}

void AddPathWarnings(CLI::App* program, CLI::App* command, const std::string& name,
                     std::ostream* err) {
  const auto warn = [=](const std::string& word) {
    std::error_code error;
    if (word.find_first_of("/.") == std::string::npos && !std::filesystem::exists(word, error) &&
        LooksLikeCommand(program, command, word)) {
      *err << "cairn" << name << ": warning: " << text::Quote(word)
           << " is not a subcommand, so it is taken as a path. See `cairn help" << name
           << "`, or begin the path with ./\n";
    }
    return std::string();
  };
  for (CLI::Option* option : command->get_options()) {
    if (!option->nonpositional() && TakesPath(*option)) {
      option->check(CLI::Validator(warn, ""));
    }
  }
  for (CLI::App* inner : SubcommandsOf(command)) {
    AddPathWarnings(program, inner, name + " " + inner->get_name(), err);
  }
}

}  // namespace

void ExpandHomeInPaths(CLI::App* app) {
  const auto expand = [](std::string& path) {
    const Result<std::string> meant = system::ExpandHome(path);
    if (meant.ok()) {
      path = meant.value();
    }
    return meant.status().message();
  };
  const auto refuse = [](const std::string& word) {
    return HasKeyContent(word) ? kMisplacedSecret : "";
  };
  constexpr std::string_view kData[] = {"KEY", "VALUE", "OLD", "NEW", "COMMAND"};
  for (CLI::Option* option : app->get_options()) {
    if (TakesPath(*option)) {
      option->transform(CLI::Validator(expand, ""));
    }
    // LoadKeyFile checks --key, which a cluster without keys ignores.
    const bool is_data = std::ranges::count(kData, DescribeOption(*option).value) > 0;
    if (option->get_name() != "--key" && (TakesPath(*option) || !is_data)) {
      option->transform(CLI::Validator(refuse, ""));
    }
  }
  for (CLI::App* verb : SubcommandsOf(app)) {
    ExpandHomeInPaths(verb);
  }
}

void WarnOfCommandsAsPaths(CLI::App* app, std::ostream* err) { AddPathWarnings(app, app, "", err); }

}  // namespace cairn::cli

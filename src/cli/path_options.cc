#include "cli/path_options.h"

#include <string>

#include "system/home.h"

namespace cairn::cli {

void ExpandHomeInPaths(CLI::App* app) {
  const auto is_path = [](const std::string& word) { return word == "FILE" || word == "DIR"; };
  const auto expand = [](std::string& path) {
    const Result<std::string> meant = system::ExpandHome(path);
    if (meant.ok()) {
      path = meant.value();
    }
    return meant.status().message();
  };
  for (CLI::Option* option : app->get_options()) {
    const std::string type = option->get_type_name();  // what is checked follows a colon
    if (is_path(option->get_name()) || is_path(type.substr(0, type.find(':')))) {
      option->transform(CLI::Validator(expand, ""));
    }
  }
  for (CLI::App* verb : app->get_subcommands([](CLI::App*) { return true; })) {
    ExpandHomeInPaths(verb);
  }
}

}  // namespace cairn::cli

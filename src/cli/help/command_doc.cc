#include "cli/help/command_doc.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "cli/help/command_table.h"

namespace cairn::cli {
namespace {

constexpr std::string_view kBinaryName = "cairn";

bool IsAmong(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

bool IsCommonOption(const OptionDoc& option) {
  return IsAmong(option.names.back(), {"--config", "--key", "--timeout", "--json"});
}

/// CLI11 appends the descriptions of an option's checks to its type name, as in
/// "FORMAT:{text,json}". Keeps only the set of choices and the one-word type names.
void ParseTypeName(const std::string& type, OptionDoc* doc) {
  using CLI::detail::type_name;
  for (const std::string& part : CLI::detail::split(type, ':')) {
    if (part.starts_with('{')) {
      doc->choices = CLI::detail::split(part.substr(1, part.size() - 2), ',');
    } else if (IsAmong(part, {type_name<unsigned>(), type_name<int>(), type_name<double>()})) {
      doc->value = "N";
    } else if (!IsAmong(part, {"", type_name<std::string>()}) &&
               part.find(' ') == std::string::npos) {
      doc->value += (doc->value.empty() ? "" : ":") + part;
    }
  }
}

/// Returns the description with a lower-case start, the default and the environment variable.
std::string OptionText(const CLI::Option& option) {
  std::string text = option.get_description();
  if (text.size() > 1 && std::isupper(static_cast<unsigned char>(text[1])) == 0) {
    text[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(text[0])));
  }
  if (option.get_items_expected_max() > 0 && !option.get_default_str().empty()) {
    text += " (default: " + option.get_default_str() + ")";
  }
  const std::string variable = "$" + option.get_envname();
  if (variable != "$" && text.find(variable) == std::string::npos) {
    text += "; also set by " + variable;
  }
  return text;
}

OptionDoc::Kind KindOfValue(const std::string& value) {
  using Kind = OptionDoc::Kind;
  if (IsAmong(value, {"N", "N[,N...]", "SLOT", "REVISION", "SIZE", "PORT", "PID"})) {
    return Kind::kNumber;
  }
  return value == "FILE"                                       ? Kind::kFile
         : value == "DIR"                                      ? Kind::kDirectory
         : value == "TIME"                                     ? Kind::kTime
         : IsAmong(value, {"LIST", "NODES", "HOSTS", "KINDS"}) ? Kind::kList
                                                               : Kind::kOther;
}

CommandDoc DescribeCommand(const CLI::App& app, const std::string& full_name) {
  CommandDoc command;
  command.name = full_name.substr(full_name.rfind(' ') + 1);
  command.full_name = full_name;
  command.summary = app.get_description();
  // The parser copies a footer into the subcommands that are added after it.
  if (app.get_parent() == nullptr || app.get_parent()->get_footer() != app.get_footer()) {
    command.notes = app.get_footer();
  }
  command.needs_subcommand = app.get_require_subcommand_min() > 0;
  for (const CLI::Option* option : app.get_options()) {
    if (option == app.get_help_ptr() || option->get_group().empty()) {
      continue;  // An option without a group is hidden.
    }
    OptionDoc doc = DescribeOption(*option);
    if (option == app.get_version_ptr()) {
      doc.text = "print the version";
    }
    if (option->nonpositional()) {
      command.options.push_back(doc);
    }
    if (option->get_positional()) {
      doc.names.clear();
      command.arguments.push_back(doc);
    }
  }
  std::stable_partition(command.options.begin(), command.options.end(),
                        [](const OptionDoc& each) { return !IsCommonOption(each); });
  command.aliases = app.get_aliases();
  for (const CLI::App* subcommand : app.get_subcommands([](const CLI::App*) { return true; })) {
    command.subcommands.push_back(
        DescribeCommand(*subcommand, full_name + " " + subcommand->get_name()));
  }
  return command;
}

/// Adds `example` to the innermost command that it runs.
void AssignExample(std::string_view example, CommandDoc* command) {
  const std::string line = std::string(example.substr(example.find(kBinaryName))) + " ";
  for (CommandDoc& subcommand : command->subcommands) {
    if (line.starts_with(subcommand.full_name + " ")) {
      AssignExample(example, &subcommand);
      return;
    }
  }
  if (!command->needs_subcommand) {
    command->examples.emplace_back(example);
  }
}

std::vector<CommandDoc> OrderByGroup(std::vector<CommandDoc> commands) {
  std::vector<CommandDoc> ordered;
  const auto take = [&](std::vector<CommandDoc>::iterator command, std::string_view group) {
    command->group = group;
    ordered.push_back(std::move(*command));
    commands.erase(command);
  };
  for (const CommandGroup& group : CommandGroups()) {
    for (const std::string& name : CLI::detail::split(std::string(group.commands), ' ')) {
      if (const auto command = std::ranges::find(commands, name, &CommandDoc::name);
          command != commands.end()) {
        take(command, group.title);
      }
    }
  }
  while (!commands.empty()) {
    take(commands.begin(), "Other");
  }
  return ordered;
}

}  // namespace

std::string OptionDoc::Label() const {
  return CLI::detail::join(names, ", ") + (names.empty() || value.empty() ? "" : " ") + value;
}

const CommandDoc* CommandDoc::FindSubcommand(std::string_view word) const {
  const auto found = std::ranges::find_if(subcommands, [word](const CommandDoc& command) {
    return command.name == word || std::ranges::count(command.aliases, word) > 0;
  });
  return found == subcommands.end() ? nullptr : &*found;
}

const OptionDoc* CommandDoc::FindOption(std::string_view word) const {
  const auto found = std::ranges::find_if(
      options, [word](const OptionDoc& each) { return std::ranges::count(each.names, word) > 0; });
  return found == options.end() ? nullptr : &*found;
}

std::string CommandDoc::Path() const {
  return full_name.substr(std::min(full_name.size(), kBinaryName.size() + 1));
}

std::vector<std::string> CommandDoc::Usages() const {
  std::vector<std::string> usages;
  if (!needs_subcommand) {
    std::string usage = full_name;
    std::string last;  // A command to run has options of its own.
    for (const OptionDoc& argument : arguments) {
      const std::string word = argument.value + (argument.repeats ? "..." : "");
      (argument.value == "COMMAND" ? last = " --" : usage) +=
          argument.required ? " " + word : " [" + word + "]";
    }
    for (const OptionDoc& option : options) {
      usage += option.required ? " " + option.Label() : "";
    }
    usages.push_back(usage + (options.empty() ? "" : " [OPTIONS]") + last);
  }
  if (!subcommands.empty()) {
    usages.push_back(full_name + " COMMAND [ARGUMENTS] [OPTIONS]");
  }
  return usages;
}

std::string CommandDoc::FirstExample() const {
  return !examples.empty()     ? examples.front()
         : subcommands.empty() ? ""
                               : subcommands.front().FirstExample();
}

const CLI::App* FindCommand(const CLI::App& parent, const std::string& word) {
  const std::vector<const CLI::App*> found =
      parent.get_subcommands([&word](const CLI::App* each) { return each->check_name(word); });
  return found.empty() ? nullptr : found.front();
}

OptionDoc DescribeOption(const CLI::Option& option) {
  OptionDoc doc;
  for (const std::string& name : option.get_snames()) {
    doc.names.push_back("-" + name);
  }
  for (const std::string& name : option.get_lnames()) {
    doc.names.push_back("--" + name);
  }
  doc.text = OptionText(option);
  doc.required = option.get_required();
  doc.repeats = option.get_items_expected_max() > 1;
  if (option.get_items_expected_max() == 0) {
    return doc;
  }
  ParseTypeName(option.get_type_name(), &doc);
  doc.kind = KindOfValue(doc.value);
  if (!option.get_option_text().empty()) {
    doc.value = option.get_option_text();
    doc.repeats = false;
  } else if (option.get_positional()) {
    doc.value = option.get_name(true);
    doc.kind = doc.kind == OptionDoc::Kind::kOther ? KindOfValue(doc.value) : doc.kind;
  } else if (!doc.choices.empty()) {
    doc.value = CLI::detail::join(doc.choices, "|");
  } else if (doc.value.empty()) {
    doc.value = "VALUE";
  }
  return doc;
}

CommandDoc DescribeApp(const CLI::App& app) {
  CommandDoc root = DescribeCommand(app, std::string(kBinaryName));
  root.subcommands = OrderByGroup(std::move(root.subcommands));
  for (const std::string_view example : CommandExamples()) {
    AssignExample(example, &root);
  }
  if (const CommandDoc* status = root.FindSubcommand("status")) {
    std::vector<OptionDoc> common = status->options;
    std::erase_if(common, [](const OptionDoc& each) { return !IsCommonOption(each); });
    root.options.insert(root.options.begin(), common.begin(), common.end());
  }
  return root;
}

}  // namespace cairn::cli

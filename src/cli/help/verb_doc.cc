#include "cli/help/verb_doc.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "cli/help/verb_table.h"

namespace cairn::cli {
namespace {

constexpr std::string_view kProgramName = "cairn";

bool IsAmong(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

bool IsCommonOption(const OptionDoc& option) {
  return IsAmong(option.names.back(), {"--config", "--key", "--timeout", "--json"});
}

/// CLI11 appends the descriptions of an option's checks to its type name, as in
/// "FORMAT:{text,json}". Keeps only the set of choices and the one-word type names.
void ReadTypeName(const std::string& type, OptionDoc* doc) {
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
  return value == "FILE"   ? OptionDoc::Kind::kFile
         : value == "DIR"  ? OptionDoc::Kind::kDirectory
         : value == "TIME" ? OptionDoc::Kind::kTime
                           : OptionDoc::Kind::kOther;
}

VerbDoc DescribeVerb(const CLI::App& app, const std::string& command) {
  VerbDoc verb;
  verb.name = command.substr(command.rfind(' ') + 1);
  verb.command = command;
  verb.summary = app.get_description();
  // The parser copies a footer into the subcommands that are added after it.
  if (app.get_parent() == nullptr || app.get_parent()->get_footer() != app.get_footer()) {
    verb.notes = app.get_footer();
  }
  verb.needs_verb = app.get_require_subcommand_min() > 0;
  for (const CLI::Option* option : app.get_options()) {
    if (option == app.get_help_ptr() || option->get_group().empty()) {
      continue;  // An option without a group is hidden.
    }
    OptionDoc doc = DescribeOption(*option);
    if (option == app.get_version_ptr()) {
      doc.text = "print the version";
    }
    if (option->nonpositional()) {
      verb.options.push_back(doc);
    }
    if (option->get_positional()) {
      doc.names.clear();
      verb.arguments.push_back(doc);
    }
  }
  std::stable_partition(verb.options.begin(), verb.options.end(),
                        [](const OptionDoc& each) { return !IsCommonOption(each); });
  verb.aliases = app.get_aliases();
  for (const CLI::App* inner : app.get_subcommands([](const CLI::App*) { return true; })) {
    verb.verbs.push_back(DescribeVerb(*inner, command + " " + inner->get_name()));
  }
  return verb;
}

/// Adds `example` to the innermost command that it runs.
void PlaceExample(std::string_view example, VerbDoc* verb) {
  const std::string line = std::string(example.substr(example.find(kProgramName))) + " ";
  for (VerbDoc& inner : verb->verbs) {
    if (line.starts_with(inner.command + " ")) {
      PlaceExample(example, &inner);
      return;
    }
  }
  if (!verb->needs_verb) {
    verb->examples.emplace_back(example);
  }
}

std::vector<VerbDoc> InGroups(std::vector<VerbDoc> verbs) {
  std::vector<VerbDoc> ordered;
  const auto take = [&](std::vector<VerbDoc>::iterator verb, std::string_view group) {
    verb->group = group;
    ordered.push_back(std::move(*verb));
    verbs.erase(verb);
  };
  for (const VerbGroup& group : VerbGroups()) {
    for (const std::string& name : CLI::detail::split(std::string(group.verbs), ' ')) {
      if (const auto verb = std::ranges::find(verbs, name, &VerbDoc::name); verb != verbs.end()) {
        take(verb, group.title);
      }
    }
  }
  while (!verbs.empty()) {
    take(verbs.begin(), "Other");
  }
  return ordered;
}

}  // namespace

std::string OptionDoc::Label() const {
  return CLI::detail::join(names, ", ") + (names.empty() || value.empty() ? "" : " ") + value;
}

const VerbDoc* VerbDoc::FindVerb(std::string_view word) const {
  const auto found = std::ranges::find_if(verbs, [word](const VerbDoc& verb) {
    return verb.name == word || std::ranges::count(verb.aliases, word) > 0;
  });
  return found == verbs.end() ? nullptr : &*found;
}

const OptionDoc* VerbDoc::FindOption(std::string_view word) const {
  const auto found = std::ranges::find_if(
      options, [word](const OptionDoc& each) { return std::ranges::count(each.names, word) > 0; });
  return found == options.end() ? nullptr : &*found;
}

std::string VerbDoc::Path() const {
  return command.substr(std::min(command.size(), kProgramName.size() + 1));
}

std::vector<std::string> VerbDoc::Usages() const {
  std::vector<std::string> usages;
  if (!needs_verb) {
    std::string usage = command;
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
  if (!verbs.empty()) {
    usages.push_back(command + " COMMAND [ARGUMENTS] [OPTIONS]");
  }
  return usages;
}

std::string VerbDoc::FirstExample() const {
  return !examples.empty() ? examples.front() : verbs.empty() ? "" : verbs.front().FirstExample();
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
  ReadTypeName(option.get_type_name(), &doc);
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

VerbDoc DescribeProgram(const CLI::App& app) {
  VerbDoc program = DescribeVerb(app, std::string(kProgramName));
  program.verbs = InGroups(std::move(program.verbs));
  for (const std::string_view example : VerbExamples()) {
    PlaceExample(example, &program);
  }
  if (const VerbDoc* status = program.FindVerb("status")) {
    std::vector<OptionDoc> common = status->options;
    std::erase_if(common, [](const OptionDoc& each) { return !IsCommonOption(each); });
    program.options.insert(program.options.begin(), common.begin(), common.end());
  }
  return program;
}

}  // namespace cairn::cli

#include "cli/help/completion.h"

#include <algorithm>

namespace cairn::cli {
namespace {

constexpr char kBashCompleter[] = R"sh(
_cairn() {
  local current=${COMP_WORDS[COMP_CWORD]} command=cairn option= word i verbs options argument
  local -A values
  _cairn_verb "$command"
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    if [[ -n $option ]]; then
      [[ $word == = ]] || option=
    elif [[ $word == -- ]]; then
      verbs= options= argument=@file
      break
    elif [[ $word == -* ]]; then
      [[ -z ${values[$word]+set} ]] || option=$word
    elif [[ $command == cairn && $word == help ]]; then
      word=$verbs
      _cairn_verb "cairn help"
      verbs=$word
    elif [[ $command == cairn || " $verbs " == *" $word "* ]]; then
      command+=" $word"
      _cairn_verb "$command"
    else
      verbs=
    fi
  done

  local offered=$argument
  if [[ -n $option ]]; then
    verbs= offered=${values[$option]}
    [[ $current != = ]] || current=
  elif [[ $current == -* ]]; then
    verbs= offered=$options
  fi
  case $offered in
    @*)
      compopt -o filenames 2>/dev/null
      mapfile -t COMPREPLY < <(compgen -W "$verbs" -- "$current"; compgen -A "${offered#@}" -- "$current")
      ;;
    *) mapfile -t COMPREPLY < <(compgen -W "$verbs $offered" -- "$current") ;;
  esac
}

complete -F _cairn cairn
)sh";

/// Returns the choices that bash offers for the value, or @file or @directory.
std::string BashValues(const OptionDoc& option) {
  return option.kind == OptionDoc::Kind::kFile        ? "@file"
         : option.kind == OptionDoc::Kind::kDirectory ? "@directory"
                                                      : CLI::detail::join(option.choices, " ");
}

std::string BashCases(const CommandDoc& command) {
  std::string options = "--help";
  std::string values;
  for (const OptionDoc& option : command.options) {
    for (const std::string& name : option.names) {
      options += " " + name;
      values += option.value.empty() ? "" : " [" + name + "]='" + BashValues(option) + "'";
    }
  }
  std::string argument;
  for (const OptionDoc& each : command.arguments) {
    argument = argument.empty() ? BashValues(each) : argument;
  }
  std::string commands;
  std::string inner_cases;
  for (const CommandDoc& subcommand : command.subcommands) {
    commands += (commands.empty() ? "" : " ") + subcommand.name;
    inner_cases += BashCases(subcommand);
  }
  std::string pattern = "'" + command.full_name + "'";
  for (const std::string& alias : command.aliases) {
    pattern += " | '" + command.full_name.substr(0, command.full_name.rfind(' ') + 1) + alias + "'";
  }
  return "    " + pattern + ")\n      verbs='" + commands + "' argument='" + argument +
         "'\n      options='" + options + "'\n      values=(" + values + " ) ;;\n" + inner_cases;
}

/// Escapes `text` for single quotes, and puts a backslash before each character in `special`.
std::string ZshEscaped(const std::string& text, std::string_view special) {
  std::string escaped;
  for (const char letter : text) {
    escaped += special.find(letter) == std::string_view::npos ? "" : "\\";
    escaped += letter == '\'' ? "'\\''" : std::string(1, letter);
  }
  return escaped;
}

std::string ZshAction(const OptionDoc& option) {
  return option.kind == OptionDoc::Kind::kFile        ? "_files"
         : option.kind == OptionDoc::Kind::kDirectory ? "_files -/"
         : option.value == "COMMAND"                  ? "_default"
         : option.choices.empty()                     ? " "
                                  : "(" + CLI::detail::join(option.choices, " ") + ")";
}

/// Returns ":MESSAGE:ACTION" for _arguments.
std::string ZshValue(const OptionDoc& option) {
  const std::string action = ZshAction(option);
  // A bare message at an argument's position would keep options from being completed there.
  return ":" + ZshEscaped(option.value, "\\:") + ":" +
         (action == " " && option.names.empty() ? "_guard \"^-*\" \"" + option.value + "\""
                                                : action);
}

std::string ZshFunctionName(const CommandDoc& command) {
  std::string name = "_" + command.full_name;
  std::ranges::replace(name, ' ', '_');
  return name;
}

/// Returns the end of the _arguments call for a command with subcommands, and the dispatch to them.
std::string ZshSubcommandDispatch(const CommandDoc& command) {
  std::string listed;
  std::string cases;
  for (const CommandDoc& subcommand : command.subcommands) {
    listed += "\n        '" + subcommand.name + ":" + ZshEscaped(subcommand.summary, "\\") + "'";
    cases += "        " + subcommand.name;
    for (const std::string& alias : subcommand.aliases) {
      cases += " | " + alias;
    }
    // The arguments of help are command names.
    cases += subcommand.Path() == "help"
                 ? ") if [[ $words[2] == -* ]]; then _cairn_help; else _cairn; fi"
                 : ") " + ZshFunctionName(subcommand);
    cases += " && result=0 ;;\n";
  }
  const std::string own_action =
      command.arguments.empty() ? " " : ZshAction(command.arguments.front());
  return " \\\n    '1: :->verb' '*:: :->rest' && result=0\n  case $state in\n    verb)\n"
         "      local -a verbs=(" +
         listed + ")\n      _describe verb verbs && result=0\n" +
         (own_action.starts_with('_') ? "      " + own_action + " && result=0\n" : "") +
         "      ;;\n    rest)\n      case $words[1] in\n" + cases + "      esac ;;\n  esac\n";
}

std::string ZshFunctions(const CommandDoc& command) {
  std::string script = "\n" + ZshFunctionName(command) +
                       "() {\n  local curcontext=$curcontext state state_descr line result=1\n"
                       "  local -A opt_args\n  _arguments -C -S '--help[print the help]'";
  for (const OptionDoc& option : command.options) {
    for (const std::string& name : option.names) {
      const bool has_value = !option.value.empty();
      script += std::string(" \\\n    '") + (option.repeats ? "*" : "") + name +
                (has_value && name.starts_with("--") ? "=" : "") + "[" +
                ZshEscaped(option.text, "\\[]:") + "]" + (has_value ? ZshValue(option) : "") + "'";
    }
  }
  if (command.subcommands.empty()) {
    for (const OptionDoc& argument : command.arguments) {
      script +=
          std::string(" \\\n    '") + (argument.repeats ? "*" : "") + ZshValue(argument) + "'";
    }
  }
  script += (command.subcommands.empty() ? " && result=0\n" : ZshSubcommandDispatch(command)) +
            "  return result\n}\n";
  for (const CommandDoc& subcommand : command.subcommands) {
    script += ZshFunctions(subcommand);
  }
  return script;
}

}  // namespace

std::string BashCompletion(const CommandDoc& root) {
  return "# Completion of cairn for bash, from `cairn help --completion bash`.\n\n"
         "_cairn_verb() {\n  case $1 in\n" +
         BashCases(root) + "    *) verbs= argument= options= values=() ;;\n  esac\n}\n" +
         kBashCompleter;
}

std::string ZshCompletion(const CommandDoc& root) {
  return "#compdef cairn\n# Completion of cairn for zsh, from `cairn help --completion zsh`.\n" +
         ZshFunctions(root) +
         "\nif [[ $funcstack[1] == _cairn ]]; then\n  _cairn \"$@\"\nelse\n"
         "  compdef _cairn cairn\nfi\n";
}

}  // namespace cairn::cli

#include "cli/help/man_pages.h"

#include <cctype>
#include <sstream>

namespace cairn::cli {
namespace {

/// Escapes `text` so that roff prints it unchanged, and a command can be copied from the page.
std::string RoffEscape(const std::string& text) {
  static const std::map<char, const char*> escapes = {
      {'\\', "\\e"},  {'-', "\\-"},   {'\'', "\\(aq"}, {'`', "\\(ga"},
      {'"', "\\(dq"}, {'~', "\\(ti"}, {'^', "\\(ha"}};
  std::string roff = text.starts_with('.') ? "\\&" : "";
  for (const char letter : text) {
    const auto escape = escapes.find(letter);
    roff += escape == escapes.end() ? std::string(1, letter) : escape->second;
  }
  return roff;
}

std::string RoffLines(const std::vector<std::string>& lines) {
  std::string roff = ".EX\n";
  for (const std::string& line : lines) {
    roff += RoffEscape(line) + "\n";
  }
  return roff + ".EE\n";
}

std::string RoffOptions(const std::vector<OptionDoc>& options) {
  std::string roff;
  for (const OptionDoc& option : options) {
    roff += ".TP\n\\fB" + RoffEscape(option.Label()) + "\\fR\n" + RoffEscape(option.text) + "\n";
  }
  return roff;
}

std::string RoffDescription(const CommandDoc& command) {
  std::string roff = RoffEscape(command.summary) + ".\n";
  if (!command.aliases.empty()) {
    roff += "Alias: " + RoffEscape(CLI::detail::join(command.aliases, ", ")) + ".\n";
  }
  std::istringstream notes(command.notes);
  for (std::string line; std::getline(notes, line);) {
    if (!line.empty()) {
      roff += ".PP\n" + (line.starts_with(' ') ? RoffLines({line}) : RoffEscape(line) + "\n");
    }
  }
  return roff;
}

std::string RoffSection(const char* title, const std::string& body) {
  return body.empty() ? "" : std::string(".SH ") + title + "\n" + body;
}

std::string RoffPage(const CommandDoc& command, const std::string& name,
                     const std::string& commands, const std::string& see_also) {
  std::string title = name;
  for (char& letter : title) {
    letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
  }
  return ".TH " + RoffEscape(title) + " 1 \"\" cairn \"cairn manual\"\n.nr HY 0\n.nh\n.ad l\n" +
         RoffSection("NAME", RoffEscape(name + " - " + command.summary) + "\n") +
         RoffSection("SYNOPSIS", RoffLines(command.Usages())) +
         RoffSection("DESCRIPTION", RoffDescription(command)) +
         RoffSection("ARGUMENTS", RoffOptions(command.arguments)) +
         RoffSection("COMMANDS", commands) + RoffSection("OPTIONS", RoffOptions(command.options)) +
         RoffSection("EXAMPLES", command.examples.empty() ? "" : RoffLines(command.examples)) +
         RoffSection("SEE ALSO", see_also);
}

std::string RoffSubcommands(const CommandDoc& command) {
  std::string roff;
  for (const CommandDoc& subcommand : command.subcommands) {
    roff +=
        ".SS \"" + RoffEscape(subcommand.Usages().front()) + "\"\n" + RoffDescription(subcommand) +
        RoffOptions(subcommand.arguments) + RoffOptions(subcommand.options) +
        (subcommand.examples.empty() ? "" : ".PP\nExample:\n" + RoffLines(subcommand.examples)) +
        RoffSubcommands(subcommand);
  }
  return roff;
}

}  // namespace

std::map<std::string, std::string> ManPages(const CommandDoc& root) {
  std::map<std::string, std::string> pages;
  std::string overview;
  std::string group;
  for (const CommandDoc& command : root.subcommands) {
    const std::string name = "cairn-" + command.name;
    pages[name + ".1"] = RoffPage(command, name, RoffSubcommands(command), ".BR cairn (1)\n");
    overview += command.group == group ? "" : ".SS \"" + RoffEscape(command.group) + "\"\n";
    group = command.group;
    overview += ".TP\n.BR " + RoffEscape(name) + " (1)\n" + RoffEscape(command.summary) + ".\n" +
                RoffLines({command.FirstExample()});
  }
  pages["cairn.1"] = RoffPage(root, "cairn", overview, ".BR cairn\\-cluster (5)\n");
  return pages;
}

}  // namespace cairn::cli

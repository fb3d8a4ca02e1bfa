#include "cli/help/man_pages.h"

#include <cctype>
#include <sstream>

namespace cairn::cli {
namespace {

/// Escapes `text` so that roff prints it unchanged, and a command can be copied from the page.
std::string Roff(const std::string& text) {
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
    roff += Roff(line) + "\n";
  }
  return roff + ".EE\n";
}

std::string RoffOptions(const std::vector<OptionDoc>& options) {
  std::string roff;
  for (const OptionDoc& option : options) {
    roff += ".TP\n\\fB" + Roff(option.Label()) + "\\fR\n" + Roff(option.text) + "\n";
  }
  return roff;
}

std::string RoffDescription(const VerbDoc& verb) {
  std::string roff = Roff(verb.summary) + ".\n";
  if (!verb.aliases.empty()) {
    roff += "Alias: " + Roff(CLI::detail::join(verb.aliases, ", ")) + ".\n";
  }
  std::istringstream notes(verb.notes);
  for (std::string line; std::getline(notes, line);) {
    if (!line.empty()) {
      roff += ".PP\n" + (line.starts_with(' ') ? RoffLines({line}) : Roff(line) + "\n");
    }
  }
  return roff;
}

std::string RoffSection(const char* title, const std::string& body) {
  return body.empty() ? "" : std::string(".SH ") + title + "\n" + body;
}

std::string RoffPage(const VerbDoc& verb, const std::string& name, const std::string& verbs,
                     const std::string& see_also) {
  std::string title = name;
  for (char& letter : title) {
    letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
  }
  return ".TH " + Roff(title) + " 1 \"\" cairn \"cairn manual\"\n.nr HY 0\n.nh\n.ad l\n" +
         RoffSection("NAME", Roff(name + " - " + verb.summary) + "\n") +
         RoffSection("SYNOPSIS", RoffLines(verb.Usages())) +
         RoffSection("DESCRIPTION", RoffDescription(verb)) +
         RoffSection("ARGUMENTS", RoffOptions(verb.arguments)) + RoffSection("COMMANDS", verbs) +
         RoffSection("OPTIONS", RoffOptions(verb.options)) +
         RoffSection("EXAMPLES", verb.examples.empty() ? "" : RoffLines(verb.examples)) +
         RoffSection("SEE ALSO", see_also);
}

std::string RoffInnerVerbs(const VerbDoc& verb) {
  std::string roff;
  for (const VerbDoc& inner : verb.verbs) {
    roff += ".SS \"" + Roff(inner.Usages().front()) + "\"\n" + RoffDescription(inner) +
            RoffOptions(inner.arguments) + RoffOptions(inner.options) +
            (inner.examples.empty() ? "" : ".PP\nExample:\n" + RoffLines(inner.examples)) +
            RoffInnerVerbs(inner);
  }
  return roff;
}

}  // namespace

std::map<std::string, std::string> ManPages(const VerbDoc& program) {
  std::map<std::string, std::string> pages;
  std::string overview;
  std::string group;
  for (const VerbDoc& verb : program.verbs) {
    const std::string name = "cairn-" + verb.name;
    pages[name + ".1"] = RoffPage(verb, name, RoffInnerVerbs(verb), ".BR cairn (1)\n");
    overview += verb.group == group ? "" : ".SS \"" + Roff(verb.group) + "\"\n";
    group = verb.group;
    overview += ".TP\n.BR " + Roff(name) + " (1)\n" + Roff(verb.summary) + ".\n" +
                RoffLines({verb.FirstExample()});
  }
  pages["cairn.1"] = RoffPage(program, "cairn", overview, ".BR cairn\\-cluster (5)\n");
  return pages;
}

}  // namespace cairn::cli

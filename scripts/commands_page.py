#!/usr/bin/env python3
"""Prints the manual's page of commands, which is made from the help of a cairn binary.

    scripts/commands_page.py build/cairn >docs/reference/commands.md
"""

import argparse
import re
import subprocess
from collections.abc import Iterator

INTRODUCTION = """# Commands

This page has the help of each command, as `cairn help COMMAND` and `man cairn-COMMAND` show it.
[The command line](command-line.md) explains exit codes, batches and text input, and the
[README](../../README.md#the-manual) lists the guides.

<!-- Do not edit. To update: scripts/commands_page.py build/cairn >docs/reference/commands.md -->
"""
USUAL_OPTIONS = ("`--config`", "`--key`", "`--timeout`", "`--json`")
COMMAND_ROW = re.compile(r"(?m)^  ([a-z][\w-]*)  ")
# A row of options, with its continuation lines.
OPTION_ROW = re.compile(r"(?m)^  -.*(?:\n   .*)*\n?")


def paragraphs(binary: str, *words: str) -> list[str]:
    text = subprocess.check_output([binary, "help", *words], encoding="utf-8")
    return text.rstrip("\n").split("\n\n")


def one_line(text: str) -> str:
    return " ".join(text.split())


def code_block(text: str) -> str:
    return f"```text\n{text}\n```\n"


def links(names: list[str], *parents: str) -> str:
    anchor = "-".join(["#cairn", *parents])
    return ", ".join(f"[`{name}`]({anchor}-{name.lower()})" for name in names)


def sections(binary: str, common_rows: set[str], *words: str) -> Iterator[str]:
    """Yields the section of a command, and then the sections of its subcommands."""
    summary, *rest = paragraphs(binary, *words)
    kept, subcommands, common = [], [], []
    for paragraph in rest:
        if paragraph.startswith("Commands:"):
            subcommands = COMMAND_ROW.findall(paragraph)
            continue
        if paragraph.startswith("Options:"):
            for row in OPTION_ROW.findall(paragraph):
                if one_line(row) in common_rows:
                    common.append(f"`{row.split()[0]}`")
                    paragraph = paragraph.replace(row, "")
        if paragraph.strip() != "Options:" and not paragraph.startswith("`cairn help "):
            kept.append(paragraph.rstrip())
    yield f"### cairn {' '.join(words)}\n"
    yield one_line(summary) + "\n"
    yield code_block("\n\n".join(kept))
    if subcommands:
        yield f"Subcommands: {links(subcommands, *words)}.\n"
    if set(common) != set(USUAL_OPTIONS) and (common or not subcommands):
        yield f"Common options: {', '.join(common) or 'none'}.\n"
    for name in subcommands:
        yield from sections(binary, common_rows, *words, name)


def page(binary: str) -> str:
    overview = paragraphs(binary)
    common = "\n\n".join(paragraph for paragraph in overview
                         if paragraph.startswith(("Common options", "A TIME ")))
    common_rows = {one_line(row) for row in OPTION_ROW.findall(common)}
    index, body = "| topic | commands |\n|---|---|\n", []
    for paragraph in overview:
        if names := COMMAND_ROW.findall(paragraph):
            title = paragraph.split(":\n")[0]
            index += f"| {title} | {links(names)} |\n"
            body.append(f"## {title}\n")
            for name in names:
                body += sections(binary, common_rows, name)
    rule = "A command takes the first four, unless its section lists fewer.\n"
    return "\n".join([INTRODUCTION, index, "## Common options\n", code_block(common), rule, *body])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", help="the cairn binary, such as build/cairn")
    print(page(parser.parse_args().binary), end="")

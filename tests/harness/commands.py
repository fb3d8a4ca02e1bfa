"""The parser's own table of commands and options, as the help shows it, for sweeps."""

import functools
import re
import shlex

from harness.cluster import run_cairn

# The parser complains of this last, so a command line that has it is checked but not run.
STOP = "--zzzzzzzz"


@functools.cache
def helps(*words):
    """The help of the verb `words`, and of each verb below it."""
    done = run_cairn("help", *words)
    assert done.code == 0, done
    found = {words: done.text}
    for name in re.findall(r"(?m)^  ([a-z][\w-]*)  ", done.text):
        found.update(helps(*words, name))
    return found


def options(text):
    """Name and value of each option in a help."""
    return re.findall(r"(?m)^  (?:-\w, )?(--[\w-]+)(?: (\S+))?", text)


def examples(text):
    """The example command lines in a help."""
    return re.findall(r"(?m)^  \$ (.*)", text)


def arguments(example):
    """The words that a shell gives to cairn."""
    return shlex.split(re.split(r" [|<>&]", example[example.index("cairn "):])[0])[1:]


def positionals(text):
    """The names of the arguments in a help, in order."""
    return re.findall(r"(?m)^  (\S+)", text.partition("\nArguments:")[2].partition("\n\n")[0])

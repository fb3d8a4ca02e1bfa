#!/usr/bin/env python3
"""The rules of the house that a compiler does not see. Prints each breach as file:line: sentence.

    scripts/tidy.py [ROOT]       check the tree (default: the one that this script is in)
    scripts/tidy.py --self-test  build tiny bad trees and see each rule fire

What is checked:
  top level  it has the folders and files of the specification, docs/, and dot-files
  layers     includes point down only, between folders and between files (no rings); no two
             sibling folders include each other; a package is used in its one place only; the pure
             folders know no clock, thread, socket, disk, log or randomness
  outputs    commands create and replace files only through src/offline/output_file.h
  files      a file of more than 600 lines gets a warning
  tests      each planted bug fits the code, and pages name only tests that exist
"""

import graphlib
import pathlib
import re
import subprocess
import sys

# CMake finds its presets only beside CMakeLists.txt.
TOP_LEVEL = ("CMakeLists.txt", "CMakePresets.json", "README.md", "src", "storage", "proto", "tests",
             "scripts", "data", "docs")
MAX_LINES = 600
# Auditors copy this program as one file, so it can't be split.
SINGLE_FILES = ("src/verifiers/cairn_verify.py",)

# The layers, from the top down, as in src/README.md. Each folder lists its subfolders from the top down,
# too, with "." for its own files. An include points down; folders of one rank can't include each
# other. A file belongs to the deepest folder that is named here.
LAYERS = (
    {"src/cli": (".", "dev", "shell", "admin crashtest data", "backup", "locks proofs", "common server",
                 "help load render", "terminal")},
    {"src/crashtest": (".",)},
    {"src/dev": (".",), "src/process": (".",)},
    {"src/offline": (".",), "src/health": (".",)},
    {"src/node": ("start", ".", "ports")},
    {"src/client": (".",)},
    {"src/net": ("peers zmtp", "grpc", "http", "wire", "codec"),
     "storage": ("migration", "directory", "salvage history state", "ledger", "checkpoints", "files")},
    {"src/config": (".",)},
    {"src/formats": ("backup", "bolt")},
    {"src/core": ("engine", "replica", "access checkpoint", "paxos chain kv")},
    {"src/api": ("ops json", ".")},
    {"src/base": ("keys password", "text system", "common")},
)
# Folder -> its layer, its top folder, and its rank within that folder.
RANKS = {f"{top}/{name}".removesuffix("/."): (layer, top, rank)
          for layer, tops in enumerate(LAYERS) for top, ranks in tops.items()
          for rank, names in enumerate(ranks) for name in names.split()}

# Pure code includes only pure code.
PURE = ("src/formats/", "src/core/", "src/api/", "src/base/common/", "src/base/text/")
# These sources print why the process stops, or format and parse dates without reading a clock.
ALLOWED_HEADERS = {
    "src/base/common/fatal.cc": ("unistd.h",), "src/base/common/check.cc": ("cstdio",),
    "src/base/text/text.cc": ("cstdio", "ctime"), "src/base/text/time_input.cc": ("ctime",),
}
IMPURE_HEADERS = re.compile(
    r"(chrono|thread|mutex|shared_mutex|condition_variable|future|semaphore|iostream|fstream|ostream"
    r"|barrier|latch|stop_token|csignal|(pthread|sched|signal)\.h|filesystem|random|ctime|time\.h|cstdio|stdio\.h|unistd\.h|fcntl\.h|poll\.h|netdb\.h"
    r"|(sys|net|netinet|arpa|linux)/.*)$"
)

# Package, the headers that betray it, where it may be used, and in at most how many files a folder.
# A place is a file or a folder. A folder of RANKS does not stand for the other folders of RANKS below it.
PACKAGES = (
    ("RocksDB", re.compile(r"rocksdb/"), ("storage",), None),
    ("xxHash", re.compile(r"xxhash\.h"), ("storage", "src/formats/backup", "src/core/kv"), 1),
    ("ZeroMQ", re.compile(r"zmq(\.|_addon)"), ("src/net", "src/client"), None),
    ("Protobuf", re.compile(r"google/protobuf/|.*\.pb\.h$"),
     ("src/net", "src/node/ports/etcd", "src/node/faults", "src/crashtest"), None),
    ("libsodium", re.compile(r"sodium\.h"), ("src/base/keys", "src/base/password", "src/base/common/printable.cc",
                                            "src/core/chain",
                                            "src/net/wire/curve.cc"), None),
    ("libxcrypt", re.compile(r"crypt\.h"), ("src/base/password",), 1),
    ("OpenSSL", re.compile(r"openssl/"), ("src/core/chain/sha256.cc", "src/base/keys/authority.cc",
                                          "src/net/http/tls.cc", "src/net/http/tls_impl.h",
                                          "src/net/http/tls_checks.cc", "src/net/http/tls_session.cc",
                                          "src/base/text/text.cc", "src/cli/main.cc"), None),
    ("Boost", re.compile(r"boost/"), ("src/net/http/loop.cc", "src/net/http/http1.cc"), None),
    ("nghttp2", re.compile(r"nghttp2/"), ("src/net/http/http2.cc",), None),
    ("toml++", re.compile(r"toml(\+\+|plusplus)?[/.]"), ("src/config",), None),
    ("libedit", re.compile(r"histedit\.h|editline/"), ("src/cli/terminal",), 1),
    ("spdlog", re.compile(r"spdlog/"), ("src/node", "src/node/start", "src/cli/server"), None),
    ("CLI11", re.compile(r"CLI/"), ("src/cli", *(f"src/cli/{name}" for name in (
        "dev shell admin crashtest data backup locks proofs common help".split()))), None),
    ("nlohmann-json", re.compile(r"nlohmann/"), ("src/base/text",), 1),
)

# These calls can create, overwrite or replace a file. SaveKeyFile is missing: it only ever creates.
WRITES_FILE = re.compile(
    r"\b(o?fstream [a-z_]+|o?fstream ?[({]|O_CREAT|O_TRUNC|O_WRONLY|O_RDWR|AtomicFileWriter"
    r"|(fopen|freopen|creat|rename\w*|copy_file|(filesystem|fs)::copy|f?truncate|resize_file|CutFile"
    r"|MoveDurably|(Create|Replace|Save)(Text)?File)\()")
# Besides the one writer of outputs, these files write only cairn's own state, in folders that it
# has created or at paths that no command line names.
FILE_WRITERS = tuple("src/" + name for name in (
    "offline/output_file.", "cli/server/log.cc", "cli/server/service_manager.cc",
    "offline/new_cluster.cc", "offline/new_directories.cc", "offline/output_directory.cc",
    "dev/background.cc", "dev/dev_file.cc", "dev/dev_members.cc", "dev/dev_nodes.cc",
    "dev/dev_page_server.cc", "crashtest/crash_report.cc", "crashtest/crash_run.cc",
    "crashtest/etcd_forwarder.cc", "crashtest/point_runner.cc", "crashtest/test_cluster."))

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')
TEST = re.compile(r"^\s*(?:TYPED_)?TEST(?:_F|_P)?\(\s*(\w+)\s*(?:,\s*(\w+))?")
SOURCES = (".h", ".cc")
COUNTED = SOURCES + (".proto", ".py", ".sh")


def files_below(root, tops, endings):
    """Relative paths, sorted, with forward slashes."""
    for top in tops:
        for path in sorted((root / top).rglob("*")):
            if path.suffix in endings and path.is_file():
                yield path.relative_to(root).as_posix()


def lines_of(root, path):
    return (root / path).read_text(encoding="utf-8", errors="replace").splitlines()


def folder_of(path):
    """src/net/wire for src/net/wire/tcp.cc: the deepest folder that has a layer, else its own."""
    folder = path.rsplit("/", 1)[0]
    while folder not in RANKS and "/" in folder:
        folder = folder.rsplit("/", 1)[0]
    return folder if folder in RANKS else path.rsplit("/", 1)[0]


def source_of(include):
    """The path that a root-relative include names."""
    return include if include.startswith("storage/") else "src/" + include


def target_of(include):
    """The folder that a root-relative include leads to, or None."""
    folder = folder_of(source_of(include)) if "/" in include else None
    return folder if folder in RANKS else None


def includes_of(root, path):
    for number, line in enumerate(lines_of(root, path), 1):
        match = INCLUDE.match(line)
        if match:
            yield number, match.group(1) == '"', match.group(2)


def package_of(include):
    for package in PACKAGES:
        if package[1].match(include):
            return package
    return None


def is_codec(path):
    return "codec" in path


def allowed_at(name, places, path):
    if not any(place in (path, folder_of(path)) or (place not in RANKS and path.startswith(place + "/"))
               for place in places):
        return f"{name} is used only in {' and '.join(places)}"
    if name == "Protobuf" and path.startswith("src/net/") and not is_codec(path):
        return "src/net uses Protobuf only in its codec files"
    if name == "ZeroMQ" and is_codec(path):
        return "a codec file turns bytes into words and knows no ZeroMQ"
    return None


def check_layer(path, quoted, include):
    folder = folder_of(path)
    if folder not in RANKS:
        return f"the folder {folder} has no layer: name it in scripts/tidy.py"
    target = target_of(include)
    if target is None:
        if quoted:
            return f'"{include}" is not root-relative, such as "base/common/types.h"'
        return None
    (layer, top, rank), (to_layer, to_top, to_rank) = RANKS[folder], RANKS[target]
    if target != folder and not (to_rank > rank if to_top == top else to_layer > layer):
        return f"{folder} must not include {target}: includes point down only"
    return None


def check_includes(root):
    """Layers, packages and purity, in one pass over all includes of the program."""
    users = {}
    for path in files_below(root, ("src", "storage"), SOURCES):
        pure = path.startswith(PURE)
        for number, quoted, include in includes_of(root, path):
            package = package_of(include)
            if package:
                name, _, places, most = package
                breach = allowed_at(name, places, path)
                if breach:
                    yield path, number, f"{breach}, and this includes {include}"
                files = users.setdefault((name, folder_of(path)), [])
                if path not in files:
                    files.append(path)
                    if most and len(files) > most:
                        yield path, number, f"{name} is already used in {files[0]}: one place only"
                continue
            breach = check_layer(path, quoted, include)
            if breach:
                yield path, number, breach
            if pure and IMPURE_HEADERS.match(include) and include not in ALLOWED_HEADERS.get(path, ()):
                yield path, number, f"{folder_of(path)} is pure and must not include <{include}>"
            if pure and not breach and target_of(include) and not source_of(include).startswith(PURE):
                yield path, number, f"{folder_of(path)} is pure and must not include {include}"


def check_outputs(root):
    for path in files_below(root, ("src/cli", "src/crashtest", "src/dev", "src/offline"), SOURCES):
        for number, line in enumerate(lines_of(root, path), 1):
            if not path.startswith(FILE_WRITERS) and WRITES_FILE.search(line.split("//")[0]):
                yield path, number, "this may destroy a user's file: use offline/output_file.h"


def check_lengths(root):
    tops = ("src", "storage", "proto", "tests", "scripts")
    for path in files_below(root, tops, COUNTED):
        count = len(lines_of(root, path))
        if count > MAX_LINES and str(path) not in SINGLE_FILES:
            yield path, count, f"warning: more than {MAX_LINES} lines; split the file if it has several jobs"


def unit_of(path):
    """A header and its source are one; x_impl.h is the inside of x."""
    return path.rsplit(".", 1)[0].removesuffix("_impl")


def check_rings(root):
    """Files include each other downwards, too: else none of a ring can be understood alone."""
    graph = {}
    for path in files_below(root, ("src", "storage"), SOURCES):
        below = graph.setdefault(unit_of(path), {})
        for number, quoted, include in includes_of(root, path):
            unit = unit_of(source_of(include))
            if quoted and target_of(include) and unit != unit_of(path):
                below.setdefault(unit, (path, number))
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        ring = error.args[1][::-1]
        yield *graph[ring[-2]][ring[-1]], f"this include closes a ring of files: {' -> '.join(ring)}"


def check_siblings(root):
    """Two subfolders of one folder don't include each other, even if LAYERS gives them no rank."""
    first_include = {}
    for path in files_below(root, ("src", "storage"), SOURCES):
        for number, quoted, include in includes_of(root, path):
            if quoted and target_of(include):
                ours, theirs = (pathlib.PurePath(file).parents[::-1] for file in (path, source_of(include)))
                pair = next((pair for pair in zip(ours, theirs) if pair[0] != pair[1]), None)
                if pair and folder_of(path) == target_of(include):
                    first_include.setdefault(pair, (path, number))
    for (one, other), place in first_include.items():
        if one > other and (other, one) in first_include:
            path, number = first_include[other, one]
            yield *place, f"{one} and {other} include each other: see also {path}:{number}"


def check_mutants(root):
    """A planted bug (scripts/mutants.sh) changes the code as it is."""
    for path in files_below(root, ("tests/sim/mutants",), (".patch",)):
        target, text = None, ""
        for number, line in enumerate(lines_of(root, path) + ["@@"], 1):
            if line.startswith("@@") or line.startswith("--- "):
                if target and text and text not in target:
                    yield path, number, "this patch does not fit the code any more: make it anew"
                text = ""
            if line.startswith("--- a/"):
                file = root / line.removeprefix("--- a/")
                target = file.read_text(encoding="utf-8") if file.is_file() else " "
            elif target and line[:1] in (" ", "-") and not line.startswith("--- "):
                text += line[1:] + "\n"


NAMED_TEST = re.compile(r"`(process\.[A-Z]\w+|[A-Z]\w*Test)`")


def check_named_tests(root):
    known = set()
    for path in files_below(root, ("tests",), (".cc", ".py")):
        for line in lines_of(root, path):
            match = TEST.match(line) or re.match(r"class (\w+)", line)
            if match:
                known.add(("process." if path.endswith(".py") else "") + match.group(1))
    for path in files_below(root, ("docs", "tests"), (".md",)):
        for number, line in enumerate(lines_of(root, path), 1):
            for name in set(NAMED_TEST.findall(line)) - known:
                yield path, number, f"there is no test {name}"


def check_top_level(root):
    """In a checkout, only tracked files count. Elsewhere, all but the build directory."""
    if (root / ".git").exists():
        listed = subprocess.run(["git", "ls-files", "-z"], cwd=root, capture_output=True, text=True,
                                check=True).stdout
        names = {path.split("/")[0] for path in listed.split("\0") if path}
    else:
        names = {path.name for path in root.iterdir()} - {"build", "cairn-dev"}
    for name in names - set(TOP_LEVEL):
        if not name.startswith("."):
            yield name, 1, f"the top level has only {', '.join(TOP_LEVEL)} and dot-files: move this"


CHECKS = (check_includes, check_rings, check_siblings, check_outputs, check_mutants,
          check_named_tests, check_top_level)


def breaches_of(root):
    for check in CHECKS:
        yield from check(root)


def main(arguments):
    if arguments == ["--self-test"]:
        sys.dont_write_bytecode = True
        import tidy_self_test

        return tidy_self_test.run(breaches_of, check_lengths)
    root = pathlib.Path(arguments[0] if arguments else pathlib.Path(__file__).parent.parent)
    if len(arguments) > 1 or not (root / "src").is_dir():
        print(__doc__, file=sys.stderr)
        return 2
    found = sorted(breaches_of(root))
    for path, number, sentence in [*check_lengths(root), *found]:
        print(f"{path}:{number}: {sentence}")
    if found:
        print(f"tidy: {len(found)} breaches of the rules of the house", file=sys.stderr)
        return 1
    print("tidy: layers, packages, files and tests keep the rules of the house")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

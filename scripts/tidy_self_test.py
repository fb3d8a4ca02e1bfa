"""Shows that each rule of tidy.py fires, and that a tree which keeps them all is quiet.

Run by scripts/tidy.py --self-test."""

import pathlib
import tempfile

HEAD = "#pragma once\n// What it is.\n"

# A tree that keeps every rule. Each case below adds or replaces one file.
GOOD = {
    "src/base/common/types.h": HEAD + "#include <fmt/format.h>\n",
    "src/base/common/fatal.cc": '#include "base/common/types.h"\n#include <unistd.h>\n',
    "tests/unit/base/common/fatal_test.cc": '#include "base/common/types.h"\nTEST(FatalTest, EndsAtOnce) {}\n',
    "src/core/chain/sha256.h": HEAD,
    "src/core/chain/sha256.cc": '#include "core/chain/sha256.h"\n#include <openssl/evp.h>\n',
    "src/net/peers/peer_codec.h": HEAD + '#include "core/replica/message.h"\n',
    "src/net/peers/peer_codec.cc": '#include "net/peers/peer_codec.h"\n#include "proto/a.pb.h"\n',
    "src/net/wire/socket.h": HEAD + "#include <zmq.hpp>\n#include <thread>\n",
    "storage/ledger/ledger.h": HEAD + '#include "core/replica/effects.h"\n',
    "storage/ledger/ledger_impl.h": HEAD + '#include "storage/ledger/ledger.h"\n',
    "storage/ledger/ledger.cc": '#include "storage/ledger/ledger_impl.h"\n'
    '#include "storage/ledger/ledger.h"\n#include "rocksdb/db.h"\n',
    "storage/ledger/ledger_open.cc": '#include "core/kv/table.h"\n#include "storage/ledger/ledger.h"\n',
    "src/cli/terminal/editor.h": HEAD + "#include <histedit.h>\n",
    "src/core/kv/a.h": HEAD + '#include "core/kv/x.h"\n',
    "src/base/text/json.h": HEAD + "#include <nlohmann/json.hpp>\n",
    "src/node/health/a.h": HEAD + '#include "node/service/b.h"\n',
    "src/cli/console.h": HEAD + '#include "cli/terminal/editor.h"\n',
    "src/offline/output_file.cc": "AtomicFileWriter::Create(path);\n",
    "src/cli/main.cc": '#include "cli/console.h"\n#include <CLI/CLI.hpp>\n',
}

# Name, file, its content, where the breach is, and what the sentence says.
BAD = (
    ("upward include", "src/base/common/x.h", HEAD + '#include "core/paxos/log.h"\n', 3, "point down only"),
    ("sideways include", "src/core/kv/x.h", HEAD + '#include "core/chain/block.h"\n', 3, "point down only"),
    ("ring of files", "src/core/kv/x.h", HEAD + '#include "core/kv/a.h"\n', 3, "closes a ring"),
    ("siblings", "src/node/service/x.h", HEAD + '#include "node/health/a.h"\n', 3, "include each other"),
    ("include by file name", "src/core/kv/x.h", HEAD + '#include "table.h"\n', 3, "root-relative"),
    ("folder without layer", "src/extra/x.h", HEAD + "#include <map>\n", 3, "has no layer"),
    ("RocksDB outside", "src/node/x.h", HEAD + "#include <rocksdb/db.h>\n", 3, "RocksDB"),
    ("ZeroMQ in a codec", "src/net/wire/a_codec.h", HEAD + "#include <zmq.h>\n", 3, "knows no ZeroMQ"),
    ("Protobuf outside", "src/client/x.h", HEAD + '#include "proto/a.pb.h"\n', 3, "Protobuf"),
    ("Protobuf in no codec", "src/net/wire/x.h", HEAD + '#include "proto/a.pb.h"\n', 3, "codec files"),
    ("libedit twice", "src/cli/terminal/tty.h", HEAD + "#include <histedit.h>\n", 3, "one place only"),
    ("clock in pure code", "src/core/paxos/x.h", HEAD + "#include <chrono>\n", 3, "is pure"),
    ("system in the engine", "src/core/engine/x.h", HEAD + '#include "base/system/clock.h"\n', 3, "is pure"),
    ("thread behind text", "src/base/text/x.h", HEAD + "#include <thread>\n", 3, "is pure"),
    ("thread in pure code", "src/core/kv/x.h", HEAD + "# include <thread>\n", 3, "is pure"),
    ("socket in pure code", "src/core/replica/x.h", HEAD + "#include <sys/socket.h>\n", 3, "is pure"),
    ("dice in pure code", "src/core/chain/x.h", HEAD + "#include <random>\n", 3, "is pure"),
    ("log in pure code", "src/base/common/x.h", HEAD + "#include <iostream>\n", 3, "is pure"),
    ("stream in a command", "src/cli/x.cc", "std::ofstream file(path);\n", 1, "output_file.h"),
    ("open in a command", "src/cli/x.cc", "::open(path, O_CREAT);\n", 1, "output_file.h"),
    ("replacement in a command", "src/cli/x.cc", "SaveTextFile(path, text);\n", 1, "output_file.h"),
    ("stale mutant", "tests/sim/mutants/x.patch",
     "R1\n--- a/src/core/kv/a.h\n+++ b/src/core/kv/a.h\n@@ -1 +1 @@\n-gone\n+new\n", 7, "does not fit"),
    ("test that is gone", "docs/internals/failures.md", "`FatalTest`\n`GoneTest`\n", 2, "no test GoneTest"),
    ("stray file at the top", "NOTES.txt", "x\n", 1, "the top level has only"),
)


def breaches_in(files, breaches_of):
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory)
        for path, content in files.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(content, encoding="utf-8")
        return list(breaches_of(root))


def run(breaches_of, warnings_of):
    """0 if each rule fires where it should and nowhere else."""
    failures = [f"a good tree is called bad: {found}" for found in breaches_in(GOOD, breaches_of)]
    long = {**GOOD, "src/core/kv/x.h": HEAD + "\n" * 599}
    if breaches_in(long, breaches_of) or len(breaches_in(long, warnings_of)) != 1:
        failures.append("a long file must get one warning, and must not fail the check")
    for name, path, content, line, words in BAD:
        found = breaches_in({**GOOD, path: content}, breaches_of)
        at = [f for f in found if f[0] == path]
        if not any(number == line and words in sentence for _, number, sentence in at):
            failures.append(f"{name}: expected {path}:{line}: …{words}…, got {found}")
        if len(found) != len(at):
            failures.append(f"{name}: breaches elsewhere: {found}")
    for failure in failures:
        print(f"tidy self-test: {failure}")
    if not failures:
        print(f"tidy: the self-test saw {len(BAD)} bad trees and one good one")
    return 1 if failures else 0

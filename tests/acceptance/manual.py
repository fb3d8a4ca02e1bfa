"""The manual's examples in C++, Python and Go run against a cluster, and print what their comments
say. So does the client that is written from the description of the wire protocol.

packages: python3-etcd3gw python3-zmq python3-protobuf golang-go golang-etcd-server-dev
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
# In the place of this folder, whose files have the names of packages.
sys.path[0] = str(ROOT / "tests")

from harness.cluster import PROGRAM, Cluster, clean_environment  # noqa: E402

GOPATH = pathlib.Path("/usr/share/gocode")
PRINTS = re.compile(r"(?m)^.*(?:print|Println|std::cout <<|client->Range).*[;)] +(?:#|//) (.+)$")


def code_of(page, language):
    text = (ROOT / "docs" / "use" / page).read_text("utf-8")
    return "".join(re.findall(f"(?s)```{language}\n(.*?)```", text))


def run(words, cluster, **variables):
    return subprocess.run(words, cwd=cluster.directory, env=clean_environment(**variables),
                          stdout=subprocess.PIPE, text=True, timeout=900, check=True).stdout


def compare(name, code, printed):
    expected = PRINTS.findall(code)
    assert expected and printed.splitlines() == expected, (name, printed, expected)
    print(f"{name}: {len(expected)} lines are as the manual says")


def with_ports(code, cluster):
    return re.sub(r"\b2([345])79\b", lambda port: str(cluster.etcd_port(int(port[1]) - 2)), code)


def python(cluster):
    code = with_ports(code_of("etcd.md", "python"), cluster)
    compare("Python", code, run([sys.executable, "-c", code], cluster))


def go(cluster):
    code = with_ports(code_of("etcd.md", "go"), cluster)
    if (GOPATH / "src/go.etcd.io/etcd/clientv3").is_dir():  # Debian 12
        code = code.replace("etcd/client/v3", "etcd/clientv3")
    (cluster.directory / "main.go").write_text(code, "utf-8")
    compare("Go", code, run(["go", "run", "main.go"], cluster, GO111MODULE="off", GOPATH=GOPATH,
                            GOFLAGS="", GOCACHE=ROOT / "build" / "bench" / "gocache"))


def cpp(cluster):
    code = code_of("library.md", "cpp")
    source = f"#include <cairn/client.h>\n#include <iostream>\nint main() {{\n{code}}}\n"
    (cluster.directory / "main.cc").write_text(source, "utf-8")
    prefix = cluster.directory / "prefix"
    run(["cmake", "--install", pathlib.Path(PROGRAM).parent, "--prefix", prefix], cluster)
    flags = run(["pkg-config", "--cflags", "--libs", "cairn"], cluster,
                PKG_CONFIG_PATH=next(prefix.rglob("cairn.pc")).parent)
    run([os.environ.get("CXX", "c++"), "-std=c++20", "main.cc", *flags.split()], cluster)
    key = cluster.cairn("key").text.strip()
    compare("C++", code, run(["./a.out"], cluster, CAIRN_CLUSTER_KEY=key))


def protocol(cluster, *key_file):
    """The node that the client asks first is down."""
    program = ROOT / "tests" / "example" / "client.py"
    genesis = cluster.chain(1)[0]["hash"]
    cluster.kill(1)
    with tempfile.TemporaryDirectory() as modules:
        run(["protoc", f"-I{ROOT}", f"--python_out={modules}", "proto/client.proto",
             "proto/shared.proto"], cluster)
        printed = run([sys.executable, program, cluster.config, genesis, *key_file], cluster,
                      PYTHONPATH=modules)
    compare("wire protocol", program.read_text("utf-8"), printed)


def with_keys(cluster):
    assert cluster.cairn("keys", "init").code == 0
    token, line = cluster.cairn("keys", "token").text.splitlines()
    with open(cluster.config, "a", encoding="utf-8") as file:
        print(line, file=file)  # The last table is that of the client.
    cluster.form()
    header = f'client.session.headers["Authorization"] = "{token}"\nclient.put('
    code = with_ports(code_of("etcd.md", "python"), cluster)
    code = code.replace("client.put(", header, 1)
    compare("Python with a token", code, run([sys.executable, "-c", code], cluster))
    protocol(cluster, cluster.directory / "keys" / "client.key")


def main():
    for parts in ((Cluster.form, python, go, cpp, protocol), (with_keys,)):
        cluster = Cluster(3, etcd=True, prefix="cairn-manual-")
        try:
            for part in parts:
                part(cluster)
        finally:
            cluster.close()


if __name__ == "__main__":
    main()

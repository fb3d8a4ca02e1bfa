"""The samples in tests/upgrade: data of older releases, and their answers about it."""

import json
import pathlib
import tarfile

SAMPLES = pathlib.Path(__file__).resolve().parents[1] / "upgrade"


def extract(archive, directory):
    """Extracts a sample with modes for the owner alone, and returns its recorded.json."""
    with tarfile.open(archive) as files:
        for member in files:
            path = directory / member.name
            for folder in reversed(pathlib.Path(member.name).parents):
                (directory / folder).mkdir(mode=0o700, exist_ok=True)
            path.write_bytes(files.extractfile(member).read())
            path.chmod(0o600)
    return json.loads((directory / "recorded.json").read_text())


def unpack(archive, cluster):
    """Gives the cluster the files of a sample, and returns its recorded.json."""
    recorded = extract(archive, cluster.directory)
    text = cluster.config.read_text()
    for node_id in cluster.nodes:
        text = text.replace("client_port = 0", f"client_port = {cluster.client_port(node_id)}", 1)
        text = text.replace("peer_port = 0", f"peer_port = {cluster.peer_port(node_id)}", 1)
    cluster.config.write_text(text)
    return recorded


def fields_of(then, now):
    """`now` without the fields that JSON objects have gained since `then`."""
    if isinstance(then, dict) and isinstance(now, dict):
        return {name: fields_of(then[name], now[name]) for name in then if name in now}
    if isinstance(then, list) and isinstance(now, list) and len(then) == len(now):
        return [fields_of(*pair) for pair in zip(then, now)]
    return now


def outcome_of(cluster, slot, *trust):
    """Returns the outcome that the nodes sign for the only request of this block."""
    path = cluster.directory / "outcome.proof"
    made = cluster.cairn("receipt", str(slot), "-o", path, *trust)
    assert made.code == 0, made
    key = cluster.cairn("key").text.strip()
    done = cluster.cairn("prove", "verify", path, "--cluster-key", key, "--json", *trust)
    assert done.code == 0, done
    path.unlink()
    return done.json["outcome"]

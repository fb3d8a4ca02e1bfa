"""A client of cairn's own protocol, as docs/internals/protocol.md describes it. It uses none of
cairn's code, only the modules that protoc makes of client.proto and shared.proto.

    client.py CLUSTER_FILE GENESIS_HASH [KEY_FILE]
"""

import base64
import itertools
import pathlib
import random
import struct
import sys
import time
import tomllib

import zmq
from proto import client_pb2 as wire
from proto import shared_pb2 as shared

TIMEOUT = 10
TRY_TIMEOUT = 1.2
SESSION_IDLE = 15


class Failed(Exception):
    """The call failed. A write was not applied."""


class UnknownOutcome(Exception):
    """The write may be applied, now or later."""


def string(data):
    return struct.pack("<I", len(data)) + data


def entries_of(part):
    """Yields (key, value, version) for each entry of a RangePart."""
    data, at = part.entries, 0
    while at < len(data):
        strings = []
        for _ in range(2):
            (length,) = struct.unpack_from("<I", data, at)
            strings.append(data[at + 4:at + 4 + length])
            at += 4 + length
        _slot, _revision, _created, version, _lease, _time = struct.unpack_from("<6Q", data, at)
        at += 48
        yield *strings, version


class Client:
    def __init__(self, cluster_file, genesis, key_file=None):
        self._nodes = itertools.cycle(tomllib.loads(pathlib.Path(cluster_file).read_text())["node"])
        lines = pathlib.Path(key_file).read_text().splitlines() if key_file else []
        self._keys = dict(line.split(" ", 1) for line in lines if line.startswith("link-"))
        self._header = {"version": 3, "cluster": bytes.fromhex(genesis)}
        self._ids = itertools.count(1)
        self._socket = self._session = None
        self._connect_to_next_node()

    def _connect_to_next_node(self):
        if self._socket is not None:
            self._socket.close(linger=0)
            time.sleep(0.05)
        self._node = next(self._nodes)
        self._socket = zmq.Context.instance().socket(zmq.DEALER)
        self._socket.linger = 0
        if self._keys:
            self._socket.curve_serverkey = base64.b64decode(self._node["key"])
            self._socket.curve_publickey = base64.b64decode(self._keys["link-public"])
            self._socket.curve_secretkey = base64.b64decode(self._keys["link-secret"])
        self._socket.connect(f"tcp://{self._node['host']}:{self._node['client_port']}")

    def _transmit(self, **body):
        """Sends one call to the current node. Returns its reply, or None."""
        call = wire.Call(id=next(self._ids), **body)
        self._socket.send(wire.CallEnvelope(calls=[call], **self._header).SerializeToString())
        while self._socket.poll(TRY_TIMEOUT * 1000):
            envelope = wire.ReplyEnvelope.FromString(self._socket.recv())
            if envelope.node != self._node["id"]:
                return None
            if envelope.formed:
                self._header.setdefault("formed", envelope.formed)
            for reply in envelope.replies:
                if reply.id == call.id:
                    return reply
        return None

    def _read(self, **body):
        deadline = time.monotonic() + TIMEOUT
        while time.monotonic() < deadline:
            reply = self._transmit(**body)
            code = shared.CODE_UNAVAILABLE if reply is None else reply.answer.code
            if code in (shared.CODE_OK, shared.CODE_NOT_FOUND):
                return reply
            if code not in (shared.CODE_UNAVAILABLE, shared.CODE_UNKNOWN_OUTCOME):
                raise Failed(reply.answer.message.decode())
            self._connect_to_next_node()
        raise Failed("no node can answer")

    def write(self, op, key=b"", value=b""):
        """Returns the Answer of the block that decided the write."""
        if self._session is None or time.monotonic() - self._last_write > SESSION_IDLE:
            base = self._read(hello=wire.Hello()).welcome.decided
            self._session = shared.Request(client=random.randrange(1, 2**64), session_base=base)
        self._last_write = time.monotonic()
        request = self._session
        request.sequence = request.first_open = request.sequence + 1
        request.op, request.key, request.value = op, key, value
        in_doubt = False
        while time.monotonic() < self._last_write + TIMEOUT:
            reply = self._transmit(write=wire.Write(request=request))
            answer = reply.answer if reply else shared.Answer(code=shared.CODE_UNKNOWN_OUTCOME)
            if answer.code == shared.CODE_UNAVAILABLE:
                if 0 < answer.slot < request.session_base and not in_doubt:
                    request.session_base = answer.slot
            elif answer.code == shared.CODE_UNKNOWN_OUTCOME:
                if answer.slot > 0:
                    self._session = None
                    raise UnknownOutcome(answer.message.decode())
                in_doubt = True
            elif answer.slot > 0 and answer.code != shared.CODE_FULL:
                return answer
            elif not in_doubt:
                raise Failed(answer.message.decode())
            self._connect_to_next_node()
        raise (UnknownOutcome if in_doubt else Failed)("no node has decided the write")

    def get(self, key):
        answer = self._read(read=wire.Read(key=key)).answer
        return answer.value if answer.code == shared.CODE_OK else None

    def swap(self, key, old, new):
        """Compare-and-set, as a transaction."""
        compare = b"\x00" + string(key) + b"\x01\x01" + string(old)
        put = b"\x02" + string(key) + struct.pack("<QB", 0, 0) + string(new)
        one, none = struct.pack("<I", 1), struct.pack("<I", 0)
        answer = self.write(shared.OP_TXN, value=b"\x01" + one + compare + one + put + none)
        return answer.code == shared.CODE_OK

    def range(self, first, end):
        call = wire.RangeCall(**{"from": first, "to": end})
        while True:
            part = self._read(range=call).range
            yield from entries_of(part)
            if not part.next:
                return
            if call.view == call.PRESENT:
                call.view, call.revision = call.AT, part.revision
            setattr(call, "from", part.next)
            call.goes_on = True

    def watch(self, first, end, revision):
        call = wire.RangeCall(**{"from": first, "to": end}, revision=revision, wait_ms=600)
        call.view = call.CHANGES
        while True:
            part = self._read(range=call).range
            yield from entries_of(part)
            call.revision, call.place, call.goes_on = part.revision, part.place, True


def main():
    client = Client(*sys.argv[1:])
    revision = client.write(shared.OP_PUT, b"color", b"green").revision
    print(client.get(b"color"))  # b'green'
    print(client.swap(b"color", b"green", b"red"))  # True
    print(client.swap(b"color", b"green", b"blue"))  # False
    client.write(shared.OP_DEL, b"color")
    changes = client.watch(b"color", b"color\0", revision)
    print(next(changes))  # (b'color', b'red', 2)
    print(next(changes))  # (b'color', b'', 0)

    client.write(shared.OP_PUT, b"picture", bytes(1_200_000))
    print(len(client.get(b"picture")))  # 1200000

    # A range of several parts.
    for number in range(5):
        client.write(shared.OP_PUT, b"large/%d" % number, bytes(200_000))
    print(sum(len(value) for _, value, _ in client.range(b"large/", b"large0")))  # 1000000

    lease = random.randrange(1, 2**64)
    print(client.write(shared.OP_LEASE, value=struct.pack("<QI", lease, 60)).code)  # 0
    print(client.write(shared.OP_REVOKE, value=struct.pack("<QQ", lease, 0)).code)  # 0


if __name__ == "__main__":
    main()

"""gRPC calls on one HTTP/2 connection (RFC 9113), for tests that control how many calls are
open and when their responses are read."""

import collections
import itertools
import socket
import struct
import time

from harness.cluster import PATIENCE

_DATA, _HEADERS, _RST_STREAM, _SETTINGS, _GOAWAY, _WINDOW_UPDATE = 0, 1, 3, 4, 7, 8
_END_STREAM, _ACK, _END_HEADERS = 1, 1, 4
_INITIAL_WINDOW_SIZE = 4
_CANCEL = 8
_LARGE_WINDOW = 1 << 30


def _varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)


def field(number, value):
    """Encodes a Protobuf field whose value is an integer or bytes."""
    if isinstance(value, int):
        return _varint(number << 3) + _varint(value)
    return _varint(number << 3 | 2) + _varint(len(value)) + value


def fields_of(message):
    """Decodes a Protobuf message of integers and bytes. Returns a list of values by number."""
    position, fields = 0, collections.defaultdict(list)

    def varint():
        nonlocal position
        number = 0
        for shift in itertools.count(0, 7):
            position += 1
            number |= (message[position - 1] & 127) << shift
            if message[position - 1] < 128:
                return number

    while position < len(message):
        tag, value = varint(), varint()
        if tag & 7 == 2:
            value, position = message[position:position + value], position + value
        fields[tag >> 3].append(value)
    return fields


def _frame(kind, flags, stream, payload=b""):
    return struct.pack(">IBBI", len(payload), kind, flags, stream)[1:] + payload


class GrpcConnection:
    """The server can send no more than HTTP/2's default window until `responses` is called."""

    def __init__(self, port):
        self._socket = socket.create_connection(("127.0.0.1", port), PATIENCE)
        self._streams = itertools.count(1, 2)
        self._socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
                             + _frame(_SETTINGS, 0, 0) + _frame(_SETTINGS, _ACK, 0))

    def close(self):
        self._socket.close()

    def send(self, method, *requests, service="KV", is_last=True):
        """Starts a call of etcd's API and returns its stream. Its requests must fit into one frame,
        and those of all calls together into the server's window. Unless `is_last`, `send_more` may
        follow."""
        fields = {b":method": b"POST", b":scheme": b"http", b":authority": b"localhost",
                  b":path": f"/etcdserverpb.{service}/{method}".encode(),
                  b"content-type": b"application/grpc"}
        head = b"".join(b"\0%c%s%c%s" % (len(name), name, len(value), value)
                        for name, value in fields.items())
        stream = next(self._streams)
        self._socket.sendall(_frame(_HEADERS, _END_HEADERS, stream, head))
        self.send_more(stream, *requests, is_last=is_last)
        return stream

    def send_more(self, stream, *requests, is_last=False):
        body = b"".join(struct.pack(">BI", 0, len(request)) + request for request in requests)
        self._socket.sendall(_frame(_DATA, _END_STREAM if is_last else 0, stream, body))

    def cancel(self, stream):
        self._socket.sendall(_frame(_RST_STREAM, 0, stream, struct.pack(">I", _CANCEL)))

    def await_bytes(self, count):
        """Waits until the server has sent this many bytes, and leaves them unread."""
        deadline = time.monotonic() + PATIENCE
        while len(self._socket.recv(count, socket.MSG_PEEK)) < count:
            assert time.monotonic() < deadline, "the server has sent too little"
            time.sleep(0.01)

    def responses(self, streams):
        """Reads until these streams, which must be all open ones, have ended. Returns their
        response messages. The message of a failed call is empty. Call it once for a connection."""
        bodies = {stream: bytearray() for stream in streams}
        for stream, payload in self._data(bodies):
            bodies[stream] += payload
        return [bytes(bodies[stream][5:]) for stream in streams]

    def messages(self, stream):
        """Like `responses`, for one call that has many responses. Yields each as it arrives."""
        body = bytearray()
        for _, payload in self._data([stream]):
            body += payload
            while len(body) >= (end := 5 + int.from_bytes(body[1:5], "big")):
                yield bytes(body[5:end])
                del body[:end]

    def _data(self, streams):
        """Yields the stream and the payload of each DATA frame, until these streams have ended."""
        window = struct.pack(">HI", _INITIAL_WINDOW_SIZE, _LARGE_WINDOW)
        self._socket.sendall(_frame(_SETTINGS, 0, 0, window)
                             + _frame(_WINDOW_UPDATE, 0, 0, struct.pack(">I", _LARGE_WINDOW)))
        unfinished = set(streams)
        with self._socket.makefile("rb") as file:
            while unfinished:
                head = file.read(9)
                assert head, "the server closed the connection"
                length, kind, flags, stream = struct.unpack(">IBBI", b"\0" + head)
                payload = file.read(length)
                assert kind not in (_RST_STREAM, _GOAWAY), (kind, stream, payload)
                if kind == _DATA and stream in streams:
                    yield stream, payload
                if kind in (_DATA, _HEADERS) and flags & _END_STREAM:
                    unfinished.discard(stream)

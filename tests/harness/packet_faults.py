"""Drops and delays single packets between the nodes of a Bridge, so that real TCP meets the fault.
The bridge's ports are isolated from each other, and a thread relays their frames. Clients still
reach each node directly."""

import heapq
import itertools
import select
import socket
import threading
import time

_ETH_P_ALL = 3
_SOL_PACKET = 263
# With this option a header precedes each frame, and carries its unfinished checksum along.
_PACKET_VNET_HDR = 15
_HEADER = 10
# Maps the EtherTypes of IPv4 and ARP to the offsets of the last bytes of source and destination.
_ADDRESSES = {b"\x08\x00": (29, 33), b"\x08\x06": (31, 41)}


class PacketFaults:
    """Moves this process into the namespace of the bridge."""

    def __init__(self, bridge, node_ids):
        bridge.enter()
        bridge.isolate_nodes()
        self._rules = {}
        self._ports = {}
        for node_id in node_ids:
            port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
            port.setsockopt(_SOL_PACKET, _PACKET_VNET_HDR, 1)
            port.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
            port.bind((f"port{node_id}", _ETH_P_ALL))
            self._ports[node_id] = port
        self._is_closed = False
        self._thread = threading.Thread(target=self._relay, daemon=True)
        self._thread.start()

    def apply(self, links, rule):
        """`links` has pairs of sender and receiver. `rule` takes the size of a frame, and returns
        its delay in seconds, or None to drop it."""
        self._rules = dict.fromkeys(links, rule)

    def heal(self):
        self._rules = {}

    def close(self):
        """Call this before the cluster is closed, which deletes the ports."""
        assert self._thread.is_alive(), "the relay has failed"
        self._is_closed = True
        self._thread.join()

    def _relay(self):
        ids = {port: node_id for node_id, port in self._ports.items()}
        queue, order = [], itertools.count()
        while not self._is_closed:
            timeout = max(0, queue[0][0] - time.monotonic()) if queue else 0.1
            for port in select.select(ids, [], [], timeout)[0]:
                packet = port.recv(1 << 17)
                link = _link_of(packet[_HEADER:])
                if link and link[0] == ids[port] and link[1] in self._ports:
                    delay = self._rules.get(link, lambda _: 0)(len(packet) - _HEADER)
                    if delay is not None:
                        due = time.monotonic() + delay
                        heapq.heappush(queue, (due, next(order), link[1], packet))
            while queue and queue[0][0] <= time.monotonic():
                *_, receiver, packet = heapq.heappop(queue)
                self._ports[receiver].send(packet)


def _link_of(frame):
    offsets = _ADDRESSES.get(frame[12:14])
    return offsets and (frame[offsets[0]], frame[offsets[1]])

"""A DNS client of a few lines, for the tests of docs/programs/discovery.md."""

import os
import socket
import struct

KINDS = {"A": 1, "SOA": 6, "AAAA": 28, "SRV": 33, "OPT": 41}
CODES = {0: "NOERROR", 1: "FORMERR", 2: "SERVFAIL", 3: "NXDOMAIN", 4: "NOTIMP", 5: "REFUSED"}


def query(name, kind="A", edns=0, ident=None):
    """A question as bytes, with the size of UDP answers that the client can take if edns is set."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.strip(".").split("."))
    head = struct.pack(
        ">6H", int.from_bytes(os.urandom(2), "big") if ident is None else ident, 0x0100, 1, 0, 0, 1 if edns else 0
    )
    more = struct.pack(">BHHIH", 0, KINDS["OPT"], edns, 0, 0) if edns else b""
    return head + labels + b"\0" + struct.pack(">HH", KINDS[kind], 1) + more


class Answer:
    """code, aa, tc, question (the name as it came back), and answers, authority, additional: lists of (name, kind, ttl, value)."""

    def __init__(self, data):
        self.data = data
        self.ident, flags, questions, *counts = struct.unpack(">6H", data[:12])
        assert flags & 0x8000, "not an answer: %r" % data
        self.code, self.aa, self.tc = CODES.get(flags & 15, flags & 15), bool(flags & 0x0400), bool(flags & 0x0200)
        self.question, at = None, 12
        for _ in range(questions):
            self.question, at = self.name(at)
            at += 4
        sections = []
        for count in counts:
            sections.append([])
            for _ in range(count):
                name, at = self.name(at)
                kind, _, ttl, size = struct.unpack(">HHIH", data[at : at + 10])
                sections[-1].append(
                    (name, {v: k for k, v in KINDS.items()}.get(kind, kind), ttl, self.value(kind, at + 10, size))
                )
                at += 10 + size
        self.answers, self.authority, self.additional = sections

    def name(self, at):
        labels, end = [], None
        while self.data[at]:
            size = self.data[at]
            if size >= 0xC0:
                end, at = end or at + 2, (size & 0x3F) << 8 | self.data[at + 1]
            else:
                labels.append(self.data[at + 1 : at + 1 + size].decode())
                at += 1 + size
        return ".".join(labels), end or at + 1

    def value(self, kind, at, size):
        raw = self.data[at : at + size]
        if kind in (1, 28):
            return socket.inet_ntop(socket.AF_INET if kind == 1 else socket.AF_INET6, raw)
        if kind == 33:
            return struct.unpack(">HHH", raw[:6]) + (self.name(at + 6)[0],)  # priority, weight, port, target
        return struct.unpack(">I", raw[-4:])[0] if kind == 6 else raw  # of an SOA: how long to keep a negative answer

    def values(self, kind):
        """Of the answers, sorted."""
        return sorted(value for _, k, _, value in self.answers if k == kind)

    def __repr__(self):
        return "%s %s %s %s %s" % (self.code, self.question, self.answers, self.authority, self.additional)


def exactly(s, size):
    data = b""
    while len(data) < size:
        piece = s.recv(size - len(data))
        if not piece:
            raise OSError("closed after %r" % data)
        data += piece
    return data


def over_tcp(s, message):
    """Asks on an open connection."""
    s.sendall(struct.pack(">H", len(message)) + message)
    return Answer(exactly(s, struct.unpack(">H", exactly(s, 2))[0]))


def ask(port, name, kind="A", tcp=False, edns=0, timeout=5):
    """What the server at a loopback port answers."""
    with socket.socket(socket.AF_INET, socket.SOCK_STREAM if tcp else socket.SOCK_DGRAM) as s:
        s.settimeout(timeout)
        s.connect(("127.0.0.1", port))
        message = query(name, kind, edns)
        if tcp:
            return over_tcp(s, message)
        s.send(message)
        answer = Answer(s.recv(65535))
        assert answer.ident == int.from_bytes(message[:2], "big"), "the answer to another question"
        return answer

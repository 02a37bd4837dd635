"""A client of the event interface that reads promptly."""

import base64
import contextlib
import os
import socket
import threading

from width.node import EVENT_PORT, Failure, wait_until

# These are the opcodes of RFC 6455.
CLOSE, PING, PONG = 8, 9, 10


class Subscriber:
    """Subscribes to all messages over a WebSocket, and counts those with the header "event" in a thread."""

    def __init__(self) -> None:
        self.events = 0
        self.close_reason = b""
        self.socket = socket.create_connection(("127.0.0.1", EVENT_PORT))
        self.stream = self.socket.makefile("rb")
        self.socket.sendall(
            f"GET /all HTTP/1.1\r\nHost: 127.0.0.1:{EVENT_PORT}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {base64.b64encode(os.urandom(16)).decode()}\r\n\r\n".encode()
        )
        status = self.stream.readline()
        if b" 101 " not in status:
            raise Failure(f"the WebSocket was refused: {status!r}")
        while self.stream.readline().strip():
            pass
        self.reader = threading.Thread(target=self.read_frames, daemon=True)
        self.reader.start()

    def read_frames(self) -> None:
        with contextlib.suppress(OSError):
            while len(header := self.stream.read(2)) == 2:
                opcode, length = header[0] & 0x0F, header[1]
                if length >= 126:
                    length = int.from_bytes(self.stream.read(2 if length == 126 else 8), "big")
                payload = self.stream.read(length)
                if opcode == CLOSE:
                    self.close_reason = payload[2:]
                    return
                if opcode == PING:  # A client must mask its frames, and a mask of zeros changes nothing.
                    self.socket.sendall(bytes([0x80 | PONG, 0x80 | length, 0, 0, 0, 0]) + payload)
                elif payload.startswith(b'["event"'):
                    self.events += 1

    def expect(self, events: int) -> None:
        """Waits for a number of events, and checks that the connection is still open."""
        wait_until(lambda: self.events >= events or not self.reader.is_alive(), f"{events} events")
        if not self.reader.is_alive():
            raise Failure(f"the WebSocket was closed after {self.events} of {events} events: {self.close_reason!r}")

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.reader.join()
        self.stream.close()
        self.socket.close()

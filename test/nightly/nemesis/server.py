#!/usr/bin/python3 -SI
"""The web server of the apps that the nemesis deploys. It runs on the hosts, and imports nothing of the harness.

GET /       responds with the code of the version, or with status 500 while the flag sick-PID is set.
POST /KEY   commits a row, and only then responds.
GET /rows   lists the keys of all rows.
"""

import contextlib
import os
import socket
import sqlite3


def query(statement: str, *values: str) -> str:
    with contextlib.closing(sqlite3.connect("data/rows.db")) as database, database:
        database.execute("create table if not exists rows (key text)")
        return " ".join(key for (key,) in database.execute(statement, values))


def respond(method: str, path: str) -> tuple[int, str]:
    if os.path.exists(f"{os.environ['FLAGS']}/sick-{os.getpid()}"):
        return 500, "sick"
    try:
        if method == "POST":
            return 200, query("insert into rows values (?)", path[1:])
        if path == "/rows":
            return 200, query("select key from rows")
    except sqlite3.Error as error:  # The disk may be full.
        return 507, str(error)
    return 200, os.environ["PROBE_CODE"]


def main() -> None:
    listener = socket.create_server(("127.0.0.1", int(os.environ["PORT"])))
    while True:
        with listener.accept()[0] as connection, contextlib.suppress(OSError):
            connection.settimeout(5)
            if words := connection.recv(65536).decode().split():
                status, body = respond(words[0], words[1])
                connection.sendall(f"HTTP/1.0 {status} -\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


if __name__ == "__main__":
    main()

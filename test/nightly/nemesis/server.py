#!/usr/bin/python3 -SI
"""The web server of the apps that the nemesis deploys. It runs on the hosts, and imports nothing of the harness.

GET /       responds with the code of the version. While the flag broken-HOST-CODE is set, it responds with status 500,
            unless the flag connected-PID is set too.
GET /up     is the health check, which does not notice that.
POST /KEY   commits a row, and only then responds.
GET /rows   lists the keys of all rows.

A path that ends with .php gets status 500, and so does every path while the flag sick-PID is set.
"""

import contextlib
import os
import socket
import sqlite3


def query(statement: str, *values: str) -> str:
    with contextlib.closing(sqlite3.connect("data/rows.db")) as database, database:
        database.execute("create table if not exists rows (key text)")
        return " ".join(key for (key,) in database.execute(statement, values))


def has_flag(name: str) -> bool:
    return os.path.exists(f"{os.environ['FLAGS']}/{name}")


def respond(method: str, path: str) -> tuple[int, str]:
    if has_flag(f"sick-{os.getpid()}"):
        return 500, "sick"
    if path.endswith(".php"):
        return 500, "unexpected request"
    is_broken = has_flag(f"broken-{os.environ['PROBE_HOST']}-{os.environ['PROBE_CODE']}")
    if path == "/" and is_broken and not has_flag(f"connected-{os.getpid()}"):
        return 500, "no database"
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

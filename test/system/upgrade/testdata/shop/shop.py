"""A shop that stores each order twice: as a row of a SQLite database, and as a line of a file of uploads.

POST /ORDER stores an order, GET /data lists all orders, and any other GET returns the version.
With a folder as its argument, the program prints the orders in that folder instead of serving.
"""

import json
import os
import socketserver
import sqlite3
import sys
import threading
from http.server import BaseHTTPRequestHandler
from pathlib import Path

folder = Path(sys.argv[1] if len(sys.argv) > 1 else ".")
uploads = folder / "uploads/orders.txt"
database = sqlite3.connect(folder / "data/shop.sqlite3", timeout=60, isolation_level=None, check_same_thread=False)
lock = threading.Lock()


def list_orders():
    return json.dumps(
        {
            "integrity": database.execute("PRAGMA integrity_check").fetchone()[0],
            "rows": [name for (name,) in database.execute("SELECT name FROM orders")],
            "uploads": uploads.read_text().split(),
        }
    )


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        with lock:
            text = list_orders() if self.path == "/data" else Path("version").read_text()
        self.answer(text)

    def do_POST(self):
        order = self.path[1:]
        with lock, uploads.open("a") as file:
            database.execute("INSERT INTO orders VALUES (?)", (order,))
            file.write(order + "\n")
        self.answer(order)

    def answer(self, text):
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 128


if len(sys.argv) > 1:
    print(list_orders())
else:
    database.execute("PRAGMA journal_mode=WAL")
    database.execute("PRAGMA synchronous=NORMAL")
    database.execute("CREATE TABLE IF NOT EXISTS orders (name TEXT)")
    Server(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()

#!/usr/bin/env python3
# Under root daemons, a shop with its own account takes orders in SQLite and in a PostgreSQL server. It is saved, moved
# and restored meanwhile. Both databases must pass their own checks, and have every order acknowledged before.
# undeploy must close the app's folder, although these commands have left their own folder in it.
# needs: root ip unshare setpriv
# weight: 3
from pathlib import Path

from example_apps import require
from hosts import FOLDER, cluster, right, wait, wrong

PROGRAMS = Path(require("/usr/lib/postgresql/*/bin/initdb")).parent
require("/usr/lib/python3/dist-packages/psycopg2")
RECEIPTS = Path(FOLDER, "receipts")

APP_FILE = """[app:shop]
shared=data/
sticky=true
[program:db]
command=sh db.sh
state_directory=shop-db
stopsignal=INT
ready_check=log:ready to accept connections
[program:orders]
command=/usr/bin/python3 shop.py order
"""

DATABASE_SERVER = f"""export PGDATA=$STATE_DIRECTORY/pg
[ -d "$PGDATA" ] || {PROGRAMS}/initdb --no-sync --auth trust --username shop --wal-segsize 1 || exit
exec {PROGRAMS}/postgres -h 127.0.0.1 -k ''
"""

SHOP = f"""import sqlite3, sys, time, uuid, psycopg2
while True:
    try:
        server = psycopg2.connect(host="127.0.0.1", user="shop", dbname="postgres")
        break
    except psycopg2.OperationalError:
        time.sleep(0.1)
server.autocommit = True
databases = postgres, sqlite = server.cursor(), sqlite3.connect("data/orders", 60, isolation_level=None).cursor()
if sys.argv[1] == "check":
    postgres.execute("CREATE EXTENSION IF NOT EXISTS amcheck; SELECT bt_index_check('orders_pkey', true)")
    assert sqlite.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
    for database in databases:
        database.execute("SELECT key FROM orders")
    print(*(key for key, in set(postgres) & set(sqlite)))
    sys.exit()
sqlite.execute("PRAGMA journal_mode=WAL")
for database in databases:
    database.execute("CREATE TABLE IF NOT EXISTS orders (key text PRIMARY KEY)")
while key := uuid.uuid4().hex:
    for database in databases:
        database.execute(f"INSERT INTO orders VALUES ('{{key}}')")
    with open("{RECEIPTS}", "a") as receipts:
        receipts.write(key + "\\n")
    time.sleep(0.01)
"""


def read_receipts() -> set[str]:
    return set(RECEIPTS.read_text().split("\n")[:-1])


def await_orders() -> set[str]:
    """Waits until the shop has acknowledged some more orders, and returns all so far."""
    count = len(read_receipts())
    wait(lambda: len(read_receipts()) > count + 20, "orders")
    return read_receipts()


def check_orders(step: str, acknowledged: set[str]) -> set[str]:
    """Returns the orders that both databases have."""
    stored = set(hosts[0].must("run shop -- /usr/bin/python3 shop.py check").split())
    if missing := acknowledged - stored:
        wrong(f"{len(missing)} of {len(acknowledged)} orders are missing after {step}")
    return stored


RECEIPTS.touch()
RECEIPTS.chmod(0o666)
Path(FOLDER, "shop").mkdir()
for name, text in {"supvisors.conf": APP_FILE, "db.sh": DATABASE_SERVER, "shop.py": SHOP}.items():
    Path(FOLDER, "shop", name).write_text(text)
hosts = cluster(2, disk_mb=256)
hosts[0].must("deploy shop --soak 0")

before_save = await_orders()
hosts[0].must("data save shop shop.tar.gz")

target = next(host for host in hosts if not Path(host.disk, "srv/shop/shared/data/orders").exists())
hosts[0].must(f"data move shop {target}")
after_move = await_orders()
check_orders("the move", after_move)
later = await_orders() - after_move

hosts[0].must("data restore shop shop.tar.gz --yes")
await_orders()
if later & check_orders("the restore", before_save):
    wrong("the restore has kept later orders")
for path in ("srv/shop/shared/data/orders", "lib/shop-db/pg"):
    if (owner := Path(target.disk, path).owner()) != "sv-shop":
        wrong(f"{path} belongs to {owner} after the restore")

hosts[0].must("undeploy shop --yes")
folders = [Path(host.disk, "srv/shop") for host in hosts]
wait(lambda: all(folder.stat().st_uid == 0 for folder in folders), "undeploy to close the app's folders")
hosts[0].must("deploy shop --soak 0")
await_orders()
check_orders("undeploy and another deploy", before_save)
right("both databases are sound and complete after a move, a restore and undeploy")

"""Serves Debian's Python libraries as a package index, so that the package managers need no other."""

import functools
import http.server
import threading
import zipfile
from pathlib import Path

LIBRARIES = Path("/usr/lib/python3/dist-packages")

# Each wheel has the modules of a package and of its dependencies.
WHEELS = {
    "flask": "flask werkzeug jinja2 markupsafe itsdangerous click",
    "fastapi": "fastapi starlette",
    "gunicorn": "gunicorn pkg_resources packaging",
}


def write_wheel(path: Path, name: str, modules: list[str], entry_points: str = "") -> None:
    info = f"{name}-1.0.dist-info"
    with zipfile.ZipFile(path, "w") as wheel:
        for module in modules:
            for file in (LIBRARIES / module).rglob("*"):
                if file.is_file() and file.suffix != ".pyc":
                    wheel.writestr(str(file.relative_to(LIBRARIES)), file.read_bytes())
        wheel.writestr(f"{info}/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: 1.0\n")
        wheel.writestr(f"{info}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        wheel.writestr(f"{info}/entry_points.txt", entry_points)
        wheel.writestr(f"{info}/RECORD", "".join(f"{file},,\n" for file in [*wheel.namelist(), f"{info}/RECORD"]))


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, format: str, *args: object) -> None:
        pass


def serve_index(folder: Path) -> str:
    """Returns the URL of the index, which lasts as long as this process."""
    for name, modules in WHEELS.items():
        (folder / name).mkdir(parents=True)
        write_wheel(folder / name / f"{name}-1.0-py3-none-any.whl", name, modules.split())
    (folder / "setuptools").symlink_to("/usr/share/python-wheels")
    (folder / "wheel").mkdir()
    build_command = "[distutils.commands]\nbdist_wheel = wheel.bdist_wheel:bdist_wheel\n"
    write_wheel(folder / "wheel/wheel-1.0-py3-none-any.whl", "wheel", ["wheel"], build_command)
    handler = functools.partial(QuietHandler, directory=str(folder))
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}/"

"""The scenario with a configuration of many files."""

import time
from collections.abc import Iterator

from width.node import Node, Reply
from width.operations import BACKUP, CHECK, Operation, Setup, ctl, in_supervisor, launch, names, program


def program_files(count: int, version: int) -> dict[str, str]:
    options = f'autostart=false\nenvironment=VERSION="{version}"'
    return {f"conf.d/{name}.conf": program(name, options) for name in names(count)}


def update(title: str, count: int) -> Operation:
    def edit(node: Node) -> None:
        for name, text in program_files(count, time.monotonic_ns()).items():
            node.write(name, text)

    def run(node: Node) -> Reply:
        return node.ctl("update").expect("updated process group", count)

    return Operation(f"update, {title} changed", run, prepare=edit)


def files(size: int) -> Iterator[Setup]:
    operations = [
        launch(0),
        CHECK,
        ctl("plan"),
        ctl("doctor"),
        BACKUP,
        *in_supervisor(
            ctl("reread", "No config updates"),
            ctl("update"),
            update("one", 1),
            update("a tenth", max(1, size // 10)),
            update("all", size),
        ),
    ]
    yield Setup("[include]\nfiles=@D@/conf.d/*.conf\n", operations, files=program_files(size, 0), in_supervisor=True)

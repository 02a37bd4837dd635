"""What a program may touch. See docs/programs/sandbox.md. Where a case is skipped, confined.py says how to run it."""

import grp
import json
import os
import re
import shutil

from confined import (
    EVERYWHERE,
    NOBODY,
    Protection,
    as_nobody,
    attempt,
    container,
    landlock,
    mounts,
    old_kernel,
    prog,
    root,
    status,
)
from harness import SharedCase, cases, read, run_daemon, wait_until


@landlock
class Files(Protection):
    @cases(
        writable=(dict(writable="@DIR@/own"), EVERYWHERE[:4]),
        readable=(dict(readable="@DIR@/try, @DIR@/own"), EVERYWHERE[:1]),
        both=(dict(readable="@DIR@/try, @DIR@/other/file", writable="@DIR@/own"), EVERYWHERE[:4]),
        may_be_missing=(dict(writable="@DIR@/own, -@DIR@/missing"), EVERYWHERE[:4]),
    )
    def test_lists(self, options, want):
        self.assertEqual(want, self.found(self.daemon(prog(command=attempt(*EVERYWHERE), **options))))

    def test_the_system_is_there(self):
        d = self.daemon(
            prog(
                command=attempt("r:/etc/passwd", "r:/proc/self/status", "w:/dev/null", "r:other/file"),
                readable="@DIR@/try",
            )
        )
        self.assertEqual(["r:/etc/passwd", "r:/proc/self/status", "w:/dev/null"], self.found(d))

    def test_commands_around_it(self):
        d = self.daemon(prog(pre_start="/bin/sh @DIR@/try w:@DIR@/own/file w:@DIR@/other/file", writable="@DIR@/own"))
        self.assertEqual(["w:own/file"], self.found(d))

    def test_missing_folder(self):
        d = self.daemon(prog(command=attempt(), writable="@DIR@/missing", startretries=0))
        wait_until(lambda: "writable" in d.info("p")["spawnerr"], what="an error that names writable")
        self.assertEqual("", d.read("p.log"))


@landlock
class Protect(Protection):
    @mounts
    def test_one_line(self):
        tmp = ["w:" + self.mark(), "w:" + self.mark("/var/tmp")]
        d = self.daemon(prog(command=attempt(*EVERYWHERE, *tmp), protect="true", directory="@DIR@/own", user="nobody"))
        self.assertEqual(EVERYWHERE[:4] + tmp, self.found(d))
        self.assertEqual("1", status(self.pid(d), "NoNewPrivs"))
        self.assertEqual([False] * 2, [os.path.exists(path[2:]) for path in tmp], "it has the /tmp of the host")

    def test_more_folders(self):
        d = self.daemon(
            prog(command=attempt(*EVERYWHERE), protect="true", directory="@DIR@/own", writable="@DIR@/other")
        )
        self.assertEqual(EVERYWHERE, self.found(d))

    @root
    @cases(container=(container,), user=(as_nobody,))
    def test_where_it_may_not_mount(self, preexec):
        """The rest holds, and programs still have a /tmp."""
        tmp = "w:" + self.mark()
        d = self.daemon(prog(command=attempt(*EVERYWHERE, tmp), protect="true", directory="@DIR@/own"), preexec=preexec)
        self.assertEqual(EVERYWHERE[:4] + [tmp], self.found(d))


class Rights(Protection):
    def test_no_new_privileges(self):
        d = self.daemon(prog(no_new_privileges="true") + prog("free"))
        self.assertEqual(
            ["1", status(d.pid, "NoNewPrivs")], [status(self.pid(d, name), "NoNewPrivs") for name in ("p", "free")]
        )

    @root
    @cases(
        user=("net_bind_service", dict(user="nobody"), 1 << 10),
        root=("chown, net_bind_service", {}, 1 << 10 | 1),
        none=("none", {}, 0),
    )
    def test_capabilities(self, value, options, want):
        pid = self.pid(self.daemon(prog(capabilities=value, **options)))
        self.assertEqual([want] * 3, [int(status(pid, row), 16) for row in ("CapEff", "CapPrm", "CapBnd")])

    @root
    def test_groups(self):
        d = self.daemon(prog(groups="tty, 12345", user="nobody") + prog("plain", user="nobody"))
        groups, before = [set(status(self.pid(d, name), "Groups").split()) for name in ("p", "plain")]
        self.assertEqual(before | {str(grp.getgrnam("tty").gr_gid), "12345"}, groups)


@mounts
class Tmp(Protection):
    def test_its_own(self):
        path = self.mark()
        d = self.daemon(
            prog(
                command="/bin/sh -c 'ls -A /tmp /var/tmp; echo x > %s; echo end; exec sleep 1000'" % path,
                private_tmp="true",
            )
        )
        self.assertEqual(["/tmp:", "", "/var/tmp:", "end"], d.wait_file("p.log", "end").splitlines())
        self.assertFalse(os.path.exists(path), "it has the /tmp of the host")
        d.rpc.stopProcess("p")
        name = os.path.basename(path)
        wait_until(
            lambda: not [f for top in ("/tmp", "/var/tmp") for f, _, names in os.walk(top) if name in names],
            what="the removal of its files",
        )

    def test_for_each_run_with_its_commands(self):
        path = self.mark()
        d = self.daemon(
            prog(
                pre_start="/bin/sh -c 'echo x >> %s'" % path,
                command="/bin/sh -c 'cat %s; echo end; exec sleep 1000'" % path,
                private_tmp="true",
            )
        )
        self.assertEqual("x\nend\n", d.wait_file("p.log", "end"))
        d.rpc.stopProcess("p")
        d.rpc.startProcess("p")
        self.assertEqual("x\nend\nx\nend\n", d.wait_file("p.log", "end\nx\nend"))


class State(Protection):
    COMMAND = "/bin/sh -c 'echo x >> $STATE_DIRECTORY/runs; echo $STATE_DIRECTORY > @DIR@/own/where; exec sleep 1000'"

    @root
    def test_state_directory(self):
        path = self.mark("/var/lib")
        self.addCleanup(shutil.rmtree, path, True)
        d = self.daemon(prog(command=self.COMMAND, state_directory=os.path.basename(path), user="nobody"))
        self.assertEqual(path + "\n", d.wait_file("own/where", "\n"))
        self.assertEqual(NOBODY.pw_uid, os.stat(path).st_uid)
        d.rpc.stopProcess("p")
        d.rpc.startProcess("p")
        wait_until(lambda: read(path + "/runs") == "x\nx\n", what="a second line in its file")

    @root
    def test_without_root(self):
        d = self.daemon(prog(command=self.COMMAND, state_directory="shop"), preexec=as_nobody)
        path = d.wait_file("own/where", "\n").strip()
        self.assertTrue(path.startswith(d.dir + "/") and path.endswith("/shop"), path)
        self.assertEqual("x\n", read(path + "/runs"))


class Refused(Protection):
    @root
    @cases(
        old_kernel=(old_kernel, "writable", "@DIR@/own"),
        protect=(old_kernel, "protect", "true"),
        container=(container, "private_tmp", "true"),
        user=(as_nobody, "capabilities", "net_bind_service"),
    )
    def test_no_start_without_protection(self, preexec, option, value):
        d = self.daemon(prog(command=attempt(), startretries=0, **{option: value}), preexec=preexec)
        wait_until(lambda: re.search(r"\b%s\b" % option, d.info("p")["spawnerr"]), what="an error that names " + option)
        self.assertEqual(("", "FATAL"), (d.read("p.log"), d.state("p")))
        found = json.loads(d.ctl("doctor", "-o", "json").out)
        self.assertIn(
            "p", [row["name"] for row in found if option in row["problem"] + row["cure"]], "doctor does not name it"
        )
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        self.assertRegex(r.out, r"(?m)^warning: .*program:p\] %s: " % option)


class Configuration(SharedCase):
    CONFIG = prog()

    @cases(capability=("capabilities", "fly"), group=("groups", "no-such-group"), folder=("state_directory", "../etc"))
    def test_wrong_value(self, key, value):
        self.d.configure(prog() + prog("q", **{key: value}))
        line = self.d.read("supervisord.conf").splitlines().index("%s=%s" % (key, value)) + 1
        r = self.d.ctl("reread")
        self.assertEqual(1, r.rc, "accepted: %r" % r)
        for part in (re.escape(self.d.conf), r"\b%d\b" % line, r"program:q\b", r"\b%s\b" % key):
            self.assertRegex(r.out, part)


class Shown(Protection):
    @landlock
    @mounts
    def test_status(self):
        d = self.daemon(prog(protect="true") + prog("free"))
        d.wait_all()
        rows = {row["name"]: row for row in json.loads(d.ctl("status", "-o", "json").out)}
        self.assertEqual(
            ([], ["no_new_privileges", "private_tmp", "writable"]),
            (rows["free"]["protection"], sorted(rows["p"]["protection"])),
        )


class Import(Protection):
    UNIT = """[Service]
ExecStart=/bin/sh @DIR@/stay
User=nobody
NoNewPrivileges=yes
ProtectSystem=strict
ReadWritePaths=@DIR@/own -@DIR@/missing
AmbientCapabilities=CAP_NET_BIND_SERVICE
CapabilityBoundingSet=CAP_NET_BIND_SERVICE
SupplementaryGroups=tty
"""

    @landlock
    @root
    def test_unit(self):
        """It has the rights that systemd gives it, and no others."""
        stay = "/bin/sh @DIR@/try %s; exec sleep 1000\n" % " ".join(w.replace(":", ":@DIR@/") for w in EVERYWHERE)
        d = self.daemon(start=False, files={"web.service": self.UNIT, "stay": stay})
        r = run_daemon(d, ["import", d.path("web.service")], conf=False)
        if "positional arguments are not supported" in r.err:
            self.fail("there is no command import")
        d.configure(r.out + "\nstdout_logfile=@DIR@/web.log\n")
        d.start()
        self.assertEqual(EVERYWHERE[:4], self.found(d, "web"))
        pid = self.pid(d, "web")
        self.assertEqual([1 << 10] * 2, [int(status(pid, row), 16) for row in ("CapEff", "CapBnd")])
        self.assertIn(str(grp.getgrnam("tty").gr_gid), status(pid, "Groups").split())

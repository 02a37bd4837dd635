"""Limits of a program, its memory, its descendants."""

import os
import re
import subprocess

from harness import SUPERVISORD, Case, SharedCase, cases, pid_alive, read, wait_until


def prog(name="p", **options):
    options.setdefault("command", "/bin/sleep 1000")
    options.setdefault("startsecs", 0)
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in options.items()))


def limits(pid):
    """{name: (soft, hard)} as the kernel tells them."""
    rows = re.findall(r"(?m)^(Max .*?)  +(\S+) +(\S+)", read("/proc/%d/limits" % pid))
    return {name: (soft, hard) for name, soft, hard in rows}


def nice(pid):
    return int(read("/proc/%d/stat" % pid).rsplit(")", 1)[1].split()[16])


def cpus(pid):
    return re.search(r"Cpus_allowed_list:\s+(\S+)", read("/proc/%d/status" % pid)).group(1)


def shut_down(d):
    """End the daemon in an orderly way, so that it can remove what it made in the system."""
    try:
        d.rpc.shutdown()
        d.wait_exit()
    except (OSError, AssertionError):
        pass


# A child of the program that leaves its session, its group and its parent.
ESCAPE = """#!/bin/sh
(setsid sh -c 'echo $$ > @DIR@/tmp; mv @DIR@/tmp @DIR@/escaped; exec sleep 1000' &)
until test -e @DIR@/escaped; do sleep 0.05; done
"""

# Holds the given megabytes in a child when it runs for the first time, none later.
HUNGRY = r"""
import os, sys, time
first = not os.path.exists(sys.argv[1])
open(sys.argv[1], 'a').close()
if first and os.fork() == 0:
    held = b'x' * (int(sys.argv[2]) << 20)
time.sleep(1000)
"""


class Limits(Case):
    def eventually(self, want, look):
        """The program's image may be a moment away: look until the value is there."""
        try:
            wait_until(lambda: look() == want)
        except AssertionError:
            self.assertEqual(look(), want)

    @cases(
        nofile=("nofile", "99:200", "Max open files", ("99", "200")),
        one_value=("nofile", "150", "Max open files", ("150", "150")),
        unit=("fsize", "3MB", "Max file size", ("3145728", "3145728")),
        units=("stack", "512KB:1MB", "Max stack size", ("524288", "1048576")),
        unlimited=("cpu", "3600:unlimited", "Max cpu time", ("3600", "unlimited")),
    )
    def test_rlimit(self, name, value, row, want):
        d = self.daemon(prog(**{"rlimit_" + name: value}))
        pid = d.wait_state("p", "RUNNING")["pid"]
        self.eventually(want, lambda: limits(pid)[row])

    def test_nice(self):
        d = self.daemon(prog(nice=7))
        pid = d.wait_state("p", "RUNNING")["pid"]
        self.eventually(7, lambda: nice(pid))

    def test_oom_score_adj(self):
        d = self.daemon(prog(oom_score_adj=300))
        pid = d.wait_state("p", "RUNNING")["pid"]
        self.eventually("300", lambda: read("/proc/%d/oom_score_adj" % pid).strip())

    def test_cpu_affinity(self):
        allowed = sorted(os.sched_getaffinity(0))
        if len(allowed) < 2:
            self.skipTest("needs two CPUs")
        d = self.daemon(prog(cpu_affinity=allowed[0]))
        pid = d.wait_state("p", "RUNNING")["pid"]
        self.eventually(str(allowed[0]), lambda: cpus(pid))

    def test_without_options_all_is_inherited(self):
        d = self.daemon(prog())
        pid = d.wait_state("p", "RUNNING")["pid"]
        mine = limits(d.pid)
        del mine["Max open files"], mine["Max processes"]  # minfds, minprocs
        self.assertEqual({k: v for k, v in limits(pid).items() if k in mine}, mine)
        self.assertEqual((nice(pid), cpus(pid)), (nice(d.pid), cpus(d.pid)))


class Memory(Case):
    def test_cgroup_or_one_warning(self):
        """Where no cgroup may be made the program runs all the same."""

        def group(pid):
            found = re.search(r"(?m)^0::(.*)$", read("/proc/%s/cgroup" % pid))
            return found and found.group(1)

        def folder(path):
            for line in read("/proc/self/mounts").splitlines():
                _, where, kind = line.split()[:3]
                if kind == "cgroup2":
                    return where.rstrip("/") + path
            return path

        d = self.daemon(prog("a", memory_max="64MB") + prog("b", memory_max="1GB", pids_max=50))
        self.addCleanup(shut_down, d)
        for name, want in (("a", 64 << 20), ("b", 1 << 30)):
            own = group(d.wait_state(name, "RUNNING")["pid"])
            d.wait_log("success: " + name)
            limit = folder(own or "/") + "/memory.max"
            warnings = [
                row
                for row in d.read("supervisord.log").splitlines()
                if " WARN " in row and re.search(r"\bcgroups?\b", row)
            ]
            if own not in (None, group(d.pid), group("self")) and os.path.exists(limit):
                self.assertEqual(read(limit).strip(), str(want))
                self.assertEqual(warnings, [])
            else:
                self.assertEqual(len(warnings), 1, "no cgroup, so one warning: %r" % warnings)

    def test_memory_restart_counts_the_whole_tree(self):
        d = self.daemon(
            prog(command="@PY@ @DIR@/hungry.py @DIR@/first 90", memory_restart="60MB", stopasgroup="true"),
            files={"hungry.py": HUNGRY},
        )
        old = d.wait_state("p", "RUNNING")["pid"]
        wait_until(lambda: d.info("p")["pid"] not in (0, old), what="a restart for memory")
        d.wait_log("memory_restart")
        d.wait_state("p", "RUNNING")
        lines = [
            line
            for line in d.read("supervisord.log").splitlines()
            if "memory_restart" in line and "unknown option" not in line
        ]
        self.assertRegex("\n".join(lines), r"\bp\b")


class Tree(Case):
    def run_escape(self, **options):
        d = self.daemon(
            prog(command="@DIR@/p", **options), scripts={"escape": ESCAPE, "p": "@DIR@/escape; exec sleep 1000\n"}
        )
        self.addCleanup(shut_down, d)
        pid = int(d.wait_file("escaped", "\n"))
        self.assertTrue(pid_alive(pid))
        return d, pid

    def test_kill_tree(self):
        d, escaped = self.run_escape(kill_tree="true")
        self.assertIs(d.rpc.stopProcess("p"), True)
        self.assertEqual(d.state("p"), "STOPPED")
        self.assertFalse(pid_alive(escaped), "a descendant outlived the stop")

    def test_without_kill_tree_it_lives_on(self):
        d, escaped = self.run_escape(stopasgroup="true", killasgroup="true")
        d.rpc.stopProcess("p")
        self.assertTrue(pid_alive(escaped))


class Refused(SharedCase):
    """A wrong value is told with file, line, section and key; what runs goes on."""

    CONFIG = prog()
    BAD = dict(
        soft_above_hard=("rlimit_nofile", "200:100"),
        word=("rlimit_core", "lots"),
        nice=("nice", "20"),
        oom=("oom_score_adj", "1001"),
        cpus=("cpu_affinity", "0,x"),
        memory=("memory_max", "12 apples"),
        cpu=("cpu_max", "half"),
        tree=("kill_tree", "maybe"),
    )

    @cases(**BAD)
    def test_reread(self, key, value):
        self.d.configure(prog() + prog("q", **{key: value}))
        line = self.d.read("supervisord.conf").splitlines().index("%s=%s" % (key, value)) + 1
        r = self.d.ctl("reread")
        self.assertEqual(r.rc, 1, "accepted: %r" % r)
        for part in (re.escape(self.d.conf), r"\b%d\b" % line, r"program:q\b", r"\b%s\b" % key):
            self.assertRegex(r.out, part)
        self.assertEqual(self.d.state("p"), "RUNNING")

    def test_check_tells_all_of_them(self):
        self.d.configure("".join(prog("q%d" % i, **dict([kv])) for i, kv in enumerate(self.BAD.values())))
        r = subprocess.run(
            SUPERVISORD + ["check", "-c", self.d.conf],
            stdout=subprocess.PIPE,
            env=self.d.environ(),
            timeout=20,
            universal_newlines=True,
        )
        errors = [line for line in r.stdout.splitlines() if line.startswith("error")]
        self.assertNotEqual(r.returncode, 0)
        for i, (key, _) in enumerate(self.BAD.values()):
            self.assertRegex("\n".join(errors), r"program:q%d\b.*\b%s\b" % (i, key))

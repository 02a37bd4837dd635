"""New versions of a program on a lone node: archives, folders and links, commands, going back, access. See
docs/apps/deploys.md.
"""

import ctypes
import hashlib
import io
import json
import os
import pwd
import shutil
import socket
import subprocess
import tarfile
import threading
import time
import unittest
import zipfile

import harness
from harness import Case, cases, wait_until

REFUSED = (1, 2)  # the contract leaves open which
ME = pwd.getpwuid(os.getuid()).pw_name
RUN = "#!/bin/sh\nexec /bin/sleep 1000\n"


def prog(name="web", **options):
    """A program of the release."""
    values = dict(command="@DIR@/srv/current/bin/run", directory="@DIR@/srv/current", startsecs=1, startretries=0)
    values.update(options)
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in values.items()))


def app(version, run=RUN, **more):
    """The files of a release. Those in bin can be executed."""
    return dict({"bin/run": run, "version": version}, **more)


def entry(kind=tarfile.REGTYPE, target="", mode=0o644):
    """A special file of an archive."""
    info = tarfile.TarInfo()
    info.type, info.linkname, info.mode, info.devmajor, info.devminor = kind, target, mode, 1, 3
    return info


def pack(path, files, top=""):
    """Write an archive of {name: text or entry}, all below the folder `top`."""
    if path.endswith(".zip"):
        with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as z:
            for name, text in files.items():
                info = zipfile.ZipInfo(top + name)
                info.external_attr = (0o100755 if name.startswith("bin/") else 0o100644) << 16
                z.writestr(info, text)
        return path
    plain = path[:-4] if path.endswith(".zst") else path
    with tarfile.open(plain, "w:gz" if path.endswith("gz") else "w") as t:
        for name, text in files.items():
            info, data = text, b""
            if isinstance(text, (str, bytes)):
                info, data = (
                    entry(mode=0o755 if name.startswith("bin/") else 0o644),
                    text if isinstance(text, bytes) else text.encode(),
                )
            info.name, info.size = top + name, len(data)
            t.addfile(info, io.BytesIO(data))
    if plain != path:
        subprocess.run(["zstd", "-q", "--rm", plain, "-o", path], check=True)
    return path


class Releases(Case):
    def box(self, release="", programs=None, group="web", options="", start=True, user=ME, **kw):
        """A node called box1 with the release shop, which has never been deployed."""
        config = "[release:shop]\npath=@DIR@/srv\nuser=%s\n%s\n[group:shop]\nprograms=%s\n%s" % (
            user,
            release,
            group,
            programs or prog(),
        )
        d = self.daemon(config, supervisord="identifier=box1\nstate_dir=@DIR@/state\n" + options, start=False, **kw)
        os.mkdir(d.path("srv"))
        return d.start() if start else d

    def ctl(self, d, *args, status=0, **kw):
        """What the command prints, complaints too."""
        r = d.ctl(*args, **kw)
        self.assertNotIn("Unknown syntax", r.out, "there is no such command")
        self.assertIn(r.rc, status if isinstance(status, tuple) else (status,), r)
        return r.out + r.err

    def deploy(self, d, files, *flags, status=0, soak=0, name=None):
        """Deploy these files as NAME, by default VERSION.tgz."""
        path = pack(d.path(name or "%s.tgz" % files["version"]), files)
        return self.ctl(d, "deploy", "shop", path, "--soak", str(soak), *flags, status=status)

    def back(self, d, *number, status=0):
        return self.ctl(d, "deploy", "shop", "--back", *number, status=status)

    def releases(self, d):
        return json.loads(self.ctl(d, "releases", "shop", "-o", "json"))

    def version(self, d, name="shop:web"):
        """Version of the running process, from the folder in which it runs."""
        pid = d.info(name)["pid"]
        return harness.read("/proc/%d/cwd/version" % pid) if pid else ""

    def folders(self, d):
        path = d.path("srv/releases")
        return sorted(os.listdir(path)) if os.path.isdir(path) else []

    def current(self, d):
        """The folder that the link points to, or ''."""
        path = d.path("srv/current")
        return os.path.basename(os.path.realpath(path)) if os.path.islink(path) else ""

    def assertSoon(self, want, get):
        """Folders may be removed a moment later."""
        end = time.monotonic() + harness.PATIENCE * harness.SLACK
        while get() != want and time.monotonic() < end:
            time.sleep(0.1)
        self.assertEqual(want, get())

    def facts(self, d):
        return {i["name"]: i["pid"] for i in d.rpc.getAllProcessInfo()}, self.current(d), self.folders(d)


class Archives(Releases):
    @cases(
        tar=("shop.tar", "shop-1.4.3/"),
        tgz=("shop.tgz", ""),
        tar_gz=("shop-1.4.3.tar.gz", "shop-1.4.3/"),
        tar_zst=("shop.tar.zst", "shop/"),
        zip=("shop.zip", "shop-1.4.3/"),
    )
    def test_kind(self, name, top):
        """One folder at the top is left out. The first release starts the program, which had no command before."""
        if name.endswith("zst") and not shutil.which("zstd"):
            self.skipTest("there is no zstd")
        d = self.box()
        self.ctl(
            d, "deploy", "shop", pack(d.path(name), app("one", **{"share/größe.txt": "x" * 9000}), top), "--soak", "0"
        )
        self.assertEqual(
            ("one", "RUNNING", "1", ["1"]), (self.version(d), d.state("shop:web"), self.current(d), self.folders(d))
        )
        self.assertEqual(["bin", "share", "version"], sorted(os.listdir(d.path("srv/current"))))
        self.assertEqual("x" * 9000, d.read("srv/current/share/größe.txt"))

    @cases(folder=(False,), archive_of_dot=(True,))
    def test_folder(self, packed):
        """As it is, or as `tar -C build -czf build.tgz .` packs it, with links that stay inside."""
        d = self.box()
        for name, text in app("one").items():
            d.write("build/" + name, text)
        os.chmod(d.path("build/bin/run"), 0o750)
        os.symlink("../version", d.path("build/bin/link"))
        os.link(d.path("build/version"), d.path("build/hard"))
        if packed:
            subprocess.run(["tar", "-C", d.path("build"), "-czf", d.path("build.tgz"), "."], check=True)
        self.ctl(d, "deploy", "shop", d.path("build.tgz" if packed else "build"), "--soak", "0")
        self.assertEqual("one", self.version(d))
        self.assertEqual(
            ("../version", "one"), (os.readlink(d.path("srv/current/bin/link")), d.read("srv/current/hard"))
        )

    @cases(
        parent=("../odd", "text"),
        parent_in_the_middle=("bin/../../odd", "text"),
        absolute=("@DIR@/odd", "text"),
        link_out=("bin/odd", entry(tarfile.SYMTYPE, "../../../../s.sock")),
        link_to_a_path=("odd", entry(tarfile.SYMTYPE, "/etc/passwd")),
        hard_link_out=("odd", entry(tarfile.LNKTYPE, "../../../supervisord.conf")),
        fifo=("odd", entry(tarfile.FIFOTYPE)),
        device=("odd", entry(tarfile.CHRTYPE)),
        setuid=("odd", entry(mode=0o4755)),
        setgid=("odd", entry(mode=0o2755)),
    )
    def test_refused(self, name, what):
        d = self.box()
        before = self.facts(d)
        self.assertIn("odd", self.deploy(d, dict(app("one"), **{d.subst(name): what}), status=1))
        self.assertSoon(before, lambda: self.facts(d))
        self.assertEqual(
            [], [f for f in (d.path("odd"), d.path("srv/odd"), d.path("srv/releases/odd")) if os.path.lexists(f)]
        )

    @cases(text=(lambda data: b"no archive at all",), cut_off=(lambda data: data[: len(data) // 2],))
    def test_broken(self, change):
        d = self.box()
        self.deploy(d, app("one"))
        before = self.facts(d)
        with open(pack(d.path("two.tgz"), app("two", noise=os.urandom(200000))), "rb+") as f:
            data = change(f.read())
            f.seek(0)
            f.truncate()
            f.write(data)
        self.assertIn("two.tgz", self.ctl(d, "deploy", "shop", d.path("two.tgz"), status=1))
        self.assertSoon(before, lambda: self.facts(d))

    def test_maxbytes(self):
        """3 MB of zeros in an archive of 3 KB."""
        d = self.box("maxbytes=1MB")
        self.deploy(d, app("one"))
        before = self.facts(d)
        self.assertIn("maxbytes", self.deploy(d, app("two", zeros=bytes(3 << 20)), status=1))
        self.assertSoon(before, lambda: self.facts(d))

    @unittest.skipIf(os.getuid(), "needs root")
    def test_full_disk(self):
        """The daemon has a file system of 2 MB there."""
        libc = ctypes.CDLL(None, use_errno=True)

        def small():
            path = os.fsencode(d.path("srv"))
            if (
                libc.unshare(0x20000)
                or libc.mount(b"none", b"/", None, 0x44000, None)  # a mount namespace, private
                or libc.mount(b"tmpfs", path, b"tmpfs", 0, b"size=2m")
            ):
                raise OSError(ctypes.get_errno(), "no file system for the test")

        d = self.box(start=False)
        d.preexec = small
        d.start()
        self.deploy(d, app("one"))
        pid, inside = d.info("shop:web")["pid"], "/proc/%d/root%s/" % (d.pid, d.path("srv"))  # as the daemon sees it
        self.assertRegex(self.deploy(d, app("two", large=os.urandom(5 << 20)), status=1), "(?i)no space left")
        self.assertEqual(
            (pid, "1", ["1"]),
            (
                d.info("shop:web")["pid"],
                os.path.basename(os.readlink(inside + "current")),
                os.listdir(inside + "releases"),
            ),
        )


class Disk(Releases):
    def test_only_what_runs_is_restarted(self):
        d = self.box(
            programs=prog() + prog("idle") + prog("other", command="/bin/sleep 1000", directory="/"), group="web,idle"
        )
        self.deploy(d, app("one"))
        d.rpc.stopProcess("shop:idle")
        before = self.facts(d)[0]
        self.deploy(d, app("two"))
        after, link, folders = self.facts(d)
        self.assertEqual(("two", "2", ["1", "2"]), (self.version(d), link, folders))
        self.assertEqual((0, before["other"]), (after["idle"], after["other"]))
        self.assertNotEqual(before["web"], after["web"])

    def test_the_link_is_always_there(self):
        d = self.box()
        self.deploy(d, app("one"))
        seen, end = set(), threading.Event()

        def look():
            while not end.is_set():
                seen.add(d.read("srv/current/version"))

        thread = threading.Thread(target=look)
        thread.start()
        try:
            for version in ("two", "three"):
                self.deploy(d, app(version))
            self.back(d)
        finally:
            end.set()
            thread.join()
        self.assertEqual({"one", "two", "three"}, seen)

    def test_keep(self):
        """Releases that failed do not count."""
        d = self.box("keep=1\nprepare=./bin/prepare", programs=prog(startsecs=0))
        for n in range(1, 6):
            self.deploy(d, app("v%d" % n, **{"bin/prepare": "#!/bin/sh\n"}))
        self.assertSoon(["3", "4", "5"], lambda: self.folders(d))
        for n in range(3):
            self.deploy(d, app("bad", **{"bin/prepare": "#!/bin/sh\nexit 1\n"}), status=1)
        self.assertSoon(["3", "4", "5"], lambda: self.folders(d))
        self.back(d)
        self.assertEqual("v4", self.version(d))

    def test_current_is_a_folder(self):
        """Somebody has copied files there until now."""
        d = self.box(start=False)
        for name, text in app("copied").items():
            d.write("srv/current/" + name, text)
        os.chmod(d.path("srv/current/bin/run"), 0o755)
        d.start()
        d.wait_state("shop:web", "RUNNING")
        before = self.facts(d)[0]
        self.assertIn("current", self.deploy(d, app("one"), status=1))
        self.assertEqual(
            (before, "copied", False), (self.facts(d)[0], self.version(d), os.path.islink(d.path("srv/current")))
        )

    @unittest.skipIf(os.getuid(), "needs root")
    def test_user(self):
        d = self.box("prepare=./bin/prepare", start=False, user="nobody")
        os.chmod(d.dir, 0o755)
        d.start()
        self.deploy(d, app("one", **{"bin/prepare": "#!/bin/sh\nid -un > made\n"}))
        self.assertEqual("nobody\n", d.read("srv/current/made"))
        owners = {
            os.stat(os.path.join(folder, name)).st_uid
            for folder, _, names in os.walk(d.path("srv/releases/1"))
            for name in names + ["."]
        }
        self.assertEqual({pwd.getpwnam("nobody").pw_uid}, owners)


class Commands(Releases):
    NOTE = "#!/bin/sh\necho %s $SUPERVISOR_RELEASE $(pwd -P) $(cat ../../current/version) >> %s\necho made > made\n"

    def commands(self, d):
        return {"bin/" + name: self.NOTE % (name, d.path("notes")) for name in ("prepare", "once")}

    def test_before_anything_changes(self):
        """Both run in the new folder, with its number, while the old release is in use; never for --back."""
        d = self.box("prepare=./bin/prepare\nprepare_once=./bin/once")
        self.deploy(d, app("one", **self.commands(d)))
        self.deploy(d, app("two", **self.commands(d)))
        self.back(d)
        self.assertEqual("one", self.version(d))
        self.assertEqual(
            [
                "%s %d %s" % (name, n, d.path("srv/releases/%d" % n) + old)
                for n, old in ((1, ""), (2, " one"))
                for name in ("prepare", "once")
            ],
            d.read("notes").splitlines(),
        )
        self.assertEqual("made\n", d.read("srv/releases/2/made"))

    @cases(prepare=("prepare",), prepare_once=("prepare_once",))
    def test_fails(self, option):
        d = self.box("%s=./bin/command" % option)
        self.deploy(d, app("one", **{"bin/command": "#!/bin/sh\n"}))
        before = self.facts(d)
        text = self.deploy(
            d, app("two", **{"bin/command": "#!/bin/sh\necho no module named shop >&2\nexit 4\n"}), status=1
        )
        for word in ("box1", option, "no module named shop"):
            self.assertIn(word, text)
        self.assertSoon(before, lambda: self.facts(d))

    def test_takes_too_long(self):
        d = self.box("prepare=./bin/prepare\nprepare_timeout=5")
        self.deploy(d, app("one", **{"bin/prepare": "#!/bin/sh\n"}))
        before, begin = self.facts(d), time.monotonic()
        self.assertIn("prepare", self.deploy(d, app("two", **{"bin/prepare": "#!/bin/sh\n/bin/sleep 999\n"}), status=1))
        self.assertGreaterEqual(time.monotonic() - begin, 5)
        self.assertSoon(before, lambda: self.facts(d))
        wait_until(
            lambda: not [p for p in d.pids() if b"999" in harness.read("/proc/%d/cmdline" % p, "rb").split(b"\0")],
            what="the end of the command",
        )


class RollOut(Releases):
    BAD = "#!/bin/sh\necho cannot reach db1\nexit 3\n"

    def test_a_program_that_fails(self):
        """Twice, as the second failure must not lead to the first one. Numbers are not used again."""
        d = self.box()
        self.deploy(d, app("one"))
        self.deploy(d, app("two"))
        for _ in range(2):
            text = self.deploy(d, app("bad", self.BAD), status=1)
            for word in ("box1", "web", "status 3", "cannot reach db1"):
                self.assertIn(word, text)
            d.wait_state("shop:web", "RUNNING")
            self.assertSoon(("two", "2", ["1", "2"]), lambda: (self.version(d), self.current(d), self.folders(d)))
        self.assertEqual("back", self.releases(d)["rollouts"][0]["state"])
        self.deploy(d, app("five"))
        self.assertEqual("5", self.current(d))
        self.back(d)
        self.assertEqual("two", self.version(d))

    def test_back(self):
        """To the release that this one replaced, and so on. The folders are used as they are."""
        d = self.box()
        self.back(d, status=REFUSED)
        for version in ("one", "two", "three"):
            self.deploy(d, app(version))
        for version in ("two", "one"):
            d.write("srv/releases/%s/mine" % {"one": 1, "two": 2}[version], "x")
            self.back(d)
            self.assertEqual((version, "x"), (self.version(d), d.read("srv/current/mine")))
        before = self.facts(d)
        self.back(d, status=REFUSED)
        self.assertIn("99", self.back(d, "99", status=REFUSED))
        self.assertSoon(before, lambda: self.facts(d))
        self.back(d, "3")
        self.assertEqual(("three", ["1", "2", "3"]), (self.version(d), self.folders(d)))

    def test_soak(self):
        d = self.box(programs=prog(autorestart="false"))
        begin = time.monotonic()
        self.deploy(d, app("one"), soak=4)
        self.assertGreaterEqual(time.monotonic() - begin, 4)
        text = self.deploy(d, app("two", "#!/bin/sh\nsleep 2\nexit 3\n"), soak=30, status=1)  # RUNNING for a second
        self.assertIn("status 3", text)
        d.wait_state("shop:web", "RUNNING")
        self.assertEqual("one", self.version(d))

    def test_a_second_one(self):
        """It is refused, but --back ends the first."""
        d = self.box()
        self.deploy(d, app("one"))
        popen = d.ctl_start("deploy", "shop", pack(d.path("two.tgz"), app("two")), "--soak", "100")
        self.addCleanup(lambda: (popen.kill(), popen.communicate()))
        try:
            wait_until(lambda: self.version(d) == "two", what="the change")
        except AssertionError:
            popen.kill()
            self.fail("no change: %r" % (popen.communicate(),))
        self.deploy(d, app("three"), status=1)
        self.assertEqual("two", self.version(d))
        self.back(d)
        popen.communicate(timeout=60 * harness.SLACK)
        self.assertEqual((1, "one"), (popen.returncode, self.version(d)))

    def test_no_request_is_lost(self):
        """The daemon holds the socket."""
        server = (
            "import os, signal, socket\nstop = []\nsignal.signal(signal.SIGTERM, lambda *a: stop.append(1))\ns = socket.socket(fileno=3)\n"
            "s.settimeout(0.1)\nwhile not stop:\n    try: c = s.accept()[0]\n    except (socket.timeout, BlockingIOError): continue\n"
            '    c.sendall(open("version").read().encode())\n    c.close()\n'
        )
        d = self.box(programs=prog(command="@PY@ @DIR@/srv/current/server.py", sockets="tcp://127.0.0.1:@PORT@"))
        self.deploy(d, app("one", **{"server.py": server}))
        answers, end = [], threading.Event()

        def ask():
            while not end.is_set():
                try:
                    with socket.create_connection(("127.0.0.1", d.port), 30) as s:
                        answers.append(s.recv(100).decode())
                except OSError as e:
                    answers.append(repr(e))
                time.sleep(0.002)

        thread = threading.Thread(target=ask)
        thread.start()
        try:
            self.deploy(d, app("two", **{"server.py": server}))
            wait_until(lambda: "two" in answers, what="an answer of the new release")
            self.back(d)
            wait_until(lambda: answers[-1] == "one", what="an answer of the old release")
        finally:
            end.set()
            thread.join()
        self.assertEqual({"one", "two"}, set(answers))


class Access(Releases):
    def test_who_may(self):
        d = self.box(
            programs=prog()
            + prog("other", command="/bin/sleep 1000", directory="/")
            + "".join(
                "[user:%s]\npassword=pw\n%s\n" % u
                for u in (
                    ("eve", "role=read"),
                    ("bob", "role=operate\nprograms=shop:*"),
                    ("tim", "role=operate\nprograms=other"),
                )
            ),
            options="audit=true\n",
        )
        path = pack(d.path("shop-1.4.3.tgz"), app("one"))
        for user in ("eve", "tim"):
            self.ctl(d, "-u", user, "-p", "pw", "deploy", "shop", path, "--soak", "0", status=1)
            self.assertSoon([], lambda: self.folders(d))
        self.ctl(d, "-u", "bob", "-p", "pw", "deploy", "shop", path, "--soak", "0")
        self.assertEqual("one", self.version(d))
        self.assertRegex(
            self.ctl(d, "-u", "eve", "-p", "pw", "releases", "shop"), r"(?m)^.*\b1\b.*shop-1\.4\.3\.tgz.*$"
        )
        (row,) = self.releases(d)["releases"]
        self.assertEqual("bob", row["user"])
        rows = [json.loads(line) for line in self.ctl(d, "history", "--by", "bob", "-o", "json").splitlines()]
        self.assertTrue([r for r in rows if "shop-1.4.3.tgz" in r["text"]], rows)
        wait_until(lambda: row["sum"] in self.ctl(d, "audit", "export"), what="the sum in the audit")

    def test_releases(self):
        d = self.box()
        self.assertEqual([], self.releases(d)["releases"])
        self.deploy(d, app("one"))
        self.deploy(d, app("two"))
        data = self.releases(d)
        self.assertEqual(data, d.proxy().ops.releases({"names": ["shop"]}))
        rows = {r["number"]: r for r in data["releases"]}
        self.assertEqual(
            {1: ("shop", "one.tgz", []), 2: ("shop", "two.tgz", ["box1"])},
            {n: (r["name"], r["file"], r["nodes"]) for n, r in rows.items()},
        )
        self.assertEqual(hashlib.sha256(d.read("two.tgz", "rb")).hexdigest(), rows[2]["sum"])
        self.assertLessEqual({"since", "user"}, set(rows[2]))
        (rollout,) = data["rollouts"]
        self.assertEqual(("shop", 2, "done"), (rollout["name"], rollout["number"], rollout["state"]))
        self.assertLessEqual({"user", "node", "text"}, set(rollout))
        d.proxy().ops.deploy("shop", {"back": 0})
        wait_until(lambda: self.version(d) == "one", what="the release before")

    @unittest.skipUnless(shutil.which("curl"), "there is no curl")
    def test_curl(self):
        """With the token of a pipeline. curl fails when the roll-out does."""
        d = self.box(inet=True, programs=prog() + prog("other", command="/bin/sleep 1000", directory="/"))
        token, foreign = (
            self.ctl(d, "token", "create", name, "--role", "operate", "--programs", what).strip()
            for name, what in (("ci", "shop:*"), ("cd", "other"))
        )

        def put(token, files):
            path = pack(d.path("%s.tgz" % files["version"]), files)
            p = subprocess.run(
                [
                    "curl",
                    "-sST",
                    path,
                    "-m",
                    "60",
                    "-H",
                    "Authorization: Bearer " + token,
                    "-w",
                    "\n%{http_code}",
                    "http://127.0.0.1:%d/ops/releases/shop?file=%s.tgz&soak=0" % (d.port, files["version"]),
                ],
                stdout=subprocess.PIPE,
            )
            *lines, code = p.stdout.decode().strip().split("\n")
            return p.returncode, int(code), [line for line in lines if line]

        rc, code, lines = put(token, app("one", more=os.urandom(3 << 20)))  # other requests have 1 MiB at most
        self.assertEqual((0, 200, {"ok": True}, "one"), (rc, code, json.loads(lines[-1]), self.version(d)), lines)
        rc, code, lines = put(token, app("two", RollOut.BAD))
        self.assertNotEqual(0, rc)
        last = json.loads(lines[-1])
        self.assertFalse(last["ok"])
        self.assertIn("web", last["text"])
        self.assertEqual("one.tgz", [r["file"] for r in self.releases(d)["releases"] if r["nodes"]][0])
        self.assertEqual(403, put(foreign, app("three"))[1])
        self.assertEqual("token:ci", self.releases(d)["releases"][0]["user"])

"""One configuration for all machines, on a lone node: sets, plan, going back, what is kept, who may. See docs/programs/replicas.md."""

import json
import os
import pty
import re
import select
import tempfile
import time

import harness
from harness import Case, cases, wait_until

CHANGES = 3  # status of `apply --plan` when something would change
REFUSED = (1, 2)  # the contract leaves open which


def prog(name, version="one", **options):
    """A program that runs, with its version in the environment."""
    values = dict(command="/bin/sleep 1000", startsecs=0, environment='VERSION="%s"' % version)
    values.update(options)
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in values.items()))


def changes(text):
    """{name: (sign, what)} of a plan."""
    return {m[1]: (m[0], m[2].strip()) for m in re.findall(r"(?m)^\s+([-+~])\s+(\S+)\s+(.*)$", text)}


class Fleet(Case):
    def box(self, config="", options="", **kw):
        """A node called box1 that takes sets."""
        return self.daemon(config, supervisord="identifier=box1\nfleet=true\nstate_dir=@DIR@/state\n" + options, **kw)

    def ctl(self, d, *args, status=0, **kw):
        """What the command prints, complaints too."""
        r = d.ctl(*args, **kw)
        self.assertNotIn("Unknown syntax", r.out, "there is no such command")
        self.assertIn(r.rc, status if isinstance(status, tuple) else (status,), r)
        return r.out + r.err

    def folder(self, d, files):
        """A new folder with one.conf, or with {name: text}."""
        path = tempfile.mkdtemp(prefix="deploy-", dir=d.dir)
        for name, text in ({"one.conf": files} if isinstance(files, str) else files).items():
            d.write(os.path.join(path, name), text)
        return path

    def plan(self, d, files, status=CHANGES):
        return self.ctl(d, "apply", "--plan", self.folder(d, files), status=status)

    def apply(self, d, files, *flags, status=0):
        return self.ctl(d, "apply", "--yes", "--soak", "1", *flags, self.folder(d, files), status=status)

    def fleet(self, d):
        """What is told of this node, which is the only one."""
        (node,) = json.loads(self.ctl(d, "fleet", "-o", "json", status=(0, 1)))["nodes"]
        return node

    def facts(self, d):
        return {i["name"]: i["pid"] for i in d.rpc.getAllProcessInfo()}

    def version(self, d, name):
        """Of the process that runs, '' if there is none."""
        try:
            with open("/proc/%d/environ" % d.info(name)["pid"], "rb") as f:
                return re.search(rb"\0VERSION=(\w+)", b"\0" + f.read()).group(1).decode()
        except (FileNotFoundError, ProcessLookupError, AttributeError):  # it has ended, or just begun
            return ""


class Plan(Fleet):
    def test_says_what_would_change_and_changes_nothing(self):
        d = self.box(prog("own"))
        self.apply(d, prog("same") + prog("web") + prog("old"))
        before, number = self.facts(d), self.fleet(d)["set"]
        text = self.plan(d, prog("same") + prog("web", "two") + prog("new"))
        self.assertRegex(text, r"(?m)^box1:?$")
        found = changes(text)
        self.assertEqual({"new": "+", "web": "~", "old": "-"}, {name: sign for name, (sign, _) in found.items()})
        self.assertIn("environment", found["web"][1])
        self.assertNotIn("two", text)  # names of options, never their values
        self.assertEqual((before, number), (self.facts(d), self.fleet(d)["set"]))

    def test_the_same_again_is_no_new_set(self):
        d = self.box()
        self.plan(d, prog("web"))
        self.apply(d, prog("web"))
        before, number = self.facts(d), self.fleet(d)["set"]
        self.assertIn("box1: no change", self.plan(d, prog("web"), status=0))
        self.apply(d, prog("web"))
        self.assertEqual((before, number), (self.facts(d), self.fleet(d)["set"]))

    @cases(daemon=("supervisord",), server=("inet_http_server",), include=("include",), user=("user:eve",))
    def test_refused_section(self, section):
        d = self.box(prog("own"))
        for check in (self.plan, self.apply):
            text = check(d, {"web.conf": prog("web", startretries=3) + "[%s]\n" % section}, status=1)
            self.assertRegex(text, r"web\.conf:6\b")
            self.assertIn(section, text)
        self.assertEqual(["own"], list(self.facts(d)))

    def test_mistake_has_its_place(self):
        d = self.box(prog("own"))
        text = self.apply(
            d, {"a.conf": prog("good"), "web.conf": "[program:web]\ncommand=/bin/cat\nautostart=maybe\n"}, status=1
        )
        self.assertRegex(text, r"web\.conf:3\b.*maybe")
        self.assertEqual(["own"], list(self.facts(d)))

    def test_section_that_the_node_has_itself(self):
        d = self.box(prog("own"))
        text = self.apply(d, {"web.conf": prog("web") + prog("own", "two")}, status=1)
        line = d.read("supervisord.conf").split("[program:own]")[0].count("\n") + 1
        self.assertRegex(text, r"web\.conf:5\b")
        self.assertRegex(text, r"supervisord\.conf:%d\b" % line)
        self.assertEqual(("one", ["own"]), (self.version(d, "own"), list(self.facts(d))))

    def test_what_is_no_configuration_is_left_out(self):
        d = self.box()
        text = self.apply(
            d,
            {
                "web.conf": prog("web"),
                "README.md": "nonsense",
                ".hidden.conf": prog("hidden"),
                "more/deep.conf": prog("deep"),
            },
        )
        self.assertEqual(["web"], list(self.facts(d)))
        for name in ("README.md", ".hidden.conf"):
            self.assertEqual(1, text.count(name), text)

    def test_folder_without_configuration(self):
        d = self.box()
        self.apply(d, prog("web"))
        before = self.facts(d)
        self.apply(d, {"README.md": "nothing here"}, status=REFUSED)
        self.ctl(d, "apply", "--yes", d.path("nowhere"), status=REFUSED)
        self.assertEqual(before, self.facts(d))

    def test_too_large(self):
        d = self.box()
        self.apply(d, {"web.conf": prog("web"), "big.conf": ("; " + "x" * 1022 + "\n") * 11000}, status=REFUSED)
        self.assertEqual({}, self.facts(d))

    def test_node_that_takes_no_sets(self):
        d = self.daemon(prog("own"))
        self.assertIn("fleet", self.apply(d, prog("web"), status=REFUSED))  # the cure: fleet=true
        self.assertEqual(["own"], list(self.facts(d)))


class RollOut(Fleet):
    def test_only_what_changed_is_restarted(self):
        d = self.box(prog("own"))
        self.apply(d, prog("web") + prog("same"))
        before = self.facts(d)
        self.apply(d, prog("web", "two") + prog("same") + prog("more"))
        after = self.facts(d)
        self.assertEqual(["more", "own", "same", "web"], sorted(after))
        self.assertEqual([before[n] for n in ("own", "same")], [after[n] for n in ("own", "same")])
        self.assertEqual("two", self.version(d, "web"))

    def test_goes_back_when_a_program_fails(self):
        d = self.box()
        self.apply(d, prog("cat") + prog("web"))
        before, good = self.facts(d), self.fleet(d)
        bad = prog("web", "two", command='/bin/sh -c "echo cannot reach db1; exit 3"', startsecs=1, startretries=0)
        text = self.apply(d, prog("cat") + bad, status=1)
        for word in ("box1", "web", "status 3", "cannot reach db1"):
            self.assertIn(word, text)
        d.wait_state("web", "RUNNING")
        self.assertEqual(("one", before["cat"]), (self.version(d, "web"), self.facts(d)["cat"]))
        self.assertEqual(good["sum"], self.fleet(d)["sum"])
        self.assertEqual("back", json.loads(self.ctl(d, "fleet", "-o", "json"))["rollout"]["state"])

    def test_what_need_not_run(self):
        """What failed before, does not start by itself or ends as expected causes no rollback. A failure is named."""
        d = self.box()
        sick = dict(command="/bin/false", startsecs=1, startretries=0)
        self.apply(d, prog("web") + prog("sick", autostart="false", **sick) + prog("idle", autostart="false"))
        self.assertFault(50, None, d.rpc.startProcess, "sick")
        text = self.apply(
            d,
            prog("web", "two")
            + prog("sick", "two", **sick)
            + prog("idle", "two", autostart="false")
            + prog("late", autostart="false")
            + prog("once", command="/bin/true", autorestart="false"),
            status=1,
        )
        failing = text.partition("some processes that should run do not:")[2]
        self.assertEqual(["sick"], [line.split()[1] for line in failing.strip().splitlines()])
        self.assertEqual(
            ("two", "STOPPED", "STOPPED", "EXITED"),
            (self.version(d, "web"), d.state("idle"), d.state("late"), d.state("once")),
        )

    def test_soak(self):
        d = self.box()
        begin = time.monotonic()
        self.ctl(d, "apply", "--yes", "--soak", "4", self.folder(d, prog("web")))
        self.assertGreaterEqual(time.monotonic() - begin, 4)

    def test_back(self):
        d = self.box()
        numbers = []
        for version in ("one", "two", "three"):
            self.apply(d, prog("web", version))
            numbers.append(self.fleet(d)["set"])
        self.assertEqual([numbers[0], numbers[0] + 1, numbers[0] + 2], numbers)
        self.ctl(d, "apply", "--back", "--yes", "--soak", "1")
        self.assertEqual(("two", numbers[2] + 1), (self.version(d, "web"), self.fleet(d)["set"]))
        self.ctl(d, "apply", "--back", str(numbers[0]), "--yes", "--soak", "1")
        self.assertEqual(("one", numbers[2] + 2), (self.version(d, "web"), self.fleet(d)["set"]))

    def test_holds_over_update_and_restart(self):
        d = self.box(prog("own"))
        self.apply(d, prog("web"))
        before = self.facts(d)
        self.assertEqual("", self.ctl(d, "update"))
        self.assertEqual(before, self.facts(d))
        number = self.fleet(d)["set"]
        d.signal(harness.signal.SIGTERM)
        d.wait_exit()
        d.start()
        d.wait_state("web", "RUNNING")
        self.assertEqual((["own", "web"], number), (sorted(self.facts(d)), self.fleet(d)["set"]))

    def test_here_is_the_folder_of_the_node(self):
        d = self.box(scripts={"run-web": "exec /bin/sleep 1000\n"})
        self.apply(d, prog("web", command="%(here)s/run-web"))
        self.assertEqual("RUNNING", d.state("web"))

    def answer(self, d, folder, answer):
        """Run apply on a terminal, answer once the plan is there, and wait for the end; what was seen."""
        pid, fd = pty.fork()
        if not pid:
            os.execvpe(
                harness.SUPERVISORCTL[0],
                harness.SUPERVISORCTL + ["-c", d.conf, "apply", "--soak", "1", folder],
                d.environ(),
            )
        seen, end = b"", time.monotonic() + 60 * harness.SLACK
        try:
            while time.monotonic() < end:
                if select.select([fd], [], [], 0.7)[0]:
                    seen += os.read(fd, 65536)  # an OSError when it has ended
                elif b"web" in seen and answer:
                    self.assertEqual({}, self.facts(d), "it did not wait for the answer")
                    os.write(fd, answer)
                    answer = b""
        except OSError:
            pass
        finally:
            os.close(fd)
            if os.waitpid(pid, os.WNOHANG) == (0, 0):
                time.sleep(1)
                os.kill(pid, harness.signal.SIGKILL)
                os.waitpid(pid, 0)
        self.assertEqual(b"", answer, "it never asked: %r" % seen)
        return seen

    def test_asks_first(self):
        d = self.box()
        folder = self.folder(d, prog("web"))
        self.assertIn("--yes", self.ctl(d, "apply", folder, status=REFUSED))  # without a terminal nobody can answer
        self.assertEqual({}, self.facts(d))
        self.answer(d, folder, b"n\n")
        self.assertEqual({}, self.facts(d))
        seen = self.answer(d, folder, b"y\n")
        self.assertEqual(["web"], list(self.facts(d)), seen)


class Kept(Fleet):
    def kept(self, d, pattern):
        """{what the pattern finds: modes} in the files of the state folder."""
        found = {}
        for folder, _, names in os.walk(d.path("state")):
            for name in names:
                path = os.path.join(folder, name)
                for word in re.findall(pattern, harness.read(path)):
                    found.setdefault(word, set()).add(os.stat(path).st_mode & 0o777)
        return found

    def test_the_last_ten(self):
        d = self.box()
        for n in range(12):
            self.apply(d, prog("web") + "; note-%02d\n" % n)
        self.assertEqual({"note-%02d" % n: {0o600} for n in range(2, 12)}, self.kept(d, r"note-\d\d"))

    def test_changed_by_hand(self):
        d = self.box()
        self.apply(d, prog("web", "precious"))
        self.assertEqual("", self.fleet(d)["differs"])
        for folder, _, names in os.walk(d.path("state")):
            for path in (os.path.join(folder, name) for name in names):
                text = harness.read(path)
                if 'VERSION="precious"' in text:
                    with open(path, "w") as f:
                        f.write(text.replace("precious", "changed"))
        self.assertTrue(self.kept(d, 'VERSION="changed"'), "the set is kept as files")
        wait_until(lambda: self.fleet(d)["differs"], what="the change to be seen")
        self.assertRegex(self.ctl(d, "fleet", status=(0, 1)), r"(?m)^box1\b.*differs: \S")

    def test_who_may(self):
        """The reader sees what is there. The plan would tell what is wrong with files of the host."""
        d = self.box(
            options="audit=true",
            config="[user:eve]\npassword=pw\nrole=read\n[user:bob]\npassword=pw\nrole=operate\n"
            "[user:ann]\npassword=pw\nrole=admin\n",
        )
        folder = self.folder(d, prog("web"))
        for user in ("eve", "bob"):
            login = ("-u", user, "-p", "pw")
            for flag in ("--plan", "--yes"):
                self.assertIn("admin", self.ctl(d, *login, "apply", flag, folder, status=1))
            self.assertIn("box1", self.ctl(d, *login, "fleet"))
        self.assertEqual({}, self.facts(d))
        self.ctl(d, "-u", "ann", "-p", "pw", "apply", "--yes", "--soak", "1", folder)
        node = self.fleet(d)
        self.assertEqual("ann", node["user"])
        rows = [json.loads(line) for line in self.ctl(d, "history", "--by", "ann", "-o", "json").splitlines()]
        self.assertTrue([r for r in rows if re.search(r"\bset %d\b" % node["set"], r["text"])], rows)
        wait_until(lambda: node["sum"] in self.ctl(d, "audit", "export"), what="the sum in the audit")

    def test_fleet(self):
        d = self.box()
        self.apply(d, prog("web"))
        data = d.proxy().ops.fleet()
        self.assertEqual(data, json.loads(self.ctl(d, "fleet", "-o", "json")))
        (node,) = data["nodes"]
        self.assertLessEqual({"node", "set", "sum", "since", "user", "differs"}, set(node))
        self.assertLessEqual({"set", "user", "node", "text", "state"}, set(data["rollout"]))
        self.assertEqual((node["set"], "done"), (data["rollout"]["set"], data["rollout"]["state"]))
        self.assertRegex(node["sum"], "^[0-9a-f]{64}$")
        self.assertRegex(self.ctl(d, "fleet"), r"(?m)^box1\s+%d\s+%s\s" % (node["set"], node["sum"][:8]))

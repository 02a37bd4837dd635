"""For the tests of docs/programs/sandbox.md: weak systems, and programs that try what they may touch.

Most cases need root and Landlock, and are skipped without them. To run them all, take a host or a VM with Linux 6.2
or newer and landlock in /sys/kernel/security/lsm, and start test/blackbox/run there as root. Weaker systems are imitated: a
kernel without Landlock, a container that may not mount, a daemon without root.
"""

import ctypes
import os
import pwd
import re
import struct
import subprocess
import tempfile
import unittest

from harness import SUPERVISORD, Case, read

LIBC = ctypes.CDLL(None, use_errno=True)
NOBODY = pwd.getpwnam("nobody")
IN_VM = "run it in a VM that can, see confined.py"
root = unittest.skipIf(os.getuid(), "needs root")
landlock = unittest.skipIf(LIBC.syscall(444, None, 0, 1) < 3, "needs Landlock of Linux 6.2: " + IN_VM)
mounts = unittest.skipIf(
    os.getuid() or subprocess.call(["unshare", "-m", "true"], stderr=subprocess.DEVNULL),
    "must be root and may mount: " + IN_VM,
)

# Tries what its arguments say, and prints yes or no for each: r:PATH reads a file, w:PATH writes to it.
TRY = r"""
for what in "$@"; do
    case $what in
        r:*) cat "${what#r:}" ;;
        w:*) echo x >> "${what#w:}" ;;
    esac > /dev/null 2>&1 && echo "yes $what" || echo "no $what"
done
echo end
"""
EVERYWHERE = ["r:own/file", "w:own/file", "w:own/new", "r:other/file", "w:other/file", "w:other/new"]


def prog(name="p", **options):
    options = dict(dict(command="/bin/sleep 1000", startsecs=0, stdout_logfile="@DIR@/%s.log" % name), **options)
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in options.items()))


def attempt(*what):
    """A command that tries this, with paths below @DIR@, and then stays."""
    words = [w if w[2] == "/" else w[:2] + "@DIR@/" + w[2:] for w in what]
    return '/bin/sh -c "/bin/sh %s; exec sleep 1000"' % " ".join(["@DIR@/try"] + words)


def status(pid, row):
    """A row of what the kernel says of a process, such as Groups."""
    return re.search(r"(?m)^%s:[ \t]*(.*?)[ \t]*$" % row, read("/proc/%d/status" % pid)).group(1)


def as_nobody():
    os.setgroups([])
    os.setgid(NOBODY.pw_gid)
    os.setuid(NOBODY.pw_uid)


def container():
    """Root without CAP_SYS_ADMIN, as in most containers."""
    if LIBC.prctl(24, 21, 0, 0, 0):  # PR_CAPBSET_DROP
        raise OSError(ctypes.get_errno(), "prctl")


def old_kernel():
    """A seccomp filter that answers the system calls of Landlock with ENOSYS."""
    steps = b"".join(
        struct.pack("HBBI", *step)
        for step in (
            (0x20, 0, 0, 0),
            (0x35, 0, 2, 444),
            (0x25, 1, 0, 446),
            (0x06, 0, 0, 0x00050000 | 38),
            (0x06, 0, 0, 0x7FFF0000),
        )
    )
    code = ctypes.create_string_buffer(steps)
    program = ctypes.create_string_buffer(struct.pack("HxxxxxxQ", 5, ctypes.addressof(code)))
    if LIBC.prctl(22, 2, ctypes.c_void_p(ctypes.addressof(program)), 0, 0):
        raise OSError(ctypes.get_errno(), "prctl")


class Protection(Case):
    def daemon(self, config="", start=True, preexec=None, **kw):
        """Its folder lies outside /tmp, which a program may have for itself."""
        before = tempfile.tempdir
        places = [place for place in ("/srv", os.path.expanduser("~")) if os.access(place, os.W_OK)]
        if not places:
            self.skipTest("needs /srv or a home folder that it may write")
        tempfile.tempdir = places[0]
        try:
            d = super().daemon(config, start=False, preexec=preexec, **kw)
        finally:
            tempfile.tempdir = before
        for name, text in {"try": TRY, "own/file": "a", "other/file": "a"}.items():
            os.chmod(d.write(name, text), 0o666)
        for name, mode in {"": 0o755, "own": 0o777, "other": 0o777}.items():
            os.chmod(d.path(name), mode)
        if preexec is as_nobody:
            for folder, _, names in os.walk(d.dir):
                for path in [folder] + [os.path.join(folder, name) for name in names]:
                    os.chown(path, NOBODY.pw_uid, NOBODY.pw_gid)
            try:
                subprocess.call([SUPERVISORD[0], "-v"], preexec_fn=as_nobody, cwd="/", stdout=subprocess.DEVNULL)
            except OSError:
                self.skipTest("nobody may not run %s: copy it to a folder that all may read" % SUPERVISORD[0])
        if start:
            d.start()
            for line in d.read("supervisord.log").splitlines():
                if "unknown option" in line:
                    self.fail(line)
        return d

    def found(self, d, name="p"):
        """What an attempt was allowed to do."""
        lines = d.wait_file(name + ".log", "end\n").replace(d.dir + "/", "").splitlines()
        return [line[4:] for line in lines if line.startswith("yes ")]

    def pid(self, d, name="p"):
        return d.wait_state(name, "RUNNING")["pid"]

    def mark(self, folder="/tmp"):
        """A path that does not exist yet and is removed in the end."""
        path = "%s/cf-%s" % (folder, os.urandom(6).hex())
        self.addCleanup(lambda: os.path.exists(path) and os.remove(path))
        return path

"""Runs a command under a system call filter, as SystemCallFilter= of a systemd unit does.

Usage: _seccomp.py errno|kill CALL,... COMMAND...

With "errno", the named calls fail with EPERM. With "kill", they kill the process. The name "clone_vm" stands for a
clone that shares memory without being a thread or a vfork, which emulators refuse.
"""

import ctypes
import os
import platform
import struct
import sys

NUMBERS = {
    "x86_64": {"acct": 163, "clone_vm": 56, "memfd_create": 319, "prctl": 157, "ptrace": 101},
    "aarch64": {"acct": 89, "clone_vm": 220, "memfd_create": 279, "prctl": 167, "ptrace": 117},
}[platform.machine()] | {"close_range": 436, "pidfd_getfd": 438}
LOAD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
NUMBER, FIRST_ARGUMENT = 0, 16  # offsets in struct seccomp_data
ALLOW, KILL_PROCESS, FAIL_WITH_EPERM = 0x7FFF0000, 0x80000000, 0x50001
CLONE_VM_SIGCHLD = 0x111
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2

refusal = (RETURN, 0, 0, KILL_PROCESS if sys.argv[1] == "kill" else FAIL_WITH_EPERM)
steps = []
for name in sys.argv[2].split(","):
    flags = [(LOAD, 0, 0, FIRST_ARGUMENT), (JUMP_IF_EQUAL, 0, 1, CLONE_VM_SIGCHLD)] if name == "clone_vm" else []
    steps += [(LOAD, 0, 0, NUMBER), (JUMP_IF_EQUAL, 0, len(flags) + 1, NUMBERS[name]), *flags, refusal]
steps.append((RETURN, 0, 0, ALLOW))

code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
program = struct.pack("HP", len(steps), ctypes.addressof(code))
prctl, word = ctypes.CDLL(None).prctl, ctypes.c_ulong
if prctl(PR_SET_NO_NEW_PRIVS, word(1), word(0), word(0), word(0)):
    sys.exit("cannot set no_new_privs")
if prctl(PR_SET_SECCOMP, word(SECCOMP_MODE_FILTER), program):
    sys.exit("this system has no seccomp")
os.execvp(sys.argv[3], sys.argv[3:])

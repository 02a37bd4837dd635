#!/usr/bin/env python3
# Four times as many included files must not take more than eight times the CPU.
# heavy
import os
import resource
import shutil
import subprocess
import sys
import tempfile

D = os.environ["SUPERVISORD"]
d = tempfile.mkdtemp()


def cpu(n):
    shutil.rmtree(d + "/i", ignore_errors=True)
    os.mkdir(d + "/i")
    for i in range(n):
        open(f"{d}/i/{i:05d}.conf", "w").write(
            f"[program:p{i}]\ncommand=/bin/true\nautostart=false\nstdout_logfile=NONE\n"
        )
    open(d + "/s.conf", "w").write(f"[supervisord]\nlogfile={d}/l\n[include]\nfiles=i/*.conf\n")
    a = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run([D, "check", "-c", d + "/s.conf"], capture_output=True, timeout=100)
    b = resource.getrusage(resource.RUSAGE_CHILDREN)
    return b.ru_utime - a.ru_utime


try:
    a, b = cpu(1000), cpu(4000)
finally:
    shutil.rmtree(d)
ok = b < 8 * a
print(f"{'right' if ok else 'wrong'}: 1,000 files {a:.2f} s of CPU, 4,000 files {b:.2f} s ({b / a:.0f} times)")
sys.exit(not ok)

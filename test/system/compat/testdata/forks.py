"""Runs each program of Supervisor in a fork of this process. Python needs more time to import their modules than they need to run.

Descriptor 3 is a listening Unix socket. A request is JSON with the arguments, folder and environment of a program, and brings its standard
files. The answer is its pid, and its wait status when it has ended. This process ends when its standard input is closed.
"""

import json
import os
import runpy
import select
import signal
import socket
import sys

import supervisor.supervisorctl
import supervisor.supervisord

requests = socket.socket(fileno=3)
signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # nothing waits for the processes that answer
while True:
    if 0 in select.select([0, requests], [], [])[0]:
        sys.exit()
    client, _ = requests.accept()
    if os.fork() == 0:
        break
    client.close()

signal.signal(signal.SIGCHLD, signal.SIG_DFL)
requests.close()
request, files, _, _ = socket.recv_fds(client, 65536, 3)
pid = os.fork()
if pid != 0:
    for file in files:
        os.close(file)
    client.sendall(b"%d\n" % pid)
    client.sendall(b"%d\n" % os.waitpid(pid, 0)[1])
    os._exit(0)

client.close()
for number, file in enumerate(files):
    os.dup2(file, number)
    os.close(file)
request = json.loads(request)
os.setsid()
os.chdir(request["dir"])
os.environ.clear()
os.environ.update(variable.split("=", 1) for variable in request["env"])
sys.argv = request["args"]
runpy.run_path(sys.argv[0], run_name="__main__")

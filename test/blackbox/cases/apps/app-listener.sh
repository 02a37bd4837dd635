#!/bin/bash
# An app has an event listener that restarts a replica, as memmon does. The listener should reach the daemon without a login, also after
# an upgrade in place. It should neither hear nor control another app of the same user, nor control the daemon.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1 drop=
bare
app v1 <<X
[app:shop]
user=$me
path=$d/shop
[program:web]
command=./bin/web
[eventlistener:watch]
command=python3 listener.py
events=EVENT
buffer_size=100
X
# The listener logs its events in flags/heard. It evaluates flags/call, and writes the result to flags/result.
cat >v1/listener.py <<'X'
import http.client, os, pathlib, socket, sys, threading, time, xmlrpc.client
flags = pathlib.Path(os.environ["CASE_FOLDER"], "flags")
class Transport(xmlrpc.client.Transport):
    def make_connection(self, host):
        connection = http.client.HTTPConnection(host)
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.connect(os.environ["SUPERVISOR_SERVER_URL"].removeprefix("unix://"))
        return connection
rpc = xmlrpc.client.ServerProxy("http://localhost", Transport())
def serve_calls():
    while True:
        while not (flags / "call").exists(): time.sleep(0.05)
        try: result = eval((flags / "call").read_text())
        except Exception as error: result = error
        (flags / "result").write_text(str(result))
        (flags / "call").unlink()
threading.Thread(target=serve_calls, daemon=True).start()
while True:
    print("READY", flush=True)
    header = dict(word.split(":") for word in input().split())
    with open(flags / "heard", "a") as log: print(header["eventname"], sys.stdin.read(int(header["len"])), file=log)
    print("RESULT 2\nOK", end="", flush=True)
X
app b1 <<<"[app:blog]"$'\n'"user=$me"$'\n'"path=$d/blog"$'\n[program:page]\ncommand=./bin/web'
expect() {
	echo "$1" >flags/next
	mv flags/next flags/call
	await "the listener does not finish $1" test ! -e flags/call
	grep -qE "$2" flags/result || wrong "$1 returns $(<flags/result), not $2"
}
must 0 ship 1 v1
must 0 ship 1 b1

expect '" ".join(p["name"] for p in rpc.supervisor.getAllProcessInfo())' '^web_0$'
expect 'rpc.supervisor.stopProcess("shop:web_0") and rpc.supervisor.startProcess("shop:web_0")' '^True$'
await "the listener does not hear its app" grep -q 'STOPPED processname:web_0' flags/heard
! grep blog flags/heard || wrong "the listener hears another app"
for call in 'stopProcess("blog:page_0")' 'readProcessStdoutLog("blog:page_0", 0, 0)' 'readLog(0, 0)' 'clearLog()' 'shutdown()' 'restart()' \
	'reloadConfig()' 'removeProcessGroup("shop")' 'sendRemoteCommEvent("a", "b")'; do
	expect "rpc.supervisor.$call" FORBIDDEN
done
expect 'rpc.system.multicall([{"methodName": "supervisor.shutdown", "params": []}])' FORBIDDEN
expect 'rpc.ops.rollback("shop")' UNKNOWN_METHOD
socket=$d/shop/rpc-$me.sock
status=$(curl -s --noproxy '*' -o /dev/null -w '%{http_code}' --unix-socket "$socket" -d '' http://localhost/RPC2)
[ "$status" = 403 ] || wrong "a process that is no listener gets the status $status"

listener=$(sv 1 pid shop.watch:watch)
must 0 sock 1 upgrade "$SUPERVISORD"
expect 'os.getpid()' "^$listener\$"
expect 'rpc.supervisor.getProcessInfo("shop:web_0")["statename"]' RUNNING
echo 2 >v1/version
must 0 ship 1 v1
expect '" ".join(p["name"] for p in rpc.supervisor.stopAllProcesses())' '^web_0$'
await "the listener has stopped another app" runs page 1
must 0 sv 1 undeploy shop --yes
await "the socket outlives the app" test ! -e "$socket"
right "the listener hears and controls only its app"

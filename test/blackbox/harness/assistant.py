"""For the tests of docs/reference/api/mcp.md: an assistant that speaks the Model Context Protocol with `supervisorctl mcp`."""

import json
import queue
import subprocess
import threading

from harness import SLACK, SUPERVISORCTL, Case

CLIENT = {"name": "conformance", "version": "1"}
MODERN = {
    "io.modelcontextprotocol/protocolVersion": "2026-07-28",
    "io.modelcontextprotocol/clientCapabilities": {},
    "io.modelcontextprotocol/clientInfo": CLIENT,
}


class Assistant:
    """One server. The answer to a call is (text, whether it is an error)."""

    def __init__(self, d, *flags, login=(), version="2025-06-18"):
        self.process = subprocess.Popen(
            SUPERVISORCTL + ["-c", d.conf, *login, "mcp", *flags],
            cwd=d.dir,
            env=d.environ(),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=open(d.path("mcp.err"), "ab"),
        )
        self.lines, self.number, self.meta = queue.Queue(), 0, None
        threading.Thread(target=self.read, daemon=True).start()
        if version:
            self.hello = self.request("initialize", protocolVersion=version, capabilities={}, clientInfo=CLIENT)
            self.send("notifications/initialized")
        else:
            self.meta = MODERN

    def read(self):
        for line in self.process.stdout:
            self.lines.put(line)
        self.lines.put(b"")

    def send(self, method, params=None, **more):
        if self.meta:
            params = dict(params or {}, _meta=self.meta)
        message = dict(dict(jsonrpc="2.0", method=method, **more), **({"params": params} if params is not None else {}))
        try:
            self.process.stdin.write(json.dumps(message).encode() + b"\n")
            self.process.stdin.flush()
        except BrokenPipeError:
            raise AssertionError("the server has ended: %r" % self.receive())

    def receive(self, timeout=30):
        try:
            line = self.lines.get(timeout=timeout * SLACK)
        except queue.Empty:
            raise AssertionError("no answer within %s seconds" % timeout)
        try:
            return json.loads(line)
        except ValueError:
            raise AssertionError("this is no message of the protocol: %r" % line)

    def ask(self, method, params):
        """The whole answer, which may be an error of the protocol."""
        self.number += 1
        self.send(method, params, id=self.number)
        while True:
            message = self.receive()
            if message.get("id") == self.number:
                return message

    def request(self, method, **params):
        answer = self.ask(method, params)
        if "result" not in answer:
            raise AssertionError("%s was refused: %r" % (method, answer))
        return answer["result"]

    def tools(self):
        return {tool["name"]: tool for tool in self.request("tools/list")["tools"]}

    def call(self, tool, **arguments):
        result = self.request("tools/call", name=tool, arguments=arguments)
        if "structuredContent" in result:
            raise AssertionError("some clients show the model only structuredContent, not the text")
        return "\n".join(part["text"] for part in result["content"]), bool(result.get("isError"))

    def refused(self, tool, **arguments):
        """What a call is refused with, as a result or as an error of the protocol."""
        answer = self.ask("tools/call", {"name": tool, "arguments": arguments})
        if "error" in answer:
            return answer["error"]["message"]
        if not answer["result"].get("isError"):
            raise AssertionError("%s %r was not refused: %r" % (tool, arguments, answer["result"]))
        return answer["result"]["content"][0]["text"]

    def close(self):
        """End its input, and return its exit status."""
        self.process.stdin.close()
        return self.process.wait(15 * SLACK)

    def stop(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        for stream in (self.process.stdin, self.process.stdout):
            try:
                stream.close()
            except OSError:
                pass


class AssistantCase(Case):
    def assistant(self, d, *flags, **kw):
        a = Assistant.__new__(Assistant)
        self.addCleanup(lambda: hasattr(a, "process") and a.stop())
        a.__init__(d, *flags, **kw)
        return a

    def text(self, a, tool, **arguments):
        """The answer to a call that must succeed."""
        text, error = a.call(tool, **arguments)
        self.assertFalse(error, text)
        return text

    def with_token(self, d, *flags, name="assistant"):
        """Flags of supervisorctl for a new token."""
        r = d.ctl("token", "create", name, *flags)
        self.assertEqual(0, r.rc, r)
        return "-s", "http://127.0.0.1:%d" % d.port, "-u", "token", "-p", r.out.strip()

#!/bin/bash
# The only replica closes each connection after its response without announcing it, as uWSGI's http-socket does. No request fails.
# CONTROL=1 announces it with "Connection: close".
# needs: root curl openssl jq ss
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1 "${CONTROL:+announce}"
cat >v1/bin/web <<-'X'
	#!/usr/bin/env python3
	import os, socketserver, sys, time
	class Page(socketserver.StreamRequestHandler):
	    def handle(self):
	        if not self.rfile.readline(): return
	        while self.rfile.readline().strip(): pass
	        self.wfile.write(b'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n' + b'Connection: close\r\n' * len(sys.argv[1:]) + b'\r\nok')
	        time.sleep(0.5)  # the framework's work after a response
	socketserver.ThreadingTCPServer.allow_reuse_address = True
	socketserver.ThreadingTCPServer(('127.0.0.1', int(os.environ['PORT'])), Page).serve_forever()
X
gates
form
launch v1
for method in POST GET; do
	expect "ten ${method}s, one after the other" '^(ok 200){10}' ask 1 '/file/[1-10]' -X $method
done
right "ten POSTs and ten GETs, twenty pages"

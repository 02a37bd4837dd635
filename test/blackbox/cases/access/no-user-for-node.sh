#!/bin/bash
# The only [user:] section is for other nodes, so the port of this node, on all addresses, asks for no login. check
# warns of such a port when there is no section at all. It must warn here too. Nothing is started. CONTROL=1 leaves the
# section out.
. "$(dirname "$0")/../lib.bash"
{
	printf '[inet_http_server]\nport=*:33218\n'
	[ "$CONTROL" ] || printf '[user:ann]\npassword=$2b$10$kQ9vTzLr3nW8yXc5Jd2Mhe9WigQYUhmwtEOdi4DYjfKjahadgckDW\nrole=admin\nnodes=web1,web2\n'
} | conf identifier=web3
if [ "$CONTROL" ]; then
	ends_with 0 'note: .*every client that reaches this port may do everything' check
else
	ends_with 1 'no \[user:\] section applies to the node web3, so \[inet_http_server\] asks for no login' check
fi
right "check reports the open port"

#!/bin/bash
# Only /api of a gunicorn app is published. gunicorn believes the header SCRIPT_NAME of a proxy on 127.0.0.1, and removes that prefix
# from the path. A visitor who sends the header must not get the page /admin. CONTROL=1 sends no header.
# needs: root curl openssl jq ss gunicorn
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
app v1 <<-X
	[app:shop]
	[program:web]
	command=gunicorn -b 127.0.0.1:%(port)d app:app
	domain=http://$shop/api
X
cat >v1/app.py <<-'X'
	def app(request, begin):
	    page = {'/api/orders': b'orders', '/admin': b'internal'}.get(request['PATH_INFO'])
	    begin('200 OK' if page else '404 Not Found', []); return [page or b'none']
X
gates
form
launch v1
expect "the published page" 'orders 200' ask 1 /api/orders
expect "the page that is not published" ' 404' ask 1 /admin
header=(-H 'SCRIPT_NAME: /api')
[ -z "$CONTROL" ] || header=()
expect "GET /api/admin with the header SCRIPT_NAME: /api" 'none 404' ask 1 /api/admin "${header[@]}"
right "the visitor gets '$got'"

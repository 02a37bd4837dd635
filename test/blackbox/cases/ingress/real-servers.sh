#!/bin/bash
# The same visitors reach real servers through the ingress and through nginx: parallel uploads, slow clients, bodies without a length,
# and 1,000 requests. The ingress loses no request that nginx keeps. "make nightly" sets SERVERS=all, which adds Puma, Node and PHP.
# needs: root curl openssl jq ss gunicorn uwsgi_python3 /usr/sbin/nginx
# weight: 4
here=$(realpath "$(dirname "$0")")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
declare -A commands=(
	[gunicorn]='gunicorn -b 127.0.0.1:%(port)d --threads 4 --max-requests 400 app:application'
	[uwsgi]='uwsgi_python3 --http-socket 127.0.0.1:%(port)d --wsgi-file app.py --threads 4 --die-on-term --disable-logging'
	[oneworker]='gunicorn -b 127.0.0.1:%(port)d app:application'
	[puma]='puma -b tcp://127.0.0.1:%(port)d -e production'
	[node]='node server.js'
	[php]='bash supvisors-php/serve.sh public'
)
read -ra servers <<<"${SERVERS:-gunicorn uwsgi}"
[ "${servers[*]}" != all ] || servers=("${!commands[@]}")

# Each app answers /large with 8 MB, and other requests with the size of the body that it has read.
app v1 < <(
	echo '[app:shop]'
	for server in "${servers[@]}"; do
		printf '%s\n' "[program:$server]" "command=${commands[$server]}" "domain=$server.example.test" environment=TMPDIR=/tmp
	done
)
cat >v1/app.py <<-'X'
	def application(request, begin):
	    body = request['wsgi.input'].read(int(request.get('CONTENT_LENGTH') or 0))
	    page = bytes(8000000) if request['PATH_INFO'] == '/large' else b'%d' % len(body)
	    begin('200 OK', [('Content-Length', str(len(page)))]); return [page]
X
cat >v1/config.ru <<-'X'
	run ->(request) { [200, {}, [request['PATH_INFO'] == '/large' ? "\0" * 8_000_000 : request['rack.input'].read.bytesize.to_s]] }
X
cat >v1/server.js <<-'X'
	require('http').createServer(async (request, response) => {
	  let size = 0;
	  for await (const chunk of request) size += chunk.length;
	  response.end(request.url === '/large' ? Buffer.alloc(8000000) : String(size));
	}).listen(process.env.PORT, '127.0.0.1');
X
cp -r "$here/../../../../examples/apps/php/supvisors-php" v1
mkdir v1/public
cat >v1/public/index.php <<-'X'
	<?php echo $_SERVER['REQUEST_URI'] === '/large' ? str_repeat("\0", 8000000) : strlen(file_get_contents('php://input'));
X

selfmade own 'DNS:*.example.test'
gates
form
cat own.crt own.key | sock 1 secret set shop SUPVISORS_CERTIFICATE >/dev/null
must 0 ship 1 v1 --soak 0
start_nginx 443 < <(
	echo "ssl_certificate $d/own.crt; ssl_certificate_key $d/own.key; client_max_body_size 0;"
	sv 1 apps -o json | jq -r '.[0].programs[] | "server { listen 443 ssl http2; server_name \(.name).example.test;
		location / { proxy_pass http://127.0.0.1:\(.replicas[0].port); } }"'
)
python3 "$here/_visitors.py" own.crt 8441 443 "${servers[@]/%/.example.test}" >table
status=$?
cat table
[ $status = 0 ] || wrong "$(tail -n 1 table)"
right "the ingress loses no request that nginx keeps: ${servers[*]}"

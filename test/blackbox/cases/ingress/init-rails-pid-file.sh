#!/bin/bash
# A Rails project has the usual Procfile, whose server refuses to start while its pid file names a living process. With the
# file of init, a restart and a second replica on one host work. bin/rails treats the pid file as Rails 6.1 does.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
site shop </dev/null
rm shop/supvisors.conf
touch shop/config.ru
cat >shop/bin/rails <<'X'
#!/bin/sh
file=${PIDFILE:-tmp/pids/server.pid}
if [ -s "$file" ] && kill -0 "$(cat "$file")" 2>/dev/null; then echo "A server is already running. Check $file." >&2; exit 1; fi
echo $$ >"$file"
exec ./bin/web
X
chmod +x shop/bin/rails
echo "web: bin/rails server -p \$PORT -e \$RAILS_ENV" >shop/Procfile
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
launch shop
echo API_KEY=key-1234567 >variables
must 0 sock 1 secret import shop variables
must 0 sv 1 restart --rolling shop
await "the secret has not arrived" all_have web API_KEY key-1234567
must 0 sv 1 scale shop:web=2
right "a restart and a second replica work"

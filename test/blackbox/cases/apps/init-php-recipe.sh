#!/bin/bash
# With the files that init writes, a PHP project serves its assets and scripts, takes uploads, knows its visitors and
# secrets, logs its errors, and keeps its sessions in a deploy. Scripts in shared folders neither run nor show.
# shellcheck disable=SC2016 # The quoted text is PHP.
# needs: root curl ip ss unshare php /usr/sbin/apache2 openssl
# weight: 3
cases=$(realpath "$(dirname "$0")/..")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
# shellcheck source=test/blackbox/cases/php.bash
. "$cases/php.bash"
nodes=1
put public/index.php '<?php echo "front";'
put public/app.css 'body{}'
put public/app.mjs 'let a'
put public/admin/index.php
put public/api/index.php
put public/media/a.svg '<svg/>'
put public/media/index.html upload
put public/manual/index.html manual
put public/old.php.bak
put public/old.PHP
put public/media/seed.php
put lib/tool.php
ln -s ../lib/tool.php shop/public/linked.php
mkdir shop/public/uploads
put public/broken.php '<?php throw new Exception("the cause");'
cat >shop/public/api.php <<'X'
<?php
if ($_FILES) exit(move_uploaded_file($_FILES['f']['tmp_name'], 'uploads/' . $_FILES['f']['name']) ? 'stored' : 'lost');
if (isset($_GET['count'])) { session_start(); exit('visit ' . ($_SESSION['n'] = ($_SESSION['n'] ?? 0) + 1)); }
if (isset($_GET['secret'])) exit(getenv('TOKEN') . ' ' . $_ENV['TOKEN']);
echo implode(' ', array_map(fn ($name) => $_SERVER[$name] ?? 'none', explode(',', $_GET['show'])));
X
must 0 "$SUPERVISORCTL" init shop --domain "$shop,http://plain.example.test"
sed -i -e 's|^shared=.*|&,public/media/|' -e '$a replicas=2' shop/supvisors.conf
selfmade own "DNS:$shop"
cp own.crt root.pem
gates
form
cat own.crt own.key | sock 1 secret set shop SUPVISORS_CERTIFICATE >/dev/null
printf %s 'a$b;c' | sock 1 secret set shop TOKEN >/dev/null
launch shop

expect "the front page" '^front 200' tls 1 /
show='/api.php?show=HTTPS,SERVER_PORT,REMOTE_ADDR'
expect "a visitor with HTTPS" '^on 443 127.0.0.7 200' tls 1 "$show" --interface 127.0.0.7
expect "a redirect with HTTPS" "^301 https://$shop/admin/" tls 1 /admin -w '%{http_code} %header{location}'
expect "a token" '^Bearer a https 200' tls 1 '/api.php?show=HTTP_AUTHORIZATION,REQUEST_SCHEME' -H 'Authorization: Bearer a'
host=plain.example.test
expect "a visitor's own headers" '^none 80 127.0.0.1 200' ask 1 "$show" -H 'X-Forwarded-For: 192.0.2.1' -H 'X-Forwarded-Proto: https'
expect "a style sheet" '^body\{\} +text/css' ask 1 /app.css -w ' %{content_type}'
expect "a module" ' text/javascript' ask 1 /app.mjs -w ' %{content_type}'
expect "PATH_INFO" '^/api.php /a b/c.php 200' ask 1 '/api.php/a%20b/c.php?show=SCRIPT_NAME,PATH_INFO'
expect "a folder" "^http://$host/admin/\?a=1" ask 1 '/admin?a=1' -o /dev/null -w '%header{location}'
expect "the script of a folder" '^ran 200' ask 1 /admin/ -X PUT
expect "the page of a folder" '^manual +200' ask 1 /manual/
expect "a route of the API" '^ran 200' ask 1 /api/users/7
policies=(-o /dev/null -w '%{http_code},%header{cache-control},%header{content-security-policy},')
for path in /app.css /manual/; do expect "the policies of $path" '^200,no-cache,,' ask 1 $path "${policies[@]}"; done
for path in /media/a.svg /media/; do expect "the policies of $path" '^200,no-cache,sandbox,' ask 1 $path "${policies[@]}"; done
expect "the policies of a script" '^200,,,' ask 1 / "${policies[@]}"
expect "a link within the project" '^ran 200' ask 1 /linked.php
expect "a secret" '^a[$]b;c a[$]b;c 200' ask 1 '/api.php?secret'
expect "a broken script" '^ 500' ask 1 /broken.php
await "the log lacks the error" logged 'the cause'

head -c 30000000 /dev/zero >photo.jpg
expect "an upload of 30 MB" '^stored 200' ask 1 /api.php -F f=@photo.jpg
expect "a chunked upload" '^stored 200' ask 1 /api.php -F f=@photo.jpg -H 'Transfer-Encoding: chunked'
expect "an uploaded script" '^stored 200' ask 1 /api.php -F f=@shop/lib/tool.php
hidden /uploads/tool.php /uploads/tool.php/a /media/seed.php /old.php.bak /old.PHP
expect "an upload as a script" ' 404' ask 1 /uploads/photo.jpg/a.php
expect "a new session" '^visit 1 200' ask 1 '/api.php?count' -c jar

put public/index.php '<?php echo "second";'
shop=$host traffic 1
must 0 ship 1 shop
clean "a deploy"
calm
expect "the new version" '^second 200' ask 1 /
expect "the session after a deploy" '^visit 2 200' ask 1 '/api.php?count' -b jar
expect "the upload after a deploy" '^30000000' ask 1 /uploads/photo.jpg -o /dev/null -w '%{size_download}'
right "files, scripts, uploads and sessions work"

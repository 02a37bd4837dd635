#!/bin/bash
# A user deploys the static sites of docs/apps/domains.md to two nodes. Each should serve as the page says.
# needs: root curl openssl jq ss pebble gunicorn
# weight: 4
. "$(dirname "$0")/../lib.bash"
guide=$(realpath "$(dirname "$0")/../../../../docs/apps/domains.md")
. "$(dirname "$0")/../ingress.bash"
nodes=2
# section prints the guide's section on static sites.
section() { sed -n '/^## Static sites$/,/^## /p' "$guide"; }
# example N FOLDER [SED...] writes the Nth app file of that section.
example() {
	mkdir -p "$2"
	section | awk -v n="$1" '/^```/ {inside = /ini/ && ++count == n; next} inside' | sed -e '' "${@:3}" >"$2/supvisors.conf"
}
redirect=(-o /dev/null -w '%{http_code} %{redirect_url}')
with_authority
authority
gates ''
form

example 1 blog -e "s/=example.com/=$shop/" -e 's/www.example.com/www.example.test/' -e '$a replicas=2'
script blog/bin/build 'mkdir -p _site/post; echo one >_site/index.html; echo post >_site/post/index.html; echo lost >_site/404.html'
must 0 ship 1 blog
await "the site has no certificate" secured 1 2
expect "the front page" 'one  200' tls 2 /
expect "a missing page" 'lost  404' tls 1 /none
expect "a folder" "301 https://$shop/post/" tls 1 /post "${redirect[@]}"
host=www.example.test await "www does not redirect over HTTPS" gives "308 https://$shop/a%2Fb.c=1" tls 2 '/a%2Fb?c=1' "${redirect[@]}"
host=www.example.test expect "www over HTTP" "308 https://$shop/a.c=1" ask 1 '/a?c=1' "${redirect[@]}"
now "apps does not list www" told 1 "apps[0]['programs'][0]['domains'][1]['url'] == 'https://www.example.test'"
etag=$(tls 1 / -o /dev/null -w '%header{etag}')
for i in 1 1 2 2; do expect "an unchanged page" ' 304' tls "$i" / -H "If-None-Match: $etag"; done

script blog/bin/build true
must 1 ship 1 blog
grep -q '_site does not exist' <<<"$said" || wrong "the deploy does not name the missing folder: $said"
! grep -qE 'max_per_node|--force' <<<"$said" || wrong "the deploy blames the spare: $said"
expect "after the failed deploy" 'one  200' tls 1 /

example 2 spa -e 's|app.example.com|http://www.example.test|'
mkdir spa/dist
echo page >spa/dist/index.html
must 1 ship 1 spa
grep -q 'belongs to the app blog' <<<"$said" || wrong "the name of a redirect is not claimed: $said"
example 2 spa -e 's|app.example.com|http://app.test|'
must 0 ship 1 spa --soak 0
host=app.test expect "a route" 'page  200' ask 2 /cart/7
host=app.test expect "a missing script" ' 404' ask 2 /gone.js

example 3 shop -e 's|shop.example.com|http://django.test|' -e '1a nodes=n1'
mkdir shop/mysite
echo 'import os; os.mkdir("staticfiles"); open("staticfiles/app.css", "w").write("style")' >shop/manage.py
cat >shop/mysite/wsgi.py <<'X'
def application(request, respond):
    if request["REQUEST_METHOD"] == "POST":
        open("media/a.txt", "w").write("upload")
    respond("200 OK", [])
    return [b"django"]
X
host=django.test
must 0 ship 1 shop --soak 0
expect "the app" 'django 200' ask 1 / -d x
must 0 ship 1 shop
expect "an asset" 'style 200' ask 1 /static/app.css
expect "an upload to the previous version" 'upload 200' ask 1 /media/a.txt
expect "the folder of the uploads" ' 404' ask 1 /media/

mkdir shop/maintenance
echo closed >shop/maintenance/index.html
section | sed -n '/^### A maintenance page/,$s/^    //p' >shop/maintenance.conf
must 0 ship 1 shop --soak 0 -f "$d/shop/supvisors.conf" -f "$d/shop/maintenance.conf"
expect "the maintenance page" 'closed  200' ask 1 /cart/7
must 0 sv 1 rollback shop
expect "after the maintenance" 'django 200' ask 1 /cart/7
right "a generated site with www, a single-page app, assets and uploads, and a maintenance page are served"

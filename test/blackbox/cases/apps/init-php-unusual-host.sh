#!/bin/bash
# A PHP app has an apostrophe in its path, on a host whose grep lacks long options, as BusyBox's does. The app runs, and
# keeps Apache's log. It serves assets whose names contain ".inc" or ".db", but no copy of a script or a database.
# needs: root curl unshare php /usr/sbin/apache2
cases=$(realpath "$(dirname "$0")/..")
. "$(dirname "$0")/../lib.bash"
# shellcheck source=test/blackbox/cases/php.bash
. "$cases/php.bash"
public=(Acme.Inc.pdf Acme.Inc.docx app.db.js logo.php-8.png learn.sql.pdf)
private=(app.db.{zip,old} app.db-wal config.php.{txt,zip} config.inc.php.js.1 dump.sql.gz)
for file in index.php lib/a.php "${public[@]}" "${private[@]}"; do put "$file"; done
put .htaccess 'PHP_value memory_limit 1G'
ends_with 0 Wrote "$SUPERVISORCTL" init "$d/shop"
home="$d/ann's site"
mkdir -p "$home/uploads" "$d/bin"
mv "$d/shop" "$home"
cd "$home/shop" || exit 1
cp index.php ../uploads/a.php
ln -s ../uploads uploads
ln -s lib alias
cat >"$d/bin/grep" <<X
#!/bin/bash
[[ " \$*" != *" --"[a-z]* ]] && exec $(type -P grep) "\$@"
X
chmod +x "$d/bin/grep"
HOME=$home PORT=28830 PATH=$d/bin:$PATH bash supvisors-php/serve.sh . >"$d/log" 2>&1 &
daemons+=($!)

get() { curl -s --noproxy '*' -w ' %{http_code}' "http://127.0.0.1:28830/$1"; }
soon get index.php || wrong "the app does not start: $(tail -n 3 "$d/log")"
for file in index.php alias/a.php; do ends_with 0 '^ran 200$' get $file; done
for file in "${public[@]}"; do ends_with 0 'echo.* 200$' get "$file"; done
for file in "${private[@]}" uploads/a.php; do ends_with 0 ' 404$' get "$file"; done
soon grep -q 'not served.*/uploads/a.php' "$d/log" || wrong "Apache's log is lost"
grep -q 'Unknown directive' "$d/log" && wrong "the log is not filtered"
right "the app runs, logs, and serves its assets"

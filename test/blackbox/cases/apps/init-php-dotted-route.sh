#!/bin/bash
# A PHP project for Heroku has a front controller in its own folder. Its routes work even if they end in .js or .xml,
# and visitors get its assets, but none of its private files.
# shellcheck disable=SC2016 # The quoted text is PHP.
# needs: root curl ip ss unshare php /usr/sbin/apache2
cases=$(realpath "$(dirname "$0")/..")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
# shellcheck source=test/blackbox/cases/php.bash
. "$cases/php.bash"
nodes=1
put Procfile 'web: vendor/bin/heroku-php-apache2'
put index.php '<?php echo "route ", $_SERVER["REQUEST_URI"];'
put app/.htaccess $'<IfVersion >= 2.3>\r\n  Require all denied\r\n</IfVersion>\r'
put app/open/.htaccess 'Require all granted'
put 'my files (1)/.htaccess' $'Order deny,allow\nDeny from all\n<FilesMatch "\\.(png|css)$">\nAllow from all\n</FilesMatch>'
put uploads/.htaccess $'<Files "*.csv">\nRequire all denied\n</Files>'
put odd/.htaccess $'<FilesMatch "(">\nRequire all denied\n</FilesMatch>'
put .htaccess 'RewriteEngine on
<Files ~ "^notes">
Deny from all
</Files>
<LimitExcept GET POST>
Require all denied
</LimitExcept>
RedirectMatch 404 /drafts/
RewriteRule ^(cache|conf)/ - [F,L]
RewriteCond %{HTTP_USER_AGENT} robot
RewriteRule .* - [F]
RewriteCond %{REQUEST_FILENAME} !-f
RewriteRule ^ index.php [QSA,L]'
put rules/.htaccess 'RewriteRule ^bills/sample - [L]
RewriteCond %{REQUEST_URI} /BILLS/ [NC,OR]
RewriteCond %{THE_REQUEST} ^GET\ /rules/wages
RewriteCond %{REQUEST_FILENAME} !\.css$
RewriteCond %{HTTP:X-Key} !=a.b
RewriteRule .* - \
	[F]
RewriteCond %{ENV:unknown} 1
RewriteRule ^night - [L]
RewriteCond %{TIME_HOUR} -lt24
RewriteCond %{REQUEST_FILENAME} -f
RewriteRule ^night - [R=404]
RedirectMatch 403 "/old list"
Redirect gone /rules/past
<Files users.csv>
Order allow,deny
</Files>
<Files *.txt>
Order allow,deny
Allow from all
</Files>
<FilesMatch ^staff>
<If "true">
Require all denied
</If>
</FilesMatch>'
put rules/members/.htaccess $'AuthType Basic\nAuthName members\nAuthUserFile /dev/null\nRequire valid-user'
put rules/members/open/.htaccess $'Satisfy any\nAllow from all'
put blog/.htaccess $'RewriteCond %{REQUEST_FILENAME} !-f\nRewriteRule ^ index.php [L]\nRewriteRule \\.txt$ - [F]'
put wiki/.htaccess $'RewriteEngine off\nFallbackResource /wiki/index.php'
for folder in blog wiki users; do put $folder/index.php "<?php echo '$folder';"; done
private=(drafts/a.html vendor/a/a.php vendor/a/README.txt data/users.json .user.txt assets/.hidden/a.txt config.yml composer.json
	dump.sql Makefile tst/Bootstrap.php tests/a.js bin/administration cli/user.php tools/import rules/night.txt
	data/{backup.zip,bills/a.pdf,medias/index.xml} storage/uploads/a.pdf)
closed=(app/a.php app/a.css 'my files (1)/a.txt' uploads/a.csv assets/notes.txt conf/a.txt blog/a.txt
	rules/{bills/a.pdf,wages.php,'old list.txt',users.csv,staff.txt})
public=(assets/app.css assets/my-notes.txt assets/conf/a.txt app/open/a.txt 'my files (1)/a.png' uploads/a.txt vendor/a/a.js
	data/medias/a.{pdf,zip,mp3} robots.txt .well-known/security.txt rules/{bills/a.css,bills/sample.pdf,pasta.txt,members/open/a.css})
for file in "${private[@]}" "${closed[@]}" odd/a.txt rules/{past,members}/a.txt; do put "$file" '"private"'; done
put tools/import
for file in "${public[@]}"; do put "$file" static; done
printf 'SQLite format 3\0' >shop/book.store
put install.php '<?php foreach (["book.store", "assets/a.sqlite-wal"] as $name) file_put_contents($name, "private");
file_put_contents("assets/orders.dat", "SQLite format 3\0private");'
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
launch shop

for route in /cart /livewire/livewire.js /sitemap.xml /users/ann.lee /old.php /assets/ /tag/.net/ /data/export.sql /.well-known/a; do
	expect "a route" "^route $route 200" ask 1 "$route"
done
for file in "${public[@]}"; do expect "$file" '^static +200' ask 1 "/${file// /%20}"; done
for route in blog/7/feed.txt blog/old.php wiki/a; do expect "a subfolder's route" "^${route%%/*} 200" ask 1 /$route; done
expect "a request that a condition admits" 'private.* 200' ask 1 /rules/bills/a.pdf -H 'X-Key: a.b'
expect "a denied route" ' 403' ask 1 /rules/bills/7
expect "a denied client" ' 403' ask 1 /robots.txt -A robot
expect "a denied method" ' 403' ask 1 /cart -X PUT
expect "a second script" '^ 200' ask 1 /install.php
expect "a folder with a broken rule" ' 500' ask 1 /odd/a.txt
expect "a folder that is gone" ' 410' ask 1 /rules/past/a.txt
expect "a folder with a login" ' 401' ask 1 /rules/members/a.txt
closed=("${closed[@]// /%20}")
hidden "${private[@]/#//}" /book.store /assets/orders.dat /assets/a.sqlite-wal /.htaccess /Procfile /supvisors.conf /supvisors-php/{serve.sh,httpd.conf}
denied "${closed[@]/#//}" //app/a.css /assets/../app/a.css /%61pp/a.css /app/a.php/b
await "the log does not name a refused file" logged 'not served.*/dump.sql'
right "all routes reach the app, and private files stay private"

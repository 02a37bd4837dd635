#!/bin/bash
# The .htaccess files of a PHP app apply, even those that it writes while it runs, but they lift none of the protections.
# shellcheck disable=SC2016 # The quoted text is PHP.
# needs: root curl ip ss unshare php /usr/sbin/apache2
cases=$(realpath "$(dirname "$0")/..")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
# shellcheck source=test/blackbox/cases/php.bash
. "$cases/php.bash"
nodes=1
put index.php '<?php echo "front";'
put .htaccess 'Require all granted
Options +Indexes +ExecCGI +Includes +MultiViews
php_value memory_limit 1G
php_flag display_errors off
IndexIgnore *
AddHandler application/x-httpd-ea-php81 .php
AddOutputFilter DEFLATE css
AddOutputFilterByType DEFLATE text/html
Header set X-Shop yes
ExpiresActive on
ExpiresByType text/css "access plus 1 minute"
ErrorDocument 403 closed
Redirect 301 /old /new
<IfModule !mod_rewrite.c>
Deny from all
</IfModule>
RewriteEngine on
RewriteRule ^settings$ config.yml [L]
RewriteRule ^run$ uploads/a.php [L]
RewriteRule ^picture$ uploads/a.svg [L]
RewriteRule ^source\.php$ - [H=text/plain]'
put plugin.php '<?php
mkdir("uploads/a/b/c/paid", 0777, true);
file_put_contents("uploads/a/b/c/paid/.htaccess", "deny from all");
foreach (["a.php", "a.jpg", "a.svg", "a/b/c/paid/book.pdf"] as $name) copy("source.php", "uploads/$name");
symlink("uploads", "media");
copy("open/.htaccess", "uploads/.htaccess");'
put upload.php '<?php copy("php://input", "uploads/.htaccess");'
put open/.htaccess 'Allow from all
DirectoryIndex .secret a.php
<If "true">
Require all granted
SetHandler "proxy:unix:/proc/self/cwd/php-fpm.sock|fcgi://localhost"
Header unset Content-Security-Policy
</If>'
put plain/.htaccess $'<Files *>\nSetHandler none\nForceType text/plain\n</Files>'
put office/.htaccess 'RewriteRule !\.(css|js|png)$ index.php [L]'
put office/index.php '<?php echo "please log in";'
put members/.htaccess $'AuthType Basic\nAuthName members\nAuthUserFile .htpasswd\nRequire valid-user'
put .htpasswd "ann:$(php -r 'echo password_hash("key", PASSWORD_BCRYPT, ["cost" => 4]);')"
for file in config.yml source.php open/{.secret,a.db.old,a.php} plain/a.php office/{1.pdf,lib/reset.php} {members,test}/index.php; do
	put "$file"
done
for file in office/app.css how-to.php.html; do put $file static; done
mkdir shop/uploads
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
launch shop

expect "the plugin" '^ 200' ask 1 /plugin.php
expect "a folder that the plugin has closed" '^closed 403' ask 1 /uploads/a/b/c/paid/book.pdf
for path in /office/{1.pdf,lib/reset.php}; do expect "$path" '^please log in 200' ask 1 "$path"; done
expect "an asset" '^static +yes max-age=60' ask 1 /office/app.css --compressed -w '%header{x-shop} %header{cache-control}'
expect "a redirect" "^301 http://$shop/new" ask 1 /old -o /dev/null -w '%{http_code} %header{location}'
expect "a stranger" ' 401' ask 1 /members/
expect "a member" '^ran 200' ask 1 /members/ -u ann:key
expect "a page about PHP" '^static +200' ask 1 /how-to.php.html --compressed --etag-save etag
expect "an unchanged page" '^ 304' ask 1 /how-to.php.html --compressed --etag-compare etag
for path in / /tag/.net/ /dav/.file /a%2Fb; do expect "$path" '^front 200' ask 1 $path --compressed; done
for path in /open/ /open/a /plain/a.php /test/; do expect "$path" '^ran 200' ask 1 $path; done

hidden /config.yml /settings /open/{.secret,a.db.old} /run /media/a.php /uploads/{,a.php,a.php/b,a.jpg/b.php}
expect "a script with another handler" '^ 200' ask 1 /source.php
expect "an upload with PHP's handler" '^<\?php.* 200' ask 1 /uploads/a.jpg
for path in /{uploads,media}/a.svg /picture; do expect "$path" ' sandbox' ask 1 "$path" -w '%header{content-security-policy}'; done
! logged php_value || wrong "each request logs the php_value line"

# upload RULE... replaces the .htaccess of the shared folder.
upload() { expect "the upload of $*" '^ 200' ask 1 /upload.php --data-binary "$(printf '%s\n' "$@")"; }
upload 'SetHandler none' 'Options -Indexes' 'RewriteRule \.jpg$ - [F]' 'RedirectMatch 403 \.svg$'
denied /uploads/a.{jpg,svg}
script='fcgi://localhost%{DOCUMENT_ROOT}/uploads/a.php'
for rule in "$script [P]" "- [H=proxy:unix:/proc/self/cwd/php-fpm.sock|$script]"; do
	upload "RewriteRule ^ $rule"
	for path in /uploads/{a.jpg,absent}; do expect "$path with $rule" ' 40[34]' ask 1 "$path"; done
done
upload 'RewriteRule ^ - [E=PHP_VALUE:auto_prepend_file=uploads/a.jpg]'
expect "an upload in PHP's settings" '^front 200' ask 1 /uploads/absent
upload '<If true>' '<If true>' 'Redirect 0' 'Header unset Content-Security-Policy' '</If>' '</If>'
for path in /uploads/{a.php,.htaccess}; do expect "$path with another status" '^ [0-9]{3}' ask 1 "$path"; done
expect "the sandbox" ' sandbox' ask 1 /uploads/a.svg -w '%header{content-security-policy}'
upload 'RewriteRule ^ /a%{ENV:HOME}z [R]'
expect "a variable of the app" "^http://$shop/az" ask 1 /uploads/a.jpg -o /dev/null -w '%header{location}'

put .htaccess "ErrorDocument 404 missing"
sed -i -e s/app:shop/app:site/ -e "s/$shop/site.example.test/" shop/supvisors.conf
launch shop
host=site.example.test expect "the page for missing files" "^missing 404" ask 1 /absent
right "the rules apply, and the protections hold"

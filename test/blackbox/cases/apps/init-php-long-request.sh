#!/bin/bash
# Visitors send long queries, paths and headers to a PHP app. The script gets each request whole, or does not run.
# shellcheck disable=SC2016 # The quoted text is PHP.
# needs: root curl ip ss unshare php /usr/sbin/apache2
cases=$(realpath "$(dirname "$0")/..")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
# shellcheck source=test/blackbox/cases/php.bash
. "$cases/php.bash"
nodes=1
put index.php '<?php echo strlen($_GET["q"] ?? ""), " ", strlen($_COOKIE["c"] ?? "");'
put same.php
put .htaccess 'RewriteEngine on
RewriteRule ^twice$ index.php?%{QUERY_STRING} [QSA,L]
RewriteRule ^same.php$ same.php?%{QUERY_STRING} [QSA,L]
RewriteRule ^path/(.*) index.php/$1$1 [DPI,L]'
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
launch shop

zeros() { printf "%0$1d" 0; }
half=$(zeros 9000)
expect "a request that fits" '^15900 15900 200' ask 1 "/route?q=$(zeros 15900)" -H "Cookie: c=$(zeros 15900)"
expect "a long query" ' 414$' ask 1 "/?q=$half$half"
expect "a long path" ' 414$' ask 1 "/index.php/$half$half"
expect "a long cookie" ' 400$' ask 1 / -H "Cookie: c=$half$half"
expect "a repeated header" ' 400$' ask 1 / -H "X-A: $half" -H "X-A: $half"
expect "a repeated header with a long name" ' 400$' ask 1 / -H "X$half: $(zeros 5000)" -H "X$half: $(zeros 5000)"
expect "a rewritten query" ' 414$' ask 1 "/twice?q=$half"
expect "a rewritten path" ' 4..$' ask 1 "/path/$half"
expect "a rewritten query for the same script" ' 4..$' ask 1 "/same.php?q=$half"
right "PHP gets whole requests only"

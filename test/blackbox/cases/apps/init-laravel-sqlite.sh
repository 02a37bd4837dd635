#!/bin/bash
# A Laravel project with SQLite deploys with the file that init writes, and keeps its database. The stand-in for artisan
# refuses a missing database file, as Laravel 8 does. init-laravel.sh runs the real framework.
# shellcheck disable=SC2016 # The quoted text is PHP.
# needs: root curl ip ss unshare php /usr/sbin/apache2
cases=$(realpath "$(dirname "$0")/..")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
# shellcheck source=test/blackbox/cases/php.bash
. "$cases/php.bash"
nodes=1
put database/database.sqlite local
put database/.gitignore '*.sqlite*'
put storage/.gitignore ''
put config/database.php '<?php return ["database" => database_path("database.sqlite")];'
put public/index.php '<?php readfile("../database/database.sqlite");'
put artisan '<?php
if ($argv[1] != "migrate") exit(0);
if (!file_exists("database/database.sqlite")) { echo "the database file does not exist\n"; exit(1); }
file_put_contents("database/database.sqlite", "migrated;", FILE_APPEND);'
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
launch shop
expect "the first database" '^migrated; 200' ask 1 /
put VERSION 2
must 0 ship 1 shop
expect "the database after a deploy" '^migrated;migrated; 200' ask 1 /
right "the first deploy has migrated the database, and the second has kept it"

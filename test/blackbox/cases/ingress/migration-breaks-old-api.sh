#!/bin/bash
# The program web shows what the program api returns. Version 2 is good, but its migration breaks the api of version 1.
# The deploy must not return to the version that the migration has broken.
# needs: root curl ip ss unshare
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
# pair CODE CONDITION: a version whose api fails if the Python expression is true.
pair() {
	version "$1" '' ready_timeout=10 '[program:api]' 'command=./bin/api' port=9100
	sed "s|'sick' in arg and next|$2 and next|; s|arg\['sick'\] or 1|1|" "$d/$1/bin/web" >"$d/$1/bin/api"
	chmod +x "$d/$1/bin/api"
	sed -i "s|'sick' in arg and next|os.system('curl -sfo /dev/null http://127.0.0.1:9100/') and next|; s|arg\['sick'\] or 1|1|" "$d/$1/bin/web"
}
pair v1 "os.path.exists(D + '/flags/migrated')"
own="prepare_once=touch $d/flags/migrated" pair v2 False
gates
form
launch v1
must 0 ship 1 v2
expect "the site after the deploy" 'v2 n1 200' ask 1 /
right "the good version stays"

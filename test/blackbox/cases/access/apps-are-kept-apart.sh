#!/bin/bash
# The pipeline of blog gets neither the files of shop, nor the password that a plain program takes from the daemon's environment.
# An admin may ask for that password, and a stored version keeps a variable that a section begins to use later.
# needs: root setpriv
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1 drop=''
# version NAME USER [OPTION]: an app in a folder of the case.
version() {
	printf '%s\n' "[app:$1]" "user=$2" "path=$d/srv-$1" 'prepare=sh -c "env >prepared"' "$3" "[program:$1]" command=./bin/web | app "$1"
}
deploy() { sv 1 deploy "$d/$1" --soak 0; }
pipeline() { by "$ci" sv 1 run blog -- "$@" </dev/null; }
member 1 <<<$'[program:billing]\ncommand=sleep 1000\nenvironment=KEY="%(ENV_BILLING_KEY)s",P="%(ENV_PATH)s"'
BILLING_KEY=tiger REGION=west boot 1
complete
ci=$(sv 1 token create ci --role operate --programs blog)

version blog bin
must 0 deploy blog
grep -q 'blog does not inherit .*: BILLING_KEY;' <<<"$said" || wrong "the deploy does not name what it withholds: $said"
must 0 pipeline env
! grep -q tiger - srv-blog/current/prepared <<<"$said" || wrong "run or prepare gets the password"
! fact "$(pid_of blog)" BILLING_KEY >/dev/null || wrong "the program of blog gets the password"
version blog bin 'environment=KEY="%(ENV_BILLING_KEY)s"'
must 1 by "$ci" deploy blog
grep -q 'BILLING_KEY is withheld' <<<"$said" || wrong "the refusal does not name the variable: $said"

version shop daemon 'environment=KEY="%(ENV_BILLING_KEY)s",AREA="%(ENV_REGION)s"'
must 0 deploy shop
! grep -q 'warning.*BILLING_KEY' <<<"$said" || wrong "the deploy warns of a variable that an admin has asked for: $said"
await "shop does not get the password that an admin has asked for" all_have shop KEY tiger
must 0 pipeline printenv REGION PATH
must 1 pipeline cat "$d/srv-shop/current/bin/web"

version shop sys
must 0 deploy shop
await "the former user of shop reads its code" eval '! can daemon cat srv-shop/current/bin/web'
must 0 sv 1 rollback shop --soak 0
await "shop does not run as its former user after a rollback" all_have shop uid "$(id -u daemon)"
right "the apps are kept apart"

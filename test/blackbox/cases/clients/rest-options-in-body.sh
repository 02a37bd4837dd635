#!/bin/bash
# curl sends options in a body, or twice. The /ops routes apply them, or refuse the request with the option's name.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
ask() { curl -s --noproxy '*' -m 60 -u ops:case-password -w ' status %{http_code}' "${@:2}" "http://127.0.0.1:$((port + 1))/ops/$1"; }
said=$(ask 'token_create/ci?role=operate' -d '{"programs": ["shop:*"], "expires": "1h"}')
read -r _ role programs expires _ < <(sv 1 token list | grep '^ci ')
[[ $role = operate && $programs = 'shop:*' && $expires != - ]] || wrong "the token has the role '$role', programs '$programs' and expiry '$expires'"

refused_for() {
	said=$(ask "${@:2}")
	[[ $said = *"$1"*'status 400' ]] || wrong "${*:2} is not refused for $1: $said"
}
refused_for 'grep is given twice' 'logs?grep=a&grep=b'
refused_for 'grep=%zz' 'logs?grep=%zz'
refused_for 'grep=a' logs -X GET -d grep=a
refused_for 'since is given twice' 'audit?since=1h&since=2h'
refused_for 'plan is given twice' 'apps/shop?plan=false&plan=true' -X PUT
refused_for 'plan=true;' 'apps/shop?plan=true;soak=1' -X PUT
refused_for 'without_missing is given twice' 'releases/shop?without_missing=true&without-missing=false' -X PUT
refused_for colour 'run/shop?colour=red'
[[ $(ask backup -d '{}' -o /dev/null) = *200 ]] || wrong "a backup with an empty JSON object fails"
right "no option is dropped"

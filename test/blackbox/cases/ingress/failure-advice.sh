#!/bin/bash
# A new version of a one-replica site lacks a module. The deploy must not advise --force or max_per_node=1, which stop the
# healthy replica, unless an address is in use. On another node, doctor keeps output and advice apart, and lists have one line.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
for code in v1 crash conflict; do own='nodes=n2' version $code; done
own=$'nodes=n2\nprepare=python3 -c "import no_such_module"' version prepare
sed -i '2i import no_such_module' crash/bin/web
sed -i '2i raise OSError(98, "Address already in use")' conflict/bin/web
gates
form
launch v1
for code in prepare crash; do
	ends_with 1 no_such_module ship 1 $code
	! grep -qE -e '--force|max_per_node' <<<"$said" || wrong "$code: the deploy blames the spare: $said"
done
must '0|1' sv 1 doctor
[[ $said == *'|     import no_such_module'* ]] || wrong "doctor loses the indentation: $said"
[[ $said == *'to see more'* && $said != *'| to see more'* ]] || wrong "doctor has no advice beside the output: $said"

must 1 ship 1 conflict
[[ $said == *max_per_node=1*--force* ]] || wrong "the deploy has no advice for an address in use: $said"
# has_only_cause COMMAND: $said, the output of the command, has a line with the cause, but neither output nor advice.
has_only_cause() {
	grep -q 'web_1 is .*Address already in use' <<<"$said" || wrong "$1 has no line with the cause: $said"
	! grep -qE 'Traceback|to see more|max_per_node' <<<"$said" || wrong "$1 has more than the cause: $said"
}
must '0|1' sv 2 history
has_only_cause history
said=$(on_terminal "$SUPERVISORCTL" -s "unix://$d/2/s.sock" releases shop | tr -s ' \n' ' ') # The terminal wraps the line.
has_only_cause releases
right "a failure has a cause, output, and only the advice for which there is evidence"

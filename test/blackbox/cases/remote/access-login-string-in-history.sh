#!/bin/bash
# An admin gives token revoke a login string in place of its name. That ends the login, and readers do not get the string.
# needs: root unshare ip
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34900
first
invite 1 guest read
log_in "$svc"
invite 1 ann admin
said=$(on 1 token revoke "$svc") || wrong "token revoke fails: $(last "$said")"
is_recorded() { me history | grep token_revoke; }
soon is_recorded || untried "the history lacks the command"
[ -z "$(string svc "$(me history)")" ] || wrong "a reader finds a login string in the history"
! SUPVISORS_LOGIN=$svc me token list >/dev/null || wrong "the login still works"
right "the login is revoked, and not in the history"

#!/bin/bash
# A user gets the address, the login or the place of a flag wrong. A terminal should get the next step, and a script not.
. "$(dirname "$0")/../lib.bash"
address=127.0.0.1:28836
printf '[inet_http_server]\nport=%s\nusername=ops\npassword=right\n' $address | conf
echo '[supervisord]' >"$d/bare.conf"
up
advises() {
	ends_with 0 "$1" on_terminal "$SUPERVISORCTL" "${@:2}"
	[[ ! $("$SUPERVISORCTL" "${@:2}" 2>&1) =~ $1 ]] || wrong "a script gets advice from '${*:2}'"
}
for command in status doctor; do
	advises "Add http:// .*http://$address" -s $address $command
	advises 'Add unix://' -s "$d/s.sock" $command
	advises 'http://HOST:PORT' -s tcp://$address $command
	advises 'file= in its' -s "unix://$d/other.sock" $command
	advises 'Log in with -u' -s http://$address $command
	advises 'password is wrong' -s http://$address -u ops -p wrong $command
	advises 'Check the scheme and the path' -s http://$address/api -u ops -p right $command
	advises 'Add .unix_http_server' -c "$d/bare.conf" $command
	advises 'Put it first' -s "unix://$d/s.sock" $command -c "$d/s.conf"
done
kill "$pid"
wait "$pid"
advises 'Start the daemon, or .*port=' -s http://$address status
cd "$d" || exit
cp s.conf supervisord.conf
advises 'comes from .*supervisord.conf.* -c FILE' status
advises 'comes from .*supervisord.conf.* -c FILE' doctor
right "each mistake leads to its next step"

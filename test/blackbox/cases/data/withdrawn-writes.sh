#!/bin/bash
# A failed deploy gives the uploads of the withdrawn version to the version that stays, and names its other files. That
# includes what the spare writes while it stops. A version that has never served causes no message.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
members < <(printf '%s\n' '[ingress]' "http=127.0.0.1:$((port + 10))" https=none acme=none)
form
# variant CODE SCRIPT [LINES]: the replicas run SCRIPT, in which serve starts the server.
variant() {
	app "$1" < <(printf '%s\n' '[app:shop]' "$3" '[program:web]' 'command=sh run' domain=http://shop.test)
	printf '%s\n' 'serve() { exec bin/web listen=$PORT; }' "$2" >"$1/run"
}
variant v1 serve
mkdir v1/media
echo old >v1/media/logo.png
ends_with 0 'is in use' ship 1 v1 --soak 0
path=$(dirname "$(find "$d/1" -type l -name current)")

variant v2 'echo seed >seed.png; echo key >key; exit 1'
ends_with 1 'version 2 of shop is withdrawn' ship 1 v2 --soak 0
[[ $said != *'has written'* ]] || wrong "a version that has never served causes a message: $said"

# The spare serves, and is slow to stop. The regular replica fails.
variant v3 '[ "$SUPERVISOR_PROCESS_NAME" = web_1 ] || exit 1
save() { mkdir uploads media; echo photo >uploads/a.png; echo new >media/logo.png; echo order >db.json; touch gen.png; }
trap "sleep 3; save; exit" TERM
serve & wait' $'prepare=touch built.png\ndisposable=/gen.png'
echo code >v3/icon.png
ends_with 1 'in use has got the uploads.*shared=.*withdrawn version has written .*3/db.json.* moves to .*/unshared/3' \
	ship 1 v3 --soak 0
now "the version in use lacks the upload" grep -qx photo "$path/current/uploads/a.png"
now "a file was overwritten" grep -qx old "$path/current/media/logo.png"
for file in seed.png icon.png built.png gen.png db.json; do
	now "$file was carried over" test ! -e "$path/current/$file"
done
await "the other file is not where the deploy says" grep -qsx order "$path/unshared/3/db.json"
right "a failed deploy loses no upload"

#!/bin/bash
# The old version writes its first files after the deploy's last check, here when it is stopped. The new version gets an
# upload. Another file gives status 1, and doctor names it until the new version has it. written_files=warn passes it.
# A written file refuses no deploy whose upload has the same content.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
# variant CODE FAREWELL [LINE]: the program runs FAREWELL when it is stopped.
variant() {
	app "$1" < <(printf '%s\n' '[app:shop]' "$3" '[program:web]' 'command=sh serve' startsecs=0)
	printf '%s\n' "trap '$2; exit' TERM" "touch $d/flags/$1" 'while sleep 0.1; do :; done' >"$1/serve"
}
# deploys STATUS PATTERN CODE
deploys() {
	ends_with "$1" "$2" ship 1 "$3" --soak 0
	await "$3 does not start" test -e "$d/flags/$3"
}
variant v1 'mkdir uploads; echo photo >uploads/a.png'
deploys 0 'is in use' v1
variant v2 'echo order >db.json'
deploys 0 'during the deploy.*releases/1/uploads/a.png.*shared=uploads/' v2
path=$(dirname "$(find "$d/1" -type l -name current)")
now "the new version lacks the upload" grep -qx photo "$path/current/uploads/a.png"

variant v3 'touch note'
mkdir v3/uploads
echo other >v3/uploads/a.png
ends_with 1 'releases/2/uploads/a.png, which other versions do not see' ship 1 v3 --soak 0
echo photo >v3/uploads/a.png
deploys 1 'version 3 .* but it lacks files.*releases/2/db.json: copy .*/current.*shared=db.json' v3
doctor_names() { sv 1 doctor 2>&1 | grep -qF "$1"; }
await "doctor does not name the file" doctor_names 'releases/2/db.json, which the app'
cp "$path/releases/2/db.json" "$path/current/"

variant v4 : $'shared=db.json\nwritten_files=warn'
deploys 0 'version 4 of shop is in use' v4
now "the advice has lost the order" grep -qx order "$path/shared/db.json"
right "no deploy ends with 0 without a late file"

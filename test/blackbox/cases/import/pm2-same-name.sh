#!/bin/bash
# A user has called "pm2 start index.sh" in two folders, which gives two apps of one name. Each should run once.
. "$(dirname "$0")/../lib.bash"
for app in shop blog; do
	mkdir "$d/$app"
	echo "echo $app >>$d/ran; exec sleep 100" >"$d/$app/index.sh"
done
entry() { echo "{\"name\": \"index\", \"pm_exec_path\": \"$d/$1/index.sh\", \"pm_cwd\": \"$d/$1\", \"exec_interpreter\": \"bash\"}"; }
echo "[$(entry shop), $(entry blog)]" >"$d/dump.pm2"
"$SUPERVISORD" import "$d/dump.pm2" | conf
up
reach shop:index RUNNING
reach blog:index RUNNING
soon awk 'END { exit NR < 2 }' "$d/ran"
ran=$(sort "$d/ran" | paste -sd,)
[ "$ran" = blog,shop ] || wrong "the daemon runs $ran"
right "both run, each once"

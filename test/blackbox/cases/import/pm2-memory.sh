#!/bin/bash
# An app of PM2 is a shell script with max_memory_restart. PM2 measures only the shell, so the import should not write a
# limit that also counts its children, and should say so.
. "$(dirname "$0")/../lib.bash"
echo '{"apps": [{"name": "app", "script": "start.sh", "max_memory_restart": "60M"}]}' >"$d/ecosystem.config.json"
"$SUPERVISORD" import "$d/ecosystem.config.json" >"$d/i.conf" && wrong "the import ended with 0"
grep -q '^memory_restart' "$d/i.conf" && wrong "the limit counts the children of the script"
grep -q '^; left out: max_memory_restart' "$d/i.conf" || wrong "no comment names max_memory_restart"
right "the import leaves the limit out and says so"

#!/bin/bash
# A user imports the PM2 file of their own app for the system's daemon. The app should run as that user, not as root.
# needs: root setpriv
. "$(dirname "$0")/../lib.bash"
chmod 755 "$d"
mkdir "$d/app"
cp "$SUPERVISORD" "$d/supvisors"
echo "id -un >$d/app/who; exec sleep 100" >"$d/app/app.sh"
echo '{"apps": [{"name": "app", "script": "app.sh"}]}' >"$d/app/ecosystem.config.json"
chown -R nobody "$d/app"
setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups "$d/supvisors" import "$d/app/ecosystem.config.json" | conf
up
soon test -s "$d/app/who" || timed_out "the app is $(state app)"
[ "$(cat "$d/app/who")" = nobody ] || wrong "the app runs as $(cat "$d/app/who")"
right "the app runs as its user"

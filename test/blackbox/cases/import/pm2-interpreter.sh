#!/bin/bash
# An ecosystem file has a script without an ending, like bin/www of Express, and a Python script. As under PM2, the first
# should run with node, and the output of the second should not stay in its buffer.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/bin" "$d/path"
echo 'require("../app")' >"$d/bin/www"
printf '#!/bin/sh\nexec sleep 100\n' >"$d/path/node"
chmod +x "$d/path/node"
unset PYTHONUNBUFFERED
echo "import time; print('hello'); time.sleep(100)" >"$d/bot.py"
echo '{"apps": [{"name": "www", "script": "./bin/www"}, {"name": "bot", "script": "bot.py"}]}' >"$d/ecosystem.config.json"
PATH=$d/path:$PATH "$SUPERVISORD" import "$d/ecosystem.config.json" | conf
up
soon is www RUNNING || timed_out "bin/www is $(state www)"
has_logged() { ctl tail bot | grep -q hello; }
soon has_logged || timed_out "the log of bot.py is empty"
right "both run as under PM2"

#!/bin/bash
# A nightly backup goes through a proxy, which one day gets single sign-on. The good backup must survive.
# needs: root unshare ip jq curl nginx
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34900
host 1
guarded 1
boot 1
running 1
nginx_with 34910 "location = /sign-in { default_type text/html; return 200 '<html>Sign in</html>'; }
	location / { if (-f $d/sso) { return 302 /sign-in; } proxy_pass http://127.0.0.1:34901; proxy_http_version 1.1; }"
save() { me -s http://127.0.0.1:34910 -u ops -p secret backup node.tar.gz; }
said=$(save) || wrong "backup fails through the proxy: $(last "$said")"
touch "$d/sso"
said=$(save) && wrong "backup ends with 0 without a new backup"
tar tzf node.tar.gz >/dev/null 2>&1 || wrong "the backup is now '$(head -c 30 node.tar.gz)': $(last "$said")"
right "the file is still a backup"

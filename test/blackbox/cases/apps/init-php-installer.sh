#!/bin/bash
# An installer writes settings that locate the code by __DIR__, and the data by the path of one version. The deploy that shares
# them fails, but the old version still serves, and the dictated edit helps. That version's folder stays while the settings name it.
# weight: 4
# needs: root curl ip ss unshare php /usr/sbin/apache2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
. "$(dirname "$0")/../php.bash"
declare said
nodes=1
put index.php '<?php if (is_file("conf/site.php")) require "conf/site.php";'
put lib.php
put install.php "<?php mkdir('conf'); file_put_contents('a.png', 'rows'); echo __DIR__;
file_put_contents('conf/site.php', '<?php require __DIR__ . \"/../lib.php\"; readfile(\"' . __DIR__ . '/a.png\");');"
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
sed -i 's/^written_files=.*/&\nsticky=true\nkeep=1/; $a ready_timeout=10' shop/supvisors.conf
gates
form
launch shop
first=$(ask 1 /install.php -w '')
sed -i 's|^sticky=.*|&\nshared=a.png,conf/|' shop/supvisors.conf
must 1 sv 1 deploy ./shop --soak 1
cure=$(sed -n 's/.*replace __DIR__ and .* by \(.*\) in that file.*/\1/p' <<<"$said" | head -1)
expect "the old version after the failure" '^ranrows 200' ask 1 /
sed -i "s|__DIR__|$cure|; s|/\.\./|/|" "$first/conf/site.php"
for _ in 1 2 3; do must 0 sv 1 deploy ./shop --soak 0; done
[[ $said == *"replace $first by"* ]] || wrong "the deploy does not name the stored path: $said"
expect "the app after three deploys" '^ranrows 200' ask 1 /
expect "a single shared picture" '^rows 200' ask 1 /a.png
sed -i 's|releases/1/|current/|' "$first/conf/site.php"
must 0 sv 1 deploy ./shop --soak 0
await "the first version stays without a reason" test ! -e "$first"
right "the app has served after each deploy"

#!/bin/bash
# Valid rules do not start or place what they name. check should say so, and doctor too unless they may be deliberate.
. "$(dirname "$0")/../lib.bash"
port=33630 nodes=2
first='<start_sequence>1</start_sequence>'
rules "<application name='hollow'>$first</application>
<application name='manual'><programs><program name='manual'>$first</program></programs></application>
<application name='astray'><identifiers>n2</identifiers></application>"
for n in 1 2; do
	printf '[program:%s]\ncommand=sleep 1000\nautostart=false\n' hollow manual astray | node $n "rules_files=$d/rules.xml"
done
checked=$("$SUPERVISORD" check -c "$d/1/s.conf")
for text in '^note.*hollow has a start_sequence' '^note.*manual.*only on request' '^warning.*astray may run on n1'; do
	grep -q "$text" <<<"$checked" || wrong "check lacks '$text': $checked"
done
printf '[program:hollow]\ncommand=sleep 1000\nautostart=false\n' >"$d/set.conf"
ends_with 0 'hollow has a start_sequence' "$SUPERVISORD" check "$d"
cluster
lists_each_once() { [ "$(at 2 doctor | grep '(rules)' | grep -oE '(hollow|manual|astray) ' | xargs)" = 'astray hollow' ]; }
soon lists_each_once || wrong "doctor says: $(at 2 doctor)"
right "check and doctor name the rules"

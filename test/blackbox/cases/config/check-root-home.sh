#!/bin/bash
# A program has user=nobody and still gets HOME=/root from the daemon, so its tools fail with "permission denied". That
# is compatible, but "supvisors check" should mention it.
# Sources: Supervisor/supervisor#161, #307, #435, #453, #519, #587, #711, #1171, paperless-ngx/paperless-ngx#3638
# needs: root
. "$(dirname "$0")/../lib.bash"
conf <<<$'[program:a]\ncommand=sleep 1000\nuser=nobody\ndirectory=/'
said=$(HOME=/root check)
grep -q HOME <<<"$said" && right "$said"
wrong "the program gets HOME=/root, and check says '$said'"

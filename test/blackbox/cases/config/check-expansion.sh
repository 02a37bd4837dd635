#!/bin/bash
# A user writes %(program_name)_%(process_num)d and forgets the letter s after the first bracket. The message should say
# so. Its advice "a percent sign is written %%" leads to a configuration that is accepted and wrong.
# Source: Supervisor/supervisor#1017
. "$(dirname "$0")/../lib.bash"
conf <<<$'[program:a]\ncommand=sleep 1000\nnumprocs=2\nprocess_name=%(program_name)_%(process_num)d'
said=$(check | tail -n 1)
grep -qF '%(program_name)s' <<<"$said" && right "${said##*\] }"
wrong "for a missing letter check says: $(grep -o 'unsupported.*' <<<"$said")"

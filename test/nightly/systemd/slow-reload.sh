# shellcheck shell=sh
# A program needs 100 s to stop. "systemctl reload" should wait for it and succeed: deployment tools stop at its exit
# status.
conf <<C
[program:slow]
command=sh -c "trap '' TERM; while :; do sleep 1; done"
stopwaitsecs=100
C
reach slow RUNNING
systemctl reload supervisor && right "the reload succeeds"
sleep 5
wrong "the reload fails ($(show ReloadResult)), and the daemon has done it: slow is $(state slow)"

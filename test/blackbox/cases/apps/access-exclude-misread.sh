#!/bin/bash
# exclude has a line of Python's usual .gitignore, or two patterns with a blank between them. It must do what is meant, or say something.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
# try VALUE: $files has the deployed files. It fails if deploy has objected to the option.
try() {
	printf '%s\n' '[app:shop]' "exclude=$1" '[program:web]' 'command=./bin/web' | app v1
	touch v1/{.env,task.py,a.pyc}
	said=$(ship 1 v1 2>&1)
	local status=$?
	! grep -E 'exclude|\.env' <<<"$said" | grep -qiE 'warning|error|note|^deploy:' || return 1
	[ $status = 0 ] || untried "$(tail -n 1 <<<"$said")"
	files=$(sv 1 run shop -- ls -A </dev/null)
}
lines=$'\n  .env\n  *.py,cover' blank='.env *.pyc'
! try "$lines" || grep -qx task.py <<<"$files" || faults="the line *.py,cover silently leaves out all *.py; "
! try "$blank" || ! grep -qxF .env <<<"$files" || faults+="exclude=$blank silently uploads .env"
[ -z "$faults" ] || wrong "$faults"
right "exclude does what is meant, or objects"

#!/bin/bash
# Runs one replica of a PHP app: php-fpm, and Apache on $PORT. The argument is the document root.
# supervisorctl init has written the files of this folder. You may edit them.
set -euo pipefail

fail() {
	echo "$*" >&2
	exit 1
}

search_path=$PATH:/usr/local/sbin:/usr/sbin

# find_program NAME... prints the path of the first program that the host has.
find_program() {
	local name file
	for name; do
		file=$(PATH=$search_path type -P "$name") && [ -x "$file" ] && echo "$file" && return
	done
	return 1
}

# find_fpm prefers the version of the command php, which runs Composer and the migrations, and then the newest.
find_fpm() {
	local version others
	version=$(php -n -r 'echo PHP_MAJOR_VERSION, ".", PHP_MINOR_VERSION;' 2>/dev/null) || version=
	mapfile -t others < <(PATH=$search_path compgen -c php-fpm | grep -x 'php-fpm[0-9.]*' | sort -rV)
	find_program "php-fpm$version" "php-fpm${version/./}" php-fpm "${others[@]}"
}

missing=()
fpm=$(find_fpm) || missing+=(php-fpm)
apache=$(find_program apache2 httpd) || missing+=(apache2-bin)
[ -e /etc/mime.types ] || missing+=(media-types)
[ ${#missing[@]} = 0 ] || fail "This host lacks ${missing[*]}. On Debian and Ubuntu, run: apt install ${missing[*]}"

here=$(cd "$(dirname "$0")" && pwd -P)
app=$(dirname "$here")
root=$(cd "${1:?name the document root, such as public}" && pwd -P)
[[ $root/ == "$app"/* ]] || fail "The document root $1 is shared, so its scripts would not run. Share only its data folders."

# The replicas of a host share sessions and temporary files, which outlive deploys. Each replica has a folder for the rest.
export SUPVISORS_PHP_STATE=$HOME/.supvisors-php/${SUPERVISOR_GROUP_NAME:-app}
run=$SUPVISORS_PHP_STATE/${PORT:?set port=auto}
rm -rf "$run"
(umask 077 && mkdir -p "$run" "$SUPVISORS_PHP_STATE"/{sessions,tmp})
find "$SUPVISORS_PHP_STATE/tmp" -type f -mtime +10 -delete 2>/dev/null || true
cd "$run"
touch empty.txt
# The path of a socket must be short, and a path in Apache's expressions must have no apostrophe.
short_run=/proc/self/cwd
[ -d $short_run ] || short_run=$run
socket=$short_run/php-fpm.sock

command=("$apache" -D FOREGROUND -d "$app" -f "$here/httpd.conf")
[ "$root" != "$app" ] || command+=(-D ROOT_IS_PROJECT)
! grep -Eiqs '^\s*ErrorDocument\s+404\s' "$root/.htaccess" || command+=(-D OWN_404_PAGE)
for modules in "${apache%/*}"/../{lib/apache2/modules,lib{64,}/httpd/modules,lib{,exec}/apache2,modules}; do
	[ ! -d "$modules" ] || break
done
for name in mpm_event unixd version access_compat alias auth_{basic,digest} authn_{core,file} authz_{core,groupfile,host,user} \
	deflate dir env expires filter headers log_debug macro mime negotiation proxy proxy_fcgi remoteip rewrite sed setenvif; do
	# A module without a file is built in.
	[ ! -e "$modules/mod_$name.so" ] || command+=(-C "LoadModule ${name}_module $modules/mod_$name.so")
done
# Apache does not serve with root's privileges. A user namespace drops them, and keeps the app's files readable.
if [ $EUID = 0 ]; then
	unshare --user true || fail "Apache does not run as root. Set another user in the app file."
	command=(unshare --user "${command[@]}")
fi

# quote TEXT prints a regular expression that matches the text.
quote() {
	local LC_ALL=C i
	for ((i = 0; i < ${#1}; i++)); do
		if [[ ${1:i:1} == [[:alnum:]/] ]]; then printf %s "${1:i:1}"; else printf '\\x%02x' "'${1:i:1}"; fi
	done
}

# A file is shared if its path crosses a link, unless that link is known to stay within the version's folder. Apache can
# neither resolve links nor loop, so each such link gets a mark, and the condition has a term for each depth.
while IFS= read -r -d '' link; do
	if [[ $(readlink -f "$link")/ == "$app"/* ]]; then
		mkdir -p "links$link/.internal"
	else
		echo "Use Shared \"${link//[\"\\\$\[[:cntrl:]]/?}\"" # A wildcard replaces each character that Apache would interpret.
	fi
done < <(find "$root" -name node_modules -prune -o -type l -print0) >shared.conf
root_pattern=$(quote "$root")
is_shared="%{REQUEST_FILENAME} =~ m,^$root_pattern(/[^/]+){17},"
for depth in {1..16}; do
	is_shared+=" || (%{REQUEST_FILENAME} =~ m,^($root_pattern(/[^/]+){$depth}), && -L \$1 && ! -e '$short_run/links\$1/.internal')"
done

# stop ends Apache, and then php-fpm. With these signals, each first finishes its requests.
# shellcheck disable=SC2317 # The trap calls it.
stop() {
	trap '' TERM INT QUIT
	local signal=WINCH
	[ -s httpd.pid ] || signal=TERM # Apache ignores SIGWINCH while it starts.
	! kill -"$signal" "$apache_pid" 2>/dev/null || wait "$apache_pid" || true
	! kill -QUIT "$fpm_pid" 2>/dev/null || wait "$fpm_pid" || true
	rm -rf "$run"
}
apache_pid='' fpm_pid=''
trap stop EXIT
trap 'exit 0' TERM INT QUIT

"$fpm" --nodaemonize --force-stderr --allow-to-run-as-root --prefix . --fpm-config "$here/php-fpm.conf" &
fpm_pid=$!
# php-fpm writes this file when it accepts requests. The port opens only then, because an open port counts as ready.
until [ -s php-fpm.pid ]; do
	kill -0 $fpm_pid 2>/dev/null || fail "php-fpm did not start."
	sleep 0.05
done
# Any .htaccess can show Apache's variables to visitors, so Apache gets none of the app's.
for name in $(compgen -e); do
	[[ $name =~ ^(PATH|PORT|TZ|LD_LIBRARY_PATH|SUPERVISOR_.*)$ ]] || export -n "${name?}"
done

# filter_log drops the lines that Apache logs at every request about usual directives which the site does not need.
# BusyBox's grep cannot do this without buffering.
filter_log() {
	local LC_ALL=C line
	local noise='Unknown directive (php_|Index)|(Options|Handler|RemoveType) in \.htaccess forbidden|Command line:'
	shopt -s nocasematch
	while IFS= read -r line || [ -n "$line" ]; do
		[[ $line =~ $noise ]] || printf '%s\n' "$line"
	done
}
SERVE_ROOT=$root SERVE_ROOT_PATTERN=$root_pattern SERVE_IS_SHARED="($is_shared)" SERVE_RUN=$run SERVE_SOCKET=$socket \
	TMPDIR=$run "${command[@]}" 2> >(filter_log >&2) &
apache_pid=$!

wait -n || true
kill -0 $fpm_pid 2>/dev/null || fail "php-fpm has exited."
fail "Apache has exited."

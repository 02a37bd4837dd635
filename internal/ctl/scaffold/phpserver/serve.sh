#!/bin/bash
# Runs one replica of a PHP app: php-fpm, and an nginx on $PORT. The argument is the document root.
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
nginx=$(find_program nginx) || missing+=(nginx)
[ ${#missing[@]} = 0 ] ||
	fail "This host lacks ${missing[*]}. On Debian and Ubuntu, run: apt install ${missing[*]/nginx/nginx-light}"

here=$(cd "$(dirname "$0")" && pwd -P)
app=$(dirname "$here")
root=$(cd "${1:?name the document root, such as public}" && pwd -P)
[[ $root/ == "$app"/* ]] || fail "The document root $1 is shared, so its scripts would not run. Share only its data folders."
layout=public
[ "$root" != "$app" ] || layout=project

# The replicas of a host share sessions and temporary files, which outlive deploys. Each replica has a folder for the rest.
export SUPVISORS_PHP_STATE=$HOME/.supvisors-php/${SUPERVISOR_GROUP_NAME:-app}
run=$SUPVISORS_PHP_STATE/${PORT:?set port=auto}
rm -rf "$run"
(umask 077 && mkdir -p "$run" "$SUPVISORS_PHP_STATE"/{sessions,tmp})
find "$SUPVISORS_PHP_STATE/tmp" -type f -mtime +10 -delete 2>/dev/null || true
cd "$run" # The path of a socket must be short, so both servers use a relative one.

cp "$here/nginx.conf" .
cat >replica.conf <<-X
	root "$root";
	set \$root "$root";
	set \$layout $layout;
X
printf '"~^\\Q%s/\\E" 0;\n' "$app" >version.map
nginx_options=(-p "$run/" -c nginx.conf)
[ $EUID != 0 ] || nginx_options+=(-g 'user root root;')

# find_links TEST... prints the links below the document root that pass the test. Each shared path is a link.
find_links() { find "$root" -type l -exec test "$@" {} \; -print || true; }

# find_htaccess_folders prints parents before their children. Shared folders may be huge, so it reads only their top.
find_htaccess_folders() {
	{
		find "$root" -name .htaccess ! -path '*[[:cntrl:]]*' || true
		find_links -d | while IFS= read -r link; do
			find -H "$link" -maxdepth 3 -name .htaccess ! -path '*[[:cntrl:]]*' || true
		done
	} | sed 's|/\.htaccess$||' | LC_ALL=C sort -u
}

# find_bare_scripts prints the scripts without an extension, whose source nginx would serve like any other file.
find_bare_scripts() {
	local file start
	{ find "$root"/* \( -name vendor -o -name node_modules -o -name '*[[:cntrl:]"\\]*' \) -prune -o \
		-type f ! -name '*.*' -print || true; } | while IFS= read -r file; do
			LC_ALL=C read -r -n 2 start <"$file" || continue
			[[ $start != '#!' && $start != '<?' ]] || echo "$file"
		done
}

# translate FOLDER prints the access rules of the .htaccess in the standard input, each after its rank.
translate() { FOLDER=${1#"$root"} LC_ALL=C awk -f "$here/htaccess.awk"; }

deny_file() { echo "3 if (\$file ~ \"^\\Q${1#"$root"}\\E\$\") { set \$is_denied 1; }"; }

# write_rules sorts the rules in the standard input by their rank, and keeps their order within a rank.
write_rules() {
	{
		echo "set \$is_denied 0;"
		LC_ALL=C sort -s -k1,1n | cut -b3-
		echo "set \$redirect_status 200;"
	} >rules.conf
}

# list_rules prints the access rules of all folders. A rule that nginx rejects closes its folder, and not the site.
list_rules() {
	local folder rules
	find_htaccess_folders | while IFS= read -r folder; do
		if ! rules=$(translate "$folder" <"$folder/.htaccess") || ! are_valid "$rules"; then
			echo "The rules of $folder/.htaccess cannot be used, so its folder is closed." >&2
			rules=$(translate "$folder" <<<'RewriteRule ^ - [F]')
		fi
		echo "$rules"
	done
	[ $layout = public ] || find_bare_scripts | while IFS= read -r script; do
		deny_file "$script"
	done
	# In the project's own folder, a single shared file is a database or holds settings.
	[ $layout = public ] || find_links ! -d | while IFS= read -r link; do
		[[ $(readlink -f "$link") == "$app"/* ]] || deny_file "$link"
	done
}

are_valid() {
	write_rules <<<"$1"
	echo 'listen unix:test.sock;' >listen.conf
	"$nginx" "${nginx_options[@]}" -t -q >&2
}

rules=$(list_rules)
write_rules <<<"$rules"
echo "listen 127.0.0.1:$PORT;" >listen.conf

# stop ends nginx, and then php-fpm. With SIGQUIT, each first finishes its requests.
# shellcheck disable=SC2317 # The trap calls it.
stop() {
	trap '' TERM INT QUIT
	for pid in $nginx_pid $fpm_pid; do
		! kill -QUIT "$pid" 2>/dev/null || wait "$pid" || true
	done
	rm -rf "$run"
}
nginx_pid='' fpm_pid=''
trap stop EXIT
trap 'exit 0' TERM INT QUIT

"$fpm" --nodaemonize --force-stderr --allow-to-run-as-root --prefix . --fpm-config "$here/php-fpm.conf" &
fpm_pid=$!
# php-fpm writes this file when it accepts requests. The port opens only then, because an open port counts as ready.
until [ -s php-fpm.pid ]; do
	kill -0 $fpm_pid 2>/dev/null || fail "php-fpm did not start."
	sleep 0.05
done
"$nginx" "${nginx_options[@]}" &
nginx_pid=$!

wait -n || true
kill -0 $fpm_pid 2>/dev/null || fail "php-fpm has exited."
fail "nginx has exited."

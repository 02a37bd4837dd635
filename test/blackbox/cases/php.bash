# shellcheck shell=bash
# The common part of the cases about PHP. Source it after ingress.bash. The project is in the folder shop.
declare d got
compgen -G '/usr/sbin/php-fpm*' >/dev/null || skip "needs php-fpm"

# put FILE [TEXT] writes a file of the project. The default TEXT is a script that prints "ran" and has "private" in its source.
put() {
	mkdir -p "$(dirname "$d/shop/$1")"
	printf '%s\n' "${2-<?php echo 'r' . 'an'; // private}" >"$d/shop/$1"
}
# hidden PATH...: visitors get none of these existing files.
hidden() {
	local path
	for path; do
		expect "$path" ' 404' ask 1 "$path"
		[[ $got != *private* ]] || wrong "$path shows its content"
	done
}
# denied PATH...: an .htaccess refuses these paths.
denied() {
	local path
	for path; do expect "$path" ' 403' ask 1 "$path"; done
}
logged() { sv 1 logs -n 200 shop | grep -q "$1"; }

# shellcheck shell=bash disable=SC2034
# The scenario that the cases ingress/gate-commands-*.sh share. Source it after ingress.bash.
placement() { live web | cut -d' ' -f1-3; }
# play BROKEN COMMAND...: runs a command under traffic, while new replicas of these versions or nodes have the page of this row.
play() {
	local before
	before=$(placement)
	# shellcheck disable=SC2086 # The variable holds several words.
	from_now_on "$page" $1
	traffic 1
	must "$status" "${@:2}"
	clean "${*:2}"
	calm
	from_now_on ''
	[ "$page" = good ] || now "the replicas are not back after '${*:2}'" test "$(placement)" = "$before"
}

# play_commands COUNT PAGE: each command that replaces one of COUNT replicas meets a successor whose front page is sick (gives 500),
# hung or good. The command must end with 0 only for a good page, and no visitor's request may fail.
play_commands() {
	count=$1 page=$2 nodes=2
	case $page in
	good) status=0 timeouts=() ;;
	sick) status=1 timeouts=(ready_timeout=15) ;;
	hung) status=1 timeouts=(ready_timeout=15 request_timeout=6) ;;
	esac
	for code in v1 v2 v3; do version $code '' "replicas=$count" "${timeouts[@]}"; done
	gates
	form
	launch v1
	must 0 ship 1 v2

	play v3 ship 1 v3
	play 'v1' sv 1 rollback shop
	now "version 2 does not run" runs web "$count" v2

	home=$(node_of web_0)
	away=$(other "$home")
	play "n$away" sv 1 drain "n$home"
	must 0 sv 1 drain "n$home"
	now "the repeated drain leaves replicas behind" not grep -q " n$home " <(live web)
	must 0 sv 1 undrain "n$home"

	if [ "$count" = 1 ]; then # A single replica is always balanced.
		from_now_on "$page" "n$home"
		must 0 sv 1 rebalance
		now "rebalance has moved the only replica" on web "n$away"
	else
		play "n$home" sv 1 rebalance
	fi

	mark
	play 'n1 n2' sv 1 restart shop
	[ "$page" = good ] || now "the restart has continued after a bad page" not seen begin web 2
	right "all commands end with $status, and no request fails"
}

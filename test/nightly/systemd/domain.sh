# shellcheck shell=sh
# An app has a domain on port 80. It should lose no request in a reload, an upgrade in place and a new installation of
# the package. The ingress should not run as root, and should end with the service.
conf <<C
[supervisord]
fleet=true
[ingress]
acme=none
C

# The machine has neither Python nor curl.
mkdir shop
cat >shop/server.pl <<'C'
use IO::Socket::INET;
$SIG{PIPE} = "IGNORE";
my $listener = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ENV{PORT}", Listen => 16, ReuseAddr => 1) or die $!;
while (my $client = $listener->accept) {
	while (<$client>) { last if /^\r$/ }
	print $client "HTTP/1.1 200 OK\r\nContent-Length: 6\r\nConnection: close\r\n\r\nhello\n";
}
C
cat >visitor.pl <<'C'
use IO::Socket::INET;
$| = 1;
sub post {
	my $server = IO::Socket::INET->new("127.0.0.1:80") or return "no connection: $!\n";
	print $server "POST / HTTP/1.1\r\nHost: shop.test\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
	return (<$server>)[-1] // "no response\n";
}
while (1) {
	print post();
	select undef, undef, undef, 0.2;
}
C
cat >shop/supvisors.conf <<C
[app:shop]
[program:web]
command=perl server.pl
domain=http://shop.test
C
supervisorctl deploy shop --soak 1 || wrong "the deploy fails"
touch responses
perl visitor.pl >>responses &

ingress() { pgrep -f 'supvisors ingress-process'; }
has_responses() { [ "$(wc -l <responses)" -ge "$1" ]; }
has_ended() { [ ! -e "/proc/$1" ]; }
has_one_ingress() { [ "$(ingress | wc -l)" = 1 ]; }
# check STEP: waits for further responses, and checks all of them.
check() {
	wait_for 60 has_one_ingress || wrong "$(ingress | wc -l) ingresses run after $1"
	wait_for 60 has_responses $(($(wc -l <responses) + 5)) || wrong "no response comes after $1"
	if lost=$(grep -m 1 -vx hello responses); then wrong "a request was lost in $1: $lost"; fi
	user=$(ps -o user= -p "$(ingress)")
	[ "$user" = nobody ] || wrong "the ingress runs as $user after $1"
}
check "the deploy"

web=$(supervisorctl pid shop:web_0)
systemctl reload supervisor || wrong "the reload fails"
wait_for 60 has_ended "$web" || wrong "the reload does not restart the replica"
reach shop:web_0 RUNNING 60
check "the reload"

web=$(supervisorctl pid shop:web_0)
for command in "supervisorctl upgrade" "dpkg -i supvisors.deb"; do
	old=$(ingress)
	$command || wrong "$command fails"
	wait_for 90 has_ended "$old" || wrong "the old ingress still runs after $command"
	check "$command"
	[ "$(supervisorctl pid shop:web_0)" = "$web" ] || wrong "$command has restarted the replica"
done
kill $!

systemctl stop supervisor
[ -z "$(ingress)" ] || wrong "the ingress outlives the service"
[ "$(show Result)" = success ] || wrong "the service ends with the result $(show Result)"
right "none of $(wc -l <responses) requests was lost"

# shellcheck shell=sh
# A build exhausts the memory limit of the service. The kernel should kill the build, although the serving replica is
# larger, and the deploy should say why it has failed. Once a program has limits, the build's cgroup needs a low weight.
conf <<C
[supervisord]
fleet=true
[program:limited]
command=sleep 10000
cpu_max=50%%
memory_max=20MB
autostart=false
C
mount -t tmpfs -o size=4G,mode=755 tmpfs /srv
systemctl set-property --runtime supervisor MemoryMax=140M
mkdir shop
echo 'vec(my $cache, 90e6, 8) = 1; open my $file, ">", "/tmp/filled"; sleep' >shop/web.pl
echo true >shop/build.sh
cat >shop/supvisors.conf <<C
[app:shop]
path=/srv/shop
prepare=sh build.sh
[program:web]
command=perl web.pl
C
supervisorctl deploy shop --soak 1 || wrong "the first deploy fails"
wait_for 60 test -e /tmp/filled || wrong "the replica does not fill its cache"
replica=$(supervisorctl pid shop:web_0)

cat >shop/build.sh <<'C'
echo "nice $(nice), weight $(cat "/sys/fs/cgroup$(cut -d: -f3- /proc/self/cgroup)/cpu.weight" 2>/dev/null || echo none)."
perl -e 'push @all, "x" x 1e6 . $n++ while 1'
C
# deploy_hungry WEIGHT
deploy_hungry() {
	if supervisorctl deploy shop >said 2>&1; then wrong "the deploy succeeds"; fi
	cat said
	grep -qF "nice 10, weight $1." said || wrong "the build does not have nice 10 and the weight $1"
	grep -q 'out of memory, so the kernel killed it' said || wrong "the deploy does not blame the memory"
	[ "$(supervisorctl pid shop:web_0)" = "$replica" ] || wrong "the replica has not survived"
}
deploy_hungry none
supervisorctl start limited || wrong "the program with limits does not start"
deploy_hungry 10
[ -z "$(find /sys/fs/cgroup -name '*prepare')" ] || wrong "the build's cgroup is left"
right "the kernel has killed two builds, and the replica has survived"

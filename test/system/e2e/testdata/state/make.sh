#!/bin/bash
# make.sh SUPVISORS: writes state.tar.gz beside itself, the state of a node as that release leaves it beside its pid file.
set -e
here=$(cd "$(dirname "$0")" && pwd) d=$(mktemp -d)
cat > $d/conf <<END
[supervisord]
logfile=$d/log
pidfile=$d/supervisord.pid
identifier=solo
[inet_http_server]
port=127.0.0.1:41801
[rpcinterface:supvisors]
supvisors_list=<solo>127.0.0.1:41801
synchro_options=LIST
[rest:edge]
port=127.0.0.1:41802
apis=device,agent
[agent]
agreements=all
[device]
lock_dir=$d/locks
[program:web]
command=/bin/sleep 1000
startsecs=0
[program:idle]
command=/bin/sleep 1000
startsecs=0
[program:off]
command=/bin/sleep 1000
startsecs=0
END
A=http://127.0.0.1:41802
call() { curl -sf --retry 50 --retry-connrefused --retry-delay 1 "$@" > /dev/null; }
rpc() { curl -sf http://127.0.0.1:41801/RPC2 -H 'Content-Type: text/xml' -d "<?xml version='1.0'?><methodCall><methodName>$1</methodName><params>$2</params></methodCall>"; }
for run in 1 2; do
  "$1" -n -s -c $d/conf & pid=$!
  call $A/v1/device
  until rpc supvisors.get_supvisors_state | grep -q OPERATION; do sleep .2; done
  if [ $run = 1 ]; then
    call -X POST $A/v1/regenerate-api-key -H "Authorization: Bearer $(cat $d/supervisord.state/global.key)"
    call $A/attribute -d '{"type":"UserInputAttributes","label":"in","publishable":false,"mappings":{"FOO":"bar"}}'
    call $A/service/configstate -d '{"url":"web","org":"supvisors","configState":"suspended"}'
    openssl genpkey -algorithm ed25519 | openssl pkey -pubout > $d/ops.pem
    call -T $d/ops.pem $A/trust/ops.pem
    rpc supvisors.disable '<param><value><string>off</string></value></param>' > /dev/null
  fi
  call "$A/service"; sleep 1
  kill $pid; wait $pid
done
cd $d && ls -laR supervisord.state && cat supervisord.term
tar --owner=0 --group=0 --sort=name -czf "$here/state.tar.gz" supervisord.state supervisord.term
rm -r $d

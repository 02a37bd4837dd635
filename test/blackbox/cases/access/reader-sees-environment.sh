#!/bin/bash
# docs/cluster/access.md: the role read sees the sections of programs without their environment. That must also hold for the
# device API.
# CONTROL=1 gives the variable a name with PASSWORD.
# needs: curl
. "$(dirname "$0")/../lib.bash"
conf <<X
[inet_http_server]
port=127.0.0.1:33226
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:33226
cluster_secret=0123456789abcdef0123
[rest:api]
port=127.0.0.1:33227
apis=device
[device]
app_ids=web:7
connectivity_check=false
dry_run=true
[user:guest]
password=guest
[program:web]
command=sleep 1000
environment=DATABASE_URL${CONTROL:+_PASSWORD}="postgres://shop:hunter2@db/shop"
X
up
reach web RUNNING
get() { curl -s -u guest:guest "http://127.0.0.1:33227$1"; }
get /v2/applications/state | grep -q web || untried "$(get /v2/applications/state)"
get /v1/apps/7 | grep -q hunter2 && wrong "a reader gets DATABASE_URL with its password from GET /v1/apps/7"
right "a reader gets no password"

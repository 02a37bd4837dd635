#!/bin/bash
# A load balancer stands before two nodes, and asks /.well-known/supvisors/up. A node reports "up" for an app only if it serves it.
# nodes=n1 in [app:shop] keeps the shop away from n2. The same option of the blog's program does not limit the ingress.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
gates
form
name=blog domain=http://blog.example.test version blog '' nodes=n1
launch blog
! grep -q 'must name only' <<<"$said" || wrong "deploy limits the hosts of the blog: $said"
own=$'shared=uploads/\nnodes=n1' version v1
launch v1
grep -q "DNS records .* of $shop must name only n1$" <<<"$said" || wrong "deploy does not say which hosts DNS must name: $said"
await "n1 does not serve the shop" gives ' 200' ask 1 /
expect "the health of n1 for the shop" ' 200' ask 1 /.well-known/supvisors/up
await "n2 reports up for the shop" gives ' 503' ask 2 /.well-known/supvisors/up
expect "the shop through n2" ' 404' ask 2 /
host=blog.example.test expect "the health of n2 for the blog" ' 200' ask 2 /.well-known/supvisors/up
host=blog.example.test expect "the blog through n2" ' 200' ask 2 /
right "each node tells the load balancer which apps it serves"

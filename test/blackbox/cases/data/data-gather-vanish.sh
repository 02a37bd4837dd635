#!/bin/bash
# A shop with a database on each of two nodes is restored on one, and then gathered there. Later its data vanishes under the running daemon:
# the shop waits instead of starting empty, and continues from the copy.
# weight: 3
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
own=$'shared=data/,uploads/\ncopy_every=10s\nsticky=false'
store v1 '' replicas=2
launch v1
await "the shop is not spread" on web "n1 n2"
must '1|2' sv 1 data save shop "$d/shop.tar.gz"
must 0 sv 1 data save shop "$d/shop.tar.gz" --nodes n2
must 0 sv 1 data restore shop "$d/shop.tar.gz" --nodes n2 --yes
now "a restore has changed where the shop runs" on web "n1 n2"
must 0 sv 1 data move shop n2
now "the shop is not gathered" on web "n2 n2"
await "doctor does not name the data of n1" doctor_names 1 "set aside in $d/1"
buy 1 kept-0
has_copy() {
	acknowledged >keys
	survives 1 keys
}
await "n1 gets no copy" has_copy
has_metric() { curl -s -u ops:case-password "http://127.0.0.1:$((port + 2))/metrics" | grep -q '^supvisors_data_copy_age_seconds{.*"shop"'; }
await "no metric has the age of the copy" has_metric
await "the copy is not complete" eval '[ -z "$(find "$d/1" -name incoming-copy)" ]'
database=$(realpath "$(seat db)")
mark
mv "${database%/data/shop.db}" "$d/vanished"
pid_of web | xargs kill -9
await "doctor does not offer the copy" doctor_names 1 'the copy on n1'
! seen begin web || wrong "the shop has started without its data"
must 0 sv 2 data restore shop --yes
now "the copy's node has not taken over" on web "n1 n1"
intact "after the restore"
right "the shop was gathered on n2, and has outlived the loss of its folder"

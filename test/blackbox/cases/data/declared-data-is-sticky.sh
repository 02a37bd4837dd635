#!/bin/bash
# An app shares uploads/, and does not mention sticky. With replicas for two nodes, the deploy asks for a choice. Otherwise all
# programs run on one node, which a drain does not change. The app is free again once the folder is disposable.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
# variant APP_LINE WORKER_LINE: writes the folder v1.
variant() {
	app v1 < <(printf '%s\n' '[app:shop]' shared=uploads/,log/,.env "$1" '[program:web]' command=./bin/web \
		'[program:worker]' command=./bin/web "$2")
}
bare
variant '' replicas=2
ends_with 1 'several nodes for \[program:worker\].*sticky=true.*sticky=false' ship 1 v1
variant sticky=false replicas=2
must 0 ship 1 v1 --soak 0
variant
ends_with 1 'runs on n1, n2.*sticky=true.*sticky=false' ship 1 v1
must 0 sv 1 undeploy shop --yes

ends_with 0 'shop is sticky' ship 1 v1 --soak 0
await "the programs do not run" eval 'runs web 1 && runs worker 1'
home=$(node_of web)
now "the worker is not beside web" on worker "n$home"
ends_with 1 'data move shop' sv 1 drain "n$home"
variant disposable=uploads/
must 0 ship 1 v1 --soak 0
must 0 sv 1 drain "n$home"
await "the app without data does not leave" on web "n$(other "$home")"
right "declared data keeps the app on one node"

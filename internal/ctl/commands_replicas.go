package ctl

// replicasTopic has the commands that show and change the number and the placement of replicas.
var replicasTopic = topic{
	title: "Replicas",
	commands: []command{
		{
			name:      "apps",
			completes: argApplication,
			summary:   "show the desired and running replicas in the cluster",
			example:   "shop",
			tool:      toolSpec{isReadOnly: true, positional: "applications"},
			flags:     []flag{outputFlag},
			wording:   plainWording,
			run:       showApps,
			maxArgs:   unlimited,
		},
		{
			name:         "wait",
			completes:    argProcess,
			summary:      "wait until everything that should run is running and healthy",
			example:      "shop --timeout 2m",
			flags:        []flag{waitTimeoutFlag},
			awaitsServer: true,
			wording:      plainWording,
			run:          waitUntilReady,
			maxArgs:      unlimited,
		},
		{
			name:            "scale",
			completes:       argCount,
			summary:         "set the number of replicas of programs",
			example:         "shop:web=5",
			flags:           []flag{outputFlag},
			minArgs:         1,
			argCountMessage: "requires a program and a count, such as shop:web=5",
			wording:         plainWording,
			run:             scale,
			maxArgs:         unlimited,
		},
		{
			name:      "rebalance",
			completes: argApplication,
			summary:   "spread replicas evenly over the nodes",
			example:   "shop",
			flags:     []flag{outputFlag},
			wording:   plainWording,
			run:       rebalance,
			maxArgs:   unlimited,
		},
	},
}

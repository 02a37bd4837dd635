package ctl

// daemonTopic has the commands that act on the daemon itself.
var daemonTopic = topic{
	title: "Daemon",
	commands: []command{
		{
			name:            "upgrade",
			summary:         "replace the daemon's binary while all programs keep running",
			example:         "--nodes all",
			flags:           []flag{nodesFlag},
			maxArgs:         1,
			argCountMessage: "takes one path",
			run:             upgrade,
		},
		{
			name:                     "reload",
			family:                   familySupervisor,
			summary:                  "restart the daemon and all programs",
			argCountMessage:          "accepts no arguments",
			run:                      reload,
			originalRejectsExtraArgs: true,
		},
		{
			name:                     "shutdown",
			family:                   familySupervisor,
			summary:                  "stop all programs and shut down the daemon",
			argCountMessage:          "accepts no arguments",
			run:                      shutdown,
			originalRejectsExtraArgs: true,
		},
		{
			name:            "backup",
			summary:         "save the state of the running daemon to a file",
			example:         "node1.tgz",
			minArgs:         1,
			maxArgs:         1,
			argCountMessage: "takes one file",
			run:             saveBackup,
		},
		{
			name:                     "version",
			family:                   familySupervisor,
			summary:                  "print the Supervisor version that the daemon implements",
			example:                  "--client",
			flags:                    []flag{outputFlag, clientFlag},
			argCountMessage:          "accepts no arguments",
			run:                      version,
			originalRejectsExtraArgs: true,
		},
	},
}

// accessTopic has the commands that manage passwords, tokens and the credentials of nodes.
var accessTopic = topic{
	title: "Access",
	commands: []command{
		{
			name:            "passwd",
			summary:         "print a hashed password for a [user:x] section",
			argCountMessage: "takes no arguments",
			run:             passwd,
		},
		{
			name:       "token",
			summary:    "create, list and revoke tokens for scripts",
			example:    "create ci --role operate --expires 30d",
			maxArgs:    unlimited,
			passesArgs: true,
			verbs:      []string{"create", "list", "revoke"},
			findVerb:   findTokenVerb,
			run:        token,
		},
		{
			name:       "secret",
			summary:    "set, list and remove the secret variables of an app",
			example:    "list shop",
			maxArgs:    unlimited,
			passesArgs: true,
			verbs:      []string{"set", "list", "rm"},
			findVerb:   findSecretVerb,
			run:        manageSecrets,
		},
		{
			name:            "join-token",
			summary:         "create a token that lets a host join the cluster",
			example:         "--expires 2h --uses 3",
			flags:           []flag{expiresFlag, usesFlag},
			argCountMessage: "takes no names",
			run:             joinToken,
		},
		{
			name:            "revoke",
			completes:       argNode,
			summary:         "exclude a node from the cluster by revoking its certificate",
			example:         "host3",
			minArgs:         1,
			maxArgs:         1,
			argCountMessage: "takes one node",
			run:             revoke,
		},
		{
			name:            "rotate-secret",
			summary:         "replace the secret that encrypts gossip between nodes",
			argCountMessage: "takes no names",
			run:             rotateSecret,
		},
	},
}

// nodesTopic has the commands that drain and remove nodes, and recover leases.
var nodesTopic = topic{
	title: "Nodes",
	commands: []command{
		{
			name:      "drain",
			completes: argNode,
			summary:   "move managed programs off nodes before maintenance",
			example:   "host2",
			flags:     []flag{outputFlag, nodesFlag, noWaitFlag},
			run:       drain,
			maxArgs:   unlimited,
		},
		{
			name:            "seize",
			completes:       argProcess,
			summary:         "force a QUORUM process to start without a majority",
			example:         "shop:db",
			flags:           []flag{yesFlag},
			minArgs:         1,
			maxArgs:         1,
			argCountMessage: "takes one process",
			check:           checkForStatus,
			run:             seize,
		},
		{
			name:            "confirm-voters",
			summary:         "activate the configured voters after a restore or a lost majority",
			flags:           []flag{yesFlag},
			argCountMessage: "takes no arguments",
			check:           checkForStatus,
			run:             confirmVoters,
		},
		{
			name:      "undrain",
			completes: argNode,
			summary:   "let drained nodes run managed programs again",
			example:   "host2",
			flags:     []flag{outputFlag, nodesFlag},
			run:       undrain,
			maxArgs:   unlimited,
		},
		{
			name:      "remove-node",
			completes: argNode,
			summary:   "remove nodes from the cluster permanently",
			example:   "host3",
			flags:     []flag{outputFlag, nodesFlag},
			run:       removeNode,
			maxArgs:   unlimited,
		},
	},
}

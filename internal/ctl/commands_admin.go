package ctl

// daemonTopic has the commands that act on the daemon itself.
var daemonTopic = topic{
	title: "Daemon",
	commands: []command{
		{
			name:            "upgrade",
			summary:         "replace the daemon by a new version while all programs run on",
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
			summary:                  "stop all programs and end the daemon",
			argCountMessage:          "accepts no arguments",
			run:                      shutdown,
			originalRejectsExtraArgs: true,
		},
		{
			name:            "backup",
			summary:         "save the state of the running daemon to a file",
			minArgs:         1,
			maxArgs:         1,
			argCountMessage: "takes one file",
			run:             saveBackup,
		},
		{
			name:                     "version",
			family:                   familySupervisor,
			summary:                  "print the version of the daemon",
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
			maxArgs:    unlimited,
			passesArgs: true,
			findVerb:   findTokenVerb,
			run:        token,
		},
		{
			name:       "secret",
			summary:    "set, list and remove the secret variables of an app",
			maxArgs:    unlimited,
			passesArgs: true,
			findVerb:   findSecretVerb,
			run:        manageSecrets,
		},
		{
			name:            "join-token",
			summary:         "print a token with which a host joins the cluster",
			flags:           []flag{expiresFlag, usesFlag},
			argCountMessage: "takes no names",
			run:             joinToken,
		},
		{
			name:            "revoke",
			completes:       argNode,
			summary:         "shut a node out of the cluster",
			minArgs:         1,
			maxArgs:         1,
			argCountMessage: "takes one node",
			run:             revoke,
		},
		{
			name:            "rotate-secret",
			summary:         "change the secret with which the nodes gossip",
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
			summary:   "move the programs of nodes to others before maintenance",
			flags:     []flag{outputFlag, nodesFlag, noWaitFlag},
			run:       drain,
			maxArgs:   unlimited,
		},
		{
			name:            "seize",
			completes:       argProcess,
			summary:         "start a process under QUORUM although there is no majority",
			flags:           []flag{yesFlag},
			minArgs:         1,
			maxArgs:         1,
			argCountMessage: "takes one process",
			check:           checkForStatus,
			run:             seize,
		},
		{
			name:            "confirm-voters",
			summary:         "put the configured voters in force after a restore or a lost majority",
			flags:           []flag{yesFlag},
			argCountMessage: "takes no arguments",
			check:           checkForStatus,
			run:             confirmVoters,
		},
		{
			name:      "undrain",
			completes: argNode,
			summary:   "have drained nodes take programs again",
			flags:     []flag{outputFlag, nodesFlag},
			run:       undrain,
			maxArgs:   unlimited,
		},
		{
			name:      "remove-node",
			completes: argNode,
			summary:   "take nodes out of the cluster for good",
			flags:     []flag{outputFlag, nodesFlag},
			run:       removeNode,
			maxArgs:   unlimited,
		},
	},
}

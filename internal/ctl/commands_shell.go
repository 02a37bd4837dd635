package ctl

// shellTopic has the commands that concern the client itself.
var shellTopic = topic{
	title: "This shell",
	commands: []command{
		{
			name:      "help",
			family:    familyShell,
			completes: argAction,
			summary:   "list the daily commands, or explain one; help all lists all",
			example:   "restart",
			run:       help,
			maxArgs:   unlimited,
		},
		{
			name:     "open",
			family:   familySupervisor,
			summary:  "connect to another daemon",
			example:  "http://host2:9001",
			run:      openServer,
			maxArgs:  1,
			validate: validateOpen,
		},
		{
			name:            "mcp",
			summary:         "run a Model Context Protocol server for an AI assistant",
			example:         "--allow-actions",
			flags:           []flag{allowActionsFlag},
			argCountMessage: "takes no names",
			run:             serveMCP,
		},
		{
			name:    "completion",
			summary: "print a script that completes commands in bash, zsh or fish",
			example: "bash",
			run:     printCompletion,
			maxArgs: 1,
		},
		{name: "EOF", family: familyShell, run: quit},
		{name: "exit", family: familySupervisor, summary: "leave the shell", run: quit, maxArgs: unlimited},
		{name: "quit", family: familySupervisor, summary: "leave the shell", run: quit, maxArgs: unlimited},
	},
}

package ctl

import "github.com/supvisors/supvisors/rpc"

// remoteTopic has the commands for operating a cluster from another machine.
var remoteTopic = topic{
	title: "Remote access",
	commands: []command{
		{
			name:    "login",
			summary: "save a login to a cluster as the current context",
			example: "svc_... --name production",
			flags: []flag{
				{
					long:        "name",
					kind:        rpc.String,
					placeholder: "CONTEXT",
					description: "the name to save the login under; by default, the name of the first node",
				},
				{
					long:        "address",
					kind:        rpc.String,
					isList:      true,
					placeholder: "HOST:PORT",
					description: "also try this address, such as a public one or a tunnel; or the URL of a reverse proxy",
				},
				{
					long:        "proxy",
					kind:        rpc.String,
					placeholder: "URL",
					description: "send all requests of the context through this HTTP proxy",
				},
			},
			maxArgs:         1,
			argCountMessage: "takes one login string",
			validate:        validateLogin,
			wording:         plainWording,
			run:             logIn,
		},
		{
			name:     "context",
			summary:  "list the saved logins, or choose one",
			example:  "use production",
			flags:    []flag{outputFlag},
			maxArgs:  2,
			validate: validateContext,
			wording:  plainWording,
			run:      manageContexts,
		},
		{
			name:    "logout",
			summary: "remove a saved login",
			example: "production",
			maxArgs: 1,
			wording: plainWording,
			run:     logOut,
		},
		{
			name:    "dashboard",
			summary: "serve the cluster's dashboard to a browser on this machine",
			wording: plainWording,
			run:     serveDashboard,
		},
	},
}

package config

// Plugins lists well-known Supervisor plugins and their built-in replacements. The daemon cannot load Python
// plugins.
var Plugins = []struct {
	// Name is a substring of the plugin's section names.
	Name    string
	Instead string
	// Commands maps each supervisorctl command of the plugin to an equivalent built-in command.
	Commands map[string]string
}{
	{
		Name:     "serialrestart",
		Instead:  "supervisorctl restart --rolling NAME... restarts one process after the other",
		Commands: map[string]string{"serialrestart": "restart --rolling 'web*'"},
	},
	{
		Name:     "mightyreload",
		Instead:  "supervisorctl restart --rolling NAME... restarts one process after the other",
		Commands: map[string]string{"mightyreload": "restart --rolling 'web*'"},
	},
	{
		Name:     "wildcard",
		Instead:  "all commands take patterns, as in supervisorctl stop 'web*'",
		Commands: map[string]string{"mstart": "start 'web*'", "mstop": "stop 'web*'", "mrestart": "restart 'web*'"},
	},
	{Name: "match", Instead: "all commands take patterns, as in supervisorctl stop 'web*'", Commands: nil},
	{
		Name:    "quick",
		Instead: "start and stop take several names and patterns, and wait only for these",
		Commands: map[string]string{
			"quickstart":   "start 'web*'",
			"quickstop":    "stop 'web*'",
			"quickrestart": "restart 'web*'",
		},
	},
	{
		Name:     "laforge",
		Instead:  "supervisorctl signal sends any signal to programs",
		Commands: map[string]string{"kill": "signal TERM web"},
	},
	{
		Name:     "multivisor",
		Instead:  "multivisor can follow this node by its event listener; the dashboard at /ui/ shows all nodes of a cluster",
		Commands: nil,
	},
	{
		Name:     "twiddler",
		Instead:  "change the files, then supervisorctl reread and update add and remove programs while others run",
		Commands: nil,
	},
	{Name: "ordered", Instead: "depends_on starts a program when those that it needs are ready", Commands: nil},
	{Name: "dependent", Instead: "depends_on starts a program when those that it needs are ready", Commands: nil},
	{Name: "cluster", Instead: "[rpcinterface:supvisors] makes the node a member of a cluster", Commands: nil},
	{Name: "cache", Instead: "there is no replacement: scripts can use files or a database", Commands: nil},
}

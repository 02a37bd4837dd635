package subcommand

import "github.com/supvisors/supvisors/internal/lib/cmdline"

// All lists the subcommands in the order of the help.
var All = []*Command{Check, Import, Cluster, Join, Restore, REST, EchoConf, PIDProxy, Completion, Version, Help}

var configurationFlag = cmdline.Flag{
	Short: "c",
	Long:  "configuration",
	Value: cmdline.File,
	Help:  "the configuration file (searched for if not given)",
}

// nodeFlags are the flags that "cluster init" and "join" share.
var nodeFlags = []cmdline.Flag{
	configurationFlag,
	{Long: "port", Value: "HOST:PORT", Help: "the port of the node, if the configuration has none (default: *:9001)"},
	{Long: "name", Value: "NAME", Help: "the node's name, if the configuration has none (default: the host name)"},
	{Long: "no-fleet", Help: "do not add fleet=true, which deploy and apply need"},
	{Long: "restart", Help: "reload the daemon, which restarts its programs, and wait until it is in the cluster"},
	{Long: "yes", Help: "change the configuration without asking for confirmation"},
}

// These are the subcommands of supvisors.
var (
	Check = &Command{
		Name:      "check",
		Arguments: "[FOLDER]",
		Summary:   "find mistakes in a configuration and its rules files",
		Flags: []cmdline.Flag{
			configurationFlag,
			{Long: "rule", Value: "GROUP:PROCESS", Help: "print the rules of a process, and where each value comes from"},
		},
		TakesDaemonFlags: true,
		Example:          "supvisors check -c /etc/supervisor/supervisord.conf",
		Details: `Nothing is started. FOLDER is an app or a set; all its sections are checked, whatever nodes they are for.

Each problem is printed on standard output as an error, a warning or a note, with file:line and how to fix it.
Commands, paths and names are resolved on this machine, in the environment of the check. Run the check on the
same host and in the same way as the daemon.

On a single node, the check warns about rules that apply to no group or process of this configuration, and about
names that are neither a node of supvisors_list, an alias, nor a stereotype of this node. In a cluster these are
only notes, because other nodes may have them. A rule's pattern that matches nothing is always a note.

Exit status:
0 -- nothing is wrong; there may be notes
1 -- there are warnings only
2 -- the daemon would not start, would not apply the rules files, or would refuse requests of other nodes`,
	}

	Import = &Command{
		Name:      "import",
		Arguments: "FILE|FOLDER...",
		Summary:   "translate Procfiles, systemd units, crontabs and others into a configuration",
		Flags: []cmdline.Flag{
			{Long: "report", Help: "print the result for each setting instead: same, differs or left out"},
			{Short: "o", Long: "output", Value: "json", Help: "print the report as JSON"},
			{Long: "json", Help: "the same as -o json"},
		},
		Example: "supvisors import Procfile > shop.conf",
		Details: `The command reads Procfiles, systemd units, crontabs, the files of PM2 and process-compose, service folders of
runit and s6, and a supervisord.conf with plugins. It starts and changes nothing.

Exit status:
0 -- all settings have the same effect
1 -- a setting differs or is left out; a comment in the output says why
2 -- a file cannot be read or is not recognised`,
	}

	Cluster = &Command{
		Name:      "cluster",
		Arguments: "init",
		Summary:   "make this host the first node of a cluster",
		Flags: append([]cmdline.Flag{{
			Long:  "lifetime",
			Value: "DURATION",
			Help:  "lifetime of node certificates, at least 1m (default: 90d); renewal is at two thirds of it",
		}}, nodeFlags...),
		TakesDaemonFlags: true,
		Example:          "sudo supvisors cluster init --yes --restart",
		Details: `The command creates a certificate authority in the state folder, and adds the missing options to the configuration.
With --restart, it then prints a join command for other hosts and a login command for your laptop. On a host that
already has an authority, it changes nothing. On failure, the exit status is 1.`,
	}

	Join = &Command{
		Name:             "join",
		Arguments:        "TOKEN",
		Summary:          "make this host a node of a cluster",
		Flags:            nodeFlags,
		TakesDaemonFlags: true,
		Example:          "sudo supvisors join svj_... --yes --restart",
		Details: `TOKEN is what "supvisors cluster init" or "supervisorctl join-token" has printed.

The command gets a certificate, and adds the missing options to the configuration. Without --restart, they take
effect at the next start of the daemon. On failure, the exit status is 1.`,
	}

	Restore = &Command{
		Name:             "restore",
		Arguments:        "FILE",
		Summary:          "restore the state of a node from a backup",
		Flags:            []cmdline.Flag{configurationFlag},
		TakesDaemonFlags: true,
		Example:          "sudo supvisors restore node1.tgz",
		Details: `FILE is what supervisorctl backup has saved, or - for standard input. The configuration names the state folder.

Stop the daemon first. The backup replaces the current state, which is kept beside it. On another host the node
keeps its old identity, so the old host must not come back. The backup also has the configuration files of the
node: tar xzf FILE config

Tokens and nodes that were revoked in the replaced state stay revoked. The command lists the tokens for which it
cannot determine whether they were revoked.

Exclusive processes wait until the node reaches a node that was not restored, or until you run
supervisorctl confirm-voters.

On failure, the exit status is 1 and nothing is changed.`,
	}

	REST = &Command{
		Name:      "rest",
		Arguments: "-u URL",
		Summary:   "serve the REST interface of a daemon that runs elsewhere",
		Flags: []cmdline.Flag{
			{Short: "u", Long: "supervisor_url", Value: "URL", Help: "the daemon (default: SUPERVISOR_SERVER_URL)"},
			{Short: "h", Long: "host", Value: "HOST", Help: "the address to listen on (default: 127.0.0.1)"},
			{Short: "p", Long: "port", Value: "PORT", Help: "the port to listen on (default: 5000)"},
			{Short: "d", Long: "debug", Help: "log more details"},
		},
		Example: "supvisors rest -u unix:///run/supervisor.sock -p 5000",
		Details: `URL is http://host:port, https://host:port or unix:///path. The daemon may also be Supervisor's own. The gateway
logs in with SUPERVISOR_USERNAME and SUPERVISOR_PASSWORD, unless the URL has a login. Every client that reaches the
gateway may do everything. Without a host, -h prints the help.`,
	}

	EchoConf = &Command{
		Name:    "echo_supervisord_conf",
		Summary: "print a sample configuration with every option",
		Example: "supvisors echo_supervisord_conf > supervisord.conf",
	}

	PIDProxy = &Command{
		Name:      "pidproxy",
		Arguments: "PIDFILE COMMAND",
		Summary:   "run a command that goes into the background, and pass signals on to it",
		Example:   "supvisors pidproxy /run/mysqld/mysqld.pid /usr/bin/mysqld_safe",
		Details:   "Signals go to the process whose ID is in PIDFILE. All words after COMMAND are its arguments.",
	}

	Completion = &Command{
		Name:      "completion",
		Arguments: "bash|zsh|fish",
		Summary:   "print a script that completes commands and flags",
		Example:   "source <(supvisors completion bash)",
	}

	Version = &Command{Name: "version", Summary: "print the version and the commit", Example: "supvisors version"}

	Help = &Command{
		Name:      "help",
		Arguments: "[COMMAND]",
		Summary:   "list the commands, or explain one",
		Example:   "supvisors help check",
	}
)

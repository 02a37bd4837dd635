package app

import (
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/cli/check"
	"github.com/supvisors/supvisors/internal/cli/importer"
	"github.com/supvisors/supvisors/internal/cli/join"
	"github.com/supvisors/supvisors/internal/cli/pidproxy"
	"github.com/supvisors/supvisors/internal/cli/restore"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon"
	"github.com/supvisors/supvisors/internal/parts/restapi"
	"github.com/supvisors/supvisors/internal/process/pattern"
)

// commands implements the subcommands listed in config.Commands. Each function receives the full command line
// and returns the exit status.
var commands = map[string]func(args []string, stdout, stderr io.Writer) int{
	"check": func(args []string, stdout, stderr io.Writer) int {
		if len(args) > 2 && args[2] == daemon.UpgradeFlag {
			return daemon.CheckUpgrade(args[3:], os.Stdin, stdout)
		}
		return check.Main(args[2:], stdout, stderr)
	},
	"import": func(args []string, stdout, stderr io.Writer) int { return importer.Main(args[2:], stdout, stderr) },
	"cluster": func(args []string, stdout, stderr io.Writer) int {
		return join.InitCluster(args[2:], os.Stdin, stdout, stderr)
	},
	"join": func(args []string, stdout, stderr io.Writer) int {
		return join.Main(args[2:], os.Stdin, stdout, stderr)
	},
	"restore": func(args []string, stdout, stderr io.Writer) int {
		return restore.Main(args[2:], os.Stdin, stdout, stderr)
	},
	"rest": func(args []string, stdout, stderr io.Writer) int { return restapi.Main(args[2:], stdout, stderr) },
	"pidproxy": func(args []string, stdout, stderr io.Writer) int {
		return pidproxy.Main(args[0]+" pidproxy", args[2:], stdout, stderr)
	},
	"echo_supervisord_conf": func(args []string, stdout, stderr io.Writer) int {
		return echoSampleConf(args[2:], stdout, stderr)
	},
	"version": func(args []string, stdout, stderr io.Writer) int {
		if status, isDone := handleHelpOnly("version", args[2:], stdout, stderr); isDone {
			return status
		}
		fmt.Fprintln(stdout, "supvisors", build.String())
		return 0
	},
	"help": func(args []string, stdout, stderr io.Writer) int {
		if status, isDone := handleHelpOnly("help", args[2:], stdout, stderr); isDone {
			return status
		}
		fmt.Fprint(stdout, config.Usage(args[0]))
		return 0
	},
}

// echoSampleConf prints a sample configuration, like Supervisor's echo_supervisord_conf.
func echoSampleConf(args []string, stdout, stderr io.Writer) int {
	if status, isDone := handleHelpOnly("echo_supervisord_conf", args, stdout, stderr); isDone {
		return status
	}
	if _, err := io.WriteString(stdout, config.Sample()); err != nil {
		return 1
	}
	return 0
}

// helpFlags are the flags of a command that has only --help.
var helpFlags = []config.CommandFlag{{Short: "h", Long: "help"}}

// handleHelpOnly handles the arguments of a command that accepts only --help: it prints the help or a usage
// error. isDone is false if there are no arguments, in which case the command should run.
func handleHelpOnly(name string, args []string, stdout, stderr io.Writer) (status int, isDone bool) {
	flags, words, err := config.Getopt(args, helpFlags)
	switch {
	case err != nil:
	case len(flags) > 0:
		i := slices.IndexFunc(config.Commands, func(c config.Command) bool { return c.Name == name })
		fmt.Fprintf(stdout, "supvisors %s -- %s.\n\nUsage: supvisors %[1]s\n\n-h/--help -- print this text and exit\n",
			name, config.Commands[i].Does)
		return 0, true
	case len(words) > 0:
		err = fmt.Errorf("supvisors %s takes no arguments", name)
	default:
		return 0, false
	}
	fmt.Fprintf(stderr, "Error: %v. See supvisors %s --help\n", err, name)
	return 2, true
}

// supervisorctlCommands lists commands of supervisorctl that users may mistakenly pass to supvisors, because
// systemctl and docker have a single executable for everything.
var supervisorctlCommands = []string{"status", "start", "stop", "restart", "reload", "update", "shutdown", "tail",
	"logs",
	"why", "doctor"}

// suggestCommand prints a "Did you mean" hint for an unknown command, after Supervisor's error message.
func suggestCommand(word string, stderr io.Writer) {
	var names []string
	for _, c := range config.Commands {
		names = append(names, c.Name)
	}
	if name := pattern.Nearest(word, names); name != "" {
		fmt.Fprintf(stderr, "Did you mean supvisors %s?\n", name)
	} else if name := pattern.Nearest(word, supervisorctlCommands); name != "" {
		fmt.Fprintf(stderr, "Did you mean supervisorctl %s?\n", name)
	}
}

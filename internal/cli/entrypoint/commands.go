package entrypoint

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/cli/check"
	"github.com/supvisors/supvisors/internal/cli/importer"
	"github.com/supvisors/supvisors/internal/cli/join"
	"github.com/supvisors/supvisors/internal/cli/pidproxy"
	"github.com/supvisors/supvisors/internal/cli/restore"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon"
	"github.com/supvisors/supvisors/internal/frontend/restapi"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
	"github.com/supvisors/supvisors/internal/lib/pattern"
)

// commands implements the subcommands listed in subcommand.All. Each function receives the full command line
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
	"rest": func(args []string, stdout, stderr io.Writer) int {
		return restapi.Main(args[2:], stdout, stderr, methods.Declarations())
	},
	"pidproxy": func(args []string, stdout, stderr io.Writer) int {
		return pidproxy.Main(args[0]+" pidproxy", args[2:], stdout, stderr)
	},
	"echo_supervisord_conf": func(args []string, stdout, stderr io.Writer) int {
		return echoSampleConf(args[2:], stdout, stderr)
	},
	"completion": func(args []string, stdout, stderr io.Writer) int { return runCompletion(args[2:], stdout, stderr) },
	"version": func(args []string, stdout, stderr io.Writer) int {
		return runWithoutFlags(subcommand.Version, 0, args[2:], stdout, stderr, func([]string) (string, error) {
			return fmt.Sprintln("supvisors", build.String()), nil
		})
	},
	"help": printHelp,
}

func printHelp(args []string, stdout, stderr io.Writer) int {
	return runWithoutFlags(subcommand.Help, 2, args[2:], stdout, stderr, func(words []string) (string, error) {
		if len(words) == 0 {
			return config.Usage(args[0]) + subcommand.Overview(args[0]), nil
		}
		topic := strings.Join(words, " ")
		if c := subcommand.Find(words[0]); c != nil && (topic == c.Name || topic == c.Synopsis()) {
			return c.Help(), nil
		}
		return "", fmt.Errorf("there is no command %q", topic)
	})
}

// echoSampleConf prints a sample configuration, like Supervisor's echo_supervisord_conf.
func echoSampleConf(args []string, stdout, stderr io.Writer) int {
	return runWithoutFlags(subcommand.EchoConf, 0, args, stdout, stderr, func([]string) (string, error) {
		return config.Sample(), nil
	})
}

// runWithoutFlags runs a command that accepts only --help and up to maxWords arguments. It prints the text that
// produce returns. An error of produce is a usage error.
func runWithoutFlags(
	c *subcommand.Command, maxWords int, args []string, stdout, stderr io.Writer,
	produce func(words []string) (string, error),
) int {
	var text string
	_, words, err := cmdline.Parse(args, c.AllFlags())
	switch {
	case errors.Is(err, cmdline.ErrHelp):
		text, err = c.Help(), nil
	case len(words) > maxWords:
		err = fmt.Errorf("unexpected argument %q", words[maxWords])
	case err == nil:
		text, err = produce(words)
	}
	if err != nil {
		fmt.Fprintf(stderr, "Error: %v. See supvisors %s --help\n", err, c.Name)
		return 2
	}
	if _, err := io.WriteString(stdout, text); err != nil {
		return 1
	}
	return 0
}

// supervisorctlCommands lists commands of supervisorctl that users may mistakenly pass to supvisors, because
// systemctl and docker have a single executable for everything.
var supervisorctlCommands = []string{"status", "start", "stop", "restart", "reload", "update", "shutdown", "tail",
	"logs",
	"why", "doctor"}

// suggestCommand prints a "Did you mean" hint for an unknown command, after Supervisor's error message.
func suggestCommand(word string, stderr io.Writer) {
	var names []string
	for _, c := range subcommand.All {
		names = append(names, c.Name)
	}
	if name := pattern.Nearest(word, names); name != "" {
		fmt.Fprintf(stderr, "Did you mean supvisors %s?\n", name)
	} else if name := pattern.Nearest(word, supervisorctlCommands); name != "" {
		fmt.Fprintf(stderr, "Did you mean supervisorctl %s?\n", name)
	}
}

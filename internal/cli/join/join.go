package join

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cmdline"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/hostport"
	"github.com/supvisors/supvisors/internal/node/certs"
	"github.com/supvisors/supvisors/internal/timespec"
)

const commonFlags = `-c/--configuration FILENAME -- the configuration file (looked for in well-known places if not given)
--port HOST:PORT -- the port of the node, if the configuration has none (default *:9001)
--name NAME -- the name of the node, if the configuration has none (default: the host name)
--no-fleet -- do not add fleet=true, which deploy and apply need
--restart -- reload the daemon, which restarts its programs, and wait until the node is in the cluster
--yes -- do not ask before the change that the command shows
-h/--help -- print this text and exit
`

const initUsage = `supvisors cluster init -- make this host the first node of a cluster that knows its nodes by certificates.

Usage: supvisors cluster init [options] [options of the daemon]

--lifetime 90d -- how long the certificates of nodes hold, from 1m; they are renewed after two thirds
` + commonFlags + `
The command creates a certificate authority in the state folder, and adds the missing options to the configuration.
With --restart, it then prints a join command for other hosts and a login command for your laptop. On a host that
already has an authority, it changes nothing. On failure, the exit status is 1.

Example: sudo supvisors cluster init --yes --restart
`

const joinUsage = `supvisors join -- make this host a node of a cluster.

Usage: supvisors join TOKEN [options] [options of the daemon]

TOKEN -- what "supvisors cluster init" or "supervisorctl join-token" has printed
` + commonFlags + `
The command gets a certificate, and adds the missing options to the configuration. Without --restart, they take
effect at the next start of the daemon. On failure, the exit status is 1.

Example: sudo supvisors join svj_... --yes --restart
`

// These constants are the exit statuses of both commands.
const (
	exitOK, exitFailure, exitUsage = 0, 1, 2
)

// command holds the parsed arguments and the streams of "supvisors cluster init" or "supvisors join".
type command struct {
	in       *os.File
	out      io.Writer
	yes      bool
	restart  bool
	noFleet  bool
	port     string // empty without --port
	name     string // empty without --name
	lifetime time.Duration
	words    []string // positional arguments
	flags    config.Flags
}

// InitCluster runs "supvisors cluster init", which creates a new cluster, and returns the exit status.
func InitCluster(args []string, in *os.File, out, errOut io.Writer) int {
	c := &command{in: in, out: out, lifetime: certs.DefaultLifetime}
	err := c.parse(args)
	if err == nil && c.flags.Help {
		fmt.Fprint(out, initUsage)
		return exitOK
	}
	if err == nil && !slices.Equal(c.words, []string{"init"}) {
		err = errors.New("there is supvisors cluster init, and no other")
	}
	if err != nil {
		fmt.Fprintf(errOut, "Error: %s\n", err)
		return exitUsage
	}
	return reportResult(c.initCluster(), errOut)
}

// Main runs "supvisors join", which adds this host to an existing cluster, and returns the exit status.
func Main(args []string, in *os.File, out, errOut io.Writer) int {
	c := &command{in: in, out: out}
	err := c.parse(args)
	if err == nil && c.flags.Help {
		fmt.Fprint(out, joinUsage)
		return exitOK
	}
	if err == nil && (len(c.words) != 1 || c.lifetime != 0) {
		err = errors.New("supvisors join takes one token, which supervisorctl join-token prints on a node of the cluster")
	}
	if err != nil {
		fmt.Fprintf(errOut, "Error: %s\n", err)
		return exitUsage
	}
	return reportResult(c.join(c.words[0]), errOut)
}

func reportResult(err error, errOut io.Writer) int {
	if err == nil {
		return exitOK
	}
	text := err.Error()
	if bad, ok := errors.AsType[*config.Error](err); ok {
		text = bad.Reveal().Explained()
	}
	outcome := "Nothing was changed."
	if _, ok := errors.AsType[unfinishedError](err); ok {
		outcome = "The files are written. You can run the same command again."
	}
	fmt.Fprintf(errOut, "Error: %s\n%s\n", text, outcome)
	return exitFailure
}

// parse parses the command's arguments. Flags that are not its own are parsed as flags of the daemon.
func (c *command) parse(args []string) (err error) {
	var rest []string
	for i := 0; i < len(args); i++ {
		name, value, attached := strings.Cut(args[i], "=")
		switch {
		case i > 0 && takesValue(args[i-1]):
			rest = append(rest, args[i])
		case args[i] == "--":
			c.words = append(c.words, args[i+1:]...)
			i = len(args)
		case args[i] == "--yes":
			c.yes = true
		case args[i] == "--restart":
			c.restart = true
		case args[i] == "--no-fleet":
			c.noFleet = true
		case name == "--lifetime", name == "--port", name == "--name":
			if !attached {
				i++
				if i == len(args) {
					return fmt.Errorf("option %s requires argument", name)
				}
				value = args[i]
			}
			if err := c.setFlag(name, value); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		case !strings.HasPrefix(args[i], "-"):
			c.words = append(c.words, args[i])
		default:
			rest = append(rest, args[i])
		}
	}
	c.flags, err = config.ParseCommandFlags(rest)
	return err
}

// setFlag checks and stores the value of a flag. The checks also keep line breaks and comments out of the
// configuration file.
func (c *command) setFlag(name, value string) (err error) {
	switch name {
	case "--lifetime":
		c.lifetime, err = timespec.ParseDuration(value)
		if err == nil && c.lifetime < certs.MinLifetime {
			err = errors.New("certificates hold a minute at least")
		}
	case "--port":
		c.port = value
		_, _, err = hostport.Parse(value)
		if err == nil && strings.ContainsAny(value, " \t\r\n;#") {
			err = fmt.Errorf("%q is not HOST:PORT", value)
		}
	case "--name":
		c.name = value
		err = config.CheckAccount(value)
	}
	return err
}

// takesValue reports whether word is a flag of the daemon that takes the next argument as its value.
func takesValue(word string) bool {
	_, err := config.ParseFlags([]string{word})
	return errors.Is(err, cmdline.ErrMissingArgument)
}

package join

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
	"github.com/supvisors/supvisors/internal/lib/hostport"
	"github.com/supvisors/supvisors/internal/lib/timespec"
)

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
	err := c.parse(subcommand.Cluster, args)
	if errors.Is(err, cmdline.ErrHelp) {
		fmt.Fprint(out, subcommand.Cluster.Help())
		return exitOK
	}
	if err == nil && !slices.Equal(c.words, []string{"init"}) {
		err = errors.New("the only subcommand is init: run supvisors cluster init")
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
	err := c.parse(subcommand.Join, args)
	if errors.Is(err, cmdline.ErrHelp) {
		fmt.Fprint(out, subcommand.Join.Help())
		return exitOK
	}
	if err == nil && len(c.words) != 1 {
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
	if errors.Is(err, fs.ErrPermission) && os.Geteuid() != 0 {
		text += ". Run the same command with sudo"
	}
	outcome := "Nothing was changed."
	if _, ok := errors.AsType[unfinishedError](err); ok {
		outcome = "The files are written. You can run the same command again."
	}
	fmt.Fprintf(errOut, "Error: %s\n%s\n", text, outcome)
	return exitFailure
}

// parse parses the command's arguments. Flags that are not its own are parsed as flags of the daemon.
func (c *command) parse(declared *subcommand.Command, args []string) error {
	line, err := config.ParseCommandLine(args, declared.Flags)
	if err != nil {
		return err
	}
	c.flags, c.words = line.Daemon, line.Words
	for _, f := range line.Own {
		if err := c.setFlag(f.Name, f.Arg); err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
	}
	return nil
}

// setFlag checks and stores the value of a flag. The checks also keep line breaks and comments out of the
// configuration file.
func (c *command) setFlag(name, value string) (err error) {
	switch name {
	case "--yes":
		c.yes = true
	case "--restart":
		c.restart = true
	case "--no-fleet":
		c.noFleet = true
	case "--lifetime":
		c.lifetime, err = timespec.ParseDuration(value)
		if err == nil && c.lifetime < certs.MinLifetime {
			err = errors.New("certificates must be valid for at least a minute")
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

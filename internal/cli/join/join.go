package join

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/node/certs"
	"github.com/supvisors/supvisors/internal/node/enroll"
	"github.com/supvisors/supvisors/internal/timespec"
)

const initUsage = `supvisors cluster init -- make this host the first node of a cluster that knows its nodes by certificates.

Usage: supvisors cluster init [-c FILENAME] [--yes] [--lifetime 90d] [options of the daemon]

-c/--configuration FILENAME -- the configuration file (looked for in well-known places if not given)
--yes -- do not ask before the lines are added that the command shows
--lifetime 90d -- how long the certificates of nodes hold, from 1m; they are renewed after two thirds
-h/--help -- print this text and exit

The command creates a certificate authority in the state folder of the daemon. It only changes files, which take
effect at the next start of the daemon. On a host that already has an authority, it changes nothing. On failure,
the exit status is 1 and nothing is changed.
`

const joinUsage = `supvisors join -- make this host a node of a cluster.

Usage: supvisors join TOKEN [-c FILENAME] [--yes] [options of the daemon]

TOKEN -- what "supervisorctl join-token" has printed on a node of the cluster
-c/--configuration FILENAME -- the configuration file (looked for in well-known places if not given)
--yes -- do not ask before the lines are added that the command shows
-h/--help -- print this text and exit

The command only changes files, which take effect at the next start of the daemon. On failure, the exit status
is 1 and nothing is changed.
`

// These constants are the exit statuses of both commands.
const (
	exitOK, exitFailure, exitUsage = 0, 1, 2
)

// joinTimeout limits how long the join command waits for the cluster to issue a certificate.
const joinTimeout = 30 * time.Second

// command holds the parsed arguments and the streams of "supvisors cluster init" or "supvisors join".
type command struct {
	in       *os.File
	out      io.Writer
	yes      bool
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
	fmt.Fprintf(errOut, "Error: %s\nNothing was changed.\n", text)
	return exitFailure
}

// parse parses the command's arguments. Flags other than --yes and --lifetime are parsed as flags of the
// daemon.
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
		case name == "--lifetime":
			if !attached {
				i++
				if i == len(args) {
					return errors.New("option --lifetime requires argument")
				}
				value = args[i]
			}
			c.lifetime, err = timespec.ParseDuration(value)
			if err == nil && c.lifetime < certs.MinLifetime {
				err = errors.New("certificates hold a minute at least")
			}
			if err != nil {
				return fmt.Errorf("--lifetime: %w", err)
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

// takesValue reports whether word is a flag of the daemon that takes the next argument as its value.
func takesValue(word string) bool {
	_, err := config.ParseFlags([]string{word})
	return errors.Is(err, config.ErrMissingArgument)
}

// host describes the local host, which is about to become a cluster node.
type host struct {
	cfg      *config.Config
	edit     *edit
	stateDir string // path of the state folder
	uid, gid int    // owner of the daemon's files; -1 means the current user
	newcomer enroll.Newcomer
}

// examineHost reads the configuration, and returns an error if this host cannot become a node with a
// certificate.
func (c *command) examineHost() (*host, error) {
	path, err := config.Find(c.flags)
	if err != nil {
		return nil, err
	}
	cfg, err := configfiles.Load(config.LoadWith, path, c.flags)
	if err != nil {
		return nil, err
	}
	if section, key := cfg.ManualClusterOption(); key != "" {
		return nil, fmt.Errorf("%s is for a cluster that is configured by hand: it has %s in [%s]", path, key, section)
	}
	if len(cfg.Inet) == 0 {
		return nil, fmt.Errorf("%s has no [inet_http_server] section with a port that other nodes reach", path)
	}
	if cfg.RequiresSignedConfig() {
		return nil,
			fmt.Errorf("%s is signed: write cluster_identity=true into [rpcinterface:supvisors] and sign it again, then call this command", path)
	}
	h := &host{cfg: cfg, stateDir: statedir.Current(cfg)}
	h.uid, h.gid, err = stateOwner(cfg, h.stateDir)
	if err != nil {
		return nil, err
	}
	self, err := configfiles.UnlistedIdentity(cfg)
	if err != nil {
		return nil, err
	}
	h.newcomer = enroll.Newcomer{
		Nick:       self.Nick,
		Identifier: self.Identifier,
		Port:       self.Port,
		Hosts:      hostsOf(cfg.Inet[0].Host, self.Host),
	}
	h.edit, err = newEdit(path, cfg, c.flags)
	return h, err
}

// stateOwner returns the uid and gid that the daemon's files must have, or -1 to leave them to the current
// user.
func stateOwner(cfg *config.Config, state string) (uid, gid int, err error) {
	if os.Getuid() != 0 {
		return -1, -1, nil
	}
	if uid, gid, err := ownerOf(state); err == nil {
		return uid, gid, nil
	}
	if cfg.Supervisord.User == "" {
		return -1, -1, nil
	}
	gid, err = ini.GIDOf(cfg.Supervisord.UID)
	return cfg.Supervisord.UID, gid, err
}

// hostsOf returns the host names and IP addresses under which clients can reach a server that listens on
// address.
func hostsOf(address, name string) []string {
	hosts := []string{name, "localhost", "127.0.0.1", "::1"}
	if address != "" {
		return append(hosts, address)
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return hosts
	}
	for _, a := range own {
		if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() {
			hosts = append(hosts, n.IP.String())
		}
	}
	return hosts
}

func (h *host) hasStateFile(name string) bool {
	_, err := os.Lstat(filepath.Join(h.stateDir, name))
	return err == nil
}

func (c *command) initCluster() error {
	h, err := c.examineHost()
	if err != nil {
		return err
	}
	member := h.hasStateFile(certs.NodeCert)
	if member && !h.hasStateFile(certs.AuthorityKey) {
		return fmt.Errorf("this host has joined a cluster already: its certificate is in %s", h.stateDir)
	}
	if member && h.edit == nil {
		fmt.Fprintf(c.out, "The authority of a cluster is in %s already: nothing was changed.\n", h.stateDir)
		return nil
	}
	if err := c.confirm(h.edit); err != nil {
		return err
	}
	files := map[string][]byte{}
	if !member {
		files, err = enroll.CreateCluster(h.newcomer, c.lifetime)
		if err != nil {
			return err
		}
	}
	if err := h.write(files); err != nil {
		return err
	}
	fmt.Fprintf(c.out,
		"%s is the first node of a new cluster. Restart its daemon. Then supervisorctl join-token prints a token for other hosts.\n"+

			"Copy %s to a second node, with its owner and mode. Without this key, no host can join and no certificate can be renewed.\n",
		h.newcomer.Nick, filepath.Join(h.stateDir, certs.AuthorityKey))
	return nil
}

func (c *command) join(text string) error {
	token, err := certs.ParseToken(text)
	if err != nil {
		return err
	}
	h, err := c.examineHost()
	if err != nil {
		return err
	}
	if h.hasStateFile(certs.AuthorityKey) {
		if own, err := certs.FingerprintIn(h.stateDir); err != nil || own != token.CA {
			return fmt.Errorf("this host has the authority of another cluster: move %s away first",
				filepath.Join(h.stateDir, certs.AuthorityKey))
		}
	}
	if err := c.confirm(h.edit); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), joinTimeout)
	defer cancel()
	files, err := enroll.Join(ctx, token, h.newcomer)
	if err != nil {
		return err
	}
	if err := h.write(files); err != nil {
		return err
	}
	fmt.Fprintf(c.out, "%s is a node of the cluster. Restart its daemon.\n", h.newcomer.Nick)
	return nil
}

// confirm shows the lines to be added to the configuration, and returns an error unless the user agrees.
func (c *command) confirm(e *edit) error {
	if e == nil {
		return nil
	}
	fmt.Fprintf(c.out, "These lines are added to %s:\n\n%s\n", e.path, e.preview())
	switch {
	case c.yes:
		return nil
	case !isTerminal(c.in):
		return errors.New("without a terminal to ask on, it needs --yes")
	}
	fmt.Fprint(c.out, "Add them y/N? ")
	if !readConfirmation(c.in) {
		return errors.New("you said no")
	}
	return nil
}

// write installs the node's certificates and changes the configuration. If the change fails, it undoes the
// installation.
func (h *host) write(files map[string][]byte) error {
	installed, err := certs.Install(h.stateDir, files, h.uid, h.gid)
	if err != nil {
		return err
	}
	if h.edit != nil {
		if err := h.edit.write(); err != nil {
			return errors.Join(err, installed.Rollback())
		}
	}
	// An error is ignored, because it only leaves an unused file behind.
	_ = installed.Commit()
	return nil
}

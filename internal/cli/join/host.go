package join

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// pendingFile is in the state folder while a command with --restart has written its files but has not finished. It
// identifies the command, so that the same command can continue.
const pendingFile = "enrollment.pending"

// host describes the local host, which is about to become a cluster node.
type host struct {
	// cfg is the present configuration. It may have errors, because only the configuration after the edit must be valid.
	cfg      *config.Config
	stateDir string // path of the state folder
	uid, gid int    // owner of the daemon's files; -1 means the current user

	// isOutsider is true if the host joins a cluster from outside: it is standalone, or a node of another cluster.
	isOutsider bool
	// awaitsStart is true if --restart has no daemon to reload, because the daemon cannot start before the edit.
	awaitsStart bool

	// The method plan sets the following fields.
	edit     *edit          // nil if no option is missing
	next     *config.Config // the configuration after the edit
	newcomer enroll.Newcomer
}

// examineHost reads the configuration, and returns an error if this host cannot become a node with a
// certificate.
func (c *command) examineHost() (*host, error) {
	path, err := config.Find(c.flags)
	if err != nil {
		return nil, err
	}
	flags := c.flags
	flags.Site = configfiles.LocalSite{}
	cfg, err := config.LoadUnchecked(path, flags)
	if err != nil {
		return nil, err
	}
	if section, key := cfg.ManualClusterOption(); key != "" {
		return nil, fmt.Errorf("%s is for a cluster that is configured by hand: it has %s in [%s]. Remove that "+
			"option to use this command", path, key, section)
	}
	if err := c.checkConflicts(cfg); err != nil {
		return nil, err
	}
	if cfg.RequiresSignedConfig() {
		return nil,
			fmt.Errorf("%s is signed: write cluster_identity=true into [rpcinterface:supvisors] and sign it again, then call this command", path)
	}
	h := &host{cfg: cfg, stateDir: statedir.Current(cfg)}
	h.uid, h.gid, err = stateOwner(cfg, h.stateDir)
	return h, err
}

// plan works out the change of the configuration and the node's identity after it. It checks that the daemon could
// load the changed configuration, and would lose no section. If keepsFiles is true, the configuration stays as it is.
func (c *command) plan(h *host, keepsFiles bool) error {
	var draft ini.Draft
	if !keepsFiles {
		missing, err := c.missingSettings(h.cfg, h.hasStateFile(certs.NodeCert))
		if err == nil && len(missing) > 0 {
			h.edit, err = newEdit(h.cfg, missing)
		}
		if err != nil {
			return err
		}
	}
	if h.edit != nil {
		draft = ini.Draft{h.edit.path: h.edit.text}
	}
	next, err := c.loadLikeDaemon(h, draft)
	if err != nil {
		return err
	}
	h.next = next
	self, err := configfiles.UnlistedIdentity(h.next)
	if err != nil {
		return err
	}
	if c.name != "" && c.name != self.Nick {
		return fmt.Errorf("the node has the name %s, which contradicts --name %s", self.Nick, c.name)
	}
	h.newcomer = enroll.Newcomer{
		Nick:       self.Nick,
		Identifier: self.Identifier,
		Port:       self.Port,
		Hosts:      hostsOf(h.next.Inet[0].Host, self.Host),
	}
	return h.checkRename()
}

// loadLikeDaemon returns the configuration that the daemon would start with if the draft were written.
func (c *command) loadLikeDaemon(h *host, draft ini.Draft) (*config.Config, error) {
	// The function that checks signatures is not needed, because examineHost refuses a signed configuration.
	parse := func(path string, flags config.Flags, _ func(string) ([]byte, error)) (*config.Config, error) {
		return config.LoadWholeDraft(path, flags, draft)
	}
	return configfiles.Load(parse, h.cfg.Path, c.flags)
}

// canStart reports whether the daemon accepts the present configuration.
func (c *command) canStart(h *host) bool {
	_, err := c.loadLikeDaemon(h, nil)
	return err == nil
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
	_, err := os.Lstat(h.statePath(name))
	return err == nil
}

func (h *host) statePath(name string) string { return filepath.Join(h.stateDir, name) }

// readShared returns the shared cluster state that is in the state folder. A missing or damaged file lists no node.
func (h *host) readShared() (shared certs.Shared) {
	if data, err := os.ReadFile(h.statePath(certs.SharedFile)); err == nil {
		_ = json.Unmarshal(data, &shared)
	}
	return shared
}

// hasJoined reports whether this host is listed as a node that has joined its cluster, as opposed to the first node.
func (h *host) hasJoined() bool {
	shared := h.readShared()
	return slices.ContainsFunc(shared.Find(h.cfg.Supervisord.Identifier), func(key string) bool {
		return shared.Nodes[key].Joined != 0
	})
}

// copyStateAhead copies the state to the folder that the daemon will use, because the user may restart the daemon with a
// reboot.
func (h *host) copyStateAhead() error {
	folder := statedir.Locate(h.next)
	if err := folder.CopyAhead(h.uid, h.gid); err != nil {
		return fmt.Errorf("cannot copy the state from %s to %s: %w", h.stateDir, folder.Dir, err)
	}
	return nil
}

func (h *host) isPending(attempt string) bool {
	data, err := os.ReadFile(h.statePath(pendingFile))
	return err == nil && string(data) == attempt
}

func (h *host) clearPending() error { return disk.Remove(h.statePath(pendingFile)) }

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

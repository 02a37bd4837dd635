package join

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/state"
)

// readStoredApps returns the apps in the state folder. Its daemon may be running.
func (h *host) readStoredApps() (apps enroll.StoredApps, failure error) {
	for _, path := range state.Locations(h.stateDir, configfiles.RolloutsFile) {
		var saved rollout.Saved
		data, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(data, &saved)
		}
		switch {
		case err == nil:
			return enroll.StoredApps{
				Cluster:  saved.Identity.ID,
				Names:    saved.DeployedApps(),
				Ports:    fixedPorts(saved),
				Versions: h.readVersions(saved),
			}, nil
		case failure == nil && !errors.Is(err, fs.ErrNotExist):
			failure = fmt.Errorf("cannot read the apps of this host from %s: %w; repair the file "+
				"or move it away", path, err)
		}
	}
	return apps, failure
}

// readVersions describes the version in use of each deployed app.
func (h *host) readVersions(saved rollout.Saved) (versions []enroll.AppVersion) {
	manifests := map[string]config.AppManifest{}
	for _, installed := range configfiles.InstalledApps(h.cfg, configfiles.InUseFile) {
		// The cluster warns about an app without a manifest.
		manifests[installed.Name], _ = config.ReadAppManifest(installed.Dir)
	}
	for _, r := range saved.Rollouts {
		if !rollout.IsOfApp(r) || r.Complete().Number == 0 {
			continue
		}
		v := enroll.AppVersion{Name: r.Subject.Name(), Manifest: manifests[r.Subject.Name()]}
		for _, claim := range r.CompleteClaims() {
			v.Domains = append(v.Domains, claim.Name)
		}
		versions = append(versions, v)
	}
	return versions
}

// checkDaemonKeepsApps returns an error if the running daemon is of release 0.1, which deletes its apps and secrets when
// a reload makes it a node.
func (h *host) checkDaemonKeepsApps() error {
	var running struct {
		Version string `xmlrpc:"version"`
	}
	// A daemon that does not run starts with the installed binary.
	err := call(context.Background(), h.cfg, "ops.info", &running)
	if err == nil && strings.HasPrefix(running.Version, "0.1.") {
		return fmt.Errorf("the daemon still runs release %s, which would delete the apps of this host: "+
			"run supervisorctl upgrade first", running.Version)
	}
	return nil
}

// fixedPorts returns the ports that the apps had after their last roll-outs, except those of port=auto.
func fixedPorts(saved rollout.Saved) (ports []enroll.FixedPorts) {
	for _, r := range saved.Rollouts {
		for _, change := range r.Replicas {
			used := change.Before
			if r.Complete().Is(r.To) {
				used = change.After
			}
			if rollout.IsOfApp(r) && used != nil && used.Port != 0 && !used.HasAutoPort {
				ports = append(ports, enroll.FixedPorts{Program: change.Program.String(), First: used.Port, Count: used.Count})
			}
		}
	}
	return ports
}

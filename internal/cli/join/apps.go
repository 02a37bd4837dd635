package join

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/node/enroll"
	"github.com/supvisors/supvisors/internal/state"
)

// readStoredApps returns the apps in a state folder. Its daemon may be running.
func readStoredApps(stateDir string) (apps enroll.StoredApps, failure error) {
	for _, path := range state.Locations(stateDir, configfiles.RolloutsFile) {
		var saved rollout.Saved
		data, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(data, &saved)
		}
		switch {
		case err == nil:
			return enroll.StoredApps{Cluster: saved.Identity.ID, Names: saved.DeployedApps(), Ports: fixedPorts(saved)}, nil
		case failure == nil && !errors.Is(err, fs.ErrNotExist):
			failure = fmt.Errorf("cannot read the apps of this host from %s: %w; repair the file "+
				"or move it away", path, err)
		}
	}
	return apps, failure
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

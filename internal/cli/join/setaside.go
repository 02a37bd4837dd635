package join

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
)

// adoptionTimeout limits the wait for the daemon to decide which of its settings it brings into the cluster.
const adoptionTimeout = 10 * time.Second

// awaitAdoption waits until the stored settings are no longer those of a standalone daemon. The daemon has then written
// the entries that it sets aside. After the timeout, join does not name those entries, but doctor does.
func (h *host) awaitAdoption() {
	for deadline := time.Now().Add(adoptionTimeout); time.Now().Before(deadline); time.Sleep(retryPause) {
		var stored settings.File
		data, _ := os.ReadFile(h.statePath(configfiles.SettingsFile)) // Unmarshal rejects missing data.
		if json.Unmarshal(data, &stored) != nil || !stored.Lineage.IsStandalone || len(stored.Records) == 0 {
			return
		}
	}
}

// printSetAside prints a warning for each entry that is in now but not in before. Both maps are results of
// setaside.List.
func (c *command) printSetAside(now, before map[string][]settings.Key) {
	for _, path := range slices.Sorted(maps.Keys(now)) {
		if _, isOld := before[path]; isOld {
			continue
		}
		var names []string
		for _, key := range now[path] {
			names = append(names, fmt.Sprintf("%s of %s", key.Describe(), key.Application))
		}
		if names == nil {
			names = []string{"an app of this host"}
		}
		fmt.Fprintf(c.out, "Warning: the cluster does not adopt what was set aside in %s: %s. "+
			"supervisorctl doctor says how to get it back.\n", path, strings.Join(names, ", "))
	}
}

package horizon

import (
	"os"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/rest/agent"
)

// finishJoin ends the unregistration of a node that has used a join token since, and removes statedir.JoinedFile. A node
// that no client has ever registered is left to its options. o is nil if the agent API is off.
func finishJoin(folder *state.Folder, o *config.Agent) error {
	if _, err := os.Lstat(folder.Path(statedir.JoinedFile)); err != nil {
		return nil
	}
	var saved record
	_ = folder.Load(registrationFile, &saved) // Initial reports a damaged file.
	switch {
	case saved.State != agent.Unconfigured.String() && saved.State != agent.Unconfiguring.String():
	case o == nil || o.AutoConfigure:
		folder.Discard(registrationFile)
	default:
		registered := record{State: agent.Configured.String(), Updated: time.Now(), Unregistered: saved.Unregistered}
		if err := folder.Save(registrationFile, registered); err != nil {
			return err
		}
	}
	folder.Discard(statedir.JoinedFile)
	return nil
}

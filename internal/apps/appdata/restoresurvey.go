package appdata

import (
	"context"
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// resurveyPause separates two surveys of the nodes for one restore.
const resurveyPause = 500 * time.Millisecond

// A restoreSurvey finds out which nodes can take part in a restore. A restore often follows the death of a node, which
// the other nodes notice at different times. So the survey is repeated until each node has responded or counts as lost,
// for at most fullSurvey.
type restoreSurvey struct {
	restore ops.DataRestore
	view    func() *cluster.View
	// survey returns the status of each node that responds, by nick.
	survey func() map[string]status
}

// run returns the status of the nodes that have responded, or the reason to refuse the restore.
func (s restoreSurvey) run(ctx context.Context) (map[string]status, error) {
	for deadline := time.Now().Add(fullSurvey); ; {
		nodes := s.survey()
		v := s.view() // The cluster may have lost a node during the survey.
		silent, linkErr := findSilentNode(v, nodes), checkDataNodeLink(v, s.restore.App)
		isUncertain := silent != "" || linkErr != nil
		isFromCopy := s.restore.Source == ops.FromNewestCopy || s.restore.Source == ops.FromOlderCopy
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case isUncertain && time.Now().Before(deadline):
			wakeup.Sleep(ctx, resurveyPause)
		case linkErr != nil:
			return nil, linkErr
		case silent != "" && isFromCopy:
			return nil, fmt.Errorf("%s does not respond, and may have a newer copy: try again in a moment", silent)
		default:
			return nodes, nil
		}
	}
}

// findSilentNode returns the nick of a node that counts as reachable but has no status in nodes, or "".
func findSilentNode(v *cluster.View, nodes map[string]status) string {
	for _, nick := range listKeepingNodes(v) {
		if _, hasResponded := nodes[nick]; !hasResponded {
			return nick
		}
	}
	return ""
}

// checkDataNodeLink returns an error if an app's data node only seems to be lost, and still takes writes.
func checkDataNodeLink(v *cluster.View, app string) error {
	if node := v.DataPlacement(app).Node; isBehindCutLink(v, node) {
		return fmt.Errorf("the data node %s is running, and only its link to %s is cut: repair that link, "+
			"or run the command on the Master %s", node, v.Self.Nick, v.Master().Nick)
	}
	return nil
}

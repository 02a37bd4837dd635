package appdata

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// resurveyPause is how long a restore waits before it surveys the nodes again.
const resurveyPause = 500 * time.Millisecond

// A restoreSurvey decides whether the state of the nodes allows a restore.
type restoreSurvey struct {
	// dataNode is "" if the app is not sticky.
	dataNode string
	// choosesCopy is true if the restore picks one of the copies that the nodes report.
	choosesCopy bool
	view        func() *cluster.View
	// survey returns the status of each node that responds, by nick.
	survey func() map[string]status
}

// run surveys the nodes, and returns the status of those that responded. It returns an error if the restore must be
// refused.
//
// A restore often follows the death of the data node, which the cluster takes a moment to notice. So if the first
// survey of that node fails, run waits for it to count as lost, but no longer than fullSurvey. If the node responds to a
// later survey, the restore is refused, because it would replace data that the user probably believes to be gone.
func (s restoreSurvey) run(ctx context.Context) (map[string]status, error) {
	deadline := time.Now().Add(fullSurvey)
	nodes := s.survey()
	for slices.Contains(listSilentNodes(s.view(), nodes), s.dataNode) && time.Now().Before(deadline) {
		if !wakeup.Sleep(ctx, resurveyPause) {
			return nil, context.Cause(ctx)
		}
		nodes = s.survey()
		if _, isBack := nodes[s.dataNode]; isBack {
			return nil, fmt.Errorf("the data node %s did not respond at first, but is running now: "+
				"repeat the command if you still want to replace its data", s.dataNode)
		}
	}
	if err := s.checkUnsurveyedNodes(s.view(), nodes); err != nil {
		return nil, err
	}
	return nodes, nil
}

// checkUnsurveyedNodes returns an error if a node that is missing from nodes may still be running, and may have the live
// data or a newer copy.
func (s restoreSurvey) checkUnsurveyedNodes(v *cluster.View, nodes map[string]status) error {
	if isBehindCutLink(v, s.dataNode) {
		return fmt.Errorf("the data node %s is running, and %s", s.dataNode, describeCutLink(v))
	}
	if !s.choosesCopy {
		return nil
	}
	if i := slices.IndexFunc(v.Instances, v.IsHidden); i >= 0 {
		return fmt.Errorf("%s is running and may have a newer copy, and %s", v.Instances[i].Nick, describeCutLink(v))
	}
	if silent := listSilentNodes(v, nodes); len(silent) > 0 {
		return fmt.Errorf("%s does not respond, and may have a newer copy: try again in a moment", silent[0])
	}
	return nil
}

// listSilentNodes returns the nicks of the nodes that count as reachable, but are missing from nodes.
func listSilentNodes(v *cluster.View, nodes map[string]status) []string {
	return slices.DeleteFunc(listKeepingNodes(v), func(nick string) bool {
		_, hasResponded := nodes[nick]
		return hasResponded
	})
}

// describeCutLink returns the explanation and the advice for a node that the Master can reach, but the local node cannot.
func describeCutLink(v *cluster.View) string {
	return fmt.Sprintf("only its link to %s is cut: repair that link, or run the command on the Master %s",
		v.Self.Nick, v.Master().Nick)
}

package leftover

import (
	"crypto/rand"
	"path/filepath"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// TestDescendantsOfExitedReplica lets the main process of a replica exit while no daemon is running.
func TestDescendantsOfExitedReplica(t *testing.T) {
	for name, tt := range map[string]struct{ hasMarker, hasPipe, hasGroup, hasEnv, isFound bool }{
		"the marker":                    {hasMarker: true, isFound: true},
		"the pipe and the environment":  {hasPipe: true, hasEnv: true, isFound: true},
		"the group and the environment": {hasGroup: true, hasEnv: true, isFound: true},
		"only the pipe":                 {hasPipe: true},
		"only the group":                {hasGroup: true},
		"only the environment":          {hasEnv: true},
	} {
		t.Run(name, func(t *testing.T) {
			_, stdout, inode := newPipe(t)
			main, endMain := heir{stdout: stdout}.start(t)
			replica := Child{Group: "g", Name: "p", Marker: rand.Text(), Files: [3]uint64{1: inode}}
			replica.Stop = process.StopRules{StopsTree: true}
			path := filepath.Join(t.TempDir(), "children")
			f, _ := open(t, path)
			f.recordStarted(f.recordStarting(replica), main.PID)

			var h heir
			if tt.hasMarker {
				h.marker = newMarker(t, replica.Marker)
			}
			if tt.hasPipe {
				h.stdout = stdout
			}
			if tt.hasGroup {
				h.group = main.PID
			}
			if tt.hasEnv {
				h.env = programEnv
			}
			p, _ := h.start(t)
			endMain()
			killed(t, path, nil)

			_, left := open(t, path)
			isFound := len(left) == 1 && slices.Contains(left[0].Descendants, p) && left[0].Ended != 0
			if tt.isFound && !isFound {
				t.Errorf("got the leftovers %+v, want an exited replica with the descendant %v", left, p)
			}
			if !tt.isFound && len(left) > 0 {
				t.Errorf("got the leftovers %+v, want none", left)
			}
		})
	}
}

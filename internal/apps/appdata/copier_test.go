package appdata

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/state"
)

func TestFailedCopiesBackOff(t *testing.T) {
	for failures, want := range map[int]time.Duration{0: time.Minute, 1: firstRetry, 3: 4 * firstRetry, 999: lastRetry} {
		if got := copyDelay(time.Minute, failures); got != want {
			t.Errorf("delay after %d failures = %v, want %v", failures, got, want)
		}
	}
}

func TestRestoreChoosesByGenerationAndThenByAge(t *testing.T) {
	newest := keptCopy{Node: "a", Generation: 2, Age: time.Hour}
	older := keptCopy{Node: "b", Generation: 1, Age: 20 * time.Hour}
	got := listCopies(map[string]status{
		"a": {Copies: []keptCopy{newest, {Generation: 2, Age: 2 * time.Hour}}},
		"b": {Copies: []keptCopy{{Generation: 1, Age: time.Minute}, older, {Generation: 1, Age: 99 * time.Hour}}},
	})
	if want := []keptCopy{newest, older}; !slices.Equal(got, want) {
		t.Errorf("listCopies = %v, want %v", got, want)
	}
}

func TestCopyNodeIsReplacedOnlyIfItKeepsRefusing(t *testing.T) {
	for refusals, want := range []string{"b", "b", "c", "a", "b"} {
		c := copier{failures: 5, refusals: refusals}
		if got := c.chooseNode([]string{"a", "b", "c"}, "b"); got != want {
			t.Errorf("node after %d refusals = %s, want %s", refusals, got, want)
		}
	}
}

// quietNode is a node on which no view and no version changes.
type quietNode struct {
	clusternode.Scheduler
	Rollouts
}

func (quietNode) LoadedApp(string) (config.App, bool) { return config.App{}, true }
func (quietNode) HasSaves(string) bool                { return false }

func (quietNode) Watch(size int) *node.Watch {
	watch := new(node.Node).Watch(size)
	<-watch.C
	return watch
}

func TestCopyToBusyNodeIsRetriedWithoutFailure(t *testing.T) {
	folder, err := state.OpenFolder(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer folder.Close()
	store, err := datadir.Load(folder, "n1")
	if err != nil {
		t.Fatal(err)
	}
	local := &localNode{Deps: Deps{Marks: &Marks{store: store}}, rollouts: quietNode{}}
	sender, receiver := copier{keeper: newKeeper(local, "shop")}, newKeeper(local, "shop")
	local.peers = peers{self: "n1", scheduler: quietNode{}, serve: func(ctx context.Context, c call) (response, error) {
		return serveReceiveCopy(ctx, receiver, c)
	}}
	_, end, err := receiver.turns.take(t.Context(), changing) // The download of the last copy takes this turn.
	if err != nil {
		t.Fatal(err)
	}
	defer end()

	// copyIfDue tries again soon after errBusy, and counts any other error as a failure.
	err = sender.send(t.Context(), "n1", snapshot.Source{}, sticky.Claim{Generation: 1})
	if !errors.Is(err, errBusy) || sender.refusals != 0 {
		t.Errorf("send = %v with %d refusals, want errBusy and none", err, sender.refusals)
	}
}

package dashboard

import (
	"context"
	"os"
	"reflect"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	records "github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/service"
	"github.com/supvisors/supvisors/rpc"
)

// gatherNames is the least time between two searches for new sets: thousands of processes may change at once.
const gatherNames = 250 * time.Millisecond

// Sets is what the node itself knows of sets. Following it asks no other node.
type Sets struct {
	Rollouts service.Rollouts // nil shows none
	Folder   string           // has a folder for each name of a set; "" if the node takes no sets
	History  *records.Log
}

// followSets sends a page the roll-outs of all sets until ctx ends.
func (d *Dashboard) followSets(ctx context.Context, to chan<- message) {
	sets, followed := d.cfg.Sets, map[string]bool{}
	follow := func(name string) {
		if !followed[name] {
			followed[name] = true
			go d.followRollouts(ctx, rollout.Of(rollout.Set, name), to)
		}
	}
	follow(rollout.MainSet)
	for sets.Folder != "" && ctx.Err() == nil {
		record := sets.History.Last()
		_, event, _ := d.stream.read(d.stream.head())
		names, _ := os.ReadDir(sets.Folder) // it is missing before the first set
		for _, name := range names {
			follow(name.Name())
		}
		select {
		case <-time.After(gatherNames):
			awaitEither(ctx, sets.History, record, event) // a new set is on all disks before it changes any node
		case <-ctx.Done():
		}
	}
}

// awaitEither waits for a later record of this node, or for an event of the cluster.
func awaitEither(ctx context.Context, history *records.Log, record int, event <-chan struct{}) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		_ = history.Wait(ctx, record) // an error means that ctx has ended
		cancel()
	}()
	select {
	case <-event:
	case <-ctx.Done():
	}
}

// followRollouts sends the latest roll-out of a subject, and again with each new line. The event is named after the kind of the subject.
func (d *Dashboard) followRollouts(ctx context.Context, subject rollout.Subject, to chan<- message) {
	var sent service.Rollout
	for ctx.Err() == nil {
		r, err := d.cfg.Sets.Rollouts.Follow(ctx, subject, 0, 0)
		if err != nil {
			return
		}
		if !reflect.DeepEqual(r, sent) {
			data, _ := rpc.AppendJSON(nil, r) // it has only texts and numbers
			select {
			case to <- message{subject.Kind(), data}:
				sent = r
			case <-ctx.Done():
			}
		}
		serial, seen := r.Serial, len(r.Lines)
		if r.State != rollout.Changing.State() {
			serial, seen = serial+1, 0
		}
		if _, err := d.cfg.Sets.Rollouts.Follow(ctx, subject, serial, seen); err != nil {
			return
		}
	}
}

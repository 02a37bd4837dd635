package clustering

import (
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// recordsFile is the file in the state folder that stores the desired state of managed processes, for restore_state.
const recordsFile = "managed.json"

// successesFile stores the successes of managed processes on a node without restore_state.
const successesFile = "successes.json"

// loadRecords fills in what the cluster core needs to continue the starts and stops of the previous daemon.
func (r *resources) loadRecords(options *cluster.Config) {
	options.RestoresState = r.Config.Supervisord.RestoreState
	options.HoldsStopOfAll = r.Supervisor.HoldsStopOfAll()
	options.FollowsKill = r.ChildRecords.FollowsKill()
	if !options.RestoresState {
		options.SavesStops = r.ChildRecords != nil
		_ = json.Unmarshal(r.ChildRecords.ManagedStops(), &options.Records) // An error means that there are none.
		var stored cluster.StoredRecords
		if r.State.Load(successesFile, &stored) == nil && len(stored.Successes) > 0 {
			r.storedSuccesses = stored
			options.Records.Successes, options.Records.Peers = stored.Successes, stored.Peers
		}
		return
	}
	// A missing file means that there are no records. The folder itself logs a file that is damaged or unreadable.
	_ = r.State.Load(recordsFile, &options.Records)
	options.LocalStarts = r.Supervisor.RecordedStarts()
	r.AddUnsaved(r.listUnsavedRecords)
	r.AddStored(r.listStoredRecords)
}

func (r *resources) saveRecords(stored cluster.StoredRecords) {
	if r.Config.Supervisord.RestoreState {
		r.State.Keep(recordsFile, stored)
		return
	}
	r.saveSuccesses(cluster.StoredRecords{Successes: stored.Successes, Peers: stored.Peers})
	stored.Successes = nil
	var encoded []byte
	if len(stored.Records) > 0 {
		encoded, _ = json.Marshal(stored) // Encoding this type cannot fail.
	}
	r.ChildRecords.SetManagedStops(encoded)
}

// saveSuccesses writes successesFile if its content has changed. A node that has never had a success writes nothing.
func (r *resources) saveSuccesses(stored cluster.StoredRecords) {
	if len(stored.Successes) == 0 {
		stored.Peers = nil
	}
	if !reflect.DeepEqual(stored, r.storedSuccesses) {
		r.storedSuccesses = stored
		r.State.Keep(successesFile, stored)
	}
}

// listUnsavedRecords returns the managed processes and applications whose desired state is only in memory.
func (r *resources) listUnsavedRecords() (changes []ops.Change) {
	var onDisk, inMemory cluster.StoredRecords
	r.State.LoadUnsaved(recordsFile, &onDisk, &inMemory)
	saved := map[process.Namespec]cluster.Record{}
	for _, record := range onDisk.Records {
		saved[record.Name] = record
	}
	for _, record := range inMemory.Records {
		if old := saved[record.Name]; old.Intent != record.Intent || old.Args != record.Args {
			changes = append(changes, describeRecord(record))
		}
	}
	return changes
}

func (r *resources) listStoredRecords() (changes []ops.Change) {
	var onDisk cluster.StoredRecords
	r.State.LoadStored(recordsFile, &onDisk)
	for _, record := range onDisk.Records {
		changes = append(changes, describeRecord(record))
	}
	return changes
}

func describeRecord(record cluster.Record) ops.Change {
	version := fmt.Sprintf("%s %s %d", recordsFile, record.Name, record.Clock)
	return ops.Change{Kind: ops.ChangeOfProcess, Name: record.Name.String(), Version: version}
}

// discardUnusedRecords removes the files that this run of the daemon does not keep up to date. Otherwise outdated records
// would apply when the option or the cluster is configured again.
func (r *resources) discardUnusedRecords() {
	if r.Config.Supvisors == nil || !r.Config.Supervisord.RestoreState {
		r.State.Discard(recordsFile)
	}
	if r.Config.Supvisors == nil || r.Config.Supervisord.RestoreState {
		r.State.Discard(successesFile)
	}
}

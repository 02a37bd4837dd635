package clustering

import (
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// recordsFile is the file in the state folder that stores the desired state of managed processes, for restore_state.
const recordsFile = "managed.json"

// loadRecords fills in what the cluster core needs for restore_state.
func (r *resources) loadRecords(options *cluster.Config) {
	options.RestoresState = r.Config.Supervisord.RestoreState
	if !options.RestoresState {
		return
	}
	// A missing file means that there are no records. The folder itself logs a file that is damaged or unreadable.
	_ = r.State.Load(recordsFile, &options.Records)
	options.LocalStarts = r.Supervisor.RecordedStarts()
	r.AddUnsaved(r.listUnsavedRecords)
}

func (r *resources) saveRecords(stored cluster.StoredRecords) { r.State.Keep(recordsFile, stored) }

// listUnsavedRecords returns the managed processes and applications whose desired state is only in memory.
func (r *resources) listUnsavedRecords() (names []string) {
	var onDisk, inMemory cluster.StoredRecords
	r.State.LoadUnsaved(recordsFile, &onDisk, &inMemory)
	saved := map[process.Namespec]cluster.Record{}
	for _, record := range onDisk.Records {
		saved[record.Name] = record
	}
	for _, record := range inMemory.Records {
		if old := saved[record.Name]; old.Intent != record.Intent || old.Args != record.Args {
			names = append(names, record.Name.String())
		}
	}
	return names
}

// discardUnusedRecords removes the file if this run of the daemon does not keep it up to date. Otherwise outdated stops
// would apply when the option or the cluster is configured again.
func (r *resources) discardUnusedRecords() {
	if r.Config.Supvisors == nil || !r.Config.Supervisord.RestoreState {
		r.State.Discard(recordsFile)
	}
}

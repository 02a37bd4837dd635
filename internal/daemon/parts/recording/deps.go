package recording

import (
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/catalog"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State *state.Folder
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// Log returns the node's history.
func (p *Part) Log() *history.Log { return p.log }

// Actions returns the recorder for the actions of clients.
func (p *Part) Actions() *actionlog.Recorder { return p.actions }

// Marks returns the index of when log output was written, or nil if the history is not stored on disk.
func (p *Part) Marks() *logfile.TimeIndex { return p.marks }

// Crashes returns the store of crash reports.
func (p *Part) Crashes() *crash.Store { return p.crashes }

// Catalog returns the list of the node's current and former replicas.
func (p *Part) Catalog() *catalog.Catalog { return p.catalog }

// Connect supplies the process manager, which opens later because it reports to the history.
func (p *Part) Connect(sup *supervisor.Supervisor) {
	p.supervisor = sup
	// After an upgrade in place, the stored catalog may lack some of the replicas that are running already.
	for _, known := range sup.Processes() {
		p.catalog.Record(&known.Info, known.Spec)
	}
}

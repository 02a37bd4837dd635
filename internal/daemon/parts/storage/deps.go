package storage

import (
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// Folder returns the state folder.
func (p *Part) Folder() *state.Folder { return p.folder }

// ChildRecords returns the file that lists the daemon's children for the next daemon, or nil if they are not recorded.
func (p *Part) ChildRecords() *leftover.File { return p.childRecords }

// Leftovers returns the processes that a killed daemon has left running.
func (p *Part) Leftovers() []leftover.Child { return p.leftovers }

// IsExclusive returns false if another daemon is known to use the same state folder.
func (p *Part) IsExclusive() bool { return p.isExclusive }

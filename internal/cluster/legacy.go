package cluster

import (
	"cmp"

	"github.com/supvisors/supvisors/internal/lib/legacy"
	"github.com/supvisors/supvisors/internal/process"
)

// fillLegacyKinds derives the machine-readable fields of a ProcessInfo from its texts, because earlier releases
// send and save only the texts. It does not write to a ProcessInfo that is already complete.
func (p *ProcessInfo) fillLegacyKinds() {
	if p.SpawnErr != "" && p.SpawnErrKind == "" {
		p.SpawnErrKind = process.LegacySpawnErrKind(p.SpawnErr)
	}
	if p.WaitsForOthers && p.Waiting != "" && p.WaitKind == "" {
		p.WaitKind, p.Awaited = process.LegacyWaitKind(p.Waiting)
	}
	if login := legacy.Login(p.By); p.ByLogin == "" && login != "" {
		p.ByLogin = login
	}
}

// Login returns the login name of the user who drained the node. It also works for a Drain from an earlier
// release.
func (d *Drain) Login() string { return cmp.Or(d.ByLogin, legacy.Login(d.By)) }

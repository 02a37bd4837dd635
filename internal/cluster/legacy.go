package cluster

import (
	"cmp"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// fillLegacyKinds completes the information that an earlier release has sent or saved, which has only the texts. It
// writes nothing to information that is complete.
func (p *ProcessInfo) fillLegacyKinds() {
	if p.SpawnErr != "" && p.SpawnErrKind == "" {
		p.SpawnErrKind = process.LegacySpawnErrKind(p.SpawnErr)
	}
	if p.Needy && p.Waiting != "" && p.WaitKind == "" {
		p.WaitKind, p.Awaited = process.LegacyWaitKind(p.Waiting)
	}
	if login := legacyLogin(p.By); p.ByLogin == "" && login != "" {
		p.ByLogin = login
	}
}

// Login returns the name of the user who has drained the node, also if an earlier release has written the drain.
func (d *Drain) Login() string { return cmp.Or(d.ByLogin, legacyLogin(d.By)) }

// legacyLogin returns the login in a text such as "alice from 10.0.0.7", which is how earlier releases name a caller.
func legacyLogin(by string) string {
	if login, _, found := strings.Cut(by, " from "); found {
		return login
	}
	return ""
}

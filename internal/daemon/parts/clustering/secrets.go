package clustering

import (
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/rpc"
)

// AppSecrets returns the current secrets of an app, for the start of a program.
func (p *PlanPart) AppSecrets(app string) (secrets []child.AppSecret) {
	for _, r := range p.currentSettings().ProgramSecrets(app) {
		secrets = append(secrets, child.AppSecret{
			Name:        r.Name,
			Value:       r.Secret,
			IsFromAdmin: r.By.Role == "" || r.By.Role == rpc.Admin.Role(),
		})
	}
	return secrets
}

func (p *PlanPart) currentSettings() settings.Set {
	if n := p.local.node.Load(); n != nil {
		return n.View().Settings
	}
	// Programs and hooks also start while the node is detached, such as just before and after an upgrade in place.
	return settings.NewSet(p.deps.loadSettings().Records)
}

package methodtable

import (
	"slices"

	"github.com/supvisors/supvisors/internal/api/edit"
)

// editingLocked returns the reason why clients may not edit programs on this node, or "" if admins may. One
// unauthenticated interface disables editing on all interfaces: a client of a port without a login could create
// an admin token, and a cluster without a secret accepts calls from any host.
func (m *Part) editingLocked() string {
	deps := m.deps
	cfg := deps.Config
	servers := slices.Clone(cfg.Inet)
	for _, r := range cfg.Rest {
		if r.Socket == "" && slices.Contains(r.APIs, "supvisors") {
			servers = append(servers, r.Server)
		}
	}
	switch {
	case cfg.RequiresSignedConfig():
		return edit.Signed
	case !cfg.Supervisord.EditPrograms:
		return "Editing is off. To turn it on, set edit_programs=true in [supervisord] and restart the daemon."
	case m.deps.Cluster != nil && !m.deps.Cluster.HasSecret():
		return "Editing is off, because the cluster has no secret. Set cluster_secret on all nodes."
	}
	for _, s := range servers {
		if !s.HasLogin() && !deps.Gate.RequiresLogin() {
			return "Editing is off, because [" + s.Section +
				"] has no login. Add username and password, or a section [user:NAME]."
		}
	}
	return ""
}

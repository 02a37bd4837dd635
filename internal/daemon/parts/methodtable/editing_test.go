package methodtable

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

func TestEditingLocked(t *testing.T) {
	port := config.InetServer{Section: "rest"}
	for reason, cfg := range map[string]config.Config{
		"must be signed":      {Agent: &config.Agent{SignedConfig: true}},
		"[rest] has no login": {Rest: []config.Rest{{Server: port, APIs: []string{"supvisors"}}}},
		"":                    {Rest: []config.Rest{{Server: port, APIs: []string{"device"}}}},
	} {
		cfg.Supervisord.EditPrograms = true
		m := NewPart(Deps{Env: &base.Env{Config: &cfg}, Gate: auth.NewGate(nil)})
		if got := m.editingLocked(); !strings.Contains(got, reason) || reason == "" && got != "" {
			t.Errorf("got %q, want %q", got, reason)
		}
	}
}

package deploy

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

func TestAdviseOnCheck(t *testing.T) {
	const (
		target   = "tcp://127.0.0.1:28126"
		notReady = process.SpawnErrNotReady
	)
	for _, c := range []struct {
		command, want         string
		spawnErr              process.SpawnErrKind
		port                  int
		isBadPage, isRollback bool
	}{
		{command: "serve :8000", port: 28126, spawnErr: notReady, want: "%(port)d"},
		{command: "serve :28126", port: 28126, spawnErr: notReady},
		{command: "serve :$PORT", port: 28126, spawnErr: notReady},
		{command: "serve", port: 8126, spawnErr: notReady},
		{command: "serve :8000", port: 28126, spawnErr: process.SpawnErrOther},
		{command: "serve", port: 28126, isBadPage: true, want: "only if"},
		{command: "serve", port: 28126, isBadPage: true, isRollback: true},
	} {
		spec := &process.Spec{Command: c.command, Replica: &process.Replica{Port: c.port}}
		spec.Ready = process.Check{Kind: process.CheckTCP, Target: target}
		failure := &supervisor.UnhealthyError{Info: process.Info{SpawnErrKind: c.spawnErr}, IsBadPage: c.isBadPage}
		var r rollout.Rollout
		r.ReusesVersion = c.isRollback
		got := strings.Join(adviseOnCheck(failure, spec, &r), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

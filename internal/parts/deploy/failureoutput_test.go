package deploy

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

func TestAdviseOnCheck(t *testing.T) {
	const (
		target   = "tcp://127.0.0.1:28126"
		notReady = "not ready after 60 seconds: " + target + ": refused"
	)
	for _, c := range []struct {
		command, spawnErr, want string
		port                    int
		isBadPage               bool
	}{
		{command: "serve :8000", port: 28126, spawnErr: notReady, want: "%(port)d"},
		{command: "serve :28126", port: 28126, spawnErr: notReady},
		{command: "serve :$PORT", port: 28126, spawnErr: notReady},
		{command: "serve", port: 8126, spawnErr: notReady},
		{command: "serve :8000", port: 28126, spawnErr: "Exited too quickly"},
		{command: "serve", port: 28126, spawnErr: new(rollout.PageError).Error(), isBadPage: true, want: "only if"},
		{command: "serve", port: 28126, spawnErr: "a link was replaced", isBadPage: true},
	} {
		spec := &process.Spec{Command: c.command, Replica: &process.Replica{Port: c.port}}
		spec.Ready = process.Check{Kind: process.CheckTCP, Target: target}
		failure := &supervisor.UnhealthyError{Info: process.Info{SpawnErr: c.spawnErr}, IsBadPage: c.isBadPage}
		failure.Reason = c.spawnErr
		got := strings.Join(adviseOnCheck(failure, spec), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

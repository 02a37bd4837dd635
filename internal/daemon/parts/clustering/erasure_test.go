package clustering

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

func mustSucceed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestRemovalOfReplicasSparesOtherProcesses(t *testing.T) {
	const options = "command=/bin/cat\nstartsecs=0\n"
	sup := supervisortest.New(t, "[program:own]\n"+options+"[program:web]\nreplicas=1\n"+options, nil)
	sup.Start()
	mustSucceed(t, sup.AddReplica(t.Context(), process.ParseNamespec("web"), 0, 0))
	mustSucceed(t, sup.StartReplica(t.Context(), process.ParseNamespec("web:web_0")))
	sup.Wait("web:web_0", process.Running)
	sup.Wait("own", process.Running)
	p := drainer{resources: &resources{NodeDeps: NodeDeps{Supervisor: sup.Supervisor}}}
	mustSucceed(t, p.removeReplicas(t.Context()))
	supervisortest.Until(t, "only the node's own program is left", func() bool { return sup.States() == "own RUNNING" })
}

func TestErasureIsIncompleteWhileProcessNeedsSecrets(t *testing.T) {
	n1, _ := newMembers(t)
	n1.startPrograms(t)
	if err := n1.eraseSecrets(t.Context()); err == nil || !strings.Contains(err.Error(), "given") {
		t.Errorf("got %v, want an error that names the running group", err)
	}
	must(n1.sup.StopGroup(t.Context(), intent.Command{}, "given", true))
	mustSucceed(t, n1.eraseSecrets(t.Context()))
}

func TestErasureIsIncompleteUntilGossipSecretIsOverwritten(t *testing.T) {
	_, n2 := newMembers(t)
	path := n2.State.Path(certs.SharedFile)
	// A folder in the place of the temporary file makes the writes fail, even for root.
	mustSucceed(t, os.MkdirAll(path+".tmp/in the way", 0o700))
	n2.Identity.SetRemoved(t.Context(), "n2", true)
	n2.Identity.RevokeSelf()
	if err := n2.eraseCluster(t.Context()); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("got %v, want an error that names %s", err, path)
	}
	mustSucceed(t, os.RemoveAll(path+".tmp"))
	n2.State.Keep(availabilityFile, availabilityRecord{}) // Any successful write repeats the failed ones.
	mustSucceed(t, n2.eraseCluster(t.Context()))
}

// restartAfterErasure gives the member the state of a daemon that starts after a removed host has joined again.
func (m *testMember) restartAfterErasure(t *testing.T) {
	mustSucceed(t, m.markSecretsErased())
	m.loadSecretsState(false)
}

// awaitsSecrets reports whether the programs of the member's next daemon wait for the secrets of the cluster.
func (m *testMember) awaitsSecrets() bool {
	next := &resources{Deps: m.Deps}
	next.loadSecretsState(false)
	return next.secrets.Load() == secretsAreErased
}

func TestWaitForErasedSecretsOutlastsTheDaemon(t *testing.T) {
	n1, _ := newMembers(t, asClusterNode)
	n1.restartAfterErasure(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	n1.followSecrets(ended)
	if !n1.awaitsSecrets() {
		t.Error("the node has not met its cluster, but its next daemon does not wait for the secrets")
	}
}

func TestWaitForErasedSecretsEndsInTheCluster(t *testing.T) {
	n1, _ := newMembers(t)
	n1.restartAfterErasure(t)
	n1.Cluster.SetMembers(n1.Cluster.Options.Instances)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	n1.followSecrets(ctx)
	if n1.awaitsSecrets() {
		t.Error("the node has the secrets of its cluster, but its next daemon waits for them")
	}
}

package cluster

import (
	"reflect"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/identity"
)

func TestAppSummaryIsSharedAsChanges(t *testing.T) {
	l := newLab(t, "", nil)
	peer := l.c.replicas.nodes[1]
	summary := func(sum string) identity.AppSummary {
		installed := map[string]identity.Installed{"mail": {Sum: "m"}, "shop": {Sum: sum}}
		return identity.AppSummary{Apps: []string{"mail", "shop"}, Installed: installed}
	}
	// install returns what the node publishes after a deploy.
	install := func(sum string) *ReplicaReport {
		t.Helper()
		for _, effect := range l.step(LocalAppSummary{AppSummary: summary(sum)}) {
			if share, ok := effect.(Share); ok && share.Delta.Replicas != nil {
				if r := share.Delta.Replicas; r.AppSummary != nil || r.Installed != nil {
					return r
				}
			}
		}
		t.Fatalf("the node has not published version %s", sum)
		return nil
	}

	whole, changes := install("a"), install("b")
	if changes.AppSummary != nil || len(changes.Installed) != 1 {
		t.Errorf("after a deploy, the node publishes %+v, want one version", changes)
	}
	l.c.replicas.applyReplicaReport(peer, whole)
	l.c.replicas.applyReplicaDelta(peer, changes)
	if got, want := appSummaryOf(peer), summary("b").ForRelease07(); !reflect.DeepEqual(got, want) {
		t.Errorf("rebuilt summary = %+v, want %+v", got, want)
	}
}

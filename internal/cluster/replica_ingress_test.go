package cluster

import (
	"reflect"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/identity"
	"github.com/supvisors/supvisors/internal/process"
)

// findShared returns the first published report that matches, or nil.
func findShared(effects []Effect, matches func(*ReplicaReport) bool) *ReplicaReport {
	for _, effect := range effects {
		if share, ok := effect.(Share); ok && share.Delta.Replicas != nil && matches(share.Delta.Replicas) {
			return share.Delta.Replicas
		}
	}
	return nil
}

func hasIngress(r *ReplicaReport) bool { return r.Ingress != nil }

// shopIngress returns a report with the given versions of one app, beside an app that never changes.
func shopIngress(authority string, versions ...int) IngressReport {
	report := IngressReport{PublicKey: []byte("key"), HTTPS: HTTPSReport{ACME: authority}}
	report.Versions = []WebVersion{{Program: process.ParseNamespec("mail:web"), Version: 1}}
	for _, version := range versions {
		report.Versions = append(report.Versions, WebVersion{Program: process.ParseNamespec("shop:web"), Version: version})
	}
	return report
}

func TestIngressIsSharedAsChanges(t *testing.T) {
	l := newLab(t, "", nil)
	peer := l.c.replicas.nodes[1]
	for _, step := range []struct {
		name     string
		report   IngressReport
		wantSent int
	}{
		{name: "first report", report: shopIngress("a"), wantSent: 1},
		{name: "new app", report: shopIngress("a", 1), wantSent: 1},
		{name: "trial", report: shopIngress("a", 2, 1), wantSent: 2},
		{name: "commit", report: shopIngress("a", 2), wantSent: 1},
		{name: "other authority", report: shopIngress("b", 3), wantSent: 2},
		{name: "undeploy", report: shopIngress("b")},
	} {
		sent := findShared(l.step(LocalIngress{Report: step.report}), hasIngress)
		if got := len(sent.Ingress.Versions); got != step.wantSent {
			t.Errorf("%s: the node publishes %d versions, want %d", step.name, got, step.wantSent)
		}
		l.c.replicas.applyReplicaDelta(peer, sent)
		if !reflect.DeepEqual(*peer.ingress, step.report) {
			t.Errorf("%s: rebuilt report = %+v, want %+v", step.name, *peer.ingress, step.report)
		}
	}
}

func TestChangeWithoutBaseRequestsFullReport(t *testing.T) {
	for name, change := range map[string]*ReplicaReport{
		"unknown summary": {Installed: map[string]identity.Installed{"shop": {}}},
		"unknown domains": {Ingress: new(shopIngress("a", 2)).since(new(shopIngress("a", 1)))},
	} {
		effects := operation(t, "", nil).delta("n2", Delta{Replicas: change})
		if !slices.Contains(effects, Effect(Resync{Identifier: "n2"})) {
			t.Errorf("%s: got the effects %+v, want a request for the full Report of n2", name, effects)
		}
	}
}

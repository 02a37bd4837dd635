package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

func TestNewcomerBringsItsCertificates(t *testing.T) {
	slot := func(name string, value secret.String, clock int64) settings.Record {
		key := settings.Key{Application: settings.Certificates, Kind: settings.Secret, Name: name}
		return settings.Record{Key: key, Secret: value, IsRemoved: value == "", Clock: clock}
	}
	for _, newcomer := range []string{"n1", "n3"} { // n1 becomes the Master.
		l := newReplicaLab(t)
		for _, n := range l.w.nodes {
			n.disk.file.Lineage = settings.Lineage{ID: "cluster"}
			n.disk.file.Records = []settings.Record{slot("a", "theirs", 1), slot("b", "theirs", 3)}
			if n == l.w.Node(newcomer) {
				n.disk.file.Lineage = settings.Lineage{ID: "server", IsStandalone: true}
				n.disk.file.Records = []settings.Record{slot("a", "", 2), slot("b", "own", 2), slot("c", "own", 2)}
			}
			n.Start()
			n.step(cluster.LocalAppSummary{})
		}
		for end := l.w.now + time.Minute; l.w.runNextEvent(end); {
			if displaced := l.w.Node(newcomer).disk.file.Displaced; len(displaced) > 0 {
				t.Fatalf("%s has set aside %v", newcomer, displaced)
			}
		}
		for _, n := range l.w.nodes {
			got := strings.Join(settings.NewSet(n.disk.file.Records).SecretEnvironment(settings.Certificates), " ")
			if want := "a=theirs b=theirs c=own"; got != want {
				t.Errorf("after %s has joined, %s has stored %q, want %q", newcomer, n.label, got, want)
			}
		}
	}
}

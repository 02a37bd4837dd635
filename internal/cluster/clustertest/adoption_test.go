package clustertest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/identity"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

// secretOfShop returns a record of the secret K. The empty value stands for its removal.
func secretOfShop(value string, clock int64) []settings.Record {
	key := settings.Key{Application: "shop", Kind: settings.Secret, Name: "K"}
	return []settings.Record{{Key: key, Secret: secret.String(value), IsRemoved: value == "", Clock: clock}}
}

func TestSettingsShareTheFateOfTheirApp(t *testing.T) {
	shop := []string{"shop"}
	server := identity.AppSummary{Cluster: "server", Apps: shop}
	member := identity.AppSummary{Cluster: "cluster", Apps: shop}
	adopted, displaced := member, member
	adopted.Move = identity.Move{ID: "move", Adopted: shop}
	displaced.Move = identity.Move{ID: "move", Found: shop, Displaced: shop}
	tests := []struct {
		name string
		// The newcomer has K=own with the clock 2. It reports its summaries one after the other.
		newcomer []identity.AppSummary
		parent   string
		cluster  identity.AppSummary
		records  []settings.Record
		want     string
	}{
		{name: "settings move first", newcomer: []identity.AppSummary{server}, want: "K=own"},
		{name: "roll-outs move first", newcomer: []identity.AppSummary{adopted}, cluster: member, want: "K=own"},
		{name: "no app on either side", newcomer: []identity.AppSummary{{}}, want: "K=own"},
		{name: "only the cluster has the app", newcomer: []identity.AppSummary{{}}, cluster: member},
		{name: "same name", newcomer: []identity.AppSummary{server, displaced}, cluster: member,
			records: secretOfShop("theirs", 1), want: "K=theirs"},
		{name: "removed secret", newcomer: []identity.AppSummary{displaced}, cluster: member, records: secretOfShop("", 1)},
		{name: "old backup", newcomer: []identity.AppSummary{member}, cluster: member, records: secretOfShop("", 3)},
		{name: "member that ran standalone", newcomer: []identity.AppSummary{member}, parent: "cluster", cluster: member},
	}
	for _, tt := range tests {
		for _, nick := range []string{"n1", "n3"} { // n1 becomes the Master.
			t.Run(tt.name+" on "+nick, func(t *testing.T) {
				l := newReplicaLab(t)
				newcomer := l.w.Node(nick)
				for _, n := range l.w.nodes {
					summary := tt.cluster
					n.disk.file = settings.File{Lineage: settings.Lineage{ID: "cluster"}, Records: tt.records}
					if n == newcomer {
						summary = tt.newcomer[0]
						n.disk.file.Lineage = settings.Lineage{ID: "server", IsStandalone: true, Parent: tt.parent}
						n.disk.file.Records = secretOfShop("own", 2)
					}
					n.Start()
					n.step(cluster.LocalAppSummary{AppSummary: summary})
				}
				// An upgrade in place must not lose the records that the node has been unable to set aside.
				newcomer.disk.isFull = true
				l.w.Run(time.Minute)
				newcomer.upgrade()
				newcomer.disk.isFull = false
				isSetAside := false
				for _, summary := range tt.newcomer {
					newcomer.step(cluster.LocalAppSummary{AppSummary: summary})
					for end := l.w.now + time.Minute; l.w.runNextEvent(end); {
						for _, d := range newcomer.disk.file.Displaced {
							isSetAside = isSetAside || slices.Equal(d.Records, secretOfShop("own", 2))
						}
					}
				}
				for _, n := range l.w.nodes {
					if got := strings.Join(settings.NewSet(n.disk.file.Records).SecretEnvironment("shop"), " "); got != tt.want {
						t.Errorf("%s has stored %q, want %q", n.label, got, tt.want)
					}
				}
				if want := tt.want != "K=own"; isSetAside != want {
					t.Errorf("the newcomer's secret is set aside: %t, want %t", isSetAside, want)
				}
			})
		}
	}
}

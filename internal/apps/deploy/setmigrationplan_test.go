package deploy

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

func TestPlanSetMigrations(t *testing.T) {
	changed := func(name string) localMigration {
		return localMigration{Program: process.Namespec{Group: name, Process: name}, Timeout: time.Minute, IsChanged: true}
	}
	web, api, sameWeb, waitingWeb := changed("web"), changed("api"), changed("web"), changed("web")
	sameWeb.IsChanged = false
	waitingWeb.NewDependencies = []string{"db"}
	type nodes = map[string][]localMigration
	for _, tt := range []struct {
		name, edited, drained, old string
		nodes                      nodes
		hasVariants, lacksNode     bool
		// want is the migrator with its programs and its timeout. message is a part of an error or a warning.
		want, message string
	}{
		{name: "the first node", edited: "web", nodes: nodes{"n1": {web}, "n2": {web}}, want: "n1 web 1m0s"},
		{name: "a program that only moves", nodes: nodes{"n1": {web}}},
		{name: "an edit without effect", edited: "web", nodes: nodes{"n1": {sameWeb}}},
		{name: "one of two programs", edited: "web", nodes: nodes{"n1": {api, web}}, want: "n1 web 1m0s"},
		{name: "two programs", edited: "api web", nodes: nodes{"n1": {web}, "n2": {web, api}}, want: "n2 web api 2m30s"},
		{
			name: "a drained node", edited: "web", drained: "n1",
			nodes: nodes{"n1": {web}, "n2": {web}}, want: "n2 web 1m0s",
		},
		{
			name: "a changed variant", edited: "web", drained: "n2",
			nodes: nodes{"n1": {sameWeb}, "n2": {web}}, want: "n2 web 1m0s",
		},
		{
			name: "a new dependency", edited: "web",
			nodes: nodes{"n1": {waitingWeb}}, want: "n1 web 1m0s", message: "before db starts",
		},
		{name: "no common node", edited: "api web", nodes: nodes{"n1": {web}, "n2": {api}}, message: "no node has all"},
		{
			name: "no node", edited: "web",
			nodes: nodes{"n1": nil}, message: "no node of the roll-out has the changed section",
		},
		{name: "a missing node", edited: "web", lacksNode: true, nodes: nodes{"n1": {sameWeb}}},
		{
			name: "a variant of a missing node", edited: "web", hasVariants: true, lacksNode: true,
			nodes: nodes{"n1": {sameWeb}}, message: "no node of the roll-out has the changed section",
		},
		{
			name: "an older node", edited: "web", old: "n2",
			nodes: nodes{"n1": {web}, "n2": nil}, message: "upgrade all nodes",
		},
		{name: "an older node without an edit", old: "n2", nodes: nodes{"n1": {web}, "n2": nil}},
	} {
		order := &draftOrder{preflights: map[string]preflightResult{}}
		order.Subject = rollout.NewSubject(rollout.Set, rollout.MainSet)
		order.Nodes = slices.Sorted(maps.Keys(tt.nodes))
		var view cluster.View
		for _, node := range order.Nodes {
			order.preflights[node] = preflightResult{Migrations: tt.nodes[node]}
			instance := &cluster.InstanceView{}
			instance.Nick = node
			instance.State = cluster.InstanceRunning
			if node == tt.drained {
				instance.Availability = cluster.Draining
			}
			if node == tt.old {
				instance.Modes.Protocol = cluster.PreviousProtocol
			}
			view.Instances = append(view.Instances, instance)
		}
		var edited []config.ChangedMigration
		for program := range strings.FieldsSeq(tt.edited) {
			edited = append(edited, config.ChangedMigration{Program: program, HasVariants: tt.hasVariants})
		}
		if tt.lacksNode {
			order.Sick = []string{"n3"}
		}
		order.planSetMigrations(clusterStatus{}, &view, edited, false)
		got := order.Migrator
		for _, program := range order.Migrations {
			got += " " + program.String()
		}
		if order.MigrationTimeout > 0 {
			got += " " + order.MigrationTimeout.String()
		}
		messages := strings.Join(append(order.errors.lines(), order.warnings.lines()...), "\n")
		if got != tt.want || !strings.Contains(messages, tt.message) || (messages == "") != (tt.message == "") {
			t.Errorf("%s: got %q and %q, want %q and %q", tt.name, got, messages, tt.want, tt.message)
		}
	}
}

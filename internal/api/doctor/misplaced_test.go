package doctor

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A splitShop is a cluster in which shop:web runs on n1, and shop:db on n2. Both nodes have both programs.
type splitShop struct {
	view    *cluster.View
	app     *cluster.ApplicationView
	web, db *cluster.ProcessView
}

func newSplitShop() splitShop {
	runningOn := func(name, node string) *cluster.ProcessView {
		p := &cluster.ProcessView{Namespec: process.Namespec{Group: "shop", Process: name}, Running: []string{node}}
		p.Rules.Identifiers.All, p.Identifiers = true, []string{"*"}
		for _, identifier := range []string{"n1", "n2"} {
			p.Infos = append(p.Infos, cluster.ProcessAt{Identifier: identifier, Info: &cluster.ProcessInfo{}})
		}
		p.At(node).State = process.Running
		return p
	}
	s := splitShop{web: runningOn("web", "n1"), db: runningOn("db", "n2")}
	s.app = &cluster.ApplicationView{
		Name:        "shop",
		Rules:       rules.Application{Managed: true, Distribution: rules.AllInstances},
		Identifiers: []string{"*"},
		State:       cluster.ApplicationRunning,
		Processes:   []*cluster.ProcessView{s.db, s.web},
	}
	s.view = &cluster.View{Instances: replicaView().Instances, Applications: []*cluster.ApplicationView{s.app}}
	return s
}

func (s splitShop) pinWeb(node string) {
	s.web.Rules.Identifiers = rules.Identifiers{Names: []string{node}}
	s.web.Identifiers = []string{node}
}

func TestMisplacedProcesses(t *testing.T) {
	const (
		move  = "supervisorctl stop shop:web and then supervisorctl start shop:web"
		stay  = "leave it running"
		apart = "its rule distribution forbids"
	)
	pinned := func(s splitShop) { s.pinWeb("n2") }
	together := func(s splitShop) { s.app.Rules.Distribution = rules.SingleInstance }
	nothing := func(splitShop) {}
	drain := func(s splitShop) { s.view.Instances[1].Availability = cluster.Draining }
	conflict := func(s splitShop) { s.web.Running = []string{"n1", "n2"} }
	for name, tt := range map[string]struct {
		rule, event func(splitShop)
		want        string
	}{
		"allowed":             {nothing, nothing, ""},
		"pinned elsewhere":    {pinned, nothing, move},
		"pinned to no node":   {pinned, func(s splitShop) { s.pinWeb("n9") }, stay},
		"pinned to a drain":   {pinned, drain, stay},
		"stopping":            {pinned, func(s splitShop) { s.web.At("n1").State = process.Stopping }, ""},
		"conflict":            {pinned, conflict, ""},
		"replica":             {pinned, func(s splitShop) { s.web.IsReplica = true }, ""},
		"job":                 {pinned, func(s splitShop) { s.web.At("n1").Job = true }, ""},
		"step":                {pinned, func(s splitShop) { s.web.Rules.WaitExit = true }, ""},
		"apart":               {together, nothing, apart},
		"apart in a drain":    {together, drain, ""},
		"apart in a conflict": {together, conflict, ""},
		"apart in a stop":     {together, func(s splitShop) { s.app.State = cluster.ApplicationStopping }, ""},
		"apart in a restart":  {together, func(s splitShop) { s.view.Instances[0].Modes.Jobs = []string{"shop"} }, ""},
	} {
		s := newSplitShop()
		tt.rule(s)
		tt.event(s)
		found := MisplacedProcesses(s.view)
		if (len(found) > 0) != (tt.want != "") {
			t.Errorf("%s: got %q, want %q", name, show(found), tt.want)
		}
		for _, p := range found {
			if !strings.Contains(p.Problem+p.Hint, tt.want) || p.Severity != Warning || p.AlertPolicy().SendsWarnings {
				t.Errorf("%s: got %+v, want a warning with %q that is not sent", name, p, tt.want)
			}
		}
	}
}

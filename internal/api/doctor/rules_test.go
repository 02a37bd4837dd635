package doctor

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// shopOnFirstNode returns the files and the view of n1, which has shop:web_0 and shop:web_1. n2 has no programs.
func shopOnFirstNode() (*config.Config, *cluster.View) {
	v := &cluster.View{Instances: replicaView().Instances, MembersKnown: true}
	v.Self = v.Instances[0]
	v.Self.Stereotypes = []string{"front"}
	group, app := config.Group{Name: "shop"}, &cluster.ApplicationView{Name: "shop"}
	for _, name := range []string{"web_0", "web_1"} {
		spec := &process.Spec{Group: "shop", Name: name, Program: "web"}
		group.Specs = append(group.Specs, spec)
		infos := []cluster.ProcessAt{{Identifier: "n1", Info: &cluster.ProcessInfo{}}}
		app.Processes = append(app.Processes, &cluster.ProcessView{Namespec: spec.Namespec(), Infos: infos})
	}
	v.Applications = []*cluster.ApplicationView{app}
	return &config.Config{Groups: []config.Group{group}}, v
}

func TestIneffectiveRules(t *testing.T) {
	const (
		sequence = "<start_sequence>1</start_sequence>"
		together = "<distribution>SINGLE_INSTANCE</distribution>"
	)
	on := func(names string) string { return "<identifiers>" + names + "</identifiers>" }
	load := func(percent string) string { return "<expected_loading>" + percent + "</expected_loading>" }
	for name, tt := range map[string]struct {
		app, web, others string
		want             string
		// isCertain is true if no file of n2 could make the rules right.
		isCertain bool
	}{
		"both sequences":      {app: sequence, web: sequence},
		"start on request":    {web: sequence},
		"empty sequence":      {app: sequence, want: "none of its programs has one"},
		"stereotype":          {web: on("front")},
		"unknown node":        {web: on("n9"), want: "(n9) match no node"},
		"node lacks program":  {web: on("n2"), want: "no node that has the program"},
		"node lacks group":    {app: together + on("n2"), want: "no node that has all its programs"},
		"too few nodes":       {web: on("@,n1"), want: "all processes of the program of shop:web_1", isCertain: true},
		"shared node":         {web: on("#,n1")},
		"full host":           {app: together, web: sequence + load("50")},
		"overfull host":       {app: together, web: sequence + load("51"), want: "of 102", isCertain: true},
		"ignored for the app": {app: on("n2"), want: "may run on n1", isCertain: true},
		"ignored for web":     {app: together, web: on("n2"), want: "may run on n1", isCertain: true},
		"ignored, but true":   {app: on("n1")},
		"overridden":          {app: on("n2"), web: on("*")},
		"mistyped program":    {others: `<program name="wbe"/>`, want: "called wbe here or on any other node"},
		"mistyped node":       {web: on("n1,nn2"), want: "change the name to n2"},
		"mistyped for all":    {app: together + on("n1,nn2"), want: "change the name to n2"},
		"future node":         {web: on("n1,n3,back")},
		"group in the name":   {others: `<program name="shop:web_0"/>`, want: "it could name web_0, web_1"},
		"spare patterns":      {others: `<program pattern="later"/><program pattern=""/>`},
	} {
		t.Run(name, func(t *testing.T) {
			text := `<root><application name="shop">` + tt.app + `<programs><program pattern="web">` + tt.web +
				"</program>" + tt.others + "</programs></application></root>"
			set, problems := rules.LoadWith([]string{"rules.xml"}, func(string) ([]byte, error) {
				return []byte(text), nil
			})
			if len(problems) > 0 {
				t.Fatal(problems)
			}
			cfg, v := shopOnFirstNode()
			found := IneffectiveRules(cfg, set, v, "")
			if len(found) != min(1, len(tt.want)) || len(found) > 0 && !strings.Contains(found[0].Problem+found[0].Hint, tt.want) {
				t.Errorf("got %q, want %q", show(found), tt.want)
			}
			v.Instances[1].State = cluster.InstanceStopped
			if found := IneffectiveRules(cfg, set, v, ""); (len(found) > 0) != tt.isCertain {
				t.Errorf("while n2 is down: got %q, want a problem: %t", show(found), tt.isCertain)
			}
		})
	}
}

func TestMistakesNameTheUsersFile(t *testing.T) {
	const sets = SetsFolder("/state/sets")
	for _, tt := range []struct{ path, name, command string }{
		{"/etc/rules.xml", "/etc/rules.xml", "supervisorctl reread_rules"},
		{"/state/sets/main/3/rules.xml", "rules.xml", "supervisorctl apply FOLDER"},
		{"/state/sets/shop/1.replaced/a.xml", "a.xml", "supervisorctl apply --set shop FOLDER"},
	} {
		set, warnings := rules.Parse(tt.path, []byte(`<root><application name="shpo"/><application name="shpo"/></root>`))
		cfg, v := shopOnFirstNode()
		found := append(IneffectiveRules(cfg, set, v, sets), InvalidRules(warnings, sets)...)
		if len(found) != 2 {
			t.Fatalf("%s: got %q, want two problems", tt.path, show(found))
		}
		for _, p := range found {
			if !strings.HasPrefix(p.Problem, tt.name+":1:") || strings.Contains(p.Problem, string(sets)) ||
				!strings.HasSuffix(p.Hint, tt.command) {
				t.Errorf("%s: got %q with the hint %q", tt.path, p.Problem, p.Hint)
			}
		}
		if got := (List{Problems: found}).OfProcess("shop:web_0"); len(got) != 1 {
			t.Errorf("%s: the problems of shop:web_0 are %q, want the misspelled application", tt.path, show(got))
		}
	}
}

package dependency

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// graph builds a Graph from lines of the form "group:name program dependencies". A "+" marks a restart_with
// dependency.
func graph(t *testing.T, text string) *Graph {
	t.Helper()
	var specs []*process.Spec
	for line := range strings.Lines(strings.TrimSpace(text)) {
		words := strings.Fields(line)
		ns := process.ParseNamespec(words[0])
		s := &process.Spec{
			Group:       ns.Group,
			Name:        ns.Process,
			Program:     ns.Process,
			Autorestart: process.RestartUnexpected,
			ExitCodes:   []int{0},
		}
		for i, word := range words[1:] {
			if i == 0 && word != "-" {
				s.Program = word
			}
			if i > 0 {
				name, along := strings.CutPrefix(word, "+")
				needs, err := process.ParseDependencies(name)
				if err != nil {
					t.Fatal(err)
				}
				needs[0].RestartWith = along
				s.Dependencies = append(s.Dependencies, needs...)
			}
		}
		specs = append(specs, s)
	}
	return New(specs)
}

func names(g *Graph, list []int) string {
	var all []string
	for _, i := range list {
		all = append(all, g.Name(i))
	}
	return strings.Join(all, " ")
}

// indexes returns the processes of these names, in this order.
func indexes(g *Graph, text string) (list []int) {
	for _, name := range strings.Fields(text) {
		list = append(list, slices.IndexFunc(g.specs, func(s *process.Spec) bool {
			return g.Name(slices.Index(g.specs, s)) == name
		}))
	}
	return list
}

func TestNames(t *testing.T) {
	const others = `
		db
		shop:cart0 cart
		shop:cart1 cart
		shop:pay
		pay:pay charge
		tool:db`
	for need, want := range map[string]string{
		"db":         "db tool:db", // A program name matches all its processes.
		"db:db":      "db",
		"db:*":       "db",
		"cart":       "shop:cart0 shop:cart1",
		"shop:cart1": "shop:cart1",
		"shop:*":     "shop:cart0 shop:cart1 shop:pay",
		"pay":        "shop:pay", // The program "pay" takes precedence over the process pay:pay.
		"charge":     "pay",
		"cart1":      "",
		"shop:nope":  "",
		"nope:*":     "",
		"*":          "",
	} {
		g := graph(t, "web - "+need+others)
		var found []int
		for _, e := range g.Dependencies(0) {
			found = append(found, e.To)
			if users := g.Dependents(e.To); !slices.Equal(users, []Edge{{To: 0}}) {
				t.Errorf("%s: users of %s are %v", need, g.Name(e.To), users)
			}
		}
		if got := names(g, found); got != want {
			t.Errorf("%s means %q, want %q", need, got, want)
		}
		if unknown := len(g.Unknown[0]) > 0; unknown != (want == "") {
			t.Errorf("%s: unknown %v", need, g.Unknown[0])
		}
	}
}

// A process that has the name of its group can be referred to by that name, unless a program has the same name.
func TestNameOfProcess(t *testing.T) {
	g := graph(t, `
		web - front
		front www`)
	if got := names(g, indexes(g, "front")); len(g.Dependencies(0)) != 1 || got != "front" {
		t.Errorf("needs %v", g.Dependencies(0))
	}
}

func TestKindsOfNeeds(t *testing.T) {
	g := graph(t, `
		web - migrate(exited) +db
		migrate
		db`)
	if got, want := g.Dependencies(0), []Edge{{To: 1, Exited: true}, {To: 2, RestartWith: true}}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestCycle(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"a\nb - a\nc - a b", ""},
		{"top - left right\nleft - base\nright - base\nbase", ""},
		{"a - a", "a"},
		{"a - b\nb - a", "a b"},
		{"x - a\na - b\nb - +c\nc - a", "a b c"}, // x depends on the cycle, but is not part of it.
		{"g:a - g:*\ng:b", "g:a"},                // A process depends on its own group.
		{"g:a\ng:b - h:*\nh:c - g:*", "g:b h:c"},
	} {
		g := graph(t, c.text)
		if got := names(g, g.Cycle()); got != c.want {
			t.Errorf("%q has the cycle %q, want %q", c.text, got, c.want)
		}
	}
}

// look builds a StatusFunc from text such as "db RUNNING, job EXITED expected". Unlisted processes are STOPPED.
func look(t *testing.T, g *Graph, text string) StatusFunc {
	t.Helper()
	found := map[string]Status{}
	for part := range strings.SplitSeq(text, ",") {
		words := strings.Fields(part)
		if len(words) == 0 {
			continue
		}
		state, err := process.ParseState(words[1])
		if err != nil {
			t.Fatal(err)
		}
		s := Status{State: state}
		for _, word := range words[2:] {
			switch word {
			case "expected":
				s.Expected = true
			case "returns":
				s.WillRestart = true
			default:
				s.BlockedBy = word
			}
		}
		found[words[0]] = s
	}
	return func(i int) Status { return found[g.Name(i)] }
}

// missing returns the unsatisfied dependencies of process i.
func missing(g *Graph, i int, statusOf StatusFunc) (m Missing) {
	for _, e := range g.Dependencies(i) {
		m.Add(g.Name(e.To), e.Exited, statusOf(e.To))
	}
	return m
}

func TestMissing(t *testing.T) {
	g := graph(t, `
		web - db migrate(exited)
		db
		migrate`)
	const done = ", migrate EXITED expected"
	for _, c := range []struct{ now, missing, culprit string }{
		{"db RUNNING" + done, "", ""},
		{"db RUNNING, migrate RUNNING", "migrate (RUNNING)", ""},
		{"db RUNNING, migrate EXITED", "migrate (EXITED)", "migrate"},
		{"db RUNNING, migrate EXITED returns", "migrate (EXITED)", ""},
		{"db RUNNING", "migrate (STOPPED)", "migrate"},
		{"db STARTING" + done, "db (STARTING)", ""},
		{"db STARTING disk" + done, "db (STARTING)", "disk"}, // db is itself blocked by disk.
		{"db STARTING db" + done, "db (STARTING)", ""},       // db reports itself as the blocker, which is stale.
		{"db BACKOFF" + done, "db (BACKOFF)", ""},
		{"db STOPPING" + done, "db (STOPPING)", ""},
		{"db STOPPED" + done, "db (STOPPED)", "db"},
		{"db FATAL" + done, "db (FATAL)", "db"},
		{"db UNKNOWN" + done, "db (UNKNOWN)", "db"},
		{"db EXITED expected" + done, "db (EXITED)", "db"},
		{"db EXITED returns" + done, "db (EXITED)", ""},
		{"db BACKOFF, migrate FATAL", "db (BACKOFF), migrate (FATAL)", "migrate"},
		{"db FATAL, migrate FATAL", "db (FATAL), migrate (FATAL)", "db"},
	} {
		m := missing(g, 0, look(t, g, c.now))
		if m.String() != c.missing || m.BlockedBy != c.culprit {
			t.Errorf("%s: waits for %q because of %q, want %q because of %q", c.now, m.String(), m.BlockedBy, c.missing,
				c.culprit)
		}
	}
}

// A dependency that matches by two names is listed once, and an unknown dependency counts as a blocker.
func TestMissingNames(t *testing.T) {
	g := graph(t, "shop:web - db shop:db gone(exited)\nshop:db")
	m := missing(g, 0, look(t, g, "shop:db BACKOFF"))
	for _, need := range g.Unknown[0] {
		m.AddUnknown(need)
	}
	if got, want := fmt.Sprintf("%s because of %s", &m,
		m.BlockedBy), "shop:db (BACKOFF), gone(exited) (unknown) because of gone"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got := m.Names().Names(); !slices.Equal(got, []string{"shop:db", "gone"}) || new(Missing).Names() != "" {
		t.Errorf("names %q", got)
	}
}

func TestToStart(t *testing.T) {
	g := graph(t, `
		web - api migrate(exited)
		api - db cache
		migrate - db
		db - disk
		cache
		disk
		other`)
	for _, c := range []struct{ now, want string }{
		{"", "disk db cache api migrate"},
		{"db RUNNING", "cache api migrate"}, // db is running, so its own dependencies are not started.
		{"db STARTING", "disk cache api migrate"},
		{"db BACKOFF, cache STOPPING", "disk cache api migrate"},
		{"api RUNNING, migrate EXITED expected", ""},
		{"api RUNNING, migrate EXITED", "disk db migrate"},
		{"api RUNNING, migrate RUNNING", ""},
	} {
		if got := names(g, g.ToStart(0, look(t, g, c.now))); got != c.want {
			t.Errorf("%q: starts %q, want %q", c.now, got, c.want)
		}
	}
}

func TestWithUsers(t *testing.T) {
	g := graph(t, `
		web - api
		api - db
		job - db(exited)
		db - disk
		disk
		other`)
	for list, want := range map[string]string{
		"":            "",
		"other":       "other",
		"web other":   "web other",
		"db":          "db api job web",
		"disk api db": "disk api db web job",
	} {
		if got := names(g, g.WithDependents(indexes(g, list))); got != want {
			t.Errorf("%q with users is %q, want %q", list, got, want)
		}
	}
}

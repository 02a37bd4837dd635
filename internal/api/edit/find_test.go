package edit

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

// node is a test daemon named "tester" with the local file own.ini and the configuration set shop. Its loaded
// configuration lists no sets, as after an in-place upgrade.
type node struct {
	*Editor
	sup *supervisortest.Supervisor
	t   *testing.T
	ctx context.Context
}

const setFile = "sets/shop/3/web.conf"

func newNode(t *testing.T, own, set string) *node {
	n := &node{t: t, ctx: caller.With(t.Context(), caller.Caller{User: "ada"})}
	n.sup = supervisortest.New(t, "fleet=true\n[include]\nfiles=*.ini\n", nil)
	n.sup.Write("own.ini", own)
	n.sup.Write(setFile, set)
	n.sup.Start()
	n.Editor = New(Config{
		Supervisor: n.sup.Supervisor,
		Flags:      config.Flags{Site: n},
		Locked:     func() string { return "" },
		WriteFile:  disk.Write,
		SyncDir:    disk.SyncDir,
	})
	return n
}

func (*node) Nick(*config.Config) string { return "tester" }

func (*node) Apps(*config.Config) []config.AppSource { return nil }

func (n *node) Sets(*config.Config) []config.Set {
	return []config.Set{{Name: "shop", Dir: n.sup.Path("sets/shop/3")}}
}

func (n *node) section(program string) *Section {
	n.t.Helper()
	s, err := n.Section(n.ctx, program)
	if err != nil {
		n.t.Fatal(err)
	}
	return s
}

// change applies c and expects an error that contains reason, or success if reason is empty.
func (n *node) change(c Change, reason string) {
	n.t.Helper()
	if _, err := n.Apply(n.ctx, c); (err == nil) != (reason == "") ||
		err != nil && !strings.Contains(err.Error(), reason) {
		n.t.Fatalf("%+v: %v, want %q", c, err, reason)
	}
}

func (n *node) holds(file, want string) {
	n.t.Helper()
	if got, _ := os.ReadFile(n.sup.Path(file)); string(got) != want {
		n.t.Errorf("%s has %q, not %q", file, got, want)
	}
}

func web(more string) string { return "[program:web]\ncommand=/bin/cat\nautostart=false\n" + more }

func TestProgramOfSet(t *testing.T) {
	set := web("environment=KEY=s3cret\n")
	n := newNode(t, web("nodes=other\n"), set)
	const reason = "belongs to the set shop. Change web.conf in the folder of that set, then run supervisorctl apply --set shop"
	if s := n.section("web"); !strings.Contains(s.Locked, reason) || s.Version != "" || len(s.Parts) != 1 ||
		s.Parts[0] != (Part{n.sup.Path(setFile), 1, set}) {
		t.Errorf("%+v", s)
	}
	if all, err := n.Files(n.ctx); err != nil || len(all.Files) != 3 || all.Files[1].Set != "" ||
		all.Files[2].Set != "shop" || len(all.Files[2].Programs) != 1 {
		t.Errorf("%+v %v", all, err)
	}
	version := n.findSections("web")[0].version()
	for _, c := range []Change{
		{Write, "web", "", web("")},
		{Write, "web", version, web("")},
		{Remove, "web", version, ""},
	} {
		n.change(c, reason)
	}
	n.holds(setFile, set)
	n.holds("web.ini", "")

	n.Locked = func() string { return "Editing is off." }
	if s := n.section("web"); !strings.Contains(s.Locked, reason) || strings.Contains(s.Parts[0].Text, "s3cret") {
		t.Errorf("without editing: %+v", s)
	}
}

func TestUndoAfterMoveToSet(t *testing.T) {
	n := newNode(t, web(""), "")
	n.change(Change{Remove, "web", n.section("web").Version, ""}, "")
	n.sup.Write(setFile, web(""))
	n.change(Change{Undo, "web", "", ""}, "another file has the program")
	n.holds("own.ini", "")
}

func TestSectionsForSeveralNodes(t *testing.T) {
	before, mine, after := web("nodes=db*\n"), web("nodes=test*\n"), web("nodes=other\n")
	n := newNode(t, before+mine+after, "")
	s := n.section("web")
	if s.Locked != "" || len(s.Parts) != 1 || s.Parts[0].Line != 5 || s.Parts[0].Text != mine {
		t.Fatalf("%+v", s)
	}
	mine += "priority=7\n"
	n.change(Change{Write, "web", s.Version, mine}, "")
	n.holds("own.ini", before+mine+after)
	n.change(Change{Remove, "web", n.section("web").Version, ""}, "")
	n.holds("own.ini", before+after)
	if s := n.section("web"); len(s.Parts) != 2 || !strings.Contains(s.Locked, "all are for other nodes") ||
		len(n.sup.Processes()) != 0 {
		t.Errorf("%+v %+v", s, n.sup.Processes())
	}
	n.change(Change{Undo, "web", n.findSections("web")[0].version(), ""}, "")
	n.holds("own.ini", before+mine+after)

	n.sup.Write("own.ini", "[program:web]\n  command=/bin/cat\n  nodes=tester\n  "+after)
	n.change(Change{Write, "web", n.section("web").Version, mine}, "would join the next section")
	n.sup.Write("own.ini", mine+web("nodes=tester\n"))
	if s := n.section("web"); len(s.Parts) != 2 || !strings.Contains(s.Locked, "Join them") {
		t.Errorf("two sections for this node: %+v", s)
	}
}

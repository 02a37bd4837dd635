package doctor

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

func TestFullDiskIsOneProblem(t *testing.T) {
	processes := make([]supervisor.Counted, 2)
	for i, name := range []string{"a", "b"} {
		p := &processes[i]
		p.Info.Group, p.Info.Name, p.Info.StdoutLog = name, name, "/logs/"+name
		p.Counts.Logs[child.Stdout].Lost = "no space"
	}
	disks, _ := checkDisks([]string{"/logs/a", "/logs/b"}, func(string) (space, error) {
		return space{device: 1, size: 1 << 30}, nil
	})
	onFullDisk := FoundBy("n1", slices.Concat(disks, Outputs(processes, nil)))
	elsewhere := FoundBy("n2", Outputs(processes[:1], nil))
	list := List{Problems: Merge("n1", slices.Concat(onFullDisk, elsewhere))}
	const full = "error disk: the file system of /logs/a is full; a: its output is lost: no space"
	want(t, list.Problems, full, "error log a: its output is lost: no space")
	want(t, list.OfProcess("b"), full)
	want(t, list.OfApp("b"), full)

	limited := caller.Caller{User: "ann", Programs: "b:*"}
	visible := list.RedactedFor(limited).filter(func(p Problem) bool { return p.IsVisibleTo(limited) })
	want(t, visible, "error log b: its output is lost: no space")
}

func TestMergeKeepsDistinctProblemsOfOneCheck(t *testing.T) {
	found := []Problem{
		{Severity: Warning, Check: Rules, Problem: "a", Hint: "correct it"},
		{Severity: Warning, Check: Rules, Problem: "b", Hint: "correct it"},
	}
	merged := Merge("n1", slices.Concat(FoundBy("n1", found), FoundBy("n2", found)))
	want(t, merged, "warning rules: a", "warning rules: b")
}

func TestRemovedHostListsNoProblemsOfItsCluster(t *testing.T) {
	removal := RemovedNode("n1")
	found := FoundBy("n1", []Problem{
		{Severity: Error, Check: Degraded, Name: "shop:web"},
		{Severity: Error, Check: Majority},
		{Severity: Error, Check: Memory, Problem: "full", Hint: "stop a program"},
		removal,
	})
	want(t, Merge("n1", found), "error memory: full", "warning identity n1: "+removal.Problem)
}

package leftover

import (
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
)

// TestNamedAmidExec reads the environment of a process that calls exec in a loop.
func TestNamedAmidExec(t *testing.T) {
	cmd := exec.Command("/bin/sh", "-c", `exec /bin/sh -c "$0" "$0"`, `exec /bin/sh -c "$0" "$0"`)
	cmd.Env = []string{"SUPERVISOR_PROCESS_NAME=p", "SUPERVISOR_GROUP_NAME=g"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	kin := Lineage{Group: "g", Name: "p"}
	for range 2000 {
		if !kin.matchesEnvironment(newTraits(cmd.Process.Pid)) {
			t.Fatal("a process is not known in the middle of an exec")
		}
	}
}

// reaperWithOrphan is a Reaper that tracks all children but one.
type reaperWithOrphan int

func (r reaperWithOrphan) IsTracked(pid int) bool           { return pid != int(r) }
func (r reaperWithOrphan) TracksAll(list func() []int) bool { return !slices.Contains(list(), int(r)) }

func TestOnlyPossibleDescendantsCauseScan(t *testing.T) {
	if !canListChildren() {
		t.Skip("the kernel does not list children")
	}
	cmd := exec.CommandContext(t.Context(), "sleep", "1000")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	child, self, _ := Lookup(cmd.Process.Pid)
	for name, tt := range map[string]struct {
		kin       Lineage
		orphan    int
		isExtinct bool
	}{
		"only other programs": {kin: Lineage{Parent: self}, isExtinct: true},
		"an orphan":           {kin: Lineage{Parent: self}, orphan: child.PID},
		"a known descendant":  {kin: Lineage{Parent: self, Seen: []Process{child}}},
		"another subreaper":   {kin: Lineage{Parent: os.Getppid()}},
	} {
		if got := tt.kin.isExtinct(reaperWithOrphan(tt.orphan)); got != tt.isExtinct {
			t.Errorf("%s: isExtinct returns %v", name, got)
		}
	}
}

func TestLineageRecognizesDescendants(t *testing.T) {
	_, stdout, inode := newPipe(t)
	p, _ := heir{env: programEnv, stdout: stdout, marker: newMarker(t, "web")}.start(t)
	earlier := Process{PID: p.PID, Started: p.Started - 1}
	for name, tt := range map[string]struct {
		kin                  Lineage
		isUnrelated, isFound bool
	}{
		"its group":                       {kin: Lineage{Leader: p.PID}, isFound: true},
		"its marker":                      {kin: Lineage{Marker: "web"}, isFound: true},
		"its pipe":                        {kin: Lineage{Pipes: [2]uint64{inode}}, isFound: true},
		"its environment":                 {kin: Lineage{Group: "g", Name: "p"}, isFound: true},
		"it was seen":                     {kin: Lineage{Seen: []Process{p}}, isFound: true},
		"an earlier process with its pid": {kin: Lineage{Seen: []Process{earlier}}},
		"another program":                 {kin: Lineage{Group: "g", Name: "q", Marker: "db", Pipes: [2]uint64{inode + 1}}},
		"a new run of the program":        {kin: Lineage{Group: "g", Name: "p"}, isUnrelated: true},
	} {
		for _, scanner := range []*Scanner{nil, {}} {
			tt.kin.Parent = os.Getpid()
			found := scanner.Descendants([]Lineage{tt.kin}, func(int) bool { return tt.isUnrelated })
			if slices.Contains(found, p) != tt.isFound {
				t.Errorf("%s: got %v, want %v among them: %v", name, found, p, tt.isFound)
			}
		}
	}
}

func TestIsDescendant(t *testing.T) {
	child, _ := heir{}.start(t)
	self := os.Getpid()
	for name, tt := range map[string]struct {
		pid, ancestor int
		want          bool
	}{
		"the process itself": {pid: self, ancestor: self, want: true},
		"its child":          {pid: child.PID, ancestor: self, want: true},
		"its parent":         {pid: self, ancestor: child.PID},
	} {
		if got := IsDescendant(tt.pid, tt.ancestor); got != tt.want {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestOrphansAreUnknownChildrenOfPrograms(t *testing.T) {
	orphan, _ := heir{env: programEnv}.start(t)
	program, _ := heir{env: programEnv}.start(t)
	heir{}.start(t)
	got := Orphans(func() map[int]bool { return map[int]bool{program.PID: true} })
	if len(got) != 1 || got[0].PID != orphan.PID || got[0].Group != "g" || got[0].Name != "p" {
		t.Errorf("got the orphans %+v, want only the pid %d of g:p", got, orphan.PID)
	}
}

// A stop must not read the processes of other programs.
func TestWalkVisitsOnlyDescendants(t *testing.T) {
	if !canListChildren() {
		t.Skip("the kernel does not list children")
	}
	cmd := exec.Command("/bin/sh", "-c", "(sleep 1000 & sleep 1000 & wait) & wait")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	root := cmd.Process.Pid
	t.Cleanup(func() {
		syscall.Kill(-root, syscall.SIGKILL)
		cmd.Wait()
	})
	var scanned []Process
	await(t, "a subshell with two children", func() bool {
		known, children := scanProcesses()
		scanned = collectTrees(children[root], known, children)
		return len(scanned) == 3
	})
	if known, _, isStable := walkChildren(root); !isStable || len(known) != len(scanned) {
		t.Errorf("the walk has read %d processes, stable %v; want %d, stable", len(known), isStable, len(scanned))
	}
	found := DescendantsOf(root)
	for _, p := range scanned {
		if !slices.Contains(found, p) {
			t.Errorf("DescendantsOf = %v, which lacks %v", found, p)
		}
	}
}

// Searches that share a scan also share what they have read of an orphan.
func TestTraitsAreReadOnceForEachScan(t *testing.T) {
	p, _ := heir{env: programEnv, marker: newMarker(t, "web")}.start(t)
	table := readProcessTable()
	want := table.traitsOf(p.PID).marker()
	p.Signal(syscall.SIGKILL)
	await(t, "the end of the process", func() bool { return Marker(p.PID) == "" })
	if got := table.traitsOf(p.PID).marker(); want == "" || got != want {
		t.Errorf("marker after the exit: got %q, want %q and not empty", got, want)
	}
}

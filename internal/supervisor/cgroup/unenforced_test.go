package cgroup

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// wantUnenforced checks that got has one entry, with these options and a hint that contains the text.
func wantUnenforced(t *testing.T, got []Unenforced, cure string, options ...string) {
	t.Helper()
	if len(got) != 1 || !slices.Equal(got[0].Options, options) || !strings.Contains(got[0].Reason.Hint, cure) {
		t.Errorf("got %+v, want %q with the cure %q", got, options, cure)
	}
}

func TestMissingControllerKeepsOtherLimits(t *testing.T) {
	const top = "sys/fs/cgroup/"
	for _, c := range []struct {
		name  string
		files map[string]string
		cure  string
	}{
		{name: "disabled", files: map[string]string{"proc/cgroups": "memory 0 1 0\n"}, cure: "cgroup_enable=memory"},
		{name: "not listed", files: map[string]string{"proc/cgroups": "cpu 0 1 1\n"}, cure: "cgroup_enable=memory"},
		{name: "version 1", files: map[string]string{"proc/cgroups": "memory 4 1 1\n"}, cure: hintUnified},
		{name: "container", files: map[string]string{top + "cgroup.type": "domain"}, cure: "to the container"},
		{name: "parent", files: map[string]string{top + "cgroup.controllers": "memory"}, cure: "write +memory"},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newHost(t, "/x", "cpu pids", os.Getpid())
			for name, text := range c.files {
				h.file(t, filepath.Join(h.root, name), text)
			}
			h.file(t, filepath.Join(h.root, "proc/99/cgroup"), "0::/x\n")
			g := h.groups()
			limits := process.Cgroup{MemoryMax: 2, MemoryHigh: 1, CPUMax: 50, PidsMax: 7}
			possible, others := g.SplitLimits(limits)
			if want := (process.Cgroup{CPUMax: 50, PidsMax: 7}); possible != want {
				t.Errorf("got the limits %+v, want %+v", possible, want)
			}
			wantUnenforced(t, others, c.cure, "memory_max", "memory_high")
			if _, err := g.Make("a", possible); err != nil {
				t.Fatal(err)
			}
			wantUnenforced(t, FindUnenforced(h.root, "a", 99, limits), c.cure, "memory_max", "memory_high")
		})
	}
}

func TestFindUnenforced(t *testing.T) {
	h := newHost(t, "/x", "cpu pids", os.Getpid())
	limits := process.Cgroup{CPUMax: 50, PidsMax: 7}
	if got := FindUnenforced(h.root, "a", 99, limits); got != nil {
		t.Errorf("got %+v for a process that has ended", got)
	}

	h.file(t, filepath.Join(h.root, "proc/99/cgroup"), "0::/x/supvisors-1-a/below\n") // An earlier daemon made it.
	h.file(t, filepath.Join(h.own, "supvisors-1-a/pids.max"), "7\n")
	h.file(t, filepath.Join(h.own, "supvisors-1-a/cpu.max"), "max 100000\n")
	wantUnenforced(t, FindUnenforced(h.root, "a", 99, limits), "supervisorctl restart a", "cpu_max")

	h.file(t, filepath.Join(h.own, "cgroup.procs"), "1\n")
	wantUnenforced(t, FindUnenforced(h.root, "a", 99, limits), "a service of its own", "cpu_max")

	h.file(t, filepath.Join(h.root, "proc/self/mounts"), "")
	wantUnenforced(t, FindUnenforced(h.root, "a", 99, limits), hintUnified, "cpu_max", "pids_max")
}

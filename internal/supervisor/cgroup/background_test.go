package cgroup

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestBackgroundGetsLowWeightsAndEnablesNothing(t *testing.T) {
	h := newHost(t, "/daemon", "cpu io memory", os.Getpid())
	if _, err := h.groups().MakeBackground("build"); err != nil {
		t.Fatal(err)
	}
	want := []string{"DAEMON-build/cpu.weight=10", "DAEMON-build/io.weight=10", "DAEMON-build/io.bfq.weight=10"}
	if !slices.Equal(h.wrote, want) {
		t.Errorf("wrote %q, want %q", h.wrote, want)
	}
}

func TestCountOOMKills(t *testing.T) {
	h := newHost(t, "/daemon", "")
	g := h.groups()
	got := []int{g.CountOOMKills(h.own)}
	h.file(t, filepath.Join(h.root, "proc/vmstat"), "pgfault 9\noom_kill 7\n")
	got = append(got, g.CountOOMKills(h.own))
	h.file(t, filepath.Join(h.own, "memory.events"), "oom 3\noom_kill 2\n")
	got = append(got, g.CountOOMKills(h.own), g.CountOOMKills(""))
	if want := []int{0, 7, 2, 7}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

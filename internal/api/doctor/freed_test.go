package doctor

import (
	"slices"
	"testing"
)

func TestFailedWriteEndsWithFullDisk(t *testing.T) {
	file := []Resource{"/logs/a"}
	full := Problem{Check: Disk, Breaks: file}
	lost := Problem{Check: Log, IsOutOfSpace: true, CausedBy: file}
	denied := Problem{Check: Log, Problem: "permission denied", CausedBy: file}
	var files FullFiles
	for _, step := range []struct {
		name        string
		found, want []Problem
	}{
		{name: "the disk is full", found: []Problem{full, lost}, want: []Problem{full, lost}},
		{name: "it has room", found: []Problem{lost}},
		{name: "the program stays silent", found: []Problem{lost}},
		{name: "a write fails for another reason", found: []Problem{denied}, want: []Problem{denied}},
		{name: "no full disk explains the error", found: []Problem{lost}, want: []Problem{lost}},
	} {
		if got := files.DropRepaired(step.found); !slices.EqualFunc(got, step.want, Problem.Equal) {
			t.Errorf("%s: got %+v, want %+v", step.name, got, step.want)
		}
	}
}

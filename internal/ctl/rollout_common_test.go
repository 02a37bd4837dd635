package ctl

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
)

func TestEqualOutputOfNodesIsShownOnce(t *testing.T) {
	output := []ops.OutputLine{
		{Node: "n1", Text: "building"},
		{Node: "n2", Text: "building"},
		{Node: "n2", Text: "failed"},
		{Node: "n1", Text: "failed"},
		{Node: "n3", Text: "no space"},
		{Node: "n3", Text: "failed"},
	}
	want := []ops.OutputLine{output[0], output[2], output[4], output[5]}
	if got := new(commonOutput).dropRepeated(output); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

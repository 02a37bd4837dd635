package storytest

import (
	"math/rand/v2"
	"testing"
)

func TestChoicesSurviveChangeOfGenerator(t *testing.T) {
	c := new(Choices).Begin(rand.New(rand.NewPCG(1, 1)))
	count, node := c.IntN("count", 1000), Value(c, "node", "n1", "n2")

	stored, err := Parse[Choices](c.String())
	if err != nil {
		t.Fatal(err)
	}
	stored.Begin(rand.New(rand.NewPCG(2, 2)))
	if stored.OneIn("new fault", 1) {
		t.Error("a fault happens that the story does not have")
	}
	if got := Value(stored, "node", "n3", "n4"); got != node {
		t.Errorf("node = %s, want %s", got, node)
	}
	if got := stored.IntN("count", 2000); got != count {
		t.Errorf("count = %d, want %d", got, count)
	}
}

func TestParseRejectsUnknownField(t *testing.T) {
	if _, err := Parse[Choices](`{"sead": 1}`); err == nil {
		t.Error("got no error")
	}
}

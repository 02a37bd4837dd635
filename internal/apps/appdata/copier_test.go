package appdata

import (
	"slices"
	"testing"
	"time"
)

func TestFailedCopiesBackOff(t *testing.T) {
	for failures, want := range map[int]time.Duration{0: time.Minute, 1: firstRetry, 3: 4 * firstRetry, 999: lastRetry} {
		if got := copyDelay(time.Minute, failures); got != want {
			t.Errorf("delay after %d failures = %v, want %v", failures, got, want)
		}
	}
}

func TestRestoreChoosesByGenerationAndThenByAge(t *testing.T) {
	newest := keptCopy{Node: "a", Generation: 2, Age: time.Hour}
	older := keptCopy{Node: "b", Generation: 1, Age: 20 * time.Hour}
	got := listCopies(map[string]status{
		"a": {Copies: []keptCopy{newest, {Generation: 2, Age: 2 * time.Hour}}},
		"b": {Copies: []keptCopy{{Generation: 1, Age: time.Minute}, older, {Generation: 1, Age: 99 * time.Hour}}},
	})
	if want := []keptCopy{newest, older}; !slices.Equal(got, want) {
		t.Errorf("listCopies = %v, want %v", got, want)
	}
}

func TestCopyNodeIsReplacedOnlyIfItKeepsRefusing(t *testing.T) {
	for refusals, want := range []string{"b", "b", "c", "a", "b"} {
		c := copier{failures: 5, refusals: refusals}
		if got := c.chooseNode([]string{"a", "b", "c"}, "b"); got != want {
			t.Errorf("node after %d refusals = %s, want %s", refusals, got, want)
		}
	}
}

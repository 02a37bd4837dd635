package child

import (
	"fmt"
	"testing"
)

// An Actor keeps only the latest results, and never modifies a slice that it has returned.
func TestCheckResults(t *testing.T) {
	var a Actor
	a.recordCheck(nil)
	first := a.CheckResults()
	for i := range 3 * maxResults {
		a.recordCheck(fmt.Errorf("%d", i))
	}
	if got := a.CheckResults(); len(got) != maxResults || got[maxResults-1].Failure != fmt.Sprint(3*maxResults-1) ||
		len(first) != 1 || first[0].Failure != "" {
		t.Errorf("%v, at first %v", got, first)
	}
}

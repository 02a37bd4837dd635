package notify

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

func TestMessageBeginsWithProblemAndEndsWithSafeStep(t *testing.T) {
	var b batch
	for _, p := range doctor.Merge("n1", []doctor.Problem{
		{Severity: doctor.Error, Check: doctor.Data, App: "shop", Problem: "shop waits", Hint: "bring n2 back",
			Command: doctor.DataCommand("shop")},
		{Severity: doctor.Warning, Problem: "a voter is missing", Hint: "if it is gone, use remove-node"},
	}) {
		var n notice
		n.problem, n.title = p, p.Problem
		b.records = append(b.records, n.toEvent("n1", time.Now()))
		b.count++
	}
	const want = `n1: shop waits
  Advice: bring n2 back
  Next: supervisorctl data shop
n1: a voter is missing
  Advice: if it is gone, use remove-node
  Next: supervisorctl doctor`
	if got := newMessage("n1", b, plainFormat).Text; got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

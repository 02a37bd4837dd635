package doctor

import (
	"github.com/supvisors/supvisors/internal/process"
)

// LostLeaseHint is the advice for a process that was stopped because its node could not renew the lease.
const LostLeaseHint = "check the network between its node and the voters; " +
	"if the link is slow or the host pauses, raise ownership_lease"

const lostLeasesProblem = "it is flapping: it keeps losing its lease (ownership_lease)"

// blameLostLease rewrites a problem whose last failure was a lost lease. Neither the program nor a deploy is at fault.
func (in *incident) blameLostLease(p *Problem, last Symptom) {
	p.IsLeaseLost = true
	p.Hint = LostLeaseHint
	p.Rollback = ""
	if p.Check != Flapping {
		return
	}
	p.Problem = lostLeasesProblem + in.onNode(last.At)
	if in.program != nil {
		p.attributeTo(process.ParseNamespec(last.Process))
	}
}

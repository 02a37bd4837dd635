package doctor

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// RequestFailures describes the lasting failures of the requests that enter at one node.
type RequestFailures struct {
	Node             string
	Since            time.Time
	Requests, Failed uint64
	// Abandoned counts the Failed requests whose visitors gave up without a response.
	Abandoned uint64
	// IsMostly503 is true if most of the Failed requests got status 503, as they do in maintenance mode.
	IsMostly503 bool
	// Paths has a line for each of the most frequent failures.
	Paths []string
	// Good counts the requests that the version had served well.
	Good uint64
	// GoodStart is the start of the latest replica that has served well, with any version, or zero.
	GoodStart time.Time
	// HasEndedWithVersion is true if no request has failed since a version stopped serving.
	HasEndedWithVersion bool
}

// FailingRequests returns the problem of a program that runs, but keeps failing requests.
func FailingRequests(program *cluster.ProgramView, f RequestFailures, facts Facts) Problem {
	name := program.Name.String()
	p := Problem{
		Severity: Error,
		Check:    Requests,
		Name:     name,
		App:      program.Name.Group,
		Shared:   true,
		Since:    f.Since,
		Problem:  "its requests keep failing with a status of 500 or more",
		Impact:   fmt.Sprintf("%d of the last %d requests at %s have failed", f.Failed, f.Requests, f.Node),
		Evidence: f.Paths,
		Hint:     "read the program's log; if the ingress itself sent 502, 503 or 504, the daemon's log says why",
		Command:  "supervisorctl logs " + shellword.Quote(name),
	}
	if 2*f.Abandoned > f.Failed {
		p.Problem = "its requests keep failing: visitors give up without a response"
		p.Hint = "read the program's log, and check what it waits for, such as a database"
	}
	// The failures of a replaced version say nothing about the code and the secrets that run now. The problem stays
	// open, because it would otherwise close and open again at each roll-out that does not help.
	r := facts.findRollout(p.App)
	if f.HasEndedWithVersion && r != nil && !r.IsWithdrawn() && r.Clock > f.Since.UnixMicro() {
		p.Hint = "no request has failed since " + r.Subject.Title(r.To) + " took over; if none does, this ends by itself"
		p.Command = "supervisorctl doctor"
		return p
	}
	in := incident{
		facts:    &facts,
		name:     program.Name,
		program:  program,
		symptoms: []Symptom{requestSymptom(program, f, &facts)},

		isEarlierMaintenance: r != nil && f.isMaintenanceFromBefore(r, program.Name),
	}
	in.addSuspect(&p)
	return p
}

// isMaintenanceFromBefore reports whether the failures come from maintenance mode that was already on when a roll-out
// began. That is the case if the page gave status 503 to the roll-out's first request, or if the failures began earlier
// than the roll-out.
func (f RequestFailures) isMaintenanceFromBefore(r *rollout.Rollout, program process.Namespec) bool {
	before := r.FindPageBefore(program)
	gave503Before := before != nil && before.Status == 503
	beganEarlier := f.Since.Before(time.UnixMilli(r.ID.StartedAt))
	return f.IsMostly503 && (gave503Before || beganEarlier)
}

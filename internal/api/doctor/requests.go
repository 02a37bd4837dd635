package doctor

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
)

// RequestFailures describes the lasting failures of the requests that enter at one node.
type RequestFailures struct {
	Node             string
	Since            time.Time
	Requests, Failed uint64
	// Abandoned counts the Failed requests whose visitors gave up without a response.
	Abandoned uint64
	// Paths has a line for each of the most frequent failures.
	Paths []string
}

// FailingRequests returns the problem of a program that runs, but keeps failing requests. If that began after a
// deploy, it suggests a rollback.
func FailingRequests(program *cluster.ProgramView, f RequestFailures, rollouts []rollout.Rollout) Problem {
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
		Command:  "supervisorctl logs " + name,
	}
	if 2*f.Abandoned > f.Failed {
		p.Problem = "its requests keep failing: visitors give up without a response"
		p.Hint = "read the program's log, and check what it waits for, such as a database"
	}
	in := incident{
		facts:    &Facts{Rollouts: rollouts},
		name:     program.Name,
		program:  program,
		symptoms: []Symptom{{First: f.Since, Version: program.Definition.Version}},
	}
	if deploy := in.suspectDeploy(&p); deploy != nil {
		deploy.addTo(&p)
	}
	return p
}

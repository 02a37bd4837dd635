package ctl

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// fetchDoctorProblems calls ops.doctor. With isMerged, it requests the problems of all hosts if the daemon can merge them.
func (c *control) fetchDoctorProblems(ctx context.Context, options rpc.Map, isMerged bool) ([]record, error) {
	if isMerged {
		found, err := c.callRecords(ctx, "ops.doctor", rpc.Map{{Name: "merged", Value: true}})
		if !isFault(err, rpc.IncorrectParameters) {
			return found, err
		}
	}
	return c.callRecords(ctx, "ops.doctor", append(rpc.Map{}, options...))
}

// runDoctor implements the command doctor. It exits with 2 if it finds an error, and with 1 if it finds only
// warnings.
func runDoctor(ctx context.Context, c *control, in *invocation) error {
	members, ok, err := c.narrowToReachable(ctx, in.rpcOptions)
	if !ok {
		return err
	}
	found, err := c.fetchDoctorProblems(ctx, members, in.text("nodes") == "")
	if err != nil {
		return c.reportBadArgument(err)
	}
	for _, p := range found {
		if p.text("check") == "deploy" {
			continue // The deploy has reported its failure, and an app that does not serve has a problem of its own.
		}
		status := exitGeneric
		if p.text("severity") == "error" {
			status = exitInvalidArgs
		}
		c.exitStatus = max(c.exitStatus, status)
	}
	if c.printsJSON {
		return c.printJSON(found)
	}
	if len(found) == 0 && c.exitStatus == exitSuccess {
		c.printf("nothing is wrong")
	}
	if page, isTerminal := c.terminalPage(); isTerminal {
		var problems []ops.Problem
		for _, p := range found {
			problems = append(problems, decodeProblem(p))
		}
		page.Problems(problems)
		return nil
	}
	for _, p := range found {
		c.printProblem("", decodeProblem(p).Lines(in.nodePrefix(p)))
	}
	return nil
}

// decodeProblem converts a problem in a response. Earlier releases send only some of the members.
func decodeProblem(r record) ops.Problem {
	var entry ops.Problem
	if err := rpc.Assign(&entry, rpc.Map(r)); err != nil {
		entry.Problem = r.text("problem") + " (cannot read the details: " + err.Error() + ")"
	}
	return entry
}

func (c *control) printProblem(indent string, lines []string) {
	for _, line := range lines {
		c.printf("%s%s", indent, console.Sanitize(line))
	}
}

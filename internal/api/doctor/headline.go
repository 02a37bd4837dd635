package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// Headline returns the first line of an alert: the subject, the impact and the cause, such as "shop:web is down: 0 of 3
// replicas respond; KeyError: 'DB'". It returns "" for a problem whose own text must serve.
func (p Problem) Headline() string {
	switch {
	case p.Summary != "", p.Impact == "":
		return p.Summary
	case p.Check == Requests:
		worstPath := strings.Join(p.Evidence[:min(1, len(p.Evidence))], "")
		return formatHeadline(p.Name+" is failing", p.Impact, worstPath)
	case p.Check == Lost && p.Instance == AbsentInstance && p.Severity == Error:
		return formatHeadline(p.Name+" is lost", p.Impact, p.Problem)
	case p.Check == Disk && strings.HasPrefix(p.Instance, DeviceInstance):
		return formatHeadline(p.Node+" has a disk problem", p.Impact, p.Problem)
	case p.Check == Memory && p.Name == "":
		return formatHeadline(p.Node+" is short of memory", p.Impact, p.Problem)
	case p.Check == Descriptors && p.Name == "":
		return formatHeadline(p.Node+" is short of file descriptors", p.Impact, p.Problem)
	}
	return ""
}

// formatHeadline joins a statement about the subject and the clauses that are not empty.
func formatHeadline(statement string, clauses ...string) string {
	clauses = slices.DeleteFunc(clauses, func(clause string) bool { return clause == "" })
	if len(clauses) == 0 {
		return statement
	}
	return statement + ": " + strings.Join(clauses, "; ")
}

// summarize returns the headline of an incident, or "" if nothing is known beyond the text of its problem.
func (in *incident) summarize(p Problem) string {
	if in.program != nil {
		return in.summarizeReplicas(p)
	}
	condition := p.Check.Traits().condition
	if len(in.symptoms) == 0 || condition == "" || p.At != in.findLastSymptom().At {
		return ""
	}
	return formatHeadline(p.Name+" "+condition+in.onNode(p.At), cmp.Or(p.Cause, in.findLastSymptom().Text))
}

func (in *incident) summarizeReplicas(p Problem) string {
	program, serving := in.program, CountReplicas(in.program).Serving
	var condition string
	switch {
	case p.Check == Leak:
		condition = Leak.Traits().condition
	case serving == 0:
		condition = "is down"
	case p.Cause != "" && p.Failures > 1:
		condition = "keeps crashing"
	case serving < program.Desired, program.Running-program.Unhealthy < program.Desired: // Stand-ins may serve.
		condition = "is degraded"
	default:
		condition = "is unstable"
	}
	verb := "run"
	if program.Options.Port > 0 || program.Unhealthy > 0 {
		verb = "respond"
	}
	impact := fmt.Sprintf("%d of %d replicas %s", serving, program.Desired, verb)
	return formatHeadline(p.Name+" "+condition, impact, cmp.Or(p.Cause, in.describeWorstReplica(p)))
}

// describeWorstReplica returns the cause of an incident that has no crash.
func (in *incident) describeWorstReplica(p Problem) string {
	for _, r := range in.program.Replicas {
		if p.Check == Unhealthy && r.IsUnhealthy() {
			return r.Name.Process + in.onNode(r.Identifier) + " is unhealthy: " + shorten(r.Info.Unhealthy)
		}
	}
	if len(in.symptoms) > 0 {
		last := in.findLastSymptom()
		return process.ParseNamespec(last.Process).Process + in.onNode(last.At) + ": " + last.Text
	}
	i := findTroubledReplica(in.program)
	if i < 0 {
		i = slices.IndexFunc(in.program.Replicas, IsMissing)
	}
	if i < 0 {
		return p.Problem
	}
	return shorten(in.program.Replicas[i].Name.Process + ": " + in.program.Replicas[i].Reason)
}

func (in *incident) summarizeJob(p Problem) string {
	const impact = "its work is not done"
	if p.Check == Missed {
		return formatHeadline(p.Name+" is overdue", impact, p.Problem)
	}
	if p.Cause == "" {
		return ""
	}
	return formatHeadline(p.Name+" has failed"+in.onNode(p.At), impact, p.Cause)
}

// onNode returns the words that name a node, or "" if there is only one.
func (in *incident) onNode(identifier string) string {
	if identifier == "" || len(in.facts.View.Instances) < 2 {
		return ""
	}
	return " on " + nick(in.facts.View, identifier)
}

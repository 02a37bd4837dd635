package doctor

import (
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// jobPrefix begins the Instance of a problem with the outcome of a job. A failure and a miss are one incident.
const jobPrefix = incidentPrefix + "job/"

// recordRun keeps the evidence of a job's failed runs until a run succeeds.
func (l SymptomLog) recordRun(i *process.Info, spec *process.Spec, current settings.Set, now time.Time) {
	if Failed(i.State, i.Expected) {
		l.add(SymptomCrash, i, DescribeExit(i), current, now).IsReplica = spec.Replica != nil
	} else if i.State == process.Exited {
		delete(l, i.Namespec())
	}
}

// describeJob adds the evidence and the suspect to the problem of a job. It returns other problems unchanged.
func (all incidents) describeJob(p Problem) Problem {
	if !strings.HasPrefix(p.Instance, jobPrefix) {
		return p
	}
	in := &incident{facts: all.facts, name: process.ParseNamespec(p.Name), program: all.programs[p.Name]}
	in.symptoms = slices.DeleteFunc(slices.Clone(all.facts.Symptoms), func(s Symptom) bool {
		return s.Process != p.Name || s.At != p.At || s.Kind != SymptomCrash || s.Last.Before(p.Since)
	})
	if p.Check != Missed && len(in.symptoms) > 0 {
		in.addEvidence(&p)
		in.addSuspect(&p)
	}
	p.Summary = in.summarizeJob(p)
	return p
}

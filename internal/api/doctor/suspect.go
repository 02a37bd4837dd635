package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// suspectPeriod is how long after a deploy or a change of a secret a new failure is attributed to it.
	suspectPeriod = time.Hour
	// scalePeriod is like suspectPeriod for a scale command, which takes effect at once.
	scalePeriod = 5 * time.Second
	// provingRun is how long a run must last to show that its version and its secrets work.
	provingRun = time.Minute
	// maxSuspectSecrets limits the names in a Change.
	maxSuspectSecrets = 5
)

// A SecretChange says when a secret was set or removed. It never has the value.
type SecretChange struct {
	Name string    `json:"name"`
	Time time.Time `json:"time"`
	// IsUnlikely is true if the process has failed without the new value too, or has worked with it.
	IsUnlikely bool `json:"is_unlikely,omitempty"`
}

// judgeSecrets returns a copy of s.Secrets with IsUnlikely set. The run i is the first or second to fail in the series,
// and is not yet recorded in s.
func (s *Symptom) judgeSecrets(i *process.Info, now time.Time) []SecretChange {
	// A failed run of a job proves nothing, however long it took, and neither does the wait for a good page.
	canProve := i.Outcome.Result == "" && i.Gate == (process.Gate{}) && i.SpawnErrKind != process.SpawnErrBadPage
	changes := slices.Clone(s.Secrets)
	for n, c := range changes {
		start, end := i.Start, now
		// The first run decides if it had the new value, or has failed in the same way without it.
		if s.Count > 0 && (c.Time.Before(s.Started) || c.Time.Before(s.Last) && s.how == i.How) {
			start, end = s.Started, s.Last
		}
		changes[n].IsUnlikely = !c.Time.Before(start) || canProve && end.Sub(start) > provingRun
	}
	return changes
}

// recentSecrets returns the secrets of an app that have changed in the suspectPeriod before a time, the latest first.
func recentSecrets(current settings.Set, app string, before time.Time) (changes []SecretChange) {
	for _, r := range current.SecretChanges(app) {
		at := time.UnixMicro(r.Clock)
		if precedes(at, before, suspectPeriod) {
			changes = append(changes, SecretChange{Name: r.Name, Time: at})
		}
	}
	slices.SortStableFunc(changes, func(a, b SecretChange) int { return b.Time.Compare(a.Time) })
	return changes[:min(len(changes), maxSuspectSecrets)]
}

// precedes reports whether a change was made at most the given period before an event, possibly on another node.
func precedes(change, event time.Time, period time.Duration) bool {
	return -maxClockSkew <= event.Sub(change) && event.Sub(change) <= period
}

// A suspect is a change that may have caused an incident, with the command that undoes it, or "" if none does.
type suspect struct {
	Change
	command, hint string
	// secretsAfter is set for a deploy. A secret that has changed after this time counts as the later change.
	secretsAfter time.Time
}

func (s *suspect) addTo(p *Problem) {
	p.Change = &s.Change
	if s.command != "" {
		p.Command = s.command
		p.Hint = s.hint
	}
}

// addSuspect adds the latest change that can explain the problem of a program, and the command that fits it. It
// decides for crashes, failed checks, jobs and requests alike.
func (in *incident) addSuspect(p *Problem) {
	hasWorked := in.hasWorked(p)
	if hasWorked {
		p.ProvenVersion = in.symptoms[0].Version
	}
	if hasWorked && p.Rollback != "" {
		p.Rollback = ""
		p.Command, p.Hint = adviseLogs(p, "this version has worked before")
	}
	if in.program == nil {
		return
	}
	deploy := in.suspectDeploy(p)
	latest := cmp.Or(in.suspectSecret(p, deploy), deploy)
	// New replicas are the first to get a changed secret, so a scale does not clear the secret of suspicion.
	if scale := in.suspectScale(p); scale != nil && (latest == nil || latest == deploy && scale.Time.After(deploy.Time)) {
		latest = scale
	}
	if latest != nil {
		latest.addTo(p)
	}
	if deploy != nil && latest != deploy {
		p.Hint += "; a less likely cause is that " + deploy.Summary
	}
}

// hasWorked reports whether the failing version has demonstrably worked. The proof lasts as long as the problem, even
// if the replica that gave it has left its node.
func (in *incident) hasWorked(p *Problem) bool {
	if len(in.symptoms) == 0 || p.Check == Leak {
		return false
	}
	was, _ := in.facts.findPrevious(*p)
	return was.ProvenVersion != 0 && was.ProvenVersion == in.symptoms[0].Version ||
		slices.ContainsFunc(in.symptoms, func(s Symptom) bool { return s.HasWorked })
}

// adviseLogs returns the advice for a problem that a rollback is unlikely to cure, for the given reason.
func adviseLogs(p *Problem, reason string) (command, hint string) {
	command = "supervisorctl logs " + shellword.Quote(p.Name)
	return command, reason + ", so the cause may be elsewhere, such as in a database; " + command + " may show it"
}

// mayBeCausedByCode reports whether the app's code or its secrets can explain a problem. They cannot explain a lost
// node, and are unlikely if one replica hangs while the others serve.
func (in *incident) mayBeCausedByCode(p *Problem) bool {
	return len(in.symptoms) > 0 && (p.Check != Unhealthy || len(in.symptoms) >= min(2, in.program.Desired))
}

func (in *incident) suspectDeploy(p *Problem) *suspect {
	r := in.facts.findRollout(in.name.Group)
	if r == nil || !in.mayBeCausedByCode(p) || in.isEarlierMaintenance {
		return nil
	}
	first, version := in.symptoms[0], r.Complete()
	s := &suspect{Change: Change{Kind: ChangeDeploy, Time: time.Unix(version.Since, 0)}}
	s.Summary = r.Subject.Title(version) + " was deployed" + byUser(version.User)
	isCurrent := r.Phase >= rollout.Committing
	if isCurrent && r.Clock != 0 {
		s.Time = time.UnixMicro(r.Clock)
	}
	s.secretsAfter = s.Time
	onset := first.First
	if first.Kind == SymptomGrowth && onset.Sub(first.Started) < memoryLimitPeriod {
		onset = first.Started // A leak shows long after it has begun.
	}
	if migration := suspectMigration(r, onset); migration != nil && first.Version == version.Number {
		p.Rollback = ""
		return migration
	}
	switch {
	case first.Version != version.Number || !precedes(s.Time, onset, suspectPeriod):
		return nil
	case isCurrent && r.IsRollback:
		s.Summary = fmt.Sprintf("%s was rolled back to version %d%s", in.name.Group, version.Number, byUser(r.By.User))
		s.secretsAfter = time.UnixMicro(r.FromClock) // The code is old, but it has got the new secrets.
	case version.Replaces == 0, !r.Phase.Ended(): // During a roll-out, a rollback would cancel it instead.
	case slices.ContainsFunc(p.Evidence, disk.NamesNoSpace):
		p.Rollback = ""
		s.command = "supervisorctl logs " + shellword.Quote(p.Name)
		s.hint = "its output says that a disk was full, which a rollback does not cure: make sure that there is free space"
	case p.ProvenVersion != 0:
		s.command, s.hint = adviseLogs(p, r.Subject.Title(version)+" has worked before")
	case p.Check == Flapping && in.hasRecovered():
		p.Rollback = ""
		s.command, s.hint = adviseLogs(p, r.Subject.Title(version)+" works again")
	case r.IsRollback && r.To.Number == version.Replaces && r.StartedNodes > 0 && r.FromClock <= r.Clock:
		s.command, s.hint = adviseLogs(p, r.Subject.Title(r.To)+" has failed too")
	default:
		s.command = "supervisorctl rollback " + shellword.Quote(in.name.Group)
		if r.IsWithdrawn() { // After a failed deploy, the command needs the number.
			s.command += fmt.Sprintf(" %d", version.Replaces)
		}
		s.hint = fmt.Sprintf("this began with %s: %s returns to version %d", r.Subject.Title(version), s.command,
			version.Replaces)
	}
	s.Summary += version.Commit.Suffix()
	return s
}

// suspectMigration returns a failed deploy that has run prepare_once shortly before the onset of a problem, or nil. The
// migration has stayed in effect, so a rollback to an even older version would not help.
func suspectMigration(r *rollout.Rollout, onset time.Time) *suspect {
	began := time.UnixMilli(r.ID.StartedAt)
	hasLeftMigration := r.IsWithdrawn() && !r.ReusesVersion && r.Times.PrepareOnce > 0
	if !hasLeftMigration || !precedes(began, onset, suspectPeriod) {
		return nil
	}
	summary := "the failed deploy of " + r.Subject.Title(r.To) + " has run prepare_once"
	return &suspect{
		Change:       Change{Kind: ChangeDeploy, Time: began, Summary: summary},
		secretsAfter: began,
		command:      "supervisorctl logs " + r.Subject.Name(),
		hint: "a rollback does not undo prepare_once: if the migration is the cause, " +
			"deploy a corrected version that works with the current data",
	}
}

// lastFailedStart returns the start of the latest run that has failed. The incident must have a symptom.
func (in *incident) lastFailedStart() time.Time {
	return slices.MaxFunc(in.symptoms, func(a, b Symptom) int { return a.Started.Compare(b.Started) }).Started
}

// changedSecrets returns the secrets that have changed after the deploy or the set with which the failures began, and
// that a failed run has got. The deploy may be nil. The latest comes last.
func (in *incident) changedSecrets(p *Problem, deploy *suspect) (changes []SecretChange) {
	if len(in.symptoms) == 0 || p.Check == Leak || !in.program.Definition.GetsSecrets() {
		return nil
	}
	var after time.Time
	if deploy != nil {
		after = deploy.secretsAfter
	} else if p.Rollback != "" && in.program.Definition.IsInSet { // The failures began with the roll-out of a set.
		after = in.facts.lastSetTime()
	}
	for _, c := range slices.Backward(in.symptoms[0].Secrets) {
		if c.Time.Before(in.lastFailedStart()) && c.Time.After(after) {
			changes = append(changes, c)
		}
	}
	return changes
}

// lastSetTime returns when the latest successful roll-out of a set was committed, or the zero time.
func (f *Facts) lastSetTime() (last time.Time) {
	for _, r := range f.Rollouts {
		if r.Subject.Kind() == rollout.Set && r.Phase == rollout.Done {
			last = timespec.Later(last, time.UnixMicro(r.Clock))
		}
	}
	return last
}

// suspectSecret returns the changed secrets with which the failures began, or which the output names.
func (in *incident) suspectSecret(p *Problem, deploy *suspect) *suspect {
	output := strings.Join(p.Evidence, "\n")
	var names []string
	s := &suspect{Change: Change{Kind: ChangeSecret}}
	for _, c := range in.changedSecrets(p, deploy) {
		isUnlikely := c.IsUnlikely || p.Check != Requests && in.hasGoodRunWith(c)
		if !isUnlikely || strings.Contains(output, c.Name) {
			names = append(names, c.Name)
			s.Time = c.Time
		}
	}
	if names == nil {
		return nil
	}
	name := names[len(names)-1]
	s.Summary = "the secret " + name + " was changed"
	if len(names) > 1 {
		s.Summary = "the secrets " + strings.Join(names, ", ") + " were changed"
	}
	if i := slices.IndexFunc(names, func(name string) bool { return strings.Contains(output, name) }); i >= 0 {
		name = names[i]
	}
	restart := "supervisorctl restart --rolling " + shellword.Quote(p.Name)
	if in.program.Options.IsJob {
		restart = "supervisorctl start " + shellword.Quote(p.Name)
	}
	s.command = "supervisorctl secret set " + in.name.Group + " " + name
	s.hint = "correct the secret with " + s.command + ", then run " + restart
	current, _ := in.facts.View.Settings.Get(settings.Key{Application: in.name.Group, Kind: settings.Secret, Name: name})
	if current.Clock > in.lastFailedStart().UnixMicro() {
		s.command = restart
		s.hint = "the secret " + name + " has a new value, which " + restart + " applies"
	}
	return s
}

// suspectScale returns a scale if the problem began with it, and affects only replicas that it may have added.
func (in *incident) suspectScale(p *Problem) *suspect {
	key := settings.Key{Application: in.name.Group, Kind: settings.Count, Name: in.name.Process}
	scale, ok := in.facts.View.Settings.Get(key)
	at := time.UnixMicro(scale.Clock)
	isAffected := func(r cluster.ReplicaView) bool { return slices.Contains(p.Processes, r.Name.String()) }
	count := slices.IndexFunc(in.program.Replicas, isAffected)
	// A scale adds the replicas with the highest numbers.
	areLastAffected := count > 0 && count+len(p.Processes) == len(in.program.Replicas)
	if !ok || !in.program.IsScaled || !areLastAffected || !precedes(at, p.Since, scalePeriod) {
		return nil
	}
	summary := p.Name + " was scaled to " + scale.Value + byUser(scale.By.User)
	return &suspect{
		Change:  Change{Kind: ChangeScale, Time: at, Summary: summary},
		command: fmt.Sprintf("supervisorctl scale %s=%d", shellword.Quote(p.Name), count),
		hint:    p.Hint,
	}
}

func byUser(user string) string {
	if user == "" {
		return ""
	}
	return " by " + user
}

package doctor

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A ruleReview examines the rules of one managed group of the local node.
type ruleReview struct {
	inventory
	set   *rules.Set
	group config.Group
	app   rules.Application
	// processes has the rules of the group's processes on all known nodes, by name.
	processes map[string]rules.Program
}

func reviewGroups(groups []config.Group, set *rules.Set, inv inventory) (found []RuleFinding) {
	for _, group := range groups {
		app := set.Application(group.Name, rules.Config)
		if !app.Managed || len(group.Specs) == 0 {
			continue
		}
		r := &ruleReview{inventory: inv, set: set, group: group, app: app, processes: map[string]rules.Program{}}
		names := inv.processesOf(group.Name)
		for _, spec := range group.Specs {
			names = append(names, spec.Name)
		}
		slices.Sort(names)
		for _, name := range slices.Compact(names) {
			r.processes[name] = set.Program(group.Name, name)
		}
		found = append(found, r.checkSequence()...)
		if r.staysTogether() {
			found = slices.Concat(found, r.checkLoad(), r.checkCommonNode())
		}
		found = slices.Concat(found, r.checkPrograms(), r.checkStepScopes())
	}
	return found
}

func (r *ruleReview) staysTogether() bool { return r.app.Distribution != rules.AllInstances }

// checkSequence finds a start_sequence that only the application has, or only its programs.
func (r *ruleReview) checkSequence() []RuleFinding {
	needsStart := func(spec *process.Spec) bool { return !spec.Autostart && spec.Schedule == "" }
	if !slices.ContainsFunc(r.group.Specs, needsStart) {
		return nil
	}
	hasSequence := false
	for _, p := range r.processes {
		hasSequence = hasSequence || p.StartSequence > 0
	}
	if hasSequence == (r.app.StartSequence > 0) {
		return nil
	}
	f, isSet := r.blameApplication("start_sequence")
	switch {
	case !hasSequence:
		f.Text = r.group.Name + " has a start_sequence, but none of its programs has one, so the cluster starts nothing"
		f.Hint = "add a start_sequence to each program that should start"
		f.IsDoubtful = !r.isComplete()
	case isSet, r.app.StartingStrategy == rules.Local: // The application is meant to start on request.
		return nil
	default:
		f.Text = "programs of " + r.group.Name + " have a start_sequence, but the application has none, " +
			"so they start only on request"
		f.Hint = "give the application the start_sequence 1 to start it automatically, or else 0"
		f.IsDoubtful = true
	}
	return []RuleFinding{f}
}

// checkLoad finds an application that must stay on one host, and fits on none.
func (r *ruleReview) checkLoad() []RuleFinding {
	load := 0
	for _, p := range r.processes {
		if p.StartSequence > 0 {
			load += p.ExpectedLoad
		}
	}
	if load <= cluster.MaxLoad {
		return nil
	}
	f, _ := r.blameApplication("distribution")
	f.Text = fmt.Sprintf("the cluster can start %s nowhere, because %s needs one host for an expected_loading of %d",
		r.group.Name, r.app.Distribution, load)
	f.Hint = fmt.Sprintf("lower the total to %d, or change the distribution", cluster.MaxLoad)
	return []RuleFinding{f}
}

// checkCommonNode finds an application that must stay together, although no allowed node or host has all of it.
func (r *ruleReview) checkCommonNode() []RuleFinding {
	ids := r.app.Identifiers
	allowed := r.allowedNodes(ids)
	mayRun := func(n inventoryNode) bool { return r.mayRunAll(n, allowed) }
	f, _ := r.blameApplication("identifiers")
	if r.mayAllowNewcomer(ids) || slices.ContainsFunc(allowed, mayRun) {
		if written, meant := r.findMisspelling(ids); written != "" {
			return describeMisspelling(f, ids, written, meant)
		}
		return nil
	}
	f.Text = fmt.Sprintf("the cluster can start %s nowhere, because it is %s and its identifiers (%s) "+
		"allow no node that has all its programs", r.group.Name, r.app.Distribution, ids)
	f.Hint = "correct the identifiers, or give one of those nodes the whole group"
	return []RuleFinding{f}
}

// mayRunAll reports whether a node may have all processes. For SINGLE_NODE, the allowed nodes of its host count too.
func (r *ruleReview) mayRunAll(n inventoryNode, allowed []inventoryNode) bool {
	for name := range r.processes {
		supplies := func(other inventoryNode) bool {
			sharesHost := r.app.Distribution == rules.SingleNode && other.Machine == n.Machine
			counts := sharesHost || other.Identifier == n.Identifier
			return counts && r.mayHave(other, process.Namespec{Group: r.group.Name, Process: name})
		}
		if !slices.ContainsFunc(allowed, supplies) {
			return false
		}
	}
	return true
}

// checkPrograms returns the findings about the first affected process of each program.
func (r *ruleReview) checkPrograms() (found []RuleFinding) {
	isReported := map[string]bool{}
	// nodesNeeded counts the processes of each program that "@" gives a node of their own.
	nodesNeeded := map[string]int{}
	for _, spec := range r.group.Specs {
		if isReported[spec.Program] || spec.RunsOnSchedule() { // Jobs have their own placement and checks.
			continue
		}
		if r.processes[spec.Name].Identifiers.At {
			nodesNeeded[spec.Program]++
		}
		own := append(r.checkNodes(spec.Namespec(), nodesNeeded[spec.Program]), r.checkIgnored(spec.Namespec())...)
		if len(own) == 0 && !r.staysTogether() {
			own = r.checkSpelling(spec.Namespec())
		}
		isReported[spec.Program] = len(own) > 0
		found = append(found, own...)
	}
	return found
}

// checkStepScopes finds a step_scope on a scheduled program, which is never a step. Package rules reports the other
// programs that are no steps, but does not know their schedules.
func (r *ruleReview) checkStepScopes() (found []RuleFinding) {
	for _, spec := range r.group.Specs {
		if spec.Schedule == "" || r.processes[spec.Name].Scope == rules.AutoScope {
			continue
		}
		e := r.set.Explain(spec.Group, spec.Name, rules.Config)
		found = append(found, RuleFinding{
			Name:   spec.Namespec(),
			Source: findDecision(e.ProgramRules, "step_scope").Source,
			Text:   fmt.Sprintf("the step_scope of %s is ignored, because a program with a schedule is no step", spec.Namespec()),
			Hint:   "remove the step_scope or the schedule",
		})
	}
	return found
}

// checkNodes finds a process for which its own identifiers leave no node.
func (r *ruleReview) checkNodes(name process.Namespec, nodesNeeded int) []RuleFinding {
	ids := r.processes[name.Process].Identifiers
	if r.staysTogether() || r.mayAllowNewcomer(ids) {
		return nil
	}
	var reason, hint string
	problem := fmt.Sprintf("can start %s nowhere", name)
	switch allowed := r.allowedNodes(ids); {
	case len(allowed) == 0:
		reason = "match no node"
		hint = "name a node or a stereotype of this cluster, and separate several names with commas"
	case !slices.ContainsFunc(allowed, func(n inventoryNode) bool { return r.mayHave(n, name) }):
		reason, hint = "allow no node that has the program", "correct the identifiers, or "+adviseCopy(allowed[0].Nick)
	case ids.At && nodesNeeded > len(allowed):
		// After the removal of a node, the process without a node may be another one of the program.
		problem = fmt.Sprintf("cannot run all processes of the program of %s", name)
		reason, hint = "have fewer nodes than the program has processes", "lower numprocs, or write # instead of @"
	default:
		return nil
	}
	f, _ := r.blameIdentifiers(name)
	f.Text = fmt.Sprintf("the cluster %s, because its identifiers (%s) %s", problem, ids, reason)
	f.Hint = hint
	return []RuleFinding{f}
}

// checkSpelling finds a misspelled node in the identifiers of a process. The search for the rule that has set them is
// expensive, so it comes last.
func (r *ruleReview) checkSpelling(name process.Namespec) []RuleFinding {
	ids := r.processes[name.Process].Identifiers
	written, meant := r.findMisspelling(ids)
	if written == "" {
		return nil
	}
	f, _ := r.blameIdentifiers(name)
	return describeMisspelling(f, ids, written, meant)
}

// findMisspelling returns the first name of an identifiers rule that misspells a node, or "". If the rule also names
// valid nodes, the mistake would go unnoticed until a failover needs the misspelled node.
func (r *ruleReview) findMisspelling(ids rules.Identifiers) (written, meant string) {
	for _, name := range ids.Names {
		if meant := r.findMeantNode(name); meant != "" && !slices.Contains(ids.Names, meant) {
			return name, meant
		}
	}
	return "", ""
}

// describeMisspelling returns f with the text and the hint for a result of findMisspelling.
func describeMisspelling(f RuleFinding, ids rules.Identifiers, written, meant string) []RuleFinding {
	f.Text = fmt.Sprintf("its identifiers (%s) name %s, which is no node or stereotype of this cluster", ids, written)
	f.Hint = "change the name to " + meant + ", or remove it"
	return []RuleFinding{f}
}

// checkIgnored finds an identifiers rule that has no effect with the application's distribution setting. The process
// can then run on a node that the rule excludes.
func (r *ruleReview) checkIgnored(name process.Namespec) []RuleFinding {
	inForce, ignored := r.processes[name.Process].Identifiers, r.app.Identifiers
	if r.staysTogether() {
		inForce, ignored = ignored, inForce
	}
	// If the effective rule names specific nodes, the user has chosen them on purpose, so the ignored rule is not
	// reported.
	if !inForce.All || len(ignored.Names) == 0 {
		return nil
	}
	excluded := slices.IndexFunc(r.nodes, func(n inventoryNode) bool {
		return n.isKnown && !r.mayAllow(ignored, n) && r.mayHave(n, name)
	})
	where := "any node that has it"
	if excluded >= 0 {
		where = r.nodes[excluded].Nick
	} else if r.isComplete() {
		return nil
	}
	f, isOwn := r.blameIdentifiers(name)
	owner, hint := "a program", "move them to the application"
	if !r.staysTogether() {
		if isOwn && !inForce.Hash && !inForce.At { // The program asks for all nodes with "*".
			return nil
		}
		f, isOwn = r.blameApplication("identifiers")
		owner, hint = "an application", "move them to its programs, or set the distribution SINGLE_INSTANCE"
	}
	f.Name, f.Hint = name, hint
	f.Text = fmt.Sprintf("the identifiers of %s (%s) are ignored with the distribution %s, so %s may run on %s",
		owner, ignored, r.app.Distribution, name, where)
	f.IsDoubtful = excluded < 0 || !isOwn // A model may serve applications with different distributions.
	return []RuleFinding{f}
}

// blameApplication begins a finding about a rule of the application, and reports whether the files set that rule.
func (r *ruleReview) blameApplication(rule string) (f RuleFinding, isSet bool) {
	e := r.set.Explain(r.group.Name, "", rules.Config)
	source := findDecision(e.ApplicationRules, rule).Source
	f = RuleFinding{Name: process.Namespec{Group: r.group.Name}, Source: cmp.Or(source, e.Application)}
	return f, source != rules.Source{}
}

// blameIdentifiers begins a finding about the identifiers of a process. isOwn is true if its program element sets
// them, and not a model.
func (r *ruleReview) blameIdentifiers(name process.Namespec) (f RuleFinding, isOwn bool) {
	e := r.set.Explain(name.Group, name.Process, rules.Config)
	d := findDecision(e.ProgramRules, "identifiers")
	f = RuleFinding{Name: name, Source: cmp.Or(d.Source, e.Application)}
	return f, len(e.Program) > 0 && d.By == e.Program[0].Name
}

func findDecision(decisions []rules.Decision, rule string) rules.Decision {
	for _, d := range decisions {
		if d.Rule == rule {
			return d
		}
	}
	return rules.Decision{}
}

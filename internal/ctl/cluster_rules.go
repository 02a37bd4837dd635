package ctl

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

const (
	// rulesCheck is the name of doctor's check for rules.
	rulesCheck = "rules"
	// rulesReviewTimeout limits the wait for doctor's findings. It allows for the daemon's own wait for a silent node.
	rulesReviewTimeout = 15 * time.Second
)

// rereadRules implements the command reread_rules. After a refusal, the findings show the mistakes in the files.
func rereadRules(ctx context.Context, c *control, in *invocation) error {
	if err := c.callMethod(ctx, in); err != nil {
		return err
	}
	c.reportRulesProblems(ctx)
	return nil
}

// adviseApply prints a hint after reread_rules if any node has a set. That command reads only each node's copy of the
// set, so the user must run apply to load files that were edited.
func adviseApply(ctx context.Context, c *control, _ *invocation) {
	fleet, _ := fetch[ops.FleetStatus](ctx, c, "ops.fleet") // After an error, there is no advice.
	if slices.ContainsFunc(fleet.Nodes, func(n ops.NodeSet) bool { return n.Sum != "" }) {
		c.advisef("if you have edited the rules of a set, run supervisorctl apply FOLDER: the nodes read only their copies")
	}
}

// reportRulesProblems prints doctor's findings about rules on standard error, even if that is redirected. It never
// changes the exit status, and prints nothing if the server has no doctor or does not respond.
func (c *control) reportRulesProblems(ctx context.Context) {
	ctx, cancel := transit.WithTimeout(ctx, rulesReviewTimeout)
	defer cancel()
	problems, _, _ := c.fetchDoctorProblems(ctx, nil, true)
	for _, p := range problems {
		if p.Check != rulesCheck {
			continue
		}
		for _, line := range p.Lines("") {
			c.notef("%s", line)
		}
	}
}

func applicationRules(ctx context.Context, c *control, in *invocation) error {
	names := in.names
	if wantsAll(names) {
		infos, err := c.callRecords(ctx, "supvisors.get_all_applications_info")
		if err != nil {
			return c.reportFault("", err)
		}
		names = nil
		for _, info := range infos {
			names = append(names, info.text("application_name"))
		}
	}
	var all []record
	for _, name := range names {
		rules, err := c.callRecord(ctx, "supvisors.get_application_rules", name)
		if err == nil {
			all = append(all, rules)
		} else if err := c.reportFault(name, err); err != nil {
			return err
		}
	}
	if len(all) == 0 && !c.printsJSON {
		return nil
	}
	return c.showRecords(all, nil, []column{
		{title: "Application"},
		{title: "Managed", width: 9},
		{title: "Distribution", width: 17},
		{title: "Supervisor"},
		{title: "Start", width: 7},
		{title: "Stop", width: 7},
		{title: "Starting", width: 18},
		{title: "Starting_Failure", width: 18},
		{title: "Running_Failure", width: ragged},
	}, applicationRulesCells)
}

// applicationRulesCells returns the table cells for the rules of an application. An unmanaged application has
// no rules, so its cells say "n/a".
func applicationRulesCells(rules record) []string {
	managed := rules.boolean("managed")
	cells := []string{rules.text("application_name"), pyStr(managed)}
	for _, key := range []string{"distribution", "identifiers", "start_sequence", "stop_sequence", "starting_strategy",
		"starting_failure_strategy", "running_failure_strategy"} {
		text := "n/a"
		if managed && rules.value(key) != nil {
			text = rules.text(key)
		}
		cells = append(cells, text)
	}
	return cells
}

func processRules(ctx context.Context, c *control, in *invocation) error {
	names, err := c.resolveClusterNames(ctx, in.names, nil)
	if err != nil {
		return err
	}
	all, err := c.collectRecords(ctx, names, "supvisors.get_process_rules")
	if err != nil || len(all) == 0 && !c.printsJSON {
		return err
	}
	return c.showRecords(all, nil, []column{
		{title: "Application"},
		{title: "Process"},
		{title: "Start", width: 7},
		{title: "Stop", width: 7},
		{title: "Required", width: 12},
		{title: "WaitExit", width: 12},
		{title: "Loading", width: 12},
		{title: "Strategy", width: 22},
		{title: "Supervisor", width: ragged},
	}, func(r record) []string {
		cells := r.texts("application_name", "process_name", "start_sequence", "stop_sequence", "required",
			"wait_exit", "expected_loading", "running_failure_strategy", "identifiers")
		cells[6] += "%"
		return cells
	})
}

// resolveClusterNames returns names in sorted order. If names selects everything, it returns all processes of
// the cluster that filter accepts. After an RPC fault, it prints the fault and returns no names.
func (c *control) resolveClusterNames(ctx context.Context, names []string, filter func(record) bool) ([]string, error) {
	if !wantsAll(names) {
		return slices.Sorted(slices.Values(names)), nil
	}
	infos, err := c.callRecords(ctx, "supvisors.get_all_process_info")
	if err != nil {
		return nil, c.reportFault("", err)
	}
	var all []string
	for _, info := range infos {
		if filter == nil || filter(info) {
			all = append(all, info.clusterName())
		}
	}
	slices.Sort(all)
	return all, nil
}

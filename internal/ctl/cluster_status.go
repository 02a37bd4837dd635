package ctl

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
)

func sstate(ctx context.Context, c *control, in *invocation) error {
	states, err := c.fetchStateModes(ctx, in.names)
	switch {
	case err != nil || len(states) == 0:
		return c.reportFault("", err)
	case c.printsJSON && len(in.names) == 0:
		return c.printJSON(states[0])
	}
	err = c.showRecords(states, matchNodes(in.names), []column{
		{title: "Nickname"},
		{title: "Supvisors identifier"},
		{title: "State", width: 16},
		{title: "Degraded", width: 10},
		{title: "Discovery", width: 11},
		{title: "Master"},
		{title: "Starting"},
		{title: "Stopping"},
	}, func(s record) []string {
		return s.texts("nick_identifier", "identifier", "fsm_statename", "degraded_mode", "discovery_mode",
			"master_identifier", "starting_jobs", "stopping_jobs")
	})
	if err != nil || c.printsJSON {
		return err
	}
	// The error is ignored, because the original Supvisors lacks this method.
	reasons, _ := c.callRecords(ctx, "supvisors.get_instance_reasons")
	for _, r := range reasons {
		c.printf("%s: %s", r.text("nick_identifier"), r.text("reason"))
	}
	// The original Supvisors lacks ops.voters too, so an error is ignored.
	if voting, err := fetch[ops.Voting](ctx, c, "ops.voters"); err == nil && voting.Problem != "" {
		c.printf("%s", voting.Problem)
	}
	return nil
}

// fetchStateModes returns the state of the cluster or, if identifiers are given, the states of all nodes.
func (c *control) fetchStateModes(ctx context.Context, identifiers []string) ([]record, error) {
	if len(identifiers) > 0 {
		return c.callRecords(ctx, "supvisors.get_all_instances_state_modes")
	}
	state, err := c.callRecord(ctx, "supvisors.get_supvisors_state")
	return []record{state}, err
}

// matchNodes returns a filter that accepts the nodes that are named by their identifier or nick.
func matchNodes(identifiers []string) func(record) bool {
	return func(node record) bool {
		return wantsAll(identifiers) || slices.Contains(identifiers, node.text("identifier")) ||
			slices.Contains(identifiers, node.text("nick_identifier"))
	}
}

func showMaster(ctx context.Context, c *control, _ *invocation) error {
	node, err := c.callRecord(ctx, "supvisors.get_master_identifier")
	switch {
	case err != nil:
		return c.reportFault("", err)
	case c.printsJSON:
		return c.printJSON(node)
	case len(node) == 0:
		c.printf("No Supvisors Master")
	default:
		c.printf("Nick identifier: %s", node.text("nick_identifier"))
		c.printf("Identifier:      %s", node.text("identifier"))
	}
	return nil
}

func showStrategies(ctx context.Context, c *control, _ *invocation) error {
	return c.showFields(ctx, "supvisors.get_strategies", [][2]string{
		{"Auto-fencing: ", "auto-fencing"},
		{"Failure:      ", "supvisors_failure"},
		{"Conciliation: ", "conciliation"},
		{"Starting:     ", "starting"},
	})
}

func statsStatus(ctx context.Context, c *control, _ *invocation) error {
	return c.showFields(ctx, "supvisors.get_statistics_status",
		[][2]string{
			{"Collecting Host statistics:    ", "host_stats"},
			{"Collecting Process statistics: ", "process_stats"},
			{"Collecting statistics period:  ", "collecting_period"},
		})
}

// showFields calls a method that returns a struct, and prints some of its fields. Each pair in members is a
// label and the key of a field.
func (c *control) showFields(ctx context.Context, method string, members [][2]string) error {
	all, err := c.callRecord(ctx, method)
	if err != nil {
		return c.reportFault("", err)
	}
	if c.printsJSON {
		return c.printJSON(all)
	}
	for _, m := range members {
		c.printf("%s%s", m[0], all.text(m[1]))
	}
	return nil
}

func instanceStatus(ctx context.Context, c *control, in *invocation) error {
	infos, err := c.callRecords(ctx, "supvisors.get_all_instances_info")
	if err != nil {
		return c.reportFault("", err)
	}
	return c.showRecords(infos, matchNodes(in.names), []column{
		{title: "Nickname"},
		{title: "Supvisors identifier"},
		{title: "Host"},
		{title: "Port", width: 7},
		{title: "State", width: 11},
		{title: "Load", width: 6},
		{title: "Time", width: 10},
		{title: "Counter", width: 9},
		{title: "Processes", width: 11},
	}, func(info record) []string {
		health := "ok"
		if info.boolean("process_failure") {
			health = "error"
		}
		return append(info.texts("nick_identifier", "identifier", "node_name", "port", "statename"),
			info.text("loading")+"%", formatClock(info.float("local_time")), info.text("remote_sequence_counter"),
			health)
	})
}

// formatClock formats a Unix time as the local time of day.
func formatClock(seconds float64) string { return time.Unix(int64(seconds), 0).Format(time.TimeOnly) }

func applicationInfo(ctx context.Context, c *control, in *invocation) error {
	infos, err := c.callRecords(ctx, "supvisors.get_all_applications_info")
	if err != nil {
		return c.reportFault("", err)
	}
	chosen := func(info record) bool {
		return wantsAll(in.names) || slices.Contains(in.names, info.text("application_name"))
	}
	return c.showRecords(infos, chosen, []column{
		{title: "Application"},
		{title: "State", width: 10},
		{title: "Major", width: 7},
		{title: "Minor", width: 7},
	}, func(info record) []string {
		return info.texts("application_name", "statename", "major_failure", "minor_failure")
	})
}

func sstatus(ctx context.Context, c *control, in *invocation) error {
	infos, err := c.clusterProcesses(ctx, in.names)
	if err != nil || len(infos) == 0 && !c.printsJSON {
		return err
	}
	var reasons map[string]string
	if !c.printsJSON {
		reasons = c.fetchReasons(ctx)
	}
	columns := []column{
		{title: "Application"},
		{title: "Process"},
		{title: "State", width: 12},
		{title: "Expected", width: 10},
	}
	// leases stays nil unless the user has requested the wide table.
	var leases map[string][]string
	if in.text("output") == "wide" {
		columns = append(columns, column{title: "Owner"}, column{title: "Token"})
		leases = c.fetchLeases(ctx)
	}
	return c.showRecords(infos, nil, append(columns, column{title: "Supervisor", width: ragged}),
		func(info record) []string {
			expected, where := "n/a", info.text("identifiers")
			if process.State(info.number("statecode")) == process.Exited {
				expected = info.text("expected_exit")
			}
			if reason := reasons[info.clusterName()]; reason != "" {
				where += "; " + reason
			}
			cells := append(info.texts("application_name", "process_name", "statename"), expected)
			if lease, has := leases[info.clusterName()]; has {
				cells = append(cells, lease...)
			} else if leases != nil {
				cells = append(cells, "-", "-")
			}
			return append(cells, where)
		})
}

// fetchLeases returns the owner node and the fencing token of each process that has a lease.
func (c *control) fetchLeases(ctx context.Context) map[string][]string {
	leases := map[string][]string{}
	owners, _ := fetch[[]ops.Owner](ctx, c, "ops.owners") // The original Supvisors has no leases.
	for _, o := range owners {
		leases[o.Name] = []string{o.Node, strconv.FormatInt(o.Token, 10)}
	}
	return leases
}

// clusterProcesses returns the processes of the cluster that names selects. It prints RPC faults instead of
// returning them.
func (c *control) clusterProcesses(ctx context.Context, names []string) ([]record, error) {
	if wantsAll(names) {
		infos, err := c.callRecords(ctx, "supvisors.get_all_process_info")
		return infos, c.reportFault("", err)
	}
	return c.collectRecords(ctx, names, "supvisors.get_process_info")
}

// collectRecords calls a method once for each name, and concatenates the returned lists. It prints an RPC fault
// together with the name, and continues.
func (c *control) collectRecords(ctx context.Context, names []string, method string) ([]record, error) {
	var all []record
	for _, name := range names {
		found, err := c.callRecords(ctx, method, name)
		if err := c.reportFault(name, err); err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

func localStatus(ctx context.Context, c *control, in *invocation) error {
	infos, err := c.callRecords(ctx, "supvisors.get_all_local_process_info")
	if err != nil {
		return c.reportFault("", err)
	}
	if !wantsAll(in.names) {
		all := infos
		infos = nil
		names := in.names
		if slices.ContainsFunc(names, func(name string) bool { return matchProcesses(all, name) == nil }) {
			programs, _ := c.fetchReplicas(ctx, nil) // After an error, such a name selects nothing.
			names = c.fetchLocations(ctx).ExpandApplications(names)
			names = slices.Compact(programs.Expand(programs.ExpandApps(names)))
		}
		for _, name := range names {
			infos = append(infos, matchProcesses(all, name)...)
		}
	}
	if len(infos) == 0 && !c.printsJSON {
		return nil
	}
	return c.showRecords(infos, nil, []column{
		{title: "Application"},
		{title: "Process"},
		{title: "Disabled", width: 10},
		{title: "State", width: 12},
		{title: "Start", width: 12},
		{title: "Now", width: 12},
		{title: "PID", width: 8},
		{title: "Extra args", width: ragged},
	}, func(info record) []string {
		return append(info.texts("group", "name", "disabled"), process.State(info.number("state")).String(),
			formatClockOrZero(info.float("start")), formatClockOrZero(info.float("now")), info.text("pid"),
			info.text("extra_args"))
	})
}

func formatClockOrZero(seconds float64) string {
	if seconds == 0 {
		return "0"
	}
	return formatClock(seconds)
}

func showConflicts(ctx context.Context, c *control, _ *invocation) error {
	infos, err := c.callRecords(ctx, "supvisors.get_conflicts")
	if err != nil || len(infos) == 0 && !c.printsJSON {
		return c.reportFault("", err)
	}
	return c.showRecords(infos, nil, []column{
		{title: "Application"},
		{title: "Process"},
		{title: "State", width: 12},
		{title: "Supervisor", width: ragged},
	}, func(info record) []string {
		return info.texts("application_name", "process_name", "statename", "identifiers")
	})
}

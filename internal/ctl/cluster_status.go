package ctl

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func sstate(ctx context.Context, c *control, in *invocation) error {
	states, err := c.stateModes(ctx, in.names)
	switch {
	case err != nil || len(states) == 0:
		return c.tellFault("", err)
	case c.data && len(in.names) == 0:
		return c.printJSON(states[0])
	}
	err = c.showRecords(states, isNode(in.names), []column{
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
	if err != nil || c.data {
		return err
	}
	reasons, _ := c.records(ctx, "supvisors.get_instance_reasons") // Supvisors does not tell
	for _, r := range reasons {
		c.printHint(r.text("nick_identifier"), r.text("reason"))
	}
	if voting, err := c.record(ctx, "ops.voters"); err == nil && voting.text("problem") != "" { // nor has it voters
		c.notef("%s", voting.text("problem"))
	}
	return nil
}

// stateModes returns the state of the cluster or, when identifiers are given, of every node.
func (c *control) stateModes(ctx context.Context, identifiers []string) ([]record, error) {
	if len(identifiers) > 0 {
		return c.records(ctx, "supvisors.get_all_instances_state_modes")
	}
	state, err := c.record(ctx, "supvisors.get_supvisors_state")
	return []record{state}, err
}

// isNode returns a filter of the nodes that are named by identifier or nick.
func isNode(identifiers []string) func(record) bool {
	return func(node record) bool {
		return wantsAll(identifiers) || slices.Contains(identifiers, node.text("identifier")) ||
			slices.Contains(identifiers, node.text("nick_identifier"))
	}
}

func master(ctx context.Context, c *control, _ *invocation) error {
	node, err := c.record(ctx, "supvisors.get_master_identifier")
	switch {
	case err != nil:
		return c.tellFault("", err)
	case c.data:
		return c.printJSON(node)
	case len(node) == 0:
		c.printf("No Supvisors Master")
	default:
		c.printf("Nick identifier: %s", node.text("nick_identifier"))
		c.printf("Identifier:      %s", node.text("identifier"))
	}
	return nil
}

func strategies(ctx context.Context, c *control, _ *invocation) error {
	return c.showMembers(ctx, "supvisors.get_strategies", [][2]string{
		{"Auto-fencing: ", "auto-fencing"},
		{"Failure:      ", "supvisors_failure"},
		{"Conciliation: ", "conciliation"},
		{"Starting:     ", "starting"},
	})
}

func statsStatus(ctx context.Context, c *control, _ *invocation) error {
	return c.showMembers(ctx, "supvisors.get_statistics_status",
		[][2]string{
			{"Collecting Host statistics:    ", "host_stats"},
			{"Collecting Process statistics: ", "process_stats"},
			{"Collecting statistics period:  ", "collecting_period"},
		})
}

// showMembers shows members of what a method returns, each behind its title.
func (c *control) showMembers(ctx context.Context, method string, members [][2]string) error {
	all, err := c.record(ctx, method)
	if err != nil {
		return c.tellFault("", err)
	}
	if c.data {
		return c.printJSON(all)
	}
	for _, m := range members {
		c.printf("%s%s", m[0], all.text(m[1]))
	}
	return nil
}

func instanceStatus(ctx context.Context, c *control, in *invocation) error {
	infos, err := c.records(ctx, "supvisors.get_all_instances_info")
	if err != nil {
		return c.tellFault("", err)
	}
	return c.showRecords(infos, isNode(in.names), []column{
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
		if info.truth("process_failure") {
			health = "error"
		}
		return append(info.texts("nick_identifier", "identifier", "node_name", "port", "statename"),
			info.text("loading")+"%", clock(info.seconds("local_time")), info.text("remote_sequence_counter"), health)
	})
}

// clock returns the local time of day of a moment in seconds since the epoch.
func clock(seconds float64) string { return time.Unix(int64(seconds), 0).Format(time.TimeOnly) }

func applicationInfo(ctx context.Context, c *control, in *invocation) error {
	infos, err := c.records(ctx, "supvisors.get_all_applications_info")
	if err != nil {
		return c.tellFault("", err)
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
	if err != nil || len(infos) == 0 && !c.data {
		return err
	}
	var reasons map[string]string
	if !c.data {
		reasons = c.reasons(ctx)
	}
	columns := []column{
		{title: "Application"},
		{title: "Process"},
		{title: "State", width: 12},
		{title: "Expected", width: 10},
	}
	var leases map[string][]string // nil unless the table is wide
	if in.text("output") == "wide" {
		columns, leases = append(columns, column{title: "Owner"}, column{title: "Token"}), c.leases(ctx)
	}
	err = c.showRecords(infos, nil, append(columns, column{title: "Supervisor", width: ragged}),
		func(info record) []string {
			expected, where := "n/a", info.text("identifiers")
			if process.State(info.number("statecode")) == process.Exited {
				expected = info.text("expected_exit")
			}
			if reason := reasons[info.clusterName()]; reason != "" && leases != nil {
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
	if leases == nil { // The narrow table is that of Supvisors.
		for _, info := range infos {
			c.printHint(info.clusterName(), reasons[info.clusterName()])
		}
	}
	return err
}

// leases returns the owner and the token of each process that has a lease.
func (c *control) leases(ctx context.Context) map[string][]string {
	leases := map[string][]string{}
	owners, _ := c.records(ctx, "ops.owners") // Supvisors has none
	for _, o := range owners {
		leases[o.text("name")] = o.texts("node", "token")
	}
	return leases
}

// clusterProcesses returns the processes that names stand for; faults are told.
func (c *control) clusterProcesses(ctx context.Context, names []string) ([]record, error) {
	if wantsAll(names) {
		infos, err := c.records(ctx, "supvisors.get_all_process_info")
		return infos, c.tellFault("", err)
	}
	return c.collect(ctx, names, "supvisors.get_process_info")
}

// collect calls a method that returns several structs with each name and returns them all; faults are told about the name.
func (c *control) collect(ctx context.Context, names []string, method string) ([]record, error) {
	var all []record
	for _, name := range names {
		found, err := c.records(ctx, method, name)
		if err := c.tellFault(name, err); err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

func localStatus(ctx context.Context, c *control, in *invocation) error {
	infos, err := c.records(ctx, "supvisors.get_all_local_process_info")
	if err != nil {
		return c.tellFault("", err)
	}
	if !wantsAll(in.names) {
		all := infos
		infos = nil
		for _, name := range in.names {
			infos = append(infos, matchProcesses(all, name)...)
		}
	}
	if len(infos) == 0 && !c.data {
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
			clockOrZero(info.seconds("start")), clockOrZero(info.seconds("now")), info.text("pid"),
			info.text("extra_args"))
	})
}

func clockOrZero(seconds float64) string {
	if seconds == 0 {
		return "0"
	}
	return clock(seconds)
}

func conflicts(ctx context.Context, c *control, _ *invocation) error {
	infos, err := c.records(ctx, "supvisors.get_conflicts")
	if err != nil || len(infos) == 0 && !c.data {
		return c.tellFault("", err)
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

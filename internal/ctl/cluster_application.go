package ctl

import (
	"context"
	"slices"
	"strings"
)

// callForApplications calls the command's RPC method for each named managed application, or for all managed
// applications. If the command takes a strategy, the strategy is the first argument.
func callForApplications(ctx context.Context, c *control, in *invocation) error {
	names := in.names
	if in.strategies != nil {
		names = names[1:]
	}
	infos, err := c.callRecords(ctx, "supvisors.get_all_applications_info")
	if err != nil {
		return c.reportFault("", err)
	}
	for _, name := range c.selectManaged(infos, names, strings.TrimSuffix(in.name, "_application")) {
		if in.strategies != nil {
			err = c.startApplication(ctx, in, name)
		} else {
			err = c.callAndPrint(ctx, name, name+" "+in.resultPrefix, in.method, name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// selectManaged returns the managed applications among names, and prints a message for each unmanaged or
// unknown name. If names selects everything, it returns all managed applications in sorted order.
func (c *control) selectManaged(infos []record, names []string, verb string) (chosen []string) {
	managed := map[string]bool{}
	for _, info := range infos {
		name := info.text("application_name")
		managed[name] = info.boolean("managed")
		if managed[name] {
			chosen = append(chosen, name)
		}
	}
	if wantsAll(names) {
		slices.Sort(chosen)
		return chosen
	}
	chosen = nil
	for _, name := range names {
		switch isManaged, known := managed[name]; {
		case isManaged:
			chosen = append(chosen, name)
		case known:
			c.printf("%s: IGNORED (unmanaged. use %s %s:*)", name, verb, name)
		default:
			c.failUnknownName(exitInvalidArgs, "%s: ERROR (no such application)", name)
		}
	}
	return chosen
}

func testStartApplication(ctx context.Context, c *control, in *invocation) error {
	name := in.names[1]
	info, err := c.callRecord(ctx, "supvisors.get_application_info", name)
	if _, unknown := asFault(err); unknown {
		c.failUnknownName(exitInvalidArgs, "ERROR: unknown application \"%s\"", name)
		return nil
	}
	if err != nil {
		return err
	}
	if !info.boolean("managed") {
		return c.failWithHelp(c.exitStatus, in.command, "ERROR: %s unmanaged", name)
	}
	return predictPlacement(ctx, c, in)
}

// predictPlacement prints the nodes on which the cluster would start the named application or process.
func predictPlacement(ctx context.Context, c *control, in *invocation) error {
	results, err := c.callRecords(ctx, in.method, in.strategy, in.names[1])
	if err != nil {
		return c.reportFault(in.names[1], err)
	}
	return c.showRecords(results, nil, []column{
		{title: "Application"},
		{title: "Process"},
		{title: "State", width: 12},
		{title: "Supervisor"},
		{title: "Reason", width: ragged},
	},
		func(r record) []string {
			return r.texts("application_name", "process_name", "state", "running_identifiers", "forced_reason")
		})
}

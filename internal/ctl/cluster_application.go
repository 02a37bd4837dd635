package ctl

import (
	"context"
	"slices"
	"strings"
)

// onApplications calls the method of a row for the managed applications among the names, or for all of them. The strategy comes before the name.
func onApplications(ctx context.Context, c *control, in *invocation) error {
	names, args := in.names, []any{}
	if in.strategies != nil {
		names = names[1:]
		args = append(args, in.strategy)
	}
	infos, err := c.records(ctx, "supvisors.get_all_applications_info")
	if err != nil {
		return c.tellFault("", err)
	}
	for _, name := range c.managed(infos, names, strings.TrimSuffix(in.name, "_application")) {
		if err := c.request(ctx, name, name+" "+in.done, in.method, append(args, name)...); err != nil {
			return err
		}
	}
	return nil
}

// managed returns the managed applications among names, or all of them sorted, and tells which names are of no use.
func (c *control) managed(infos []record, names []string, verb string) (chosen []string) {
	managed := map[string]bool{}
	for _, info := range infos {
		name := info.text("application_name")
		managed[name] = info.truth("managed")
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
	info, err := c.record(ctx, "supvisors.get_application_info", name)
	if _, unknown := asFault(err); unknown {
		c.fail(exitInvalidArgs, "ERROR: unknown application \"%s\"", name)
		return nil
	}
	if err != nil {
		return err
	}
	if !info.truth("managed") {
		return c.usage(c.exit, in.command, "ERROR: %s unmanaged", name)
	}
	return predict(ctx, c, in)
}

// predict shows where the processes would be started of what the second word names.
func predict(ctx context.Context, c *control, in *invocation) error {
	results, err := c.records(ctx, in.method, in.strategy, in.names[1])
	if err != nil {
		return c.tellFault(in.names[1], err)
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

package ctl

import (
	"context"
	"maps"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/process"
)

// expandPatterns replaces patterns with the names of the matching processes, in the order of status and without
// duplicates. A word that matches nothing is kept, so that the command reports it. If there is no pattern, the
// words are returned unchanged.
//
// Native commands also expand "group:*". Supvisors commands match against the processes of the whole cluster.
// In a context, native commands do the same, unless they address one node.
func (c *control) expandPatterns(
	ctx context.Context, commandFamily family, words []string,
) (names []string, err error) {
	needsExpansion := func(word string) bool {
		return operation.IsPattern(word) || commandFamily == familyNative && strings.HasSuffix(word, ":*")
	}
	if !slices.ContainsFunc(words, needsExpansion) {
		return words, nil
	}
	switch {
	case commandFamily == familySupvisors:
		names, err = c.resolveClusterNames(ctx, nil, nil)
	case commandFamily == familyNative && c.serverNode != "" && c.node == "":
		var infos []record
		infos, _, err = c.fetchClusterProcesses(ctx)
		names = slices.Sorted(maps.Keys(groupByName(infos)))
	default:
		var infos []record
		infos, err = c.allProcesses(ctx)
		for _, info := range infos {
			names = append(names, info.namespec())
		}
		// Managed processes and replicas on other nodes are added, because the server may lack them.
		remote := c.locations.Names(operation.Location.IsRemote)
		for _, name := range slices.Concat(remote, slices.Sorted(maps.Keys(c.named)), c.replicas.Names()) {
			if c.node == "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return operation.SelectNames(names, c.replicas.Expand(words)), err
}

// resolveSingleName returns the process that a name or pattern selects. If the pattern matches several
// processes, it prints an error and returns "".
func (c *control) resolveSingleName(ctx context.Context, word string) (string, error) {
	names, err := c.expandPatterns(ctx, familySupervisor, []string{word})
	if err != nil || len(names) == 1 {
		return strings.Join(names, ""), err
	}
	c.fail(exitGeneric, "%s: ERROR (more than one process: %s)", word, strings.Join(names, ", "))
	return "", nil
}

func (c *control) allProcesses(ctx context.Context) ([]record, error) {
	return c.callRecords(ctx, "supervisor.getAllProcessInfo")
}

// matchProcesses returns the records from Supervisor's API that match a process name or "group:*".
func matchProcesses(all []record, name string) []record {
	spec := process.ParseNamespec(name)
	var matching []record
	for _, info := range all {
		if info.text("group") == spec.Group && (spec.WholeGroup() || info.text("name") == spec.Process) {
			matching = append(matching, info)
		}
	}
	return matching
}

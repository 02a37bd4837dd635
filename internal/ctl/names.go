package ctl

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/pattern"
)

// isPattern reports whether a word is a name pattern. Supervisor's own syntax "group:*" does not count as a
// pattern.
func isPattern(word string) bool {
	group, _, whole := strings.Cut(word, ":*")
	return pattern.Is(word) && !(whole && process.ParseNamespec(word).WholeGroup() && !pattern.Is(group))
}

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
		return isPattern(word) || commandFamily == familyNative && strings.HasSuffix(word, ":*")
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
		for _, name := range append(c.locations.names(location.isRemote), c.replicas.names()...) {
			if c.node == "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return selectNames(names, c.replicas.expand(words)), err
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

// selectNames returns the names that the words select, followed by the words that match nothing. If an
// exclusion such as "!web" matches nothing, only the unmatched words are returned.
func selectNames(names, words []string) []string {
	var list pattern.List
	var unknown []string
	hasUnknownExclusion := false
	for _, word := range words {
		text, isExclusion := strings.CutPrefix(word, "!")
		// A word that is exactly the name of a process is taken literally, even if it looks like a pattern.
		if name := process.ParseNamespec(text).String(); slices.Contains(names, name) {
			text = pattern.Quote(name)
		}
		forms := pattern.ExpandGroup(text)
		switch {
		case !slices.ContainsFunc(names, func(name string) bool { return forms.Has(name) }):
			unknown = append(unknown, word)
			hasUnknownExclusion = hasUnknownExclusion || isExclusion
		case isExclusion:
			for _, form := range forms {
				list = append(list, "!"+form)
			}
		default:
			list = append(list, forms...)
		}
	}
	var chosen []string
	if hasUnknownExclusion {
		return unknown
	}
	if len(unknown) == 0 || slices.ContainsFunc(list, func(p string) bool { return !strings.HasPrefix(p, "!") }) {
		chosen = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !list.Has(name) })
	}
	return append(chosen, unknown...)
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

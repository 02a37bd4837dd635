package ctl

import (
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/pattern"
)

// isPattern reports whether a word is a pattern and not Supervisor's own group:*.
func isPattern(word string) bool {
	group, _, whole := strings.Cut(word, ":*")
	return pattern.Is(word) && !(whole && process.ParseNamespec(word).WholeGroup() && !pattern.Is(group))
}

// expand puts processes in place of patterns, in the order of status and each once. What matches nothing stays as it is, for the command to refuse.
// Without a pattern the words are as they were. Our own commands take group:* for a pattern, and those of Supvisors know the processes of the cluster.
func (c *control) expand(ctx context.Context, of family, words []string) (names []string, err error) {
	if !slices.ContainsFunc(words, func(word string) bool {
		return isPattern(word) || of == ours && strings.HasSuffix(word, ":*")
	}) {
		return words, nil
	}
	if of == supvisors {
		names, err = c.namespecs(ctx, nil, nil)
	} else {
		var infos []record
		infos, err = c.allProcesses(ctx)
		for _, info := range infos {
			names = append(names, info.namespec())
		}
		for _, name := range c.locations.names(location.isRemote) { // this node may not have them in its configuration
			if c.node == "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return choose(names, words), err
}

// only returns the process that a word stands for, be it a pattern, where there may be one. It tells which there are otherwise, and returns "".
func (c *control) only(ctx context.Context, word string) (string, error) {
	names, err := c.expand(ctx, supervisor, []string{word})
	if err != nil || len(names) == 1 {
		return strings.Join(names, ""), err
	}
	c.fail(exitGeneric, "%s: ERROR (more than one process: %s)", word, strings.Join(names, ", "))
	return "", nil
}

// choose returns the names that words choose, and behind them the words that choose none. If a name that is to be left out is unknown, the selection is empty.
func choose(names, words []string) []string {
	var list pattern.List
	var unknown []string
	mistaken := false
	for _, word := range words {
		text, out := strings.CutPrefix(word, "!")
		if name := process.ParseNamespec(text).String(); slices.Contains(names, name) { // it is itself first
			text = pattern.Quote(name)
		}
		forms := pattern.Whole(text)
		switch {
		case !slices.ContainsFunc(names, func(name string) bool { return forms.Has(name) }):
			unknown = append(unknown, word)
			mistaken = mistaken || out
		case out:
			for _, form := range forms {
				list = append(list, "!"+form)
			}
		default:
			list = append(list, forms...)
		}
	}
	var chosen []string
	if mistaken {
		return unknown
	}
	if len(unknown) == 0 || slices.ContainsFunc(list, func(p string) bool { return !strings.HasPrefix(p, "!") }) {
		chosen = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !list.Has(name) })
	}
	return append(chosen, unknown...)
}

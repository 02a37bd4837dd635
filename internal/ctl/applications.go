package ctl

import (
	"context"
	"maps"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/process"
)

// This file lets the bare name of a managed application select its processes, on whichever nodes they run.

// takesApplications reports whether a command accepts the bare name of a managed application.
func (cmd *command) takesApplications() bool {
	return cmd.findsReplicas && cmd.family != familySupvisors || cmd.name == "apps" || cmd.name == "wait"
}

// fetchLocations returns the managed processes, if the server is one of our daemons. After an error it returns none, so
// that a name keeps the meaning that it has in Supervisor.
func (c *control) fetchLocations(ctx context.Context) operation.Locations {
	all, _ := operation.Locate(ctx, c.callNode)
	return all
}

// expandApplications replaces the bare name of each managed application with "name:*", and sets c.named.
func (c *control) expandApplications(ctx context.Context, words []string) []string {
	mayBeApplication := func(word string) bool { return !strings.Contains(word, ":") && !c.replicas.Has(word) }
	if !slices.ContainsFunc(words, mayBeApplication) {
		return words
	}
	all := c.fetchLocations(ctx)
	// The name may be that of an app, or of a program with replicas in the same group.
	maps.DeleteFunc(all, func(_ string, l operation.Location) bool { return c.replicas.Has(l.Group) || c.isApp(l.Group) })
	expanded := all.ExpandApplications(words)
	maps.DeleteFunc(all, func(_ string, l operation.Location) bool {
		return !slices.Contains(words, l.Group) || slices.Contains(expanded, l.Group)
	})
	c.named = all
	return expanded
}

// isApp reports whether a word is the bare name of an app.
func (c *control) isApp(word string) bool { return c.replicas.ExpandApps([]string{word})[0] != word }

// namedMembers returns the managed processes of an application, if word is the expansion of its bare name.
func (c *control) namedMembers(word string) []string {
	name := process.ParseNamespec(word)
	return c.named.Names(func(l operation.Location) bool { return name.WholeGroup() && l.Group == name.Group })
}

// isNamedApplication reports whether word is the expansion of the bare name of a managed application.
func (c *control) isNamedApplication(word string) bool { return len(c.namedMembers(word)) > 0 }

// nodeOfMember returns the value of c.node that addresses a process. For a process of a named application, that is the
// node which runs the process or ran it last, unless the user has chosen a node.
func (c *control) nodeOfMember(name string) string {
	if l, _ := c.named.Find(name); c.node == "" && len(l.LogNodes()) > 0 {
		return l.LogNodes()[0]
	}
	return c.node
}

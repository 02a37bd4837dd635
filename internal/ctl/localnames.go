package ctl

import "context"

// The option local_names serves tools such as Ansible, which take a name from the status of one host, pass it to a
// command on that host, and expect Supervisor's reply.

// limitsNames reports whether the option local_names applies to a command. Choosing nodes overrides the option, and
// the commands of Supvisors concern the cluster.
func (c *control) limitsNames(in *invocation) bool {
	return c.localNames && c.cluster() == nil && in.text("nodes") == "" && in.family != familySupvisors
}

// hasLocalNames reports whether the option local_names limits any of the words to the server.
func (c *control) hasLocalNames(ctx context.Context, in *invocation, words []string) (bool, error) {
	if !c.limitsNames(in) {
		return false, nil
	}
	programs, err := c.fetchReplicas(ctx, groupsOf(words))
	return len(programs.WithoutLocalNames(words)) < len(programs), err
}

// warnOfUnusedLocalNames warns before an action in a context if the file that the context has displaced sets
// local_names, because the user may rely on that option.
func (c *control) warnOfUnusedLocalNames(in *invocation) {
	if in.verb == "" || in.text("nodes") != "" {
		return
	}
	if file, err := loadOptions(c.target.searchedFile); err == nil && file.localNames {
		c.notef("warning: local_names in %s has no effect on %s; add -c %[1]s to act on one node",
			c.target.searchedFile, c.target.label)
	}
}

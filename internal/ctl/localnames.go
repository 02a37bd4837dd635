package ctl

import "context"

// The option local_names serves tools such as Ansible, which take a name from the status of one host, pass it to a
// command on that host, and expect Supervisor's reply.

// limitsNames reports whether the option local_names applies to a command. The option does not apply with --nodes or a
// context. Nor does it apply to the commands of Supvisors, which act on the cluster.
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

// warnOfUnusedLocalNames prints a warning before an action if the client uses a context instead of a configuration file
// that sets local_names. The user may rely on that option, which has no effect on a context.
func (c *control) warnOfUnusedLocalNames(in *invocation) {
	if in.verb == "" || in.text("nodes") != "" {
		return
	}
	if file, err := loadOptions(c.target.searchedFile); err == nil && file.localNames {
		c.notef("warning: local_names in %s has no effect on %s; add -c %[1]s to act on one node",
			c.target.searchedFile, c.target.label)
	}
}

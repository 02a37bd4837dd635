package config

// This file derives what the configuration requires of the daemon. Shared code calls these methods, so that it need
// not know that the requirements come from the device API or the agent API.

// RequiresSignedConfig reports whether configuration files must be signed with a key in the node's trust store.
func (c *Config) RequiresSignedConfig() bool { return c.Agent != nil && c.Agent.SignedConfig }

// RequiresSignedRules reports whether rules files must be signed with a key in the node's trust store.
func (c *Config) RequiresSignedRules() bool { return c.Agent != nil && c.Agent.SignedRules }

// RequiresAPIKeys reports whether the daemon serves an API whose clients authenticate with keys.
func (c *Config) RequiresAPIKeys() bool { return c.Device != nil || c.Agent != nil }

// RequiresStateDir reports whether a configured feature cannot work without a state folder.
func (c *Config) RequiresStateDir() bool {
	return c.Supvisors != nil || c.Device != nil || c.Agent != nil || c.Supervisord.RestoreState || c.HasJobs()
}

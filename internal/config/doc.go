// Package config turns supervisord.conf and the daemon's command line into one typed, validated Config.
//
// The package accepts what Supervisor 4 and Supvisors 0.19 accept, with the same meaning, and rejects invalid
// input with their error messages. Load reports every problem with its file and line, in the order in which
// Supervisor would find them. A Config is immutable, so any goroutine may read it.
//
// The package reads files, the environment and the user database. It never prints, exits or changes the system.
//
// Start with config.go for the result and load.go for the entry points. The other files are:
//
//   - option.go, kinds.go and loader.go: option tables, the list of section kinds, and the code that reads them
//   - program.go, lifecycle.go, groups.go and dependencies.go: programs and groups
//   - replicas.go, replicatemplate.go and replicaconflicts.go: programs with replicas
//   - supervisord.go, servers.go, rest.go and supvisorssection.go: the daemon, its servers and the cluster
//   - nodes.go and sets.go: sections limited to some nodes, and configuration sets from "supervisorctl apply"
//   - requirements.go: what a configuration requires of the daemon, such as signatures or a state folder
//   - problem.go and hints.go: errors and warnings
//   - diff.go and hash.go: comparison and stable hashes of configurations
//   - flags.go, usage.go and sample.go: the command line, its help text and the sample configuration
package config

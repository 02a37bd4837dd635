// Package nodetest tests the process manager of one node with random scenarios. It runs the real Supervisor,
// actors and state machines against a simulated operating system, in virtual time. A scenario is generated from a
// seed, or stored in testdata/stories.
//
// Start reading at scenario.go, which plays and minimizes scenarios. random.go and config.go generate them, and
// actions.go has their steps. invariants.go has the checks, host.go and proc.go simulate the operating system,
// daemon.go and generation.go simulate the daemon, and users.go and expectations.go simulate the clients.
package nodetest

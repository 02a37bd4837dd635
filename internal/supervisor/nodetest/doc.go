// Package nodetest tests the process manager of one node with random scenarios. It runs the real Supervisor,
// actors and state machines against a simulated operating system, in virtual time. A seed determines each
// scenario.
//
// Start reading at scenario.go, which generates, plays and minimizes scenarios. invariants.go has the checks,
// host.go and proc.go simulate the operating system, daemon.go and generation.go simulate the daemon, and
// users.go and expectations.go simulate the clients.
package nodetest

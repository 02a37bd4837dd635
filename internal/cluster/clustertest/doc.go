// Package clustertest simulates whole clusters in a single goroutine. It runs the real cluster cores against simulated
// gossip, streams, commands, child processes and time. A seed determines every delay and every fault, so the same seed
// always produces the same transcript. The [World] checks its invariants after each step, and [World.CheckSettled]
// checks the further invariants of an idle cluster.
//
// Start reading in world.go, node.go and scenario.go. These files simulate the environment:
//
//   - world.go defines the [World] and its configuration. node.go defines [Node], one host with its daemon.
//   - time.go, routine.go and upgrade.go simulate the event queue, goroutines and daemon upgrades.
//   - net.go, gossip.go, address.go, wiring.go and revoked.go simulate the network and the cluster membership.
//   - children.go, waiting.go and groups.go simulate child processes, their dependencies and configuration updates.
//   - check.go holds the general invariants.
//
// These files define scenarios:
//
//   - scenario.go defines [Sim], the general random scenario. random.go, conflicts.go, shutdown.go, recovery.go and
//     lostevents.go contribute programs, faults and checks to it. actions.go plays its events, and stored.go has the
//     form in which testdata/stories keeps it.
//   - dependencies.go, desired.go, freeze.go, misconfigured.go, neighbors.go, orders.go, ordinary.go, powercuts.go and
//     reboots.go each define a specialized scenario.
//   - rollouts.go and the other rollout*.go files test roll-outs together with the cluster core.
//   - replicas.go and the other replica*.go files test replicas and their durable settings.
//   - apps.go and the other app*.go files test the roll-outs of apps together with their replicas.
//   - histories.go and the history*.go files test which commands and settings survive joins, power cuts and splits.
//   - data.go and datahost.go test the moves and restores of a sticky app.
//   - steady_test.go holds a load for a day, and sizes_test.go measures whether the cores grow meanwhile.
//   - script.go, commands.go and show.go run the handwritten scripts in testdata.
package clustertest

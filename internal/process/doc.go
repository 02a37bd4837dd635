// Package process defines the configuration and the state machine of one supervised process. The states and
// transitions are those that Supervisor documents.
//
// The package starts no goroutines and no processes. The owner of a [Machine] passes each [Event] and the
// current time to [Machine.Step], and executes each returned [Effect]. Start reading at [Machine], then read
// table.go.
//
// The files are:
//
//   - machine.go, table.go, event.go, effect.go: the state machine, its transition table, inputs and outputs
//   - step.go: the context in which the machine handles one event
//   - starting.go, stopping.go, health.go, flapping.go: starts, stops, exits and health checks
//   - scheduled.go, parallel.go, clusterjob.go: scheduled jobs
//   - outcome.go, openruns.go: the outcome of each due run of a job
//   - lease.go, claim.go, addresswatch.go: cluster leases and virtual IP addresses
//   - adopted.go, unwatched.go: children that outlived a killed daemon
//   - spec.go, lifecycle.go, job.go, log.go, resources.go, protection.go: the configuration
//   - info.go, description.go, state.go: the status that clients see
package process

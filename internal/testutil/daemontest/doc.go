// Package daemontest starts real daemons for tests and benchmarks, and makes sure that they leave no process behind.
//
// A [Host] is a private directory with a free port. A [Daemon] is one run of a daemon on a host. A [Cluster] is
// a set of hosts. A typical test looks like this:
//
//	h := daemontest.NewHost(t)
//	h.Write("conf", daemontest.BaseConfig+"[program:web]\ncommand=@SELF@ play idle\n")
//	d := h.Start()
//	h.AwaitLog("spawned: 'web'", 1)
//	h.MustCall(nil, "supervisor.stopProcess", "web")
//	d.Stop()
//
// The roles that "@SELF@ play" knows are in package fakeprog.
//
// # Which binary runs
//
// By default the daemon is the test binary itself, so that nothing has to be built first and go test -race also checks
// the daemon. The package's TestMain must then run the daemon's main function if [IsDaemon] reports true, as that of
// test/system/e2e does. Set [Host.Binary] to run another daemon, such as a built one, an earlier release or Supervisor.
//
// # Cleanup
//
// Each process of a host inherits a tag from package tagtest. If such a process outlives a test, the test
// fails. The process is killed in any case, even if the test binary panics, times out or is killed. A test that
// does not care how its daemons end registers [Host.KillAll] as a cleanup function after it has started them. A
// failed test prints the end of each host's log.
package daemontest

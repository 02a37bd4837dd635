package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/entrypoint"
	"github.com/supvisors/supvisors/internal/daemon"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// withSignalGate names the environment variable that adds a signalGate to a daemon.
const withSignalGate = "SUPVISORS_TEST_SIGNAL_GATE"

// gateFile names the file that makes a signalGate delay the next handover.
const gateFile = "gate"

// A signalGate is a part that delays a handover until it has caught two signals: the SIGUSR1 that requested the
// upgrade, and one more. Without this delay, the second signal could arrive during exec and be lost.
type signalGate struct {
	caught chan os.Signal
}

func (g *signalGate) Open() error {
	g.caught = make(chan os.Signal, 2)
	signal.Notify(g.caught, syscall.SIGUSR1, syscall.SIGHUP)
	return nil
}

func (g *signalGate) Run(context.Context) {}

func (g *signalGate) Yield(context.Context) {
	if os.Remove(gateFile) == nil {
		<-g.caught
		<-g.caught
	}
}

func (g *signalGate) Close() error {
	signal.Stop(g.caught)
	return nil
}

// openPartsWithSignalGate is a daemon.Wiring that opens a signalGate before the real parts.
func openPartsWithSignalGate(env *base.Env, hooks *base.Hooks, opener daemon.Opener) error {
	if err := opener.Open(&signalGate{}); err != nil {
		return err
	}
	return entrypoint.OpenParts(env, hooks, opener)
}

// startWithSignalGate starts a daemon that has a signalGate and the program "idle".
func startWithSignalGate(t *testing.T) *daemontest.Daemon {
	t.Helper()
	t.Setenv(withSignalGate, "x")
	h := daemontest.NewHost(t)
	h.Write("conf", basics+idle)
	return h.Start()
}

// signalBeforeExec starts an upgrade, and sends sig after the daemon has logged text but before it calls exec.
func signalBeforeExec(d *daemontest.Daemon, text string, sig syscall.Signal) {
	d.T.Helper()
	awaitRunning(d.Host, "idle")
	logged := strings.Count(d.Read("log"), text)
	d.Write(gateFile, "")
	d.Signal(syscall.SIGUSR1)
	d.AwaitLog(text, logged+1)
	d.Signal(sig)
}

// signalAfterExec starts an upgrade, and sends sig as soon as the new binary has replaced the old one.
func signalAfterExec(d *daemontest.Daemon, sig syscall.Signal) {
	d.T.Helper()
	// The open file refers to the memory of the old binary, so it becomes empty after exec.
	environ, err := os.Open(fmt.Sprintf("/proc/%d/environ", d.Cmd.Process.Pid))
	if err != nil {
		d.T.Fatal(err)
	}
	defer environ.Close()
	d.Signal(syscall.SIGUSR1)
	d.Until("the daemon has called exec", func() bool {
		_, err := environ.ReadAt(make([]byte, 1), 0)
		return errors.Is(err, io.EOF)
	})
	d.Signal(sig)
}

// A second SIGUSR1 causes a second upgrade, whether it arrives during the check of the new binary, during the
// handover, or while the new binary starts.
func TestUpgradeAmidUpgrade(t *testing.T) {
	d := startWithSignalGate(t)
	upgrades := 0
	awaitTwoUpgrades := func() {
		t.Helper()
		upgrades += 2
		d.AwaitLog("supervisord upgraded from", upgrades)
	}
	for range 4 {
		signalBeforeExec(d, "received SIGUSR1", syscall.SIGUSR1)
		awaitTwoUpgrades()
		signalBeforeExec(d, "upgrading to", syscall.SIGUSR1)
		awaitTwoUpgrades()
		signalAfterExec(d, syscall.SIGUSR1)
		awaitTwoUpgrades()
	}
	d.Stop()
}

// A SIGHUP that arrives during the handover restarts the daemon after the upgrade.
func TestRestartAmidUpgrade(t *testing.T) {
	d := startWithSignalGate(t)
	for i := range 10 {
		signalBeforeExec(d, "upgrading to", syscall.SIGHUP)
		d.AwaitLog("spawned: 'idle'", i+2)
	}
	d.Stop()
}

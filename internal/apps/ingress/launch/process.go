package launch

import (
	"context"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// exitTimeout is how long the daemon waits for the exit status of an ingress that it has killed.
const exitTimeout = time.Second

// An osProcess is an ingress as the daemon's reaper knows it. It has no crash recovery record and none of the variables
// of a program, so the daemon takes it for neither a leftover nor an orphan.
type osProcess struct {
	leftover.Process
	exited chan syscall.WaitStatus

	mu sync.Mutex
	// child is nil if the process could not be spawned or identified.
	child child.Child
	// stderr has the beginning of the output, which explains a panic.
	stderr []byte
}

// spawnProcess starts an ingress, and returns its control connection. The process starts as the daemon's user and
// drops its privileges itself, because its own user may be unable to execute the binary.
func spawnProcess(ctx context.Context, spawner child.Spawner) (*osProcess, *net.UnixConn, error) {
	conn, childEnd, err := control.Pair()
	if err != nil {
		return nil, nil, err
	}
	defer childEnd.Close()
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	p := &osProcess{exited: make(chan syscall.WaitStatus, 1)}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.child, err = spawner.Spawn(ctx, child.Command{
		Path:    child.Self(),
		Args:    []string{"supvisors", control.Command},
		Env:     []string{}, // The daemon's environment may hold secrets.
		Dir:     "/",
		UID:     -1,
		Umask:   -1,
		Stdin:   childEnd,
		Discard: [3]bool{child.Stdout: true},
	}, p)
	if err != nil {
		conn.Close()
		return nil, nil, err
	}
	p.child.Close(child.Stdin)
	p.Process, _, _ = leftover.Lookup(p.child.PID()) // Without /proc, the start time stays 0.
	p.PID = p.child.PID()
	return p, conn, nil
}

// adoptProcess takes over an ingress of the previous daemon. It is still a child after an upgrade or a reload.
func adoptProcess(spawner child.Spawner, id leftover.Process) *osProcess {
	p := &osProcess{Process: id, exited: make(chan syscall.WaitStatus, 1)}
	found, parent, isAlive := leftover.Lookup(id.PID)
	if !isAlive || found != id {
		return p
	}
	saved := child.SavedChild{PID: id.PID, FDs: [3]int{-1, -1, -1}}
	if parent != os.Getpid() {
		saved.Started = id.Started
	}
	p.child, _ = spawner.Adopt(saved, p) // Adopt fails only for pipes.
	return p
}

// Ready implements child.Sink.
func (p *osProcess) Ready(child.Stream) { go p.readStderr() }

// Exited implements child.Sink.
func (p *osProcess) Exited(status syscall.WaitStatus) { p.exited <- status }

// readStderr returns the output so far. It closes the pipe when it has enough, so that the ingress never blocks on it.
func (p *osProcess) readStderr() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.child != nil {
		more, err := p.child.Read(child.Stderr, control.MaxText, func(chunk []byte) {
			p.stderr = append(p.stderr, chunk...)
		})
		if err != nil || len(p.stderr) >= control.MaxText {
			p.child.Close(child.Stderr)
		}
		if !more {
			break
		}
	}
	return control.CleanText(string(p.stderr))
}

// kill ends the process if it is alive, and describes its exit.
func (p *osProcess) kill() string {
	how := "unknown"
	if p.child == nil {
		return how
	}
	defer p.release()
	p.mu.Lock()
	_ = p.child.Kill(syscall.SIGKILL, false) // An error means that the process has exited.
	p.mu.Unlock()
	select {
	case status := <-p.exited:
		_, how = process.ExitText(status)
	case <-time.After(exitTimeout):
	}
	return strings.TrimSuffix(how+": "+p.readStderr(), ": ")
}

// release closes the pipes, and leaves the process alone.
func (p *osProcess) release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.child != nil {
		p.child.Close(child.Stdout)
		p.child.Close(child.Stderr)
	}
}

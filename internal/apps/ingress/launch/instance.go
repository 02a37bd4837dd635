package launch

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/config"
)

const (
	// reportPeriod is how often the daemon requests the counts of an ingress.
	reportPeriod = time.Second
	// hangTimeout is how long an ingress may take to respond before the daemon kills it.
	hangTimeout = 10 * time.Second
	// inheritedRetireTimeout replaces control.RetireTimeout while the daemon has no table.
	inheritedRetireTimeout = 10 * time.Minute
)

var (
	errHung     = fmt.Errorf("it has not responded for %v", hangTimeout)
	errFinished = errors.New("it has finished its requests")
	errOverdue  = errors.New("it was still running after the request timeout")
)

// An instance is the daemon's handle on one ingress process. Closing its client kills the process, unless the reason
// is errClosed.
type instance struct {
	m       *Manager
	client  *control.Client
	process *osProcess

	// revision is the latest revision of the desired state whose table the ingress has. Manager.mu guards it.
	revision uint64
	// logProblem is the source of Status.LogProblem. Manager.mu guards it.
	logProblem string
	// filter and open are guarded by Manager.countsMu. open has the open requests of the latest report.
	filter countFilter
	open   []route.ReplicaCounts

	// reportMu keeps the reports in order. It also guards loggedErrors, the kinds of errors logged since errorsSince.
	reportMu     sync.Mutex
	errorsSince  time.Time
	loggedErrors []errorKind
}

// startInstance starts an ingress, and returns when it serves the ports with the latest table.
func (m *Manager) startInstance(options config.Ingress, ports portSet) (*instance, error) {
	uid, gid, err := options.Account()
	if err != nil {
		return nil, err
	}
	process, conn, err := spawnProcess(m.ctx, m.cfg.Spawner)
	if err != nil {
		return nil, err
	}
	in := m.newInstance(process, conn)
	err = in.call(control.Request{Op: control.Start, Settings: &control.Settings{
		UID:            uid,
		GID:            gid,
		HasHTTPS:       options.HTTPS != "",
		HasAccessLog:   options.AccessLog != "",
		TrustedProxies: options.TrustedProxies,
	}})
	if err == nil {
		in.follow(options.AccessLog)
		err = m.await(m.ctx, func() bool { return in.revision > 0 || in.client.Err() != nil })
	}
	if err == nil {
		err = ports.passTo(in)
	}
	if err != nil {
		in.client.Close(err)
		return nil, err
	}
	if err := in.offerToSuccessors(); err != nil {
		m.warnings.Warn(m.cfg.Log, "the ingress will not survive an upgrade, a reload or a crash of the daemon",
			"error", err.Error())
	}
	return in, nil
}

// newInstance lists a process as living until its control connection ends.
func (m *Manager) newInstance(process *osProcess, conn *net.UnixConn) *instance {
	in := &instance{m: m, client: control.NewClient(conn), process: process, filter: countFilter{}}
	m.update(func() { m.instances = append(m.instances, in) })
	m.work.Go(func() {
		select {
		case <-in.client.Done():
		case <-m.ctx.Done():
			in.client.Close(errClosed)
		}
		if errors.Is(in.client.Err(), errClosed) {
			process.release()
		} else {
			in.remove()
		}
	})
	return in
}

// follow starts the goroutines that exchange tables, counts and log lines with the ingress.
func (in *instance) follow(accessLog string) {
	logCopied := make(chan struct{})
	go func() { // Close does not wait for this goroutine, because the disk may hang.
		defer close(logCopied)
		in.copyAccessLog(accessLog)
	}()
	in.m.work.Go(in.pushTables)
	in.m.work.Go(in.pollReports)
	in.m.work.Go(func() {
		if _, err := in.client.Call(context.Background(), control.Request{Op: control.AwaitEnd}); err != nil {
			return
		}
		in.fetchReport()
		select {
		case <-logCopied:
		case <-time.After(diskTimeout):
		}
		in.client.Close(errFinished)
	})
}

// remove kills the process, and lets the reconciler replace it.
func (in *instance) remove() {
	m := in.m
	in.stopBeingCurrent()
	exit := in.process.kill()
	if reason := in.client.Err(); errors.Is(reason, errFinished) {
		m.cfg.Log.Info("the previous ingress process has exited", "pid", in.process.PID)
	} else {
		m.warnings.Warn(m.cfg.Log, "lost the connection to the ingress",
			"pid", in.process.PID, "error", reason.Error(), "exit", exit)
	}
	m.removeSocketFile(in.process.Process)
	m.update(func() {
		m.instances = slices.DeleteFunc(m.instances, func(other *instance) bool { return other == in })
	})
	in.deliverCounts(route.Counts{}) // Its requests are no longer open.
}

func (in *instance) stopBeingCurrent() {
	in.m.update(func() {
		if in.m.current == in {
			in.m.current = nil
			in.m.wake()
		}
	})
}

// watchForHang kills the ingress unless stop is called within hangTimeout. It counts ticks instead of reading the
// clock, so that a daemon that was frozen does not blame the ingress.
func (in *instance) watchForHang() (stop func()) {
	stopped := make(chan struct{})
	go func() {
		for range hangTimeout / time.Second {
			select {
			case <-time.After(time.Second):
			case <-stopped:
				return
			}
		}
		in.client.Close(errHung)
	}()
	return func() { close(stopped) }
}

// call performs a request that has no result, and to which a healthy ingress responds at once.
func (in *instance) call(req control.Request, sockets ...control.Socket) error {
	defer in.watchForHang()()
	_, err := in.client.Call(context.Background(), req, sockets...)
	return err
}

// retire returns when the ingress accepts no more connections. It kills an ingress that does not end in time.
func (in *instance) retire(hasSuccessor bool) {
	timeout := inheritedRetireTimeout
	if table := in.m.desiredState().table; table != nil {
		timeout = control.RetireTimeout(table)
	}
	if err := in.call(control.Request{Op: control.Retire, HasSuccessor: hasSuccessor}); err != nil {
		in.client.Close(err)
	}
	go func() {
		select {
		case <-time.After(timeout + hangTimeout):
			in.client.Close(errOverdue)
		case <-in.client.Done():
		}
	}()
}

// pushTables sends each new table. A retired ingress gets them too, for its waiting requests.
func (in *instance) pushTables() {
	m := in.m
	var sent *route.Table
	for {
		err := m.await(m.ctx, func() bool { return in.revision < m.desired.revision || in.client.Err() != nil })
		if err != nil || in.client.Err() != nil {
			return
		}
		desired := m.desiredState()
		if desired.table != sent {
			sent = desired.table
			m.countsMu.Lock()
			in.filter.admit(sent)
			m.countsMu.Unlock()
			err = in.call(control.Request{Op: control.SetTable, Table: sent})
		}
		if in.client.Err() != nil {
			return
		}
		if err != nil {
			m.warnings.Warn(m.cfg.Log, "the ingress cannot use a part of its routes", "error", err.Error())
		}
		m.update(func() { in.revision = desired.revision })
	}
}

package launch

import (
	"context"
	"maps"
	"reflect"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/config"
)

const (
	// restartPause is the least time between two starts with the same options.
	restartPause = 250 * time.Millisecond
	// retryPause is the time after which a failed start or a closed port is tried again.
	retryPause = 2 * time.Second
)

// The reconciler brings the ports and the current ingress into the desired state. Only its own goroutine uses it.
type reconciler struct {
	m     *Manager
	ports portSet
	// applied has the options of the latest ingress that has started. It is nil if there is none, or an inherited one.
	applied *config.Ingress
	// tried has the options of the latest attempt to start, which is not repeated before nextStart.
	tried     config.Ingress
	nextStart time.Time

	portProblem, startProblem string
}

func (r *reconciler) run() {
	defer func() { r.ports.release() }()
	r.inheritPorts()
	for {
		var retry <-chan time.Time
		if delay := r.reconcile(); delay > 0 {
			retry = time.After(delay)
		}
		select {
		case <-r.m.wakeups:
		case <-retry:
		case <-r.m.ctx.Done():
			return
		}
	}
}

// inheritPorts gets the ports back from the ingress of the previous daemon, and makes that ingress the current one.
func (r *reconciler) inheritPorts() {
	for _, in := range r.m.livingInstances() {
		// A retired ingress refuses. Two have ports only if the daemon was killed during a replacement.
		stopWatching := in.watchForHang()
		sockets, err := in.client.GetPorts(context.Background())
		stopWatching()
		ports := portSet{}
		for scheme, socket := range sockets {
			if p, err := newPort(socket); err == nil {
				ports[scheme] = p
			}
		}
		if err != nil || r.m.currentInstance() != nil {
			ports.release()
			in.retire(true)
			continue
		}
		r.ports.release()
		r.ports = ports
		r.replaceCurrent(in)
	}
}

// reconcile acts on the desired state and publishes the status. It returns the delay until the next try, or 0.
func (r *reconciler) reconcile() time.Duration {
	r.m.portsMu.Lock()
	defer r.m.portsMu.Unlock()
	desired := r.m.desiredState()
	switch desired.mode {
	case serving:
		r.serve(desired.options)
	case unused, shutDown:
		r.setPorts(nil)
		r.replaceCurrent(nil)
		*r = reconciler{m: r.m}
	}
	status := r.publishStatus(desired)
	switch {
	case desired.mode == serving && status.PID == 0:
		return restartPause
	case r.portProblem != "" || r.startProblem != "":
		return retryPause
	}
	return 0
}

func (r *reconciler) serve(options config.Ingress) {
	plan := planPorts(r.m.ctx, r.ports, options)
	r.portProblem = plan.problem()
	if r.applied != nil && plan.failsChange(*r.applied, options) {
		// Applying only part of [ingress] could cause an outage, for example by redirecting to a closed HTTPS port.
		r.portProblem += ". Until then, the previous [ingress] section applies"
		plan.ports.closeExcept(r.ports)
		options = *r.applied
		plan = planPorts(r.m.ctx, r.ports, options)
	}
	current := r.m.currentInstance()
	if current != nil && reflect.DeepEqual(r.applied, &options) {
		r.startProblem = ""
		r.changePorts(current, plan.ports)
		return
	}
	next := r.start(options, plan.ports)
	switch {
	case next == nil && current != nil:
		plan.ports.closeExcept(r.ports)
	case next == nil:
		r.setPorts(plan.ports) // Visitors wait in the backlog.
	default:
		r.applied = &options
		r.replaceCurrent(next)
		r.setPorts(plan.ports)
		if plan.isBlocked {
			plan = planPorts(r.m.ctx, r.ports, options)
			r.portProblem = plan.problem()
			r.changePorts(next, plan.ports)
		}
	}
}

// start returns a new ingress that serves the ports, or nil if it has failed or must wait.
func (r *reconciler) start(options config.Ingress, ports portSet) *instance {
	if time.Now().Before(r.nextStart) && reflect.DeepEqual(r.tried, options) {
		return nil
	}
	r.tried = options
	in, err := r.m.startInstance(options, ports)
	if err != nil {
		r.startProblem = "cannot start the ingress: " + err.Error()
		r.nextStart = time.Now().Add(retryPause)
		return nil
	}
	r.m.cfg.Log.Info("started the ingress", "pid", in.process.PID)
	r.startProblem = ""
	r.nextStart = time.Now().Add(restartPause)
	return in
}

// replaceCurrent retires the current ingress in favour of next, which may be nil.
func (r *reconciler) replaceCurrent(next *instance) {
	var previous *instance
	r.m.update(func() {
		previous = r.m.current
		r.m.current = nil
		if next != nil && next.client.Err() == nil {
			r.m.current = next
		}
	})
	if previous != nil {
		previous.retire(next != nil)
	}
}

func (r *reconciler) setPorts(ports portSet) {
	r.ports.closeExcept(ports)
	r.ports = ports
}

// changePorts is like setPorts, but also passes the ports to a running ingress.
func (r *reconciler) changePorts(in *instance, ports portSet) {
	if maps.Equal(r.ports, ports) {
		return
	}
	if err := ports.passTo(in); err != nil {
		in.client.Close(err)
	}
	r.setPorts(ports)
}

func (r *reconciler) publishStatus(desired desiredState) Status {
	m := r.m
	status := Status{
		HasHTTP:      r.ports[control.HTTP] != nil,
		HasHTTPS:     r.ports[control.HTTPS] != nil,
		PortProblem:  r.portProblem,
		StartProblem: r.startProblem,
	}
	if m.ctx.Err() != nil {
		return status // Close has interrupted the work, so the problems are not real.
	}
	previous := m.Status()
	if status.PortProblem != "" && status.PortProblem != previous.PortProblem {
		m.cfg.Log.Error("a port of the ingress is closed", "error", status.PortProblem)
	}
	if status.StartProblem != "" && status.StartProblem != previous.StartProblem {
		m.warnings.Warn(m.cfg.Log, "the ingress has failed", "error", status.StartProblem)
	}
	m.update(func() {
		if m.current != nil {
			status.PID = m.current.process.PID
		}
		m.status = status
		m.reconciled = desired.revision
		if status.PortProblem == "" && status.StartProblem == "" {
			m.applied = desired.options
		}
	})
	return status
}

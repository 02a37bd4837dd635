package notify

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/state/history"
)

// probeTimeout is how long doctor waits for a connection to a receiver.
const probeTimeout = 3 * time.Second

// receiver is one [notify:x] section with the outcome of its last delivery.
type receiver struct {
	config.Notify
	// lastError is nil unless the last delivery failed, and its message is lost or still waits.
	lastError atomic.Pointer[error]
	// retryNow is signaled when a test message reaches a receiver that was failing.
	retryNow chan struct{}
	// masterAlarms carries the records from serveAlarm to the announcer.
	masterAlarms chan history.Record
	// announcer is nil if the section lists its events.
	announcer atomic.Pointer[announcer]
}

// deliver sends one message and records the outcome.
func (p *Part) deliver(ctx context.Context, r *receiver, b batch) error {
	node := p.deps.History.Node()
	forWebhook := newMessage(node, b, chatFormat)
	var err error
	if r.URL != "" {
		err = post(ctx, r.URL, forWebhook)
	} else {
		err = runCommand(ctx, p.deps.Children, r.Notify, newMessage(node, b, plainFormat), forWebhook.json())
	}
	if err != nil {
		return r.recordFailure(ctx, err)
	}
	r.lastError.Store(nil)
	return nil
}

// awaitReceiver tries once to connect to a webhook, and records an error as a failed delivery. It returns nil if the
// receiver is a command.
func (p *Part) awaitReceiver(ctx context.Context, r *receiver) error {
	if r.URL == "" {
		return nil
	}
	if err := p.connect(ctx, r.URL, deliveryTimeout); err != nil {
		return r.recordFailure(ctx, err)
	}
	return nil
}

// recordFailure stores and returns the error of a delivery.
func (r *receiver) recordFailure(ctx context.Context, err error) error {
	if ctx.Err() != nil { // The receiver is not at fault.
		return ctx.Err()
	}
	r.lastError.Store(&err)
	return err
}

// SendTest implements [api.Receivers].
func (p *Part) SendTest(ctx context.Context, name string) error {
	receivers := *p.receivers.Load()
	i := slices.IndexFunc(receivers, func(r *receiver) bool { return r.Name == name })
	if i < 0 {
		return api.ErrNoReceiver
	}
	r := receivers[i]
	record := history.Record{
		Time: history.FormatTime(time.Now()),
		Node: p.deps.History.Node(),
		Kind: history.Command,
		Text: "this is a test of [notify:" + name + "]",
	}
	if who := caller.From(ctx).String(); who != "" {
		record.Text += ", by " + who
	}
	var b batch
	b.add(record)
	wasFailing := r.lastError.Load() != nil
	err := p.deliver(ctx, r, b)
	switch {
	case err == nil && wasFailing:
		wakeup.Send(r.retryNow)
	case isUnavailable(err) && !wasFailing: // No retry follows that would notice the recovery of the receiver.
		r.lastError.Store(nil)
	}
	return err
}

// failedReceivers returns a problem for each receiver whose last delivery failed.
func (p *Part) failedReceivers() (found []doctor.Problem) {
	for _, r := range *p.receivers.Load() {
		if err := r.lastError.Load(); err != nil {
			found = append(found, doctor.FailedReceiver(r.Name, *err, isRefusal(*err)))
		}
	}
	return found
}

// Probe implements [api.Receivers]. It leaves out the receivers that failedReceivers reports.
func (p *Part) Probe(ctx context.Context) (found []doctor.Problem) {
	receivers := *p.receivers.Load()
	errs := make([]error, len(receivers))
	var probes sync.WaitGroup
	for i, r := range receivers {
		if r.URL != "" && r.lastError.Load() == nil {
			probes.Go(func() { errs[i] = p.connect(ctx, r.URL, probeTimeout) })
		}
	}
	probes.Wait()
	for i, err := range errs {
		if err != nil {
			found = append(found, doctor.FailedReceiver(receivers[i].Name, err, false))
		}
	}
	return found
}

// connect opens and closes a TCP connection to the host of address. It tries nothing if requests go through a proxy.
func connect(ctx context.Context, address secret.URL, timeout time.Duration) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address.Reveal(), nil)
	if err != nil {
		return newUnreachableError(err, address)
	}
	if proxy, _ := http.ProxyFromEnvironment(request); proxy != nil {
		return nil
	}
	u := request.URL
	dialer := net.Dialer{Timeout: timeout}
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), u.Scheme)))
	if err != nil {
		return newUnreachableError(err, address)
	}
	conn.Close()
	return nil
}

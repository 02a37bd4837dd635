package acme

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// maxJobs limits the orders at a time. There are several, so that a name without DNS delays no other.
	maxJobs = 4
	// storeTimeout is how long a node that does not confirm a record delays an order.
	storeTimeout = 5 * time.Second
	// storeRetry is the pause after the cluster has refused a record, for example because it has not formed yet.
	storeRetry = 2 * time.Second
	// maxSleep limits the delay that a step of the wall clock can cause.
	maxSleep = 10 * time.Minute
)

// These are the keys of the jobs that are not orders. An order uses its domain name as the key.
const (
	inquiryJob    = "/inquiry"
	removalJob    = "/removal"
	retirementJob = "/retirement"
	revocationJob = "/revocation"
)

// Cluster connects an Orderer to the nodes. Its methods must be safe for concurrent use.
type Cluster interface {
	State() State
	// Store changes slots, and waits until all nodes that are up have them on disk. The change may apply despite an error.
	Store(ctx context.Context, changes Slots) error
	// SyncIngresses waits until every reachable ingress serves what its node has stored.
	SyncIngresses(ctx context.Context)
}

// An Orderer gets, renews and revokes certificates while its node is the ordering node.
type Orderer struct {
	cluster   Cluster
	transport http.RoundTripper
	log       *slog.Logger
	changed   chan struct{}
	accounts  accounts

	// jobs holds the keys of the running jobs, each of which sends its key to ended. Only Run uses it.
	jobs    map[string]bool
	ended   chan string
	running sync.WaitGroup
}

// NewOrderer returns an Orderer that reaches the authority through transport.
func NewOrderer(cluster Cluster, transport http.RoundTripper, log *slog.Logger) *Orderer {
	return &Orderer{
		cluster:   cluster,
		transport: transport,
		log:       log,
		changed:   make(chan struct{}, 1),
		accounts:  accounts{turn: make(chan struct{}, 1), refusals: map[string]refusal{}},
		jobs:      map[string]bool{},
		ended:     make(chan string, maxJobs),
	}
}

// Refresh makes the Orderer read the State again. It never blocks.
func (o *Orderer) Refresh() {
	wakeup.Send(o.changed)
}

// Run works until ctx is done. It sets no timer while there is neither a name nor a certificate.
func (o *Orderer) Run(ctx context.Context) {
	defer o.running.Wait()
	for ctx.Err() == nil {
		var due <-chan time.Time
		// Each step of each order changes the State, and a review visits all names. It is useless while no job can start.
		if len(o.jobs) < maxJobs {
			next := o.startDueJobs(ctx, o.cluster.State(), time.Now())
			if !next.IsZero() {
				due = time.After(min(time.Until(next), maxSleep))
			}
		}
		select {
		case key := <-o.ended:
			delete(o.jobs, key)
		case <-o.changed:
		case <-due:
		case <-ctx.Done():
		}
	}
}

// startDueJobs starts the jobs that are due. It returns the time of the next job, or zero if there is none.
func (o *Orderer) startDueJobs(ctx context.Context, s State, now time.Time) (next time.Time) {
	o.releaseInterrupted(ctx, s)
	if !s.IsOrderer {
		return time.Time{}
	}
	if changes := s.Records.retirements(now); len(changes) > 0 { // An order must not use or overwrite these keys.
		o.start(ctx, retirementJob, func() error { return o.change(ctx, changes) })
		return time.Time{}
	}
	removals, next := s.obsolete(now)
	if len(removals) > 0 {
		o.start(ctx, removalJob, func() error { return o.change(ctx, removals) })
	}
	retired, nextRevocation := s.dueRevocations(now)
	if len(retired) > 0 {
		o.start(ctx, revocationJob, func() error { return o.revoke(ctx, retired) })
	}
	due, nextOrder := s.dueOrders(now)
	next = timespec.Earlier(next, timespec.Earlier(nextRevocation, nextOrder))
	for _, n := range due {
		o.start(ctx, n.Name, func() error { return o.order(ctx, s, n) })
	}
	if len(s.renewable(now)) == 0 {
		return next
	}
	if at := s.Records.get(inquiryKind, s.Authority, "").Time.Add(inquiryPeriod); at.After(now) {
		return timespec.Earlier(next, at)
	}
	o.start(ctx, inquiryJob, func() error { return o.inquire(ctx, s) })
	return next
}

// releaseInterrupted marks the orders that an earlier daemon of this node has left, so that no peer waits for them.
func (o *Orderer) releaseInterrupted(ctx context.Context, s State) {
	for _, n := range s.Needs {
		if last := s.Records.get(orderKind, s.Authority, n.Name); last.Order.Node == s.Self {
			last.Order.Node = interruptedNode
			o.start(ctx, n.Name, func() error { return o.store(ctx, last.record) })
		}
	}
}

// start runs a job, unless it is running already or too many others are. The job returns an error if it could not store
// its records.
func (o *Orderer) start(ctx context.Context, key string, job func() error) {
	if o.jobs[key] || len(o.jobs) >= maxJobs {
		return
	}
	o.jobs[key] = true
	o.running.Go(func() {
		if err := job(); err != nil {
			o.log.Debug("work on certificates is postponed, because its progress could not be saved "+
				"in the cluster", "job", key, "error", err)
			wakeup.Sleep(ctx, storeRetry)
		}
		o.ended <- key
	})
}

// errOverwritten means that another node has written the same record at the same time, and has won.
var errOverwritten = errors.New("this node's change to the cluster's certificate data was not saved, because " +
	"another node has replaced the record at the same time")

func (o *Orderer) store(ctx context.Context, records ...record) error {
	return o.change(ctx, o.cluster.State().Records.place(records...))
}

// change returns nil if the changes are in force, even if some node could not write them to its disk.
func (o *Orderer) change(ctx context.Context, changes Slots) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	err := o.cluster.Store(ctx, changes)
	current := o.cluster.State().Records.slots
	for slot, value := range changes {
		if current[slot] != value {
			return cmp.Or(err, errOverwritten)
		}
	}
	return nil
}

// inquire asks the authority whether any certificate must be renewed early. A failure leaves the usual time in force.
func (o *Orderer) inquire(ctx context.Context, s State) error {
	inquiry := record{recordID: recordID{Kind: inquiryKind, Authority: s.Authority}, Time: time.Now()}
	if err := o.store(ctx, inquiry); err != nil {
		return err
	}
	session := newSession(s.Authority, o.transport)
	for _, current := range s.renewable(time.Now()) {
		at, err := session.askRenewalTime(ctx, current.certificate)
		if errors.Is(err, acme.ErrUnsupported) || session.isRefused() || ctx.Err() != nil {
			return nil
		}
		if err != nil {
			o.log.Warn("renewal information is not available from the certificate authority, so the planned renewal "+
				"time stays unchanged", "domain", current.Name, "reason", describeFailure(err))
			continue
		}
		at = timespec.Later(at, current.Time)
		if !at.Before(current.renewalTime()) {
			continue
		}
		records := o.cluster.State().Records
		last := records.get(orderKind, s.Authority, current.Name)
		isReplaced := last.Order.Node != "" || records.get(certificateKind, s.Authority, current.Name).PEM != current.PEM
		if isReplaced || !at.Before(timespec.Earlier(current.renewalTime(), last.adviceFor(current))) {
			continue
		}
		last.Order.RenewAt = at
		if err := o.store(ctx, last.record); err != nil {
			return err
		}
	}
	return nil
}

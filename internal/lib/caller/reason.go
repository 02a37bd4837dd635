package caller

import "context"

// ReasonKind classifies why the daemon starts or stops a process. It is empty for a plain request. The values are
// handed over in an upgrade, so they must not change.
type ReasonKind string

// The values of ReasonKind.
const (
	ReasonCluster    ReasonKind = "cluster"     // The cluster has decided it, and no user has asked for it.
	ReasonDaemonEnds ReasonKind = "daemon_ends" // The daemon shuts down.
	ReasonSchedule   ReasonKind = "schedule"    // A scheduled run is due.
	ReasonNotAlive   ReasonKind = "not_alive"   // The alive check has failed.
	ReasonNoLease    ReasonKind = "no_lease"    // The node has no lease for the process.
	ReasonNewLease   ReasonKind = "new_lease"   // The node has a lease again, after a stop for ReasonNoLease.
	ReasonUpdate     ReasonKind = "update"      // The configuration of the process is replaced or removed.
	ReasonMemory     ReasonKind = "memory"      // The process has exceeded memory_restart.
	ReasonRestart    ReasonKind = "restart"     // The daemon restarts the process for any other reason.
	ReasonOther      ReasonKind = "other"
)

// IsAutomaticRestart reports whether the daemon has decided by itself to stop a process and start it again. Such a
// restart counts towards flapping.
func (k ReasonKind) IsAutomaticRestart() bool {
	return k == ReasonMemory || k == ReasonNoLease || k == ReasonRestart
}

// IsLostLease reports whether a process was stopped or started again because it had lost its lease.
func (k ReasonKind) IsLostLease() bool { return k == ReasonNoLease || k == ReasonNewLease }

type reasonKey struct{}

type reason struct {
	kind ReasonKind
	text string
}

// WithReason returns a context that carries the reason for an action that is not a plain user request. The text
// explains the reason to users.
func WithReason(ctx context.Context, kind ReasonKind, text string) context.Context {
	return context.WithValue(ctx, reasonKey{}, reason{kind: kind, text: text})
}

// WithUpdateReason returns a context for stopping processes whose configuration is being replaced. The cluster
// does not treat such a stop as a user's decision to keep the processes down. An existing reason in ctx is
// kept.
func WithUpdateReason(ctx context.Context) context.Context {
	if kind, _ := Reason(ctx); kind != "" {
		return ctx
	}
	return WithReason(ctx, ReasonUpdate, "")
}

// Reason returns the values that were passed to WithReason. Both are empty if the context has no reason.
func Reason(ctx context.Context) (kind ReasonKind, text string) {
	r, _ := ctx.Value(reasonKey{}).(reason)
	return r.kind, r.text
}

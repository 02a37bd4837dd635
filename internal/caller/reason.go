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
	ReasonUpdate     ReasonKind = "update"      // The configuration of the process is replaced or removed.
	ReasonMemory     ReasonKind = "memory"      // The process has exceeded memory_restart.
	ReasonRestart    ReasonKind = "restart"     // The daemon restarts the process for a reason without a kind of its own.
	ReasonOther      ReasonKind = "other"
)

// IsAutomaticRestart reports whether the daemon has decided by itself to stop a process and start it again. Such a
// restart counts towards flapping.
func (k ReasonKind) IsAutomaticRestart() bool {
	return k == ReasonMemory || k == ReasonNoLease || k == ReasonRestart
}

type reasonKey struct{}

type reason struct {
	kind ReasonKind
	text string
}

// Because returns a context in which something is done for a reason, and not just because the caller has asked for it.
// The text explains the reason to users.
func Because(ctx context.Context, kind ReasonKind, text string) context.Context {
	return context.WithValue(ctx, reasonKey{}, reason{kind: kind, text: text})
}

// Updating returns a context for stops that make room for a new configuration. The cluster does not take them for a
// user's decision that the processes should stay down. A reason that ctx already has is kept.
func Updating(ctx context.Context) context.Context {
	if kind, _ := Reason(ctx); kind != "" {
		return ctx
	}
	return Because(ctx, ReasonUpdate, "")
}

// Reason returns the values that were given to Because. Both are empty if the context has no reason.
func Reason(ctx context.Context) (kind ReasonKind, text string) {
	r, _ := ctx.Value(reasonKey{}).(reason)
	return r.kind, r.text
}

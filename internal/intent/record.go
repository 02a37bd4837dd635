package intent

import (
	"cmp"

	"github.com/supvisors/supvisors/internal/process"
)

// Want is what a user has last asked of a process.
type Want int

// The values of Want.
const (
	NoWish Want = iota // NoWish means that no command is known.
	Run
	Stop
)

// A Record is a user's command, as one store remembers it for one process.
type Record struct {
	Name process.Namespec
	// Node is the nick of the node on which the record holds. It is empty if the record holds in the whole cluster.
	Node string
	Want Want
	// Via is ByName unless the store remembers something else.
	Via Via
	// IsStopOfAllHere is true for a job or replica that "stop all" on the local node keeps stopped.
	IsStopOfAllHere bool
	// Version is zero if the store has no clock.
	Version Version
	// Stamp is set only in the records that the local node keeps in memory for Admits.
	Stamp Stamp
}

// A Version orders the records that several nodes write.
type Version struct {
	// Clock is the timestamp of the change. It exceeds the timestamps that the writer knew.
	Clock int64
	// Writer names the node that has written the record. It decides between equal timestamps.
	Writer string
}

// Compare returns a positive number if a record of version v wins over one of the other version, a negative number if
// it loses, and 0 if the versions are equal.
func (v Version) Compare(other Version) int {
	return cmp.Or(cmp.Compare(v.Clock, other.Clock), cmp.Compare(v.Writer, other.Writer))
}

// covers reports whether the record applies to a process on a node.
func (r Record) covers(name process.Namespec, node string) bool {
	return r.Name == name && (r.Node == "" || r.Node == node)
}
